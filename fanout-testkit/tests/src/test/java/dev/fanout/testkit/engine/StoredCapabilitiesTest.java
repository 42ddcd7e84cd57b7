// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Status.Problem;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Placement follows the capabilities in a node's row, so the node must correct a row that differs from what it last wrote. */
class StoredCapabilitiesTest extends VirtualScene {

    private static final Filter NARROW = Filter.type("changed");
    private static final Filter WIDE = Filter.type("changed", "noted");

    private final Shelf shelf = new Shelf();

    @Test
    void a_node_takes_a_child_back_although_the_write_that_gave_it_up_seemed_to_fail() {
        start(Storage.of(connect()), NARROW).close();
        Fanout<MemoryTransaction> wide = start(Storage.of(connect()), WIDE);
        AtomicBoolean failing = new AtomicBoolean(true);
        Fanout<MemoryTransaction> narrow = start(
                Intercepted.store(Storage.of(connect()), Leases.class, call -> {
                    Object result = call.proceed();
                    if (call.is("knows") && failing.getAndSet(false)) {
                        wide.close();
                        throw new StoreUnavailableException("the response was lost", null);
                    }
                    return result;
                }),
                NARROW);
        time.pass(MINUTE);
        note(narrow, "a b c d e f g h".split(" "));
        time.pass(MINUTE);
        assertThat(failing).isFalse();

        note(narrow, "parked");
        append(narrow, "delivered");
        time.pass(MINUTE);

        assertThat(narrow.inspect().problems(narrow.status()))
                .extracting(Problem::kind)
                .containsExactly("filter_rollout");
        assertThat(shelf.contents()).containsKey("delivered").doesNotContainKey("parked");
    }

    @Test
    void a_node_runs_its_child_again_after_an_outdated_write_has_arrived_late() {
        Fanout<MemoryTransaction> fanout = start(Storage.of(connect()), NARROW);
        time.pass(MINUTE);
        Leases leases = Storage.of(connect()).leases();

        leases.knows(leases.survey().nodes().getFirst().no(), Set.of());
        time.pass(SECOND);
        append(fanout, "a");
        time.pass(MINUTE);

        assertThat(shelf.contents()).containsOnlyKeys("a");
    }

    private void note(Fanout<MemoryTransaction> fanout, String... ids) {
        try (MemoryTransaction tx = database.begin()) {
            for (String id : ids) {
                fanout.append(tx, Append.to("asset", id).event("noted", null));
            }
            tx.commit();
        }
    }

    private Fanout<MemoryTransaction> start(Storage<MemoryTransaction> store, Filter filter) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(store.asStore()).stream(
                        "assets", stream -> stream.entities("asset").partitions(4))
                .child("view", child -> child.of("assets").filter(filter).projection(shelf))
                .build();
        fanout.start();
        return fanout;
    }
}
