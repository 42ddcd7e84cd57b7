// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Queue.State;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LaggingInstancesTest {

    private static final Duration BACKOFF = Duration.ofSeconds(1);

    private final InstanceCatchUpTracker instanceCatchUpTracker =
            new InstanceCatchUpTracker(Settings.defaults(), new Backoff(new TestPlatform(), BACKOFF, BACKOFF));

    @Test
    void an_instance_that_failed_ahead_of_the_cursor_is_not_polled_until_the_cursor_arrives() {
        Behind failed = new Behind(1, 5, State.FAILING, 0, 1, "the filter failed");
        instanceCatchUpTracker.written(new Enqueued(List.of(), List.of(failed), Set.of()), 0);
        long afterBackoff = BACKOFF.multipliedBy(10).toNanos();

        assertThat(instanceCatchUpTracker.nextStep(4, afterBackoff, instance -> true))
                .isEqualTo(NextStep.ON_SIGNAL);
        assertThat(instanceCatchUpTracker
                        .nextStep(5, afterBackoff, instance -> true)
                        .nanos())
                .isZero();
    }
}
