// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import dev.fanout.WakeMode;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.internal.store.Limits;
import dev.fanout.internal.store.Notifications.Listener;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.notify.ListenerSession.Holder;
import dev.fanout.postgres.internal.notify.ListenerSession.Notice;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that owns the LISTEN connection and the wake locks, from {@link #start} to {@link #stop}.
 *
 * <p>While no wake lock is held or requested, the thread is <i>idle</i>: it blocks in the driver for {@link #IDLE_WAIT}
 * at a time, which sends nothing. Otherwise it is <i>busy</i>: it blocks for only {@link #BUSY_WAIT}, so that it
 * releases a lock soon. Either way it dispatches a notification immediately. The thread sees a lock request
 * only when its wait ends. Under load, when it matters that appends stop notifying, the next notification ends it.
 *
 * <p>Invariants: LISTEN completes before the {@link Listener} is notified of the connection. When a connection ends, all
 * locks are marked as lost before the next attempt. Attempts are at least one second apart.
 *
 * <p>A ping detects a half-open connection. It is sent after {@link #PING_INTERVAL} without a response and times out after
 * {@link #NETWORK_TIMEOUT}. Their sum is below the documented 15 seconds, and an idle node sends well under one statement per
 * second.
 *
 * <p>Behind a transaction pooler the thread ends before it sends LISTEN, a lock or a setting, because they would stay
 * on a session that other clients use. The engine then polls.
 */
final class NotificationListener implements Runnable {

    /** How long another session may hold the wake lock before it is examined. Longer than a normal lease transfer. */
    static final Duration HOLDER_GRACE_PERIOD = Duration.ofSeconds(5);

    private static final Duration IDLE_WAIT = Duration.ofMillis(100);
    private static final Duration BUSY_WAIT = Duration.ofMillis(5);
    private static final Duration PING_INTERVAL = Duration.ofSeconds(5);
    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration FIRST_RETRY = Duration.ofMillis(2);
    private static final Duration LAST_RETRY = Duration.ofMillis(250);

    private static final Pattern TRANSACTION_ID = Pattern.compile("[0-9]{1,18}");
    private static final Pattern STREAM_NUMBER = Pattern.compile("[0-9]{1,9}");

    private static final Logger LOG = LoggerFactory.getLogger(NotificationListener.class);

    /** The retry state after failed attempts to take one lane's wake lock. */
    private static final class LockRetry {
        private final long since = System.nanoTime();
        private long retryAt = since;
        private Duration pause = FIRST_RETRY;
        private @Nullable Holder suspect;
        private long suspectedSince = since;

        /** Returns whether the holder has no node, or its node's heartbeat has not advanced for a lease length. */
        boolean isDead(Holder holder) {
            if (holder.node() == null) {
                return true;
            }
            long now = System.nanoTime();
            if (!holder.equals(suspect)) {
                suspect = holder;
                suspectedSince = now;
            }
            return now - suspectedSince >= holder.lease().toNanos();
        }
    }

    private final StoreContext storeContext;
    private final WakeLockRequests wakeLockRequests;
    private final Listener receiver;
    private final Map<String, Consumer<String>> channels = new HashMap<>();
    private final Map<Integer, LockRetry> lockRetries = new HashMap<>();
    private final Thread thread;
    private final CountDownLatch stopRequested = new CountDownLatch(1);
    private volatile boolean stopping;
    private volatile @Nullable ListenerSession session;
    private boolean down;

    NotificationListener(
            StoreContext storeContext,
            WakeLockRequests wakeLockRequests,
            Listener receiver,
            Function<Supplier<Thread>, Thread> threads) {
        this.thread = threads.apply(() -> new FanoutThread(this, "fanout-listener"));
        this.storeContext = storeContext;
        this.wakeLockRequests = wakeLockRequests;
        this.receiver = receiver;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** Stops the thread and closes the connection, which releases all locks. */
    void stop() {
        stopping = true;
        stopRequested.countDown();
        join(IDLE_WAIT.multipliedBy(3));
        abort();
        // The thread may be connecting or in backoff.
        thread.interrupt();
        join(IDLE_WAIT.multipliedBy(5));
    }

    private void join(Duration atMost) {
        try {
            thread.join(atMost.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void abort() {
        ListenerSession open = session;
        if (thread.isAlive() && open != null) {
            try {
                open.abort();
            } catch (SQLException e) {
                LOG.debug("the listener's connection cannot be aborted", e);
            }
        }
    }

    @Override
    public void run() {
        ReconnectBackoff reconnectBackoff = new ReconnectBackoff(ThreadLocalRandom.current());
        while (!stopping) {
            long began = System.nanoTime();
            connectAndServe();
            wakeLockRequests.onSessionLost();
            lockRetries.clear();
            reconnectBackoff.ended(Duration.ofNanos(System.nanoTime() - began));
            pause(reconnectBackoff.next());
        }
    }

    private void connectAndServe() {
        try (ListenerSession opened = open()) {
            session = opened;
            if (isBehindTransactionPooler(opened)) {
                fallBackToPolling();
                return;
            }
            opened.listen();
            storeContext.setListenerBackend(opened.backend());
            logReconnected();
            receiver.connected();
            while (!stopping) {
                serve(opened);
            }
        } catch (SQLException | RuntimeException e) {
            receiver.disconnected();
            logDisconnected(e);
        } finally {
            session = null;
            storeContext.setListenerBackend(null);
        }
    }

    /** With {@link WakeMode#NEVER} any pooler counts, so that users can rule out one whose mode the probe misjudges. */
    private boolean isBehindTransactionPooler(ListenerSession opened) throws SQLException {
        if (!opened.isProxied()) {
            return false;
        }
        if (storeContext.settings().wakeMode() == WakeMode.NEVER) {
            return true;
        }
        try (Connection second =
                storeContext.direct().open("listener", NETWORK_TIMEOUT).orElseThrow()) {
            return opened.sharesSessionsWith(second);
        }
    }

    private void fallBackToPolling() {
        stopping = true;
        String message =
                "connections go through a pooler such as PgBouncer, so fanout does not use LISTEN and delivers by"
                        + " polling. For lower latency, give PostgresStore.Builder.direct(..) a DataSource that bypasses the pooler";
        if (storeContext.settings().wakeMode() == WakeMode.NEVER) {
            LOG.info("{}", message);
        } else {
            LOG.warn("{}; otherwise set WakeMode.NEVER, which saves appends a useless NOTIFY", message);
        }
        if (storeContext.hasTransactionalChild()) {
            LOG.warn(
                    "behind a pooler in transaction mode, {}. Give PostgresStore.Builder.direct(..) a DataSource that bypasses"
                            + " the pooler, or declare transactionPerEvent(), or REQUIRES_NEW on a @FanoutHandler"
                            + " (maxBatch 1 if it takes a list)",
                    DirectConnections.DEADLOCK_RISK);
        }
        if (down) {
            // An earlier attempt failed. Without this call the engine would report a lost listener for ever.
            receiver.connected();
        }
    }

    private ListenerSession open() throws SQLException {
        ChannelNames names = storeContext.channelNames();
        channels.clear();
        channels.put(names.published(), this::published);
        channels.put(names.released(), payload -> receiver.released());
        channels.put(names.requests(), payload -> receiver.asked());
        channels.put(
                names.awaitRequests(),
                payload -> AwaitNotificationCodec.read(payload).ifPresent(receiver::called));
        channels.put(
                names.awaitReplies(),
                payload -> AwaitNotificationCodec.read(payload).ifPresent(receiver::answered));
        if (receiver instanceof PendingChanges.Listener documents) {
            channels.put(names.changed(), documents::changesCommitted);
        }
        IntStream.range(0, Limits.LANES)
                .forEach(lane -> channels.put(names.appended(lane), payload -> appended(lane, payload)));
        Connection connection =
                storeContext.direct().open("listener", NETWORK_TIMEOUT).orElseThrow();
        return new ListenerSession(connection, storeContext.statements(), names, List.copyOf(channels.keySet()));
    }

    /** Runs one iteration: processes lock requests, waits for notifications, dispatches them, and pings. */
    private void serve(ListenerSession open) throws SQLException {
        for (int lane : wakeLockRequests.lanesToRelease()) {
            wakeLockRequests.onReleased(lane, open.unlock(lane));
        }
        for (int lane : wakeLockRequests.lanesToAcquire()) {
            tryAcquire(open, lane);
        }
        dispatch(open.receive(busy() ? BUSY_WAIT : IDLE_WAIT));
        open.pingAfter(PING_INTERVAL);
    }

    private boolean busy() {
        return wakeLockRequests.anyHeld()
                || wakeLockRequests.lanesToAcquire().stream().anyMatch(this::retriedSoon);
    }

    private boolean retriedSoon(int lane) {
        LockRetry tries = lockRetries.get(lane);
        return tries == null || tries.pause.compareTo(IDLE_WAIT) < 0;
    }

    private void tryAcquire(ListenerSession open, int lane) throws SQLException {
        LockRetry tries = lockRetries.get(lane);
        if (tries != null && System.nanoTime() - tries.retryAt < 0) {
            return;
        }
        if (!open.tryLock(lane)) {
            backOff(open, lane);
            return;
        }
        lockRetries.remove(lane);
        if (!wakeLockRequests.onAcquired(lane)) {
            open.unlock(lane);
        }
    }

    /**
     * Backs off after a failed lock attempt. Usually an append held the lock briefly; a lasting holder may be stale.
     */
    private void backOff(ListenerSession open, int lane) throws SQLException {
        LockRetry tries = lockRetries.computeIfAbsent(lane, _ -> new LockRetry());
        long now = System.nanoTime();
        if (now - tries.since > HOLDER_GRACE_PERIOD.toNanos() && terminateDeadHolder(open, lane, tries)) {
            lockRetries.remove(lane);
            return;
        }
        tries.retryAt = now + tries.pause.toNanos();
        tries.pause = tries.pause.multipliedBy(2).compareTo(LAST_RETRY) < 0 ? tries.pause.multipliedBy(2) : LAST_RETRY;
    }

    /**
     * Terminates the holder's session if its node is dead. A live node releases the lock when it finds that it no
     * longer owns the lane, and this relay stays awake until then.
     */
    private boolean terminateDeadHolder(ListenerSession open, int lane, LockRetry tries) throws SQLException {
        Optional<Holder> holder = open.holder(lane);
        if (holder.isEmpty() || !tries.isDead(holder.get())) {
            return false;
        }
        try {
            open.terminate(lane, holder.get());
            LOG.info(
                    "ended a dead node's session that held the wake lock. lane={} pid={}",
                    lane,
                    holder.get().pid());
        } catch (SQLException e) {
            if (!SqlFailures.forbidden(e)) {
                throw e;
            }
            LOG.debug("no privilege to terminate the wake lock's holder; the relay stays awake. lane={}", lane, e);
        }
        return true;
    }

    /** Dispatches an append notification. Its payload is the transaction id, or empty on an older schema. */
    private void appended(int lane, String payload) {
        if (TRANSACTION_ID.matcher(payload).matches()) {
            receiver.appended(lane, Long.parseLong(payload));
        } else {
            receiver.appended(lane);
        }
    }

    /** Dispatches a publication. Its payload lists stream numbers. It is empty if the list is too long. */
    private void published(String payload) {
        Set<Integer> streams = new HashSet<>();
        for (String number : payload.split(",", -1)) {
            if (!STREAM_NUMBER.matcher(number).matches()) {
                receiver.published();
                return;
            }
            streams.add(Integer.valueOf(number));
        }
        receiver.published(streams);
    }

    private void dispatch(List<Notice> notices) {
        for (Notice notice : notices) {
            Consumer<String> handler = channels.get(notice.channel());
            if (handler != null) {
                handler.accept(notice.payload());
            }
        }
    }

    private void pause(Duration time) {
        try {
            if (!stopping) {
                var _ = stopRequested.await(time.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            stopping = true;
        }
    }

    private void logReconnected() {
        if (down) {
            LOG.info("listening again");
            down = false;
        }
    }

    /**
     * Logs at INFO. The engine warns about a general outage, or if the listener stays down while the database is up.
     */
    private void logDisconnected(Exception cause) {
        if (!stopping && !down) {
            LOG.info(
                    "the listener's connection was lost; the relay polls until it reconnects. cause={}",
                    cause.toString());
            LOG.debug("the listener's connection failed", cause);
            down = true;
        }
    }
}
