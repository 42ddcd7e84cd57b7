// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Several entities fail on a projection that has nothing else to deliver. */
@Tag("long")
class QuietProjectionTest extends FailingScene {

    private static final Duration UNDECIDED = Settings.defaults().undecidedFor();

    private final RuntimeException failure = new IllegalArgumentException("no such currency");

    private void start(int partitions) {
        deliveries.answer(event -> event.entity().id().equals("good") ? Outcome.applied() : Outcome.failed(failure));
        fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset").partitions(partitions))
                .child("search", this::plain)
                .build();
        fanout.start();
        append("good");
        time.pass(Duration.ofSeconds(3));
    }

    @ParameterizedTest
    @CsvSource({"2,1", "8,4"})
    void several_failing_entities_count_as_an_outage_and_recover_by_themselves(int entities, int partitions) {
        start(partitions);
        appendToEach(entities);
        time.pass(UNDECIDED.multipliedBy(2));
        assertThat(parked()).isEmpty();

        deliveries.answer(event -> Outcome.applied());
        time.pass(Duration.ofMinutes(2));
        assertThat(isDrained()).isTrue();
    }

    @Test
    void failing_entities_are_counted_across_partitions() {
        start(16);
        appendToEach(12);
        time.pass(UNDECIDED.multipliedBy(2));
        assertThat(parked()).isEmpty();
    }

    @Test
    void many_poison_entities_are_parked_once_another_event_succeeds() {
        start(1);
        appendToEach(50);
        time.pass(Duration.ofSeconds(10));
        append("good");
        time.passUntil(this::isDrained, UNDECIDED);
        assertThat(parked()).hasSize(50);
    }
}
