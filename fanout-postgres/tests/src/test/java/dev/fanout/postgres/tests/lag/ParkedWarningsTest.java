// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ParkedWarningsTest {

    @Test
    void the_first_failure_of_a_projection_is_logged_with_its_stack_trace() throws Exception {
        VirtualPlatform time = VirtualPlatform.seeded(1);
        MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset"))
                .child("search", c -> c.of("assets").projection(event -> brokenHandler()))
                .build();

        try (Warnings warnings = new Warnings()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", "1").event("changed", null)));
            time.pass(Duration.ofSeconds(10));

            assertThat(warnings.ofAnyLevel()).containsOnlyOnce("ParkedWarningsTest.brokenHandler");
        }
    }

    private static Outcome brokenHandler() {
        return Outcome.failed(new IllegalStateException("no such row"));
    }

    @Test
    void many_parked_entities_are_logged_as_three_examples_and_their_number() throws Exception {
        VirtualPlatform time = VirtualPlatform.seeded(1);
        MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset").partitions(8))
                .child("search", c -> c.of("assets").projection(event -> Outcome.park("no such kind")))
                .build();
        List<Append> appends = IntStream.range(0, 500)
                .mapToObj(i -> Append.to("asset", "a" + i).event("changed", null))
                .toList();

        try (Warnings warnings = new Warnings()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, appends));
            time.pass(Duration.ofMinutes(2));

            assertThat(warnings.lines()).hasSize(4);
            assertThat(warnings.ofAnyLevel()).containsOnlyOnce("problem started kind=parked_events");
            assertThat(warnings.lines().subList(0, 3)).allMatch(line -> line.endsWith("no such kind"));
            assertThat(warnings.lines().get(3)).contains("child=search parked an entity", "500 times");
        }
    }
}
