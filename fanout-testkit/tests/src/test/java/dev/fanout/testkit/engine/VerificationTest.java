// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.UnknownChildException;
import dev.fanout.Verified;
import dev.fanout.Verified.Kind;
import dev.fanout.Verified.Mismatch;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A derived store is compared with the primary, and repaired, while its child goes on. */
@Tag("long")
class VerificationTest {

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Shelf shelf = new Shelf();
    private final Fanout<MemoryTransaction> fanout = started();

    /** A store that compares versions and forgets what was deleted. */
    private static final class Shelf implements Projection, Inventory {

        private final TreeMap<EntityRef, Long> versions = new TreeMap<>();

        @Override
        public Outcome apply(Event event) {
            reapply(event);
            return Outcome.applied();
        }

        @Override
        public void reset() {
            versions.clear();
        }

        @Override
        public void reapply(Event event) {
            if (event.deleted()) {
                versions.remove(event.entity());
            } else {
                versions.merge(event.entity(), event.gateVersion(), Math::max);
            }
        }

        @Override
        public void remove(EntityRef entity) {
            versions.remove(entity);
        }

        @Override
        public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
            assertThat(entities).isNotEmpty().hasSizeLessThanOrEqualTo(1_000);
            Map<EntityRef, Long> held = new HashMap<>(versions);
            held.keySet().retainAll(entities);
            return held;
        }

        @Override
        public List<EntityRef> list(@Nullable EntityRef after, int limit) {
            return (after == null ? versions : versions.tailMap(after, false))
                    .keySet().stream().limit(limit).toList();
        }
    }

    @Test
    void whatever_differs_is_found_and_repaired() throws Exception {
        for (int version = 1; version <= 3; version++) {
            append("missing", "stale", "ahead", "good");
        }
        delete("gone", "undead");
        Map<EntityRef, Long> right = Map.copyOf(shelf.versions);
        assertThat(compareAll()).isEmpty();

        shelf.versions.remove(asset("missing"));
        shelf.versions.put(asset("stale"), 2L);
        shelf.versions.put(asset("ahead"), 9L);
        shelf.versions.put(asset("undead"), 1L);
        shelf.versions.put(asset("unheard-of"), 1L);
        List<Mismatch> found = compareAll();

        assertThat(found)
                .containsExactlyInAnyOrder(
                        new Mismatch(Kind.MISSING, asset("missing"), 0, 3),
                        new Mismatch(Kind.STALE, asset("stale"), 2, 3),
                        new Mismatch(Kind.AHEAD, asset("ahead"), 9, 3),
                        new Mismatch(Kind.STALE, asset("undead"), 1, 2),
                        new Mismatch(Kind.EXCESS, asset("unheard-of"), 0, 0));
        assertThat(fanout.children()
                        .verify("shelf", shelf, List.of(asset("good"), asset("stale"), asset("unheard-of")))
                        .mismatches())
                .extracting(Mismatch::kind)
                .containsExactly(Kind.STALE, Kind.EXCESS);

        for (Mismatch mismatch : found) {
            fanout.children().repair("shelf", shelf, mismatch);
        }
        assertThat(compareAll()).isEmpty();
        assertThat(shelf.versions).isEqualTo(right);
    }

    @Test
    void a_comparison_continues_after_a_tenant_and_a_type_with_slashes() throws Exception {
        for (int i = 0; i < 1_500; i++) {
            shelf.versions.put(new EntityRef("eu/%2F", "web/user", "a/" + i), 1L);
        }

        assertThat(compareAll())
                .extracting(Mismatch::entity)
                .containsExactlyInAnyOrderElementsOf(shelf.versions.keySet());
    }

    @Test
    void a_comparison_goes_on_where_another_ended() throws Exception {
        for (int i = 0; i < 2_300; i++) {
            append("a" + i);
        }
        time.pass(Duration.ofSeconds(5));
        shelf.versions.remove(asset("a2299"));

        Verified first = fanout.children().verify("shelf", shelf, "");
        assertThat(first.compared()).isEqualTo(1_000);
        assertThat(first.mismatches()).isEmpty();
        assertThat(compareAll(first.next())).extracting(Mismatch::entity).containsExactly(asset("a2299"));
    }

    @Test
    void what_the_child_has_not_come_to_is_no_mismatch() throws Exception {
        append("a");
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", "a").event("changed", 1));
            fanout.append(tx, Append.to("asset", "b").event("changed", 1));
            tx.commit();
        }
        assertThat(compareAll()).isEmpty();
        // applied, and not yet acknowledged
        shelf.versions.put(asset("a"), 2L);
        assertThat(compareAll()).isEmpty();
    }

    /** No gate leads to an entity whose records were gone before the child got them. */
    @Test
    void a_comparison_says_so_when_the_child_itself_missed_events() throws Exception {
        fanout.children().pause("shelf");
        time.pass(Duration.ofSeconds(2));
        append("a", "b", "c", "d", "e", "f");
        assertThat(fanout.children().verify("shelf", shelf, "").needsRebuild()).isFalse();
        // a partition always keeps its last one
        Storage.of(database.connect(time.another()))
                .leases()
                .survey()
                .heads()
                .forEach((at, head) -> database.removeRecords(at, 0, head - 1));
        fanout.children().resume("shelf");
        time.pass(Duration.ofSeconds(2));
        assertThat(shelf.versions).hasSize(2);

        assertThat(compareAll()).isEmpty();
        assertThat(fanout.children().verify("shelf", shelf, "").needsRebuild()).isTrue();
        assertThat(fanout.children().verify("shelf", shelf, List.of(asset("a"))).needsRebuild())
                .isTrue();

        fanout.rebuilds().start("shelf");
        time.pass(Duration.ofSeconds(10));
        assertThat(shelf.versions).hasSize(6);
        assertThat(fanout.children().verify("shelf", shelf, "").needsRebuild()).isFalse();
    }

    @Test
    void a_comparison_says_so_when_the_child_began_behind_some_events() throws Exception {
        fanout.children().detach("shelf");
        append("a", "b");
        fanout.children().attach("shelf");
        time.pass(Duration.ofSeconds(2));
        assertThat(fanout.children().verify("shelf", shelf, "").needsRebuild()).isTrue();

        fanout.rebuilds().start("shelf");
        time.pass(Duration.ofSeconds(10));
        assertThat(fanout.children().verify("shelf", shelf, "").needsRebuild()).isFalse();
    }

    @Test
    void places_and_children_that_there_are_none_of_are_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.children().verify("shelf", shelf, "here"))
                .withMessageContainingAll("'here'", "Verified.next()");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.children().verify("shelf", shelf, "a/b"))
                .withMessageContaining("'a/b'");
        assertThatThrownBy(() -> fanout.children().verify("shelves", shelf, ""))
                .isInstanceOf(UnknownChildException.class);
    }

    @Test
    void a_store_that_lists_the_same_again_ends_the_comparison() throws Exception {
        append("a", "b");
        time.pass(Duration.ofSeconds(10));
        Inventory again = new Inventory() {
            @Override
            public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
                return shelf.held(entities);
            }

            @Override
            public List<EntityRef> list(@Nullable EntityRef after, int limit) {
                return shelf.list(null, limit);
            }

            @Override
            public void reapply(Event event) {
                shelf.reapply(event);
            }

            @Override
            public void remove(EntityRef entity) {
                shelf.remove(entity);
            }
        };
        String listed = fanout.children().verify("shelf", again, "").next().orElseThrow();
        String next = fanout.children().verify("shelf", again, listed).next().orElseThrow();
        assertThatThrownBy(() -> fanout.children().verify("shelf", again, next))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("default/asset/b again");
    }

    private List<Mismatch> compareAll() throws Exception {
        return compareAll(Optional.of(""));
    }

    private List<Mismatch> compareAll(Optional<String> from) throws Exception {
        List<Mismatch> found = new ArrayList<>();
        for (Optional<String> next = from; next.isPresent(); ) {
            Verified part = fanout.children().verify("shelf", shelf, next.get());
            found.addAll(part.mismatches());
            next = part.next();
        }
        return found;
    }

    private static EntityRef asset(String id) {
        return EntityRef.of("asset", id);
    }

    private void append(String... ids) {
        for (String id : ids) {
            append(Append.to("asset", id).event("changed", 1));
        }
        time.pass(Duration.ofMillis(ids.length == 1 ? 1 : 2_000));
    }

    private void delete(String... ids) {
        for (String id : ids) {
            append(Append.to("asset", id).event("changed", 1).deleted());
        }
        time.pass(Duration.ofSeconds(2));
    }

    private void append(Append append) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, append);
            tx.commit();
        }
    }

    private Fanout<MemoryTransaction> started() {
        Fanout<MemoryTransaction> engine = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child("shelf", c -> c.of("assets").selfGated(shelf))
                .build();
        engine.start();
        time.pass(Duration.ofSeconds(2));
        return engine;
    }
}
