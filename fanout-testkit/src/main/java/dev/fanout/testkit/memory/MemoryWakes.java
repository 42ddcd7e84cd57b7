// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Platform;
import dev.fanout.spi.Wakes;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Wakes} in memory. Notifications are queued under the database's monitor. A single task at a time on
 * the node's platform delivers them, in order and outside the monitor.
 */
final class MemoryWakes implements Wakes {

    private final MemoryDatabase database;
    private final Link link;
    private final Platform platform;
    private final Queue<Consumer<Hearer>> told = new ArrayDeque<>();
    private boolean handingOn;
    private long connection;

    @Nullable
    private Hearer hearer;

    MemoryWakes(MemoryDatabase database, Link link, Platform platform) {
        this.database = database;
        this.link = link;
        this.platform = platform;
    }

    @Override
    public void listen(Hearer newHearer) {
        synchronized (database) {
            hearer = newHearer;
            database.wakes.join(this);
            connect();
        }
    }

    @Override
    public void stop() {
        synchronized (database) {
            database.wakes.leave(this);
            connection++;
            told.clear();
            hearer = null;
        }
    }

    /** Drops the connection, with its lanes and pending notifications, and reconnects. */
    void reconnect() {
        synchronized (database) {
            if (database.wakes.listens(this)) {
                database.wakes.letGo(this);
                disconnected();
                connect();
            }
        }
    }

    /** Discards in-flight notifications and reports the disconnection. */
    void disconnected() {
        connection++;
        told.clear();
        tell(Hearer::disconnected);
    }

    private void connect() {
        if (link.isUp()) {
            tell(Hearer::connected);
        }
    }

    /** Delivers a notification sent on this connection, immediately or after a delay. */
    void hear(Duration after, Consumer<Hearer> what) {
        if (after.isZero()) {
            hear(connection, what);
        } else {
            long sentOn = connection;
            handsOn(() -> platform.schedule(after, () -> hear(sentOn, what)));
        }
    }

    private void hear(long sentOn, Consumer<Hearer> what) {
        synchronized (database) {
            if (sentOn == connection && link.isUp()) {
                tell(what);
            }
        }
    }

    @Override
    public boolean hold(int lane) {
        synchronized (database) {
            return link.isUp() && database.wakes.hold(this, lane);
        }
    }

    @Override
    public OptionalLong letGo(int lane) {
        synchronized (database) {
            // MUST be in this order: otherwise an append in between would neither notify nor be below the snapshot
            boolean held = link.isUp() && database.wakes.letGo(this, lane);
            return held ? OptionalLong.of(database.transactions.next()) : OptionalLong.empty();
        }
    }

    @Override
    public void call(Awaited awaited) {
        say(() -> database.wakes.called(awaited));
    }

    @Override
    public void answer(Awaited awaited) {
        say(() -> database.wakes.answered(awaited));
    }

    private void say(Runnable what) {
        link.writeBehind(() -> {
            what.run();
            return true;
        });
    }

    private void tell(Consumer<Hearer> what) {
        told.add(what);
        if (!handingOn) {
            handingOn = submit();
        }
    }

    /** Schedules delivery. A node whose threads have stopped receives nothing, and this must not fail the commit. */
    private boolean submit() {
        return handsOn(() -> platform.execute(this::handOn));
    }

    private boolean handsOn(Runnable submission) {
        try {
            submission.run();
            return true;
        } catch (RejectedExecutionException e) {
            told.clear();
            return false;
        }
    }

    private void handOn() {
        try {
            next().run();
        } finally {
            synchronized (database) {
                handingOn = !told.isEmpty() && submit();
            }
        }
    }

    private Runnable next() {
        synchronized (database) {
            Consumer<Hearer> what = told.poll();
            Hearer to = hearer;
            return what == null || to == null ? () -> {} : () -> what.accept(to);
        }
    }
}
