// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Notifications} in memory. Notifications are queued under the database's monitor. A single task at a time on
 * the node's platform delivers them, in order and outside the monitor.
 */
final class MemoryNotifications implements Notifications {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final Platform platform;
    private final Queue<Consumer<Listener>> inbox = new ArrayDeque<>();
    private boolean dispatching;
    private long connection;

    @Nullable
    private Listener listener;

    MemoryNotifications(MemoryDatabase database, NodeConnection nodeConnection, Platform platform) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.platform = platform;
    }

    @Override
    public void listen(Listener newListener) {
        synchronized (database) {
            listener = newListener;
            database.wakes.join(this);
            connect();
        }
    }

    @Override
    public void stop() {
        synchronized (database) {
            database.wakes.leave(this);
            connection++;
            inbox.clear();
            listener = null;
        }
    }

    /** Drops the connection, with its lanes and pending notifications, and reconnects. */
    void reconnect() {
        synchronized (database) {
            if (database.wakes.isListening(this)) {
                database.wakes.releaseLanes(this);
                disconnected();
                connect();
            }
        }
    }

    /** Discards in-flight notifications and reports the disconnection. */
    void disconnected() {
        connection++;
        inbox.clear();
        enqueue(Listener::disconnected);
    }

    private void connect() {
        if (nodeConnection.isUp()) {
            enqueue(Listener::connected);
        }
    }

    /** Delivers a notification sent on this connection, immediately or after a delay. */
    void receive(Duration after, Consumer<Listener> callback) {
        if (after.isZero()) {
            receive(connection, callback);
        } else {
            long sentOn = connection;
            tryStartDispatch(() -> platform.schedule(after, () -> receive(sentOn, callback)));
        }
    }

    private void receive(long sentOn, Consumer<Listener> callback) {
        synchronized (database) {
            if (sentOn == connection && nodeConnection.isUp()) {
                enqueue(callback);
            }
        }
    }

    @Override
    public boolean hold(int lane) {
        synchronized (database) {
            return nodeConnection.isUp() && database.wakes.lock(this, lane);
        }
    }

    @Override
    public OptionalLong letGo(int lane) {
        synchronized (database) {
            // MUST be in this order: otherwise an append in between would neither notify nor be below the snapshot
            boolean held = nodeConnection.isUp() && database.wakes.releaseLanes(this, lane);
            return held ? OptionalLong.of(database.transactions.next()) : OptionalLong.empty();
        }
    }

    @Override
    public void call(Awaited awaited) {
        send(() -> database.wakes.called(awaited));
    }

    @Override
    public void answer(Awaited awaited) {
        send(() -> database.wakes.answered(awaited));
    }

    private void send(Runnable callback) {
        nodeConnection.writeAsync(() -> {
            callback.run();
            return true;
        });
    }

    private void enqueue(Consumer<Listener> callback) {
        inbox.add(callback);
        if (!dispatching) {
            dispatching = submit();
        }
    }

    /** Schedules delivery. A node whose threads have stopped receives nothing, and this must not fail the commit. */
    private boolean submit() {
        return tryStartDispatch(() -> platform.execute(this::dispatch));
    }

    private boolean tryStartDispatch(Runnable submission) {
        try {
            submission.run();
            return true;
        } catch (RejectedExecutionException e) {
            inbox.clear();
            return false;
        }
    }

    private void dispatch() {
        try {
            next().run();
        } finally {
            synchronized (database) {
                dispatching = !inbox.isEmpty() && submit();
            }
        }
    }

    private Runnable next() {
        synchronized (database) {
            Consumer<Listener> callback = inbox.poll();
            Listener to = listener;
            return callback == null || to == null ? () -> {} : () -> callback.accept(to);
        }
    }
}
