// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Upcaster;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The new release renames the filtered field {@code kind} to {@code category}, in events and in tombstones. */
class TombstoneUpcastingTest extends VirtualScene {

    private static final Map<String, String> OLD = Map.of("kind", "pump");
    private static final Map<String, String> NEW = Map.of("category", "pump");
    private static final Filter PUMPS =
            Filter.anyType().where("payload.category").equalTo("pump");

    private final Set<String> stored = new HashSet<>();

    private final Projection view = new Projection() {
        @Override
        public Outcome apply(Event event) {
            if (event.deleted()) {
                stored.remove(event.entity().id());
            } else {
                stored.add(event.entity().id());
            }
            return Outcome.applied();
        }

        @Override
        public void reset() {
            stored.clear();
        }
    };

    @Test
    void a_rebuild_restores_no_deleted_entity() {
        Fanout<MemoryTransaction> old = oldRelease().build();
        write(old, saved("kept"));
        write(old, saved("old").deleted("asset.deleted", OLD));
        write(old, saved("unstamped").deleted("asset.deleted", NEW));
        Fanout<MemoryTransaction> fanout = start(newRelease(), PUMPS);
        write(fanout, Append.to("asset", "new").event("asset.saved", NEW).deleted("asset.deleted", NEW));
        assertThat(stored).containsExactly("kept");

        fanout.rebuilds().start("view");

        assertThat(fanout.rebuilds().await("view", MINUTE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        assertThat(stored).containsExactly("kept");
    }

    @Test
    void a_queue_instance_receives_the_converted_and_renamed_tombstone() {
        Fanout<MemoryTransaction> fanout = newRelease()
                .upcaster(Upcaster.rename("asset.removed", 1, "asset.deleted", 1))
                .child("jobs", c -> c.of("assets").queue())
                .build();
        fanout.queue("jobs").register(InstanceSpec.of("pumps").filter(PUMPS));
        fanout.start();

        write(fanout, Append.to("asset", "a").deleted("asset.removed", OLD));

        assertThat(fanout.queue("jobs").claim("pumps", 9, MINUTE))
                .singleElement()
                .satisfies(item -> {
                    assertThat(item.event().deleted()).isTrue();
                    assertThat(item.event().type()).isEqualTo("asset.deleted");
                    assertThat(item.event().revision()).isEqualTo(2);
                    assertThat(item.event().payload().json()).contains("category");
                });
    }

    @Test
    void default_and_erased_tombstones_keep_their_null_payload() {
        Fanout<MemoryTransaction> old = oldRelease().build();
        write(old, saved("default").deleted());
        write(old, saved("erased"));
        Fanout<MemoryTransaction> fanout = start(newRelease(), Filter.anyType());
        assertThat(stored).containsExactly("erased");

        fanout.erase(EntityRef.of("asset", "erased"));
        time.pass(MINUTE);

        assertThat(stored).isEmpty();
        assertThat(fanout.history(EntityRef.of("asset", "erased")).events())
                .isNotEmpty()
                .allMatch(event -> event.erased() && event.revision() == 1);
    }

    @Test
    void a_node_without_the_upcaster_leaves_a_newer_tombstone_to_another() {
        Fanout<MemoryTransaction> old =
                start(oldRelease(), Filter.anyType().where("payload.kind").equalTo("pump"));
        write(old, saved("a"));

        write(newRelease().build(), Append.to("asset", "a").deleted("asset.deleted", NEW));
        assertThat(old.status().isDrained()).isFalse();
        start(newRelease(), PUMPS);

        assertThat(stored).isEmpty();
    }

    @Test
    void a_tombstone_that_shares_the_revision_of_another_event_stops_no_child() {
        Fanout<MemoryTransaction> old = oldRelease().build();
        write(old, saved("a"));
        write(old, Append.to("asset", "a").deleted("asset.deleted", NEW).revision(3));
        write(old, saved("b"));
        write(old, Append.to("asset", "b").deleted("asset.gone", NEW).revision(3));

        Fanout<MemoryTransaction> fanout = start(newRelease(), PUMPS);

        assertThat(fanout.status().isDrained()).isTrue();
        assertThat(stored).isEmpty();
    }

    private FanoutBuilder<MemoryTransaction> oldRelease() {
        return Fanout.builder(connect()).stream(
                "assets", s -> s.entities("asset").partitions(1));
    }

    private FanoutBuilder<MemoryTransaction> newRelease() {
        FanoutBuilder<MemoryTransaction> builder = oldRelease();
        for (String type : List.of("asset.saved", "asset.deleted")) {
            builder = builder.upcaster(Upcaster.ofMap(type, 1, asset -> asset.put("category", asset.remove("kind"))));
        }
        return builder;
    }

    private Fanout<MemoryTransaction> start(FanoutBuilder<MemoryTransaction> builder, Filter filter) {
        Fanout<MemoryTransaction> fanout = builder.child(
                        "view",
                        c -> c.of("assets").fromBeginning().filter(filter).projection(view))
                .build();
        fanout.start();
        time.pass(MINUTE);
        return fanout;
    }

    private static Append saved(String id) {
        return Append.to("asset", id).event("asset.saved", OLD);
    }

    private void write(Fanout<MemoryTransaction> fanout, Append append) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, append);
            tx.commit();
        }
        time.pass(SECOND.multipliedBy(3));
    }
}
