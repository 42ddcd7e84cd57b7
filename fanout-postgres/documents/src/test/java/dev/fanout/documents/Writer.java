// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Repeats a write about 50 times a second, until it is closed or the write fails. */
final class Writer implements AutoCloseable {

    /** One transaction. */
    @FunctionalInterface
    interface Write {
        void run(int number) throws Exception;
    }

    private static final Duration PAUSE = Duration.ofMillis(20);

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledFuture<?> writes;

    Writer(Write write) {
        AtomicInteger count = new AtomicInteger();
        writes = thread.scheduleWithFixedDelay(
                () -> {
                    try {
                        write.run(count.getAndIncrement());
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                },
                0,
                PAUSE.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Throws the failure of a write. */
    void check() throws Exception {
        if (writes.isDone()) {
            writes.get();
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        Node.eventually(() -> assertThat(thread.isTerminated()).isTrue());
    }
}
