// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Store;
import dev.fanout.testkit.internal.ForwardingStore;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A store in a process whose clock is wrong. The only clock that an engine reads is its platform's. */
public final class SkewedStore extends ForwardingStore<Connection> {

    private final Store<Connection> real;
    private final AtomicLong skew;
    private final Platform platform;

    public SkewedStore(Store<Connection> real, Duration skew) {
        super(real);
        this.real = real;
        this.skew = new AtomicLong(skew.toNanos());
        this.platform = new Skewed(real.platform(), this.skew);
    }

    /** Puts the clock forward, as if so much time had passed. */
    public void putForward(Duration time) {
        skew.addAndGet(time.toNanos());
    }

    private record Skewed(Platform real, AtomicLong nanos) implements Platform {

        @Override
        public long nanoTime() {
            return real.nanoTime() + nanos.get();
        }

        @Override
        public void execute(Runnable task) {
            real.execute(task);
        }

        @Override
        public void executeAll(List<Runnable> tasks, int atOnce) {
            real.executeAll(tasks, atOnce);
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
            return real.schedule(delay, task);
        }

        @Override
        public long random() {
            return real.random();
        }

        @Override
        public boolean shutdown(Duration timeout) {
            return real.shutdown(timeout);
        }
    }

    @Override
    public Platform platform() {
        return platform;
    }

    @Override
    public Appends<Connection> appends() {
        return real.appends();
    }

    @Override
    public Cursors<Connection> cursors() {
        return real.cursors();
    }
}
