// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import static dev.fanout.internal.cursor.Records.record;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.FailureVerdictTest;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;

/** Drives a {@link RetryTracker} as a cursor does, one event per step. */
public final class ChildSubject implements FailureVerdictTest.Subject {

    private final Platform platform;
    private final RetryTracker tracker;

    public ChildSubject(Platform platform, Settings settings) {
        this.platform = platform;
        this.tracker = new RetryTracker(
                new ChildHealth(),
                settings,
                new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap()),
                FailurePolicy.DEFAULT);
    }

    @Override
    public boolean failed(long entity, Outcome outcome) {
        long now = platform.nanoTime();
        LogRecord record = record(entity, entity, 1);
        tracker.failed(record, outcome, now);
        boolean isTooQuiet = tracker.size() <= ChildHealth.MAX_POISON_ENTITIES
                && tracker.health().isSingleFailure();
        return tracker.takeIfPoison(entity, now, isTooQuiet);
    }

    @Override
    public void succeeded(long entity) {
        tracker.succeeded(entity, tracker.health().failureSequence());
    }
}
