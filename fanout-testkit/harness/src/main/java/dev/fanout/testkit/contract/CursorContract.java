// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Attachments.Holding;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StaleStateException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Cursors}, except for transactional deliveries. */
abstract class CursorContract<T> extends StoreFixture<T> {

    private static final Counts TWO = new Counts(1, 1, 0, 0, 0, 0, 0);
    private static final int CHECKPOINTS = 100;
    private static final Cursor AT_TWO = Cursor.START.next(2, TWO);

    private Lease lease;

    @BeforeEach
    void takeChild() {
        lease = take("child/search/0");
    }

    @Test
    void a_checkpoint_moves_the_cursor_and_keeps_the_counts() {
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        assertThat(cursor()).isEqualTo(AT_TWO);
        Cursor next = AT_TWO.next(12, new Counts(0, 0, 1, 2, 3, 4, 5));
        store.cursors().advance(checkpoint(AT_TWO, next));
        assertThat(cursor()).isEqualTo(new Cursor(2, 12, new Counts(1, 1, 1, 2, 3, 4, 5)));
    }

    @Test
    void a_checkpoint_at_the_same_position_is_counted() {
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        Cursor freed = AT_TWO.next(2, new Counts(1, 0, 0, 0, -1, 0, 0));
        store.cursors().advance(checkpoint(AT_TWO, freed));
        assertThat(cursor()).isEqualTo(freed);
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(AT_TWO, AT_TWO.next(3, TWO))))
                .isInstanceOf(StaleStateException.class);
    }

    @Test
    void equally_many_checkpoints_to_another_position_do_not_match() {
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        Cursor elsewhere = new Cursor(AT_TWO.step(), 3, TWO);
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(elsewhere, elsewhere.next(4, TWO))))
                .isInstanceOf(StaleStateException.class);
        assertThat(cursor()).isEqualTo(AT_TWO);
    }

    @Test
    void a_hundred_checkpoints_leave_one_head() {
        Cursor at = Cursor.START;
        for (int i = 0; i < 100; i++) {
            Cursor next = at.next(at.position() + 1, new Counts(1, 0, 0, 0, 0, 0, 0));
            store.cursors().advance(checkpoint(at, next));
            at = next;
        }
        assertThat(cursor()).isEqualTo(new Cursor(100, 100, new Counts(100, 0, 0, 0, 0, 0, 0)));
    }

    @Test
    void every_child_and_partition_has_a_cursor_of_its_own() {
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        assertThat(store.cursors().cursor(child("search"), 1)).isEqualTo(Cursor.START);
        assertThat(store.cursors().cursor(child("table"), 0)).isEqualTo(Cursor.START);
    }

    @Test
    void the_last_applied_versions_are_listed_by_entity() throws Exception {
        appended(
                AppendBuilder.to("a").event(route(assets(0))).event(route(assets(0))),
                AppendBuilder.to("b").event(route(assets(0))));
        publish(new PollBuilder(takeLane()).full());
        List<Long> numbers = read(assets(0)).stream()
                .map(LogRecord::entityNo)
                .distinct()
                .sorted()
                .toList();
        long a = numbers.get(0);
        long b = numbers.get(1);
        store.cursors().advance(gating(0, 1, Map.of(a, 1L), Map.of()));
        store.cursors().advance(gating(1, 3, Map.of(a, 2L, b, 1L), Map.of(a, 1L)));

        List<Holding> all = store.attachments().holdings(child("search"), 0, 10);

        assertThat(all)
                .containsExactly(
                        new Holding(a, AppendBuilder.asset("a"), 2, false),
                        new Holding(b, AppendBuilder.asset("b"), 1, false));
        assertThat(store.attachments().holdings(child("search"), 0, 1)).isEqualTo(all.subList(0, 1));
        assertThat(store.attachments().holdings(child("search"), a, 10)).isEqualTo(all.subList(1, 2));
        assertThat(store.attachments().holdings(child("table"), 0, 10)).isEmpty();
    }

    @Test
    void a_checkpoint_not_based_on_the_head_writes_nothing() {
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        Checkpoint behind = gating(0, 3, Map.of(1L, 9L), Map.of());
        Checkpoint ahead = gating(3, 4, Map.of(1L, 9L), Map.of());
        assertThatThrownBy(() -> store.cursors().advance(behind)).isInstanceOf(StaleStateException.class);
        assertThatThrownBy(() -> store.cursors().advance(ahead)).isInstanceOf(StaleStateException.class);
        assertThat(cursor()).isEqualTo(AT_TWO);
        assertThat(gates(1L)).isEmpty();
    }

    @Test
    void a_stale_lease_writes_nothing() {
        Checkpoint stale = gating(0, 2, Map.of(1L, 9L), Map.of());
        lease = takeOver(lease);
        assertThatThrownBy(() -> store.cursors().advance(stale)).isInstanceOf(FencedException.class);
        assertThat(cursor().position()).isZero();
        assertThat(gates(1L)).isEmpty();
        store.cursors().advance(checkpoint(Cursor.START, AT_TWO));
        assertThat(cursor().position()).isEqualTo(2);
    }

    @Test
    void a_refused_checkpoint_does_not_fail_concurrent_ones() throws Exception {
        Lease stale = take("child/search/1");
        takeOver(stale);
        List<Future<Integer>> all = List.of(
                walk(lease, child("search"), 0, checkpoint -> checkpoint),
                walk(stale, child("search"), 1, checkpoint -> checkpoint),
                walk(take("child/table/0"), child("table"), 0, checkpoint -> checkpoint + 7),
                walk(take("child/table/1"), child("table"), 1, checkpoint -> checkpoint));
        List<Integer> written = new ArrayList<>();
        for (Future<Integer> walk : all) {
            written.add(walk.get(60, TimeUnit.SECONDS));
        }
        assertThat(written).containsExactly(CHECKPOINTS, 0, 0, CHECKPOINTS);
        assertThat(cursor().position()).isEqualTo(CHECKPOINTS);
        assertThat(store.cursors().cursor(child("search"), 1)).isEqualTo(Cursor.START);
        assertThat(store.cursors().cursor(child("table"), 0)).isEqualTo(Cursor.START);
        assertThat(store.cursors().cursor(child("table"), 1).position()).isEqualTo(CHECKPOINTS);
        assertThat(gates(1L)).containsExactly(Map.entry(1L, (long) CHECKPOINTS));
        assertThat(store.cursors().gates(child("table"), List.of(1L)))
                .containsExactly(Map.entry(1L, new Gate(CHECKPOINTS, false)));
    }

    /**
     * Writes consecutive checkpoints, each starting at the position given by {@code from}, and returns how many
     * succeeded.
     */
    private Future<Integer> walk(Lease owned, Layout.Attachment child, int partition, LongUnaryOperator from) {
        return inBackground(() -> {
            int written = 0;
            for (long n = 0; n < CHECKPOINTS; n++) {
                Cursor current = new Cursor(from.applyAsLong(n), from.applyAsLong(n), new Counts(n, 0, 0, 0, 0, 0, 0));
                Cursor behind = current.next(current.position() + 1, new Counts(1, 0, 0, 0, 0, 0, 0));
                Map<Long, Long> passed = n == 0 ? Map.of() : Map.of(1L, n);
                Checkpoint checkpoint = new Checkpoint(
                        owned,
                        child,
                        partition,
                        current,
                        behind,
                        Map.of(1L, n + 1),
                        passed,
                        Parking.NONE,
                        List.of(),
                        Optional.empty());
                try {
                    store.cursors().advance(checkpoint);
                    written++;
                } catch (FencedException | StaleStateException refused) {
                    // counted as not written
                }
            }
            return written;
        });
    }

    @Test
    void another_epoch_writes_nothing() {
        Layout.Attachment ended = ofAnotherEpoch(child("search"));
        Checkpoint checkpoint = new Checkpoint(
                lease,
                ended,
                0,
                Cursor.START,
                AT_TWO,
                Map.of(1L, 9L),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.empty());
        assertThatThrownBy(() -> store.cursors().advance(checkpoint)).isInstanceOf(FencedException.class);
        assertThat(cursor().position()).isZero();
        assertThat(gates(1L)).isEmpty();
    }

    @Test
    void a_checkpoint_that_matches_the_log_is_written() throws Exception {
        LogRecord last = published("a", "b").get(1);
        store.cursors().advance(upTo(last));
        assertThat(cursor().position()).isEqualTo(2);
    }

    @Test
    void a_checkpoint_over_another_event_than_the_log_holds_there_writes_nothing() throws Exception {
        List<LogRecord> records = published("a", "b");
        LogRecord last = records.get(1);
        LogRecord other = new LogRecord(
                1,
                last.committedAt(),
                last.entityNo(),
                last.size(),
                records.get(0).event());
        assertThatThrownBy(() -> store.cursors().advance(upTo(other))).isInstanceOf(StaleStateException.class);
        assertThat(cursor().position()).isZero();
        assertThat(gates(1L)).isEmpty();
    }

    @Test
    void a_checkpoint_over_an_event_that_was_published_again_since_writes_nothing() throws Exception {
        LogRecord last = published("a", "b").get(1);
        LogRecord lost =
                new LogRecord(1, last.committedAt().minusNanos(1_000), last.entityNo(), last.size(), last.event());
        assertThatThrownBy(() -> store.cursors().advance(upTo(lost))).isInstanceOf(StaleStateException.class);
        assertThat(cursor().position()).isZero();
    }

    @Test
    void a_checkpoint_over_records_that_the_log_has_lost_writes_nothing() throws Exception {
        LogRecord last = published("a", "b").get(1);
        LogRecord gone = new LogRecord(2, last.committedAt(), last.entityNo(), last.size(), last.event());
        assertThatThrownBy(() -> store.cursors().advance(upTo(gone))).isInstanceOf(StaleStateException.class);
        assertThat(cursor().position()).isZero();
    }

    private List<LogRecord> published(String... ids) throws Exception {
        for (String id : ids) {
            appended(AppendBuilder.to(id).event(route(assets(0))));
        }
        placed(new PollBuilder(takeLane()));
        return read(assets(0));
    }

    private Checkpoint upTo(LogRecord last) {
        long to = last.position() + 1;
        Cursor behind = new Cursor(1, to, TWO);
        return new Checkpoint(
                lease,
                child("search"),
                0,
                Cursor.START,
                behind,
                Map.of(1L, 9L),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.of(last));
    }

    @Test
    void gates_are_returned_for_entities_that_have_one() {
        store.cursors().advance(gating(0, 2, Map.of(1L, 4L, 2L, 7L, 3L, 1L), Map.of()));
        assertThat(gates(1L, 2L, 99L)).isEqualTo(Map.of(1L, 4L, 2L, 7L));
        assertThat(gates()).isEmpty();
    }

    @Test
    void the_highest_version_counts() {
        store.cursors().advance(gating(0, 1, Map.of(1L, 4L), Map.of()));
        store.cursors().advance(gating(1, 2, Map.of(1L, 9L), Map.of(1L, 4L)));
        assertThat(gates(1L)).isEqualTo(Map.of(1L, 9L));
        store.cursors().advance(gating(2, 3, Map.of(1L, 10L), Map.of()));
        assertThat(gates(1L)).isEqualTo(Map.of(1L, 10L));
        store.cursors().advance(gating(3, 4, Map.of(1L, 8L), Map.of()));
        assertThat(gates(1L)).isEqualTo(Map.of(1L, 10L));
    }

    @Test
    void a_large_checkpoint_may_repeat_a_stored_version() {
        Map<Long, Long> versions = new HashMap<>();
        for (long entity = 1; entity <= 2_000; entity++) {
            versions.put(entity, 4L);
        }
        store.cursors().advance(gating(0, 1, versions, Map.of()));
        versions.replaceAll((entity, version) -> entity == 500 ? version : version + 1);

        store.cursors().advance(gating(1, 2, versions, Map.of()));

        assertThat(cursor().position()).isEqualTo(2);
        assertThat(gates(1L, 500L, 1_000L)).isEqualTo(Map.of(1L, 5L, 500L, 4L, 1_000L, 5L));
    }

    @Test
    void passed_versions_that_do_not_exist_are_ignored() {
        store.cursors().advance(gating(0, 1, Map.of(1L, 4L), Map.of(1L, 3L, 2L, 5L)));
        assertThat(gates(1L, 2L)).isEqualTo(Map.of(1L, 4L));
    }

    @Test
    void every_child_has_gates_of_its_own() {
        store.cursors().advance(gating(0, 1, Map.of(1L, 4L), Map.of()));
        assertThat(store.cursors().gates(child("table"), List.of(1L))).isEmpty();
    }

    @Test
    void the_applied_version_is_found_by_entity_name() throws Exception {
        appended(
                AppendBuilder.to("a").event(route(assets(0))),
                AppendBuilder.to("b").event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        long no = read(assets(0)).get(0).entityNo();
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("a")))
                .isEqualTo(Gate.OPEN);
        store.cursors().advance(gating(0, 1, Map.of(no, 1L), Map.of()));
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("a")))
                .isEqualTo(new Gate(1, false));
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("b")))
                .isEqualTo(Gate.OPEN);
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("none")))
                .isEqualTo(Gate.OPEN);
        assertThat(store.cursors().gate(child("table"), AppendBuilder.asset("a")))
                .isEqualTo(Gate.OPEN);
        Layout.Attachment before = child("search");
        List<EntityRef> entities =
                Stream.of("b", "a", "none", "a").map(AppendBuilder::asset).toList();
        assertThat(store.cursors().appliedVersions(before, entities)).containsExactly(0L, 1L, 0L, 1L);
        assertThat(store.cursors().appliedVersions(child("table"), entities)).containsOnly(0L);
        store.attachments().detach("search");
        assertThat(store.cursors().appliedVersions(before, entities)).containsOnly(0L);
        assertThat(store.cursors().gate(before, AppendBuilder.asset("a")))
                .as("an ended attachment")
                .isEqualTo(Gate.OPEN);
    }

    @Test
    void another_node_reads_what_this_one_wrote() throws Exception {
        // A node refuses to open a store that has gates but has never had an entity.
        appended(AppendBuilder.to("1").event(route(assets(0))));
        store.cursors().advance(gating(0, 2, Map.of(1L, 4L), Map.of()));
        var other = anotherNode().cursors();
        assertThat(other.cursor(child("search"), 0)).isEqualTo(AT_TWO);
        assertThat(other.gates(child("search"), List.of(1L))).isEqualTo(Map.of(1L, new Gate(4, false)));
    }

    private Cursor cursor() {
        return store.cursors().cursor(child("search"), 0);
    }

    private Map<Long, Long> gates(Long... entities) {
        Map<Long, Long> versions = new HashMap<>();
        store.cursors()
                .gates(child("search"), List.of(entities))
                .forEach((no, gate) -> versions.put(no, gate.version()));
        return versions;
    }

    private Checkpoint checkpoint(Cursor from, Cursor to) {
        return new Checkpoint(
                lease, child("search"), 0, from, to, Map.of(), Map.of(), Parking.NONE, List.of(), Optional.empty());
    }

    /** Builds a checkpoint as if each earlier one had advanced by one position. */
    private Checkpoint gating(long from, long to, Map<Long, Long> gates, Map<Long, Long> passed) {
        Cursor current = new Cursor(from, from, TWO);
        Cursor behind = new Cursor(from + 1, to, TWO);
        return new Checkpoint(
                lease, child("search"), 0, current, behind, gates, passed, Parking.NONE, List.of(), Optional.empty());
    }
}
