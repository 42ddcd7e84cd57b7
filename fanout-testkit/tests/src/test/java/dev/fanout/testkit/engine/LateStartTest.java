// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Attaches projections from the beginning before and after retention has removed records. */
@Tag("long")
class LateStartTest extends VirtualScene {

    private final Projection view = new Projection() {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public void reset() {
            // This projection stores nothing.
        }
    };

    @Test
    void a_projection_that_missed_expired_records_is_reported_until_it_is_rebuilt() {
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(connect()).stream(
                                "assets", s -> s.entities("asset").partitions(1).retention(HOUR))
                        .stream("copies", s -> s.partitions(1))
                        .build();
        fanout.start();
        append(fanout, "a", "b");
        time.pass(SECOND);
        fanout.children().attach(child("early", "assets").fromBeginning().projection(view));
        time.pass(HOUR.plus(MINUTE.multipliedBy(5)));

        fanout.children().attach(child("tail", "assets").projection(view));
        fanout.children().attach(child("late", "assets").fromBeginning().projection(view));
        fanout.children().attach(child("copier", "assets").fromBeginning().stream("copies"));
        fanout.children().attach(child("below", "copies").fromBeginning().projection(view));
        time.pass(MINUTE.multipliedBy(10));

        assertThat(fanout.status().problems())
                .extracting(Problem::kind, Problem::subject)
                .containsExactlyInAnyOrder(tuple("late_start", "late"), tuple("late_start", "below"));
        assertThat(fanout.status().isHealthy()).isFalse();

        fanout.rebuilds().start("late");
        fanout.children().detach("below");
        time.pass(SECOND.multipliedBy(15));

        assertThat(fanout.status().problems()).isEmpty();
    }

    private static ChildSpec<MemoryTransaction> child(String name, String stream) {
        return ChildSpec.<MemoryTransaction>named(name).of(stream);
    }
}
