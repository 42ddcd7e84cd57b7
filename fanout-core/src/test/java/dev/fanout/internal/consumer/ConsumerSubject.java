// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static dev.fanout.internal.cursor.Records.record;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.FailureVerdictTest;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.util.HashMap;
import java.util.Map;

/** Drives a {@link FailureClassifier} as a consumer does, and counts failures as the store does. */
public final class ConsumerSubject implements FailureVerdictTest.Subject {

    private final Platform platform;
    private final int attempts;
    private final FailureClassifier classifier;
    private final Map<Long, Integer> countedFailures = new HashMap<>();

    public ConsumerSubject(Platform platform, Settings settings) {
        this.platform = platform;
        this.attempts = settings.attempts();
        this.classifier = new FailureClassifier(platform, settings);
    }

    @Override
    public boolean failed(long entity, Outcome outcome) {
        return switch (classifier.failed(item(entity), outcome)) {
            case UNDECIDED -> false;
            case COUNTED -> countedFailures.merge(entity, 1, Integer::sum) >= attempts;
            case POISON -> true;
        };
    }

    @Override
    public void succeeded(long entity) {
        classifier.succeeded(new ItemDispatcher.Handled(item(entity), Outcome.applied(), platform.nanoTime()));
    }

    private static ClaimedItem item(long entity) {
        return new ClaimedItem(
                "queue",
                new Line(1, "tenant", "instance"),
                new Claim(1, entity, 1, entity, 1, 0),
                record(entity, entity, 1).event());
    }
}
