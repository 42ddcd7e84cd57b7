// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.FanoutException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Storage;
import java.time.Duration;

/** Samples the tables' sizes once an hour, so that any process can compute their growth. Not thread-safe. */
final class TableSizeSampler {

    private static final SanitizingLogger LOG = SanitizingLogger.of(TableSizeSampler.class);
    private static final long INTERVAL = Duration.ofHours(1).toNanos();

    private final Storage<?> store;
    private boolean sampled;
    private long sampledAt;

    TableSizeSampler(Storage<?> store) {
        this.store = store;
    }

    void sampleIfDue() {
        long now = store.platform().nanoTime();
        if (!sampled || now - sampledAt >= INTERVAL) {
            sampled = true;
            sampledAt = now;
            try {
                store.lag().sampleTableSizes();
            } catch (FanoutException failure) {
                LOG.info("skipped a sample of the table sizes cause={}", failure.toString());
            }
        }
    }
}
