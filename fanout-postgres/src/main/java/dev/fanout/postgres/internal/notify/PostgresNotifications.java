// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.notify;

import dev.fanout.internal.store.Notifications;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes relays and nodes with LISTEN and NOTIFY, and manages the wake lock of each lane.
 *
 * <p><b>When an append skips NOTIFY.</b> A transaction that notifies holds a cluster-wide lock through its commit's
 * flush, which prevents group commit. An append therefore notifies only a sleeping relay. An awake relay polls, and
 * holds an exclusive advisory lock for its lane. As its last expression, an append tries to take that lock in shared
 * mode and releases it immediately. It notifies only if it got the lock.
 *
 * <p><b>How a relay goes to sleep</b> without missing a commit that skipped NOTIFY:
 *
 * <ol>
 * <li>It releases the lock ({@link #letGo}).
 * <li>In a <i>later</i> statement, it reads the next transaction id to be assigned, called the horizon.
 * <li>It keeps polling slowly until a poll's snapshot shows that every transaction below the horizon has ended.
 * <li>After that poll, or a later one, it sleeps. A notification at any time wakes it again.
 * </ol>
 *
 * <p><b>Why this is correct.</b> Consider an append that failed to get the lock and commits without notifying. It wrote
 * its rows before trying the lock, so it already had a transaction id. The attempt preceded the release, which preceded
 * reading the horizon. Its id is therefore below the horizon: step 3 waits for it to end, and the last poll sees its
 * row. Any later append gets the lock and notifies, and LISTEN is active throughout. {@code models/wake.py} checks all
 * interleavings, and finds the lost row if step 3 is omitted. The snapshot's {@code xmax} cannot serve as the horizon:
 * it is the highest completed id plus one, and running transactions may be above it.
 *
 * <p><b>The lock is only a hint.</b> It decides which appends notify; the lease decides which node may publish. It is
 * only ever <i>tried</i>, because a queued exclusive request would fail all shared attempts while no relay polls. A
 * relay that does not hold it stays awake. A lost connection loses all locks, but the server may notice late, and until
 * then appends do not notify. In that case {@link #letGo} returns no horizon, and the lock is tried again on the new
 * connection. A session that holds it for {@link NotificationListener#HOLDER_GRACE_PERIOD} is terminated, unless it belongs to a
 * live node.
 *
 * <p><b>One connection, one thread.</b> The lock must be held on the connection whose loss is detected, and the driver
 * blocks a connection while it waits for notifications. Only the {@link NotificationListener} thread therefore uses it.
 * Between waits, that thread executes the requests that engine threads record in {@link WakeLockRequests}.
 */
public final class PostgresNotifications implements Notifications {

    /** How long a relay waits for a lock release. On a timeout it continues and stays awake. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);

    private final StoreContext storeContext;
    private final WakeLockRequests wakeLockRequests = new WakeLockRequests();
    private final Function<Supplier<Thread>, Thread> threads;
    private @Nullable NotificationListener notificationListener;

    /** A request that awaits an event can start the listener, so {@code threads} decides what that thread inherits. */
    public PostgresNotifications(StoreContext storeContext, Function<Supplier<Thread>, Thread> threads) {
        this.threads = threads;
        this.storeContext = storeContext;
    }

    @Override
    public synchronized void listen(Listener hearer) {
        if (notificationListener != null) {
            throw new IllegalStateException("already listening: stop() first");
        }
        if (storeContext.direct().available()) {
            notificationListener = new NotificationListener(storeContext, wakeLockRequests, hearer, threads);
            notificationListener.start();
        }
    }

    @Override
    public synchronized void stop() {
        if (notificationListener != null) {
            notificationListener.stop();
            notificationListener = null;
        }
    }

    @Override
    public void call(Awaited awaited) {
        send(ChannelNames::awaitRequests, awaited);
    }

    @Override
    public void answer(Awaited awaited) {
        send(ChannelNames::awaitReplies, awaited);
    }

    private void send(Function<ChannelNames, String> channel, Awaited awaited) {
        storeContext.connectionRunner().autocommit("sending an awaitApplied notification", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "notify/notify-awaited")) {
                call.add(channel.apply(storeContext.channelNames(connection))).add(AwaitNotificationCodec.of(awaited));
                return call.execute();
            }
        });
    }

    @Override
    public boolean hold(int lane) {
        return wakeLockRequests.request(lane);
    }

    @Override
    public OptionalLong letGo(int lane) {
        try {
            return wakeLockRequests.requestRelease(lane).get(RELEASE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            return OptionalLong.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return OptionalLong.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a wake lock release never completes exceptionally", e);
        }
    }
}
