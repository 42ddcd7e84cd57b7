// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.fanout.Outcome;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KafkaProjectionRunnerBuilderTest {

    @Test
    void properties_that_can_lose_events_are_refused() {
        Map<String, Object> unsafe = Map.of("enable.auto.commit", true, "auto.offset.reset", "latest");
        unsafe.forEach((key, value) -> assertThatIllegalArgumentException()
                .isThrownBy(() -> KafkaProjectionRunner.builder(Map.of(key, value), "search"))
                .withMessageContaining(key + "=" + value + " can lose events"));
        assertThat(KafkaProjectionRunner.consumerConfig(Map.of(), "search"))
                .containsEntry("enable.auto.commit", "false")
                .containsEntry("auto.offset.reset", "earliest");
    }

    @Test
    void incomplete_and_conflicting_options_are_refused() {
        assertThatIllegalStateException()
                .isThrownBy(KafkaProjectionRunner.builder(Map.of(), "search")::build)
                .withMessageContaining("needs topics");
        assertThatIllegalStateException()
                .isThrownBy(complete().deadLetterTopic("assets")::build)
                .withMessageContaining("its own dead letters");
        assertThatIllegalStateException()
                .isThrownBy(complete().generation(1)::build)
                .withMessageContaining("implements Generations");
    }

    @Test
    void a_closed_runner_does_not_start() {
        KafkaProjectionRunner runner = complete().build();
        runner.close();

        assertThatIllegalStateException().isThrownBy(runner::start);
        assertThat(runner.problems()).containsExactly("The runner of group search is not running");
    }

    private static KafkaProjectionRunner.Builder complete() {
        return KafkaProjectionRunner.builder(Map.of(), "search")
                .topics("assets")
                .selfGated(event -> Outcome.applied());
    }
}
