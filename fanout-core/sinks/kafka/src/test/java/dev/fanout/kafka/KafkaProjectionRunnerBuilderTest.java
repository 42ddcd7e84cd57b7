// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.fanout.Outcome;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    void properties_that_hide_faults_are_overridden() {
        Map<String, Object> given = Map.of(
                "isolation.level", "read_uncommitted",
                "allow.auto.create.topics", "true",
                "enable.auto.commit", false,
                "auto.offset.reset", " EARLIEST");

        assertThat(KafkaProjectionRunner.consumerConfig(given, "search"))
                .containsEntry("isolation.level", "read_committed")
                .containsEntry("allow.auto.create.topics", false)
                .containsEntry("auto.offset.reset", "earliest");
    }

    @ParameterizedTest
    @CsvSource({"enable.auto.commit,' TRUE'", "auto.offset.reset,LATEST", "auto.offset.reset,by_duration:PT1H"})
    void other_spellings_are_refused_too(String key, String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> KafkaProjectionRunner.builder(Map.of(key, value), "search"))
                .withMessageContaining("can lose events");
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
