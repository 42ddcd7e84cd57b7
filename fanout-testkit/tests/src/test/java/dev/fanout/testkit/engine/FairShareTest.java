// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A tenant with hundreds of events in a slab, in front of one with a few. How long the latter waits is counted in events. */
class FairShareTest {

    private static final int NOISE = 400;
    private static final int QUIET = 5;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Deliveries deliveries = new Deliveries();

    @Test
    void a_noisy_tenant_makes_nobody_wait_for_more_than_twice_as_many_events() {
        run(child -> child.projection(deliveries));

        List<Event> all = deliveries.all();
        assertThat(all).hasSize(NOISE + QUIET);
        List<Integer> places = IntStream.range(0, all.size())
                .filter(place -> all.get(place).entity().tenant().equals("quiet"))
                .mapToObj(place -> place + 1)
                .toList();
        for (int nth = 1; nth <= QUIET; nth++) {
            assertThat(places.get(nth - 1)).isLessThanOrEqualTo(2 * nth);
        }
        deliveries.assertDenseAndOnce();
    }

    @Test
    void nor_for_a_transaction_of_more_than_twice_as_many() {
        List<List<Event>> transactions = new ArrayList<>();
        run(child -> child.transactional(new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, MemoryTransaction tx) {
                return deliveries.apply(event);
            }

            @Override
            public List<Outcome> apply(List<Event> events, MemoryTransaction tx) {
                transactions.add(events);
                return events.stream().map(event -> apply(event, tx)).toList();
            }
        }));

        // The slow start of a projection that takes batches splits the noisy tenant's events.
        assertThat(transactions).hasSize(4);
        assertThat(transactions.get(0))
                .hasSizeLessThanOrEqualTo(2 * QUIET)
                .filteredOn(event -> event.entity().tenant().equals("quiet"))
                .hasSize(QUIET);
        deliveries.assertDenseAndOnce();
    }

    /** All of it is in the log, in one partition, before the child begins. */
    private void run(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        try (Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("search", spec -> child.apply(spec.of("assets")))
                .build()) {
            append(fanout, "noisy", NOISE);
            append(fanout, "quiet", QUIET);
            fanout.start();
            time.pass(Duration.ofSeconds(5));
            assertThat(fanout.status().isDrained()).isTrue();
        }
    }

    private void append(Fanout<MemoryTransaction> fanout, String tenant, int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(
                        tx,
                        Append.to(new EntityRef(tenant, "asset", tenant + i % 3))
                                .eventJson("changed", "{}"));
            }
            tx.commit();
        }
    }
}
