// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.ItemFailures;
import dev.fanout.internal.runtime.FailureVerdictTest;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Platform;
import java.util.HashMap;
import java.util.Map;

/** Drives {@link ItemFailures} as a consumer does, and counts failures as the store does. */
public final class ConsumerSubject implements FailureVerdictTest.Subject {

    private final Platform platform;
    private final int attempts;
    private final ItemFailures classifier;
    private final Map<Long, Integer> countedFailures = new HashMap<>();

    public ConsumerSubject(Platform platform, Settings settings) {
        this.platform = platform;
        this.attempts = settings.attempts();
        this.classifier = new ItemFailures(() -> FailurePolicy.of(null, settings), settings);
    }

    @Override
    public boolean failed(long entity, Outcome outcome) {
        long now = platform.nanoTime();
        return switch (classifier.failed(new InstanceQueue(1, "tenant", "instance"), entity, outcome, now)) {
            case UNDECIDED -> false;
            case COUNTED -> countedFailures.merge(entity, 1, Integer::sum) >= attempts;
            case POISON -> true;
        };
    }

    @Override
    public void succeeded(long entity) {
        classifier.acknowledged(entity, Outcome.applied(), classifier.failureSequence());
    }
}
