// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An erasure reaches a child whose entity is parked before or during a rebuild. In virtual time. */
class ErasureInRebuildTest extends VirtualScene {

    private static final String CHILD = "view";
    private static final String DELETED = "asset.deleted";
    private static final EntityRef ASSET = EntityRef.of("asset", "a");

    /** The type and version of each event of {@link #ASSET} that the child has applied. */
    private final List<String> applied = new ArrayList<>();

    private Predicate<Event> fails = _ -> false;
    private Outcome failure = Outcome.park("refused");

    /** Routes by type, as a Spring handler does whose methods take no {@code Event}. */
    private final class Handler implements Projection, TypeRouting {
        private final String deletion;

        Handler(String deletion) {
            this.deletion = deletion;
        }

        @Override
        public Outcome apply(Event event) {
            return handle(event);
        }

        @Override
        public void reset() {
            applied.clear();
        }

        @Override
        public boolean hidesEvent(String type) {
            return type.equals(deletion);
        }
    }

    /** Its reset empties nothing, as that of a sink for a message broker. */
    private final class Topic implements Projection {
        @Override
        public Outcome apply(Event event) {
            return handle(event);
        }

        @Override
        public void reset() {}
    }

    @ParameterizedTest
    @CsvSource({"asset.deleted, 0", "asset.deleted, 100", "closed, 0", "closed, 100"})
    void the_last_tombstone_follows_a_discarded_deletion_that_a_rebuild_has_parked(String deletion, int gap) {
        try (var fanout = parkInRebuild(deletion, gap)) {
            for (long version = 2; version <= 3; version++) {
                assertThat(fanout.children().discardEvent(CHILD, ASSET, version, MINUTE))
                        .isEqualTo(DiscardResult.DISCARDED);
                time.pass(MINUTE);
            }

            assertThat(applied).containsExactly(DELETED + " 4");
        }
    }

    @ParameterizedTest
    @CsvSource({"asset.deleted, 0", "asset.deleted, 100", "closed, 0", "closed, 100"})
    void no_tombstone_repeats_a_requeued_deletion_that_a_rebuild_has_parked(String deletion, int gap) {
        try (var fanout = parkInRebuild(deletion, gap)) {
            fails = _ -> false;
            fanout.children().requeue(CHILD, ASSET);
            time.pass(MINUTE);

            assertThat(applied).containsExactly(deletion + " 2", deletion + " 3");
            assertThat(fanout.children().parked(CHILD)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_store_that_a_reset_does_not_empty_gets_the_erasure_that_was_due(boolean isParked) {
        failure = isParked ? failure : Outcome.retry(HOUR);

        assertErasureSurvivesRebuild(c -> c.projection(new Topic()));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void a_store_without_a_reset_gets_the_erasure_that_was_due(boolean isParked, boolean isTransactional) {
        failure = isParked ? failure : Outcome.retry(HOUR);
        TransactionalProjection<MemoryTransaction> transactional = (event, _) -> handle(event);

        assertErasureSurvivesRebuild(
                c -> isTransactional ? c.transactional(transactional) : c.projection(this::handle),
                Option.SIDE_EFFECTS);
    }

    @Test
    void a_rebuild_repeats_no_erasure_that_the_child_has_applied() {
        try (var fanout = start(c -> c.filter(Filter.type("changed")).projection(new Topic()))) {
            append(fanout, "a");
            time.pass(MINUTE);
            fanout.erase(ASSET);
            time.pass(MINUTE);

            rebuild(fanout);

            assertThat(applied).containsExactly("changed 1", DELETED + " 2");
        }
    }

    @Test
    void a_rebuild_with_side_effects_passes_no_tombstone_of_an_entity_that_a_condition_excludes() {
        Filter others = Filter.type("changed").where("payload.kind").equalTo("other");
        try (var fanout = start(c -> c.filter(others).projection(new Topic()))) {
            append(fanout, "a");
            time.pass(MINUTE);
            fanout.erase(ASSET);
            time.pass(MINUTE);

            rebuild(fanout, Option.SIDE_EFFECTS);

            assertThat(applied).isEmpty();
        }
    }

    private void assertErasureSurvivesRebuild(UnaryOperator<ChildSpec<MemoryTransaction>> child, Option... options) {
        try (var fanout = start(c -> child.apply(c.filter(Filter.type("changed"))))) {
            append(fanout, "a");
            time.pass(MINUTE);
            fails = Event::erased;
            fanout.erase(ASSET);
            time.pass(MINUTE);
            assertThat(applied).containsExactly("changed 1");

            fails = _ -> false;
            rebuild(fanout, options);

            assertThat(applied).endsWith(DELETED + " 2");
        }
    }

    /**
     * Returns a node on which the kept deletions 2 and 3 fail, and whose rebuild has parked the erased entity.
     *
     * @param gap the number of other events between the deletions, which lets the rebuild park the first before it reads the second
     */
    private Fanout<MemoryTransaction> parkInRebuild(String deletion, int gap) {
        var fanout = start(c -> c.filter(Filter.type("changed", deletion)).projection(new Handler(deletion)));
        fails = event -> event.version() == 2 || event.version() == 3;
        append(fanout, "a");
        delete(fanout, deletion);
        append(fanout, IntStream.range(0, gap).mapToObj(Integer::toString).toArray(String[]::new));
        delete(fanout, deletion);
        time.pass(MINUTE);
        fanout.erase(ASSET);
        time.pass(MINUTE);
        rebuild(fanout);
        assertThat(fanout.children().parked(CHILD)).hasSize(1);
        return fanout;
    }

    private void delete(Fanout<MemoryTransaction> fanout, String type) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to(ASSET).deleted(type, Map.of("id", ASSET.id())));
            tx.commit();
        }
    }

    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(connect()).settings(Settings.defaults().slabRecords(16)).stream(
                                "assets", s -> s.entities("asset").partitions(1))
                        .child(CHILD, c -> child.apply(c.of("assets")))
                        .build();
        fanout.start();
        return fanout;
    }

    private void rebuild(Fanout<MemoryTransaction> fanout, Option... options) {
        fanout.rebuilds().start(CHILD, options);
        time.pass(MINUTE);
        assertThat(fanout.rebuilds().latest(CHILD).map(Rebuild::state)).contains(Rebuild.State.DONE);
    }

    private Outcome handle(Event event) {
        if (event.entity().equals(ASSET)) {
            if (fails.test(event)) {
                return failure;
            }
            applied.add(event.type() + " " + event.version());
        }
        return Outcome.applied();
    }
}
