// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import static dev.fanout.internal.cursor.Records.record;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.FailureVerdictTest;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;

/** Drives a {@link FilterRetryState} as a queue's cursor does. */
public final class FilterSubject implements FailureVerdictTest.Subject {

    private final Platform platform;
    private final FilterRetryState state;

    public FilterSubject(Platform platform, Settings settings) {
        Backoff backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.platform = platform;
        this.state = new FilterRetryState(
                new RetryTracker(new ChildHealth(), settings, backoff, FailurePolicy.DEFAULT), platform.nanoTime());
    }

    @Override
    public boolean failed(long entity, Outcome outcome) {
        long now = platform.nanoTime();
        LogRecord record = record(entity, entity, 1);
        Block block = state.blocks(entity)
                ? state.failedAgain(1, record, outcome, now, now)
                : state.failed(1, record, outcome, now, now);
        state.stored(block);
        return block.parked();
    }

    @Override
    public void succeeded(long entity) {
        state.succeeded(entity);
    }
}
