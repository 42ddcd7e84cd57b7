// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LazyGenerationProjectionTest {

    private static final class Index implements Projection, Generations<Projection> {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public Projection open(int generation) {
            return new Index();
        }
    }

    @Test
    void a_later_generation_keeps_the_retry_options() {
        Settings settings = Settings.defaults().retrySchedule(List.of(Duration.ofHours(1)));
        ChildSpec<Object> plain = ChildSpec.named("search").of("orders").projection(new Index());

        assertThat(List.of(
                        plain,
                        plain.retrySchedule(Duration.ofMinutes(5)),
                        plain.inheritRetrySchedule(false),
                        plain.retryOn(IOException.class),
                        plain.noRetryOn(IOException.class)))
                .allSatisfy(child -> assertThat(FailurePolicy.of(LazyGenerationProjection.of(child, 1), settings))
                        .isEqualTo(FailurePolicy.of(child, settings)));
    }
}
