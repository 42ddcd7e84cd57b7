// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A slab has its limit in bytes, wherever its records come from. */
@Tag("long")
class SlabBytesTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
    private final List<Integer> slabs = new ArrayList<>();

    /** Has all of it pile up in the node's memory, by refusing the first slab. */
    private final class Late implements Projection {
        private boolean refused;

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> slab) {
            if (!refused) {
                refused = true;
                return List.of(Outcome.retry(Duration.ofSeconds(10)));
            }
            slabs.add(slab.size());
            return slab.stream().map(this::apply).toList();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void what_is_in_memory_is_handed_over_within_the_limit_too(int delay) throws Exception {
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(database.connect(time))
                        .settings(Settings.defaults().slabBytes(35_000))
                        .stream("assets", s -> s.entities("asset"))
                        .child(
                                "late",
                                c -> c.of("assets")
                                        .delay(Duration.ofSeconds(delay))
                                        .projection(new Late()))
                        .build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
        for (int i = 0; i < 9; i++) {
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", "1").event("changed", "x".repeat(10_000))));
            time.pass(Duration.ofMillis(100));
        }
        time.pass(Duration.ofSeconds(20));
        assertThat(slabs).containsExactly(3, 3, 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {40, 100})
    void the_slabs_of_all_children_together_fit_into_the_memory_of_the_node(int children) throws Exception {
        int memory = 4 << 20;
        FanoutBuilder<MemoryTransaction> builder =
                Fanout.builder(database.connect(time))
                        .settings(Settings.defaults().memoryBytes(memory))
                        .stream("assets", s -> s.entities("asset"));
        for (int i = 0; i < children; i++) {
            builder.child("late-" + i, c -> c.of("assets").projection(new Late()));
        }
        Fanout<MemoryTransaction> fanout = builder.build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
        fanout.inTransaction(tx -> fanout.append(
                tx, Collections.nCopies(50, Append.to("asset", "1").event("changed", "x".repeat(10_000)))));
        time.pass(Duration.ofSeconds(20));

        assertThat(slabs.stream().mapToInt(Integer::intValue).sum()).isEqualTo(50 * children);
        assertThat(Collections.max(slabs) * 10_000 * children).isBetween(memory / 2, memory);
    }
}
