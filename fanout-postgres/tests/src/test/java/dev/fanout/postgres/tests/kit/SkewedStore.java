// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.Store;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A store in a process whose clock is wrong. The only clock that an engine reads is its platform's. */
public final class SkewedStore extends Store<Connection> {

    private final Storage<Connection> storage;
    private final AtomicLong skew;

    public SkewedStore(Storage<Connection> real, Duration skew) {
        this.skew = new AtomicLong(skew.toNanos());
        this.storage = Parts.with(real, Platform.class, new Skewed(real.platform(), this.skew));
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
    protected Storage<Connection> storage() {
        return storage;
    }
}
