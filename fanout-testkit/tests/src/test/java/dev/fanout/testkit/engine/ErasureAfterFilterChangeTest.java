// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Erases an entity for which a child has no gate, and whose events the running filter rejects. In virtual time. */
class ErasureAfterFilterChangeTest extends VirtualScene {

    private final List<Long> tombstones = new ArrayList<>();
    private Outcome forContent = Outcome.applied();

    @Test
    void a_child_that_is_attached_again_with_another_filter_receives_the_tombstone() {
        runWithOneEvent("changed");
        release("changed").children().detach("view");
        Fanout<MemoryTransaction> next = release("other");
        next.children().attach("view");

        eraseAndRun(next);

        assertThat(tombstones).containsExactly(2L);
    }

    @Test
    void a_node_whose_filter_is_not_the_stored_one_delivers_the_tombstone() {
        runWithOneEvent("changed");
        release("changed").children().detach("view");
        Fanout<MemoryTransaction> next = release("other");
        release("changed").children().attach("view");

        eraseAndRun(next);

        assertThat(tombstones).containsExactly(2L);
    }

    @Test
    void the_tombstones_follow_an_earlier_releases_delivery_that_has_no_checkpoint() {
        forContent = Outcome.retry(HOUR);
        runWithOneEvent("changed");

        eraseAndRun(release("other"));

        assertThat(tombstones).containsExactly(1L, 2L);
    }

    @Test
    void a_child_receives_no_tombstone_that_all_its_filters_rule_out() {
        Fanout<MemoryTransaction> first = release("unrelated");
        first.start();
        time.pass(MINUTE);
        first.close();
        Fanout<MemoryTransaction> next = release("other");
        next.children().pause("view");
        next.start();
        append(next, "a");
        time.pass(MINUTE);

        next.erase(EntityRef.of("asset", "a"));
        next.children().resume("view");
        time.pass(MINUTE);

        assertThat(tombstones).isEmpty();
    }

    private Fanout<MemoryTransaction> release(String type) {
        return Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("view", c -> c.of("assets").filter(Filter.type(type)).projection(this::apply))
                .build();
    }

    private Outcome apply(Event event) {
        if (!event.erased()) {
            return forContent;
        }
        tombstones.add(event.version());
        return Outcome.applied();
    }

    private void runWithOneEvent(String acceptedType) {
        try (Fanout<MemoryTransaction> node = release(acceptedType)) {
            node.start();
            append(node, "a");
            time.pass(MINUTE);
        }
    }

    private void eraseAndRun(Fanout<MemoryTransaction> node) {
        node.erase(EntityRef.of("asset", "a"));
        node.start();
        time.pass(MINUTE);
    }
}
