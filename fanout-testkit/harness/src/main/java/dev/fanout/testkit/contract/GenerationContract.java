// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.RebuildRecords.Beginning;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RemedyTemplate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the initial state of a rebuild's attachment and what it inherits from the child. */
abstract class GenerationContract<T> extends RebuildFixture<T> {

    private static final Duration HOUR = Duration.ofHours(1);

    /** Attaches the child after three records that are not yet due. */
    private void attachLate() throws Exception {
        publishThree();
        attachments.detach("search");
        attachments.attach(child("search", "assets", false));
        attachments.delay("search", HOUR);
        assertThat(cursor("search").position()).isEqualTo(3);
    }

    @Test
    void records_that_are_not_due_are_left_to_the_cursor_if_the_child_never_waited_for_them() throws Exception {
        attachLate();
        rebuilds.begin(IN_PLACE);
        assertThat(cursor("search")).isEqualTo(Cursor.START);
        assertThat(store.cursors().cursor(stored("search").attachment(), 1)).isEqualTo(Cursor.START);
    }

    @Test
    void records_that_a_child_has_examined_count_as_due() throws Exception {
        attachLate();
        appended(AppendBuilder.to("1").event(route(assets(0))));
        placed(new PollBuilder(takeFree("lane/" + PollBuilder.LANE)));
        store.cursors()
                .advance(checkpoint(takeFree("child/search/0"), stored("search").attachment(), 1, Counts.NONE));
        rebuilds.begin(IN_PLACE);
        assertThat(cursor("search")).isEqualTo(new Cursor(0, 4, Counts.NONE));
    }

    @Test
    void a_new_generation_holds_no_erased_entity_that_only_the_serving_one_has_received() throws Exception {
        publishThree();
        Attachment serving = stored("search").attachment();
        store.cursors().advance(checkpoint(take("child/search/0"), serving, 3, Counts.NONE));
        store.erasures().erase(List.of(AppendBuilder.asset("1")));

        rebuilds.begin(BESIDE);

        Attachment next =
                store.leases().survey().layout().attachment("search@1").orElseThrow();
        assertThat(store.erasures().ofChild(serving, List.of(entityNo())).values())
                .singleElement()
                .matches(evidence -> evidence.received());
        assertThat(store.erasures().ofChild(next, List.of(entityNo())).values())
                .singleElement()
                .matches(evidence -> !evidence.received() && !evidence.unrecorded());
    }

    @Test
    void a_new_generation_does_not_wait_for_records_that_the_child_has_not_received() throws Exception {
        attachLate();
        rebuilds.begin(BESIDE);
        assertThat(cursor("search@1")).isEqualTo(Cursor.START);
        complete(running(), take("child/search@1/0"), 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.FILLING))
                .isTrue();
        assertThat(cursor("search")).isEqualTo(Cursor.START);
    }

    @Test
    void an_event_parked_as_a_replay_by_a_new_generation_stays_one_unless_it_was_new_to_the_child() throws Exception {
        rebuilds.begin(BESIDE);
        publishThree();
        Attachment generation = stored("search@1").attachment();
        List<LogRecord> records = read(assets(0));
        List<LogRecord> replays = records.stream().map(LogRecord::asReplayed).toList();
        Lease backfilling = take("child/search@1/0");
        park(take("child/search/0"), stored("search").attachment(), List.of(replays.get(1), records.get(2)));
        park(backfilling, generation, replays);
        assertThat(parked(generation)).allMatch(Event::replayed);

        complete(running(), backfilling, 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.FILLING))
                .as("only the child has applied version 1")
                .isFalse();
        assertThat(rebuilds.forceSwitch("search")).isTrue();
        assertThat(rebuilds.proceed(takeFree("rebuild/search"), running(), State.FILLING))
                .isTrue();
        assertThat(parked(generation))
                .containsExactly(
                        replays.get(0).event(),
                        replays.get(1).event(),
                        records.get(2).event());
    }

    @Test
    void a_generation_that_has_discarded_an_event_of_the_child_switches_only_if_forced() throws Exception {
        deliverAhead();
        rebuilds.begin(BESIDE);
        Attachment generation = stored("search@1").attachment();
        Lease backfilling = take("child/search@1/0");
        store.cursors()
                .advance(parking(
                        backfilling,
                        generation,
                        0,
                        List.of(new ParkedRecord(entityNo(), 1, ParkedRecord.OF_HISTORY + 1, true))));
        complete(running(), backfilling, 0);
        complete(running(), take("child/search@1/1"), 1);
        Lease lease = take("rebuild/search");
        assertThat(rebuilds.proceed(lease, running(), State.FILLING)).isFalse();
        assertThat(latest().cause().orElseThrow()).contains("has parked").endsWith("first failure: no");
        assertThat(problems()).containsExactly("switch_blocked search");

        store.parked().request(generation, Selection.ALL, Action.DISCARD);
        assertThat(rebuilds.proceed(lease, running(), State.FILLING)).isFalse();
        assertThat(latest().cause().orElseThrow()).contains("has discarded");

        assertThat(rebuilds.forceSwitch("search")).isTrue();
        assertThat(rebuilds.proceed(lease, running(), State.FILLING)).isTrue();
        assertThat(stored("search").needsRebuild()).isTrue();
        assertThat(problems()).isEmpty();
    }

    @Test
    void a_generation_whose_store_was_emptied_does_not_switch() {
        rebuilds.begin(BESIDE);
        Attachment generation = stored("search@1").attachment();
        rebuilds.checkStoreId(generation, "first");
        rebuilds.checkStoreId(generation, "second");
        complete(running(), take("child/search@1/0"), 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.FILLING))
                .isFalse();
        assertThat(problems()).containsExactlyInAnyOrder("store_emptied search@1", "switch_blocked search");

        rebuilds.cancel("search");
        assertThat(problems()).isEmpty();
        assertThat(stored("search").needsRebuild()).isFalse();
    }

    @Test
    void a_changed_store_id_marks_the_child_until_its_epoch_ends() {
        Attachment child = stored("search").attachment();
        assertThat(rebuilds.checkStoreId(child, "first")).isFalse();
        assertThat(rebuilds.checkStoreId(child, "first")).isFalse();
        assertThat(problems()).isEmpty();
        assertThat(rebuilds.checkStoreId(child, "second")).isTrue();
        assertThat(rebuilds.checkStoreId(child, "first")).isFalse();
        assertThat(stored("search").needsRebuild()).isTrue();
        assertThat(problems()).containsExactly("store_emptied search");

        rebuilds.begin(IN_PLACE);
        assertThat(rebuilds.checkStoreId(child, "stale")).isFalse();
        assertThat(rebuilds.checkStoreId(stored("search").attachment(), "third"))
                .isFalse();
        assertThat(problems()).isEmpty();
    }

    @Test
    void an_accepted_loss_is_hidden_until_the_next_one() {
        Attachment child = stored("search").attachment();
        rebuilds.checkStoreId(child, "first");
        rebuilds.checkStoreId(child, "second");

        accept(ProblemKind.STORE_EMPTIED);
        assertThat(rebuilds.checkStoreId(child, "second")).isFalse();
        assertThat(problems()).isEmpty();
        assertThat(showsNeedForRebuild()).isFalse();
        assertThat(stored("search").needsRebuild())
                .as("the mark that erasure reads")
                .isTrue();

        assertThat(rebuilds.checkStoreId(child, "third")).isTrue();
        assertThat(problems()).containsExactly("store_emptied search");
        assertThat(showsNeedForRebuild()).isTrue();

        accept(ProblemKind.NEEDS_REBUILD);
        rebuilds.begin(IN_PLACE);
        accept(ProblemKind.NEEDS_REBUILD);
        assertThat(showsNeedForRebuild()).as("during a rebuild").isTrue();
    }

    @Test
    void an_accepted_late_start_is_hidden_until_the_child_is_attached_again() {
        Problem late = ProblemKind.LATE_START.problem("search", "cause", "remedy");
        store.lag().report(late, HOUR);
        accept(ProblemKind.LATE_START);
        store.lag().report(late, HOUR);
        assertThat(problems()).isEmpty();

        attachments.detach("search");
        attachments.attach(child("search", "assets", false));
        assertThat(problems()).containsExactly("late_start search");
    }

    @Test
    void unrouted_events_are_accepted_for_the_reported_entity_type_until_a_child_is_attached() {
        Lag losses = store.lag();
        int stream = assets(0).stream();
        ProblemKind kind = ProblemKind.EVENTS_NOT_ROUTED;
        losses.accept(kind.id(), "assets");
        assertThat(losses.acceptsUnrouted(stream, "asset")).isFalse();

        store.lag().report(kind.problem("assets", "lacks the entity type 'asset'", "Resolve it."), HOUR);
        losses.accept(kind.id(), "assets");
        assertThat(losses.acceptsUnrouted(stream, "asset")).isTrue();
        assertThat(losses.acceptsUnrouted(stream, "order")).isFalse();

        attachments.detach("search");
        attachments.attach(child("search", "assets", false));
        assertThat(losses.acceptsUnrouted(stream, "asset")).isFalse();
    }

    @Test
    void unrouted_events_are_accepted_for_the_stored_entity_types_whatever_the_cause_says() {
        Lag losses = store.lag();
        int stream = assets(0).stream();
        var problem = ProblemKind.EVENTS_NOT_ROUTED.problem("assets", "other words", "Resolve it.");

        assertThat(losses.reportUnrouted(problem, Set.of("asset"))).containsExactly("asset");
        assertThat(losses.reportUnrouted(problem, Set.of("order"))).containsExactly("asset");
        losses.accept(problem.kind(), "assets");

        assertThat(losses.acceptsUnrouted(stream, "asset")).isTrue();
    }

    @Test
    void a_remedy_is_stored_with_its_template_until_another_report_replaces_it() {
        String text = "Empty " + RemedyTemplate.CHILD + ".";
        store.lag().report(ProblemKind.ORDER_BROKEN.problem("search@1", "a cause", text), HOUR);
        var shown = ProblemKind.ORDER_BROKEN.problem("search@1", "a cause", "Empty search.");
        assertThat(store.lag().read().problems()).contains(shown);
        assertThat(store.lag().read().templates()).containsEntry(shown, new RemedyTemplate("search", text));

        store.lag().report(shown, HOUR);
        assertThat(store.lag().read().templates()).isEmpty();
    }

    private void accept(ProblemKind kind) {
        Lag losses = store.lag();
        losses.accept(kind.id(), "search");
    }

    private boolean showsNeedForRebuild() {
        return store.lag().read().places().stream().anyMatch(place -> place.needsRebuild());
    }

    private List<String> problems() {
        return store.lag().read().problems().stream()
                .map(problem -> problem.kind() + " " + problem.subject())
                .toList();
    }

    private List<Event> parked(Attachment attachment) {
        return store.parked().events(attachment, entityNo(), 10, 1_000).stream()
                .map(LogRecord::event)
                .toList();
    }

    private void countIgnored(Attachment attachment, int appends) throws Exception {
        T tx = harness.begin();
        store.appends().countIgnored(tx, attachment, appends);
        harness.commit(tx);
    }

    private void park(Lease lease, Attachment attachment, List<LogRecord> last) {
        store.cursors()
                .advance(parking(
                        lease,
                        attachment,
                        3,
                        last.stream().map(ParkedRecord::of).toList()));
    }

    private Checkpoint parking(Lease lease, Attachment attachment, long to, List<ParkedRecord> last) {
        Cursor from = store.cursors().cursor(attachment, 0);
        ParkedRecord first = last.get(0);
        int parked = to == 0 ? 0 : last.size();
        return new Checkpoint(
                lease,
                attachment,
                0,
                from,
                from.next(to, new Counts(to - parked, 0, 0, 0, parked, 0, 0)),
                Map.of(first.entityNo(), first.version() - 1),
                Map.of(),
                new Parking(
                        List.of(StoreRecords.blocked(first.entityNo(), first.version(), "no", 1, 0)), last, List.of()),
                List.of(),
                Optional.empty());
    }

    /** Delivers the first of three versions ahead of the child's cursor. */
    private Attachment deliverAhead() throws Exception {
        publishThree();
        Attachment child = stored("search").attachment();
        store.cursors().advance(ahead(take("child/search/0"), child, 1));
        return child;
    }

    private Checkpoint ahead(Lease lease, Attachment attachment, long version) {
        Cursor from = store.cursors().cursor(attachment, 0);
        return new Checkpoint(
                lease,
                attachment,
                0,
                from,
                from.next(from.position(), Counts.NONE),
                Map.of(entityNo(), version),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.empty());
    }

    private Earlier earlier(int partition) {
        return store.cursors().earlier(stored("search").attachment(), partition, List.of(entityNo()));
    }

    @Test
    void earlier_gates_are_kept_until_the_rebuild_is_done_and_the_cursor_has_passed_them() throws Exception {
        Attachment before = deliverAhead();
        long entity = entityNo();
        assertThat(earlier(0)).isEqualTo(Earlier.NOTHING);

        rebuilds.begin(IN_PLACE);
        Earlier always = new Earlier(ALL, Map.of(entity, 1L));
        assertThat(earlier(0)).isEqualTo(always);
        attachments.sweep(1_000);
        assertThat(earlier(0)).as("swept too early").isEqualTo(always);

        Lease backfilling = takeFree("child/search/0");
        backfill(backfilling);
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(new Earlier(3, Map.of(entity, 1L)));
        assertThat(earlier(1)).as("nothing was ahead").isEqualTo(Earlier.NOTHING);

        store.cursors().advance(checkpoint(backfilling, stored("search").attachment(), 3, Counts.NONE));
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(Earlier.NOTHING);
        assertThat(store.cursors().gates(before, List.of(entity))).isEmpty();
    }

    private void backfill(Lease first) {
        Lease lead = take("rebuild/search");
        rebuilds.proceed(lead, running(), State.EMPTYING);
        complete(running(), first, 0);
        complete(running(), takeFree("child/search/1"), 1);
        assertThat(rebuilds.proceed(lead, running(), State.FILLING)).isTrue();
    }

    /** The child's stream may receive every event again. */
    @Test
    void earlier_gates_behind_the_cursor_are_kept_while_the_child_needs_a_rebuild() throws Exception {
        publishThree();
        Checkpoint passed = ahead(take("child/search/0"), stored("search").attachment(), 3);
        store.cursors().advance(passed);
        store.cursors().advance(checkpoint(passed.lease(), passed.attachment(), 3, Counts.NONE));
        rebuilds.begin(IN_PLACE);
        rebuilds.cancel("search");
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(new Earlier(ALL, Map.of(entityNo(), 3L)));

        rebuilds.begin(IN_PLACE);
        backfill(takeFree("child/search/0"));
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(Earlier.NOTHING);
    }

    @Test
    void an_event_parked_as_a_replay_stays_one_when_it_arrives_from_the_log() throws Exception {
        publishThree();
        Attachment child = stored("search").attachment();
        Lease lease = take("child/search/0");
        List<LogRecord> records = read(assets(0));
        store.cursors()
                .advance(parking(
                        lease, child, 0, List.of(new ParkedRecord(entityNo(), 1, ParkedRecord.OF_HISTORY + 1, true))));
        store.cursors()
                .advance(parking(
                        lease, child, 3, records.stream().map(ParkedRecord::of).toList()));
        assertThat(parked(child)).extracting(Event::replayed).containsExactly(true, false, false);
    }

    @Test
    void a_rebuild_in_place_finds_the_first_deliveries_that_were_parked_before_it() throws Exception {
        publishThree();
        List<LogRecord> records = read(assets(0));
        park(
                take("child/search/0"),
                stored("search").attachment(),
                List.of(records.get(0).asReplayed(), records.get(1), records.get(2)));

        for (int i = 0; i < 2; i++) {
            rebuilds.begin(IN_PLACE);
            attachments.sweep(1_000);
            assertThat(rebuilds.parkedBefore(running(), 0))
                    .isEqualTo(Map.of(entityNo(), new RebuildRecords.Versions(2, 3)));
            rebuilds.cancel("search");
        }
    }

    @Test
    void ignored_appends_count_for_the_rebuild_if_their_transaction_commits() throws Exception {
        rebuilds.begin(BESIDE);
        Attachment generation = stored("search@1").attachment();

        countIgnored(generation, 2);
        countIgnored(generation, 3);
        Attachment serving = stored("search").attachment();
        countIgnored(serving, 10);
        T undone = harness.begin();
        store.appends().countIgnored(undone, generation, 100);
        harness.rollback(undone);

        assertThat(latest().ignoredAppends()).isEqualTo(5);
    }

    @Test
    void parked_events_may_call_timers_once_a_call_of_their_child_has_committed() throws Exception {
        publishThree();
        Attachment child = stored("table").attachment();
        park(take("child/table/0"), child, read(assets(0)));
        T undone = harness.begin();
        store.timers().recordCaller(undone, child);
        store.timers().recordCaller(undone, child);
        harness.rollback(undone);
        assertThat(store.timers().hasParkedCalls("table")).isFalse();

        T first = harness.begin();
        T second = harness.begin();
        store.timers().recordCaller(first, child);
        store.timers().recordCaller(second, child); // does not wait for the first
        harness.commit(second);
        harness.commit(first);

        assertThat(store.timers().hasParkedCalls("table")).isTrue();
    }

    @Test
    void an_event_parked_from_the_history_is_counted_separately_until_it_arrives_from_the_log() throws Exception {
        publishThree();
        Attachment child = stored("search").attachment();
        Lease lease = take("child/search/0");
        List<ParkedRecord> ofLog =
                read(assets(0)).stream().map(ParkedRecord::of).toList();
        store.cursors()
                .advance(parking(
                        lease, child, 0, List.of(new ParkedRecord(entityNo(), 1, ParkedRecord.OF_HISTORY + 1, true))));
        assertThat(parkedOfHistory()).isOne();
        store.cursors().advance(parking(lease, child, 3, ofLog));
        assertThat(parkedOfHistory()).isZero();
    }

    private long parkedOfHistory() {
        return store.lag().read().places().stream()
                .mapToLong(place -> place.ofHistory().parked())
                .sum();
    }

    @Test
    void earlier_gates_survive_a_cancelled_rebuild_and_the_next_one() throws Exception {
        deliverAhead();
        long entity = entityNo();
        rebuilds.begin(IN_PLACE);
        rebuilds.cancel("search");
        assertThat(earlier(0).versions()).containsExactly(Map.entry(entity, 1L));
        rebuilds.begin(IN_PLACE);
        assertThat(earlier(0).versions()).containsExactly(Map.entry(entity, 1L));
        Lease lease = takeFree("child/search/0");
        store.cursors().advance(ahead(lease, stored("search").attachment(), 2));
        rebuilds.cancel("search");
        rebuilds.begin(IN_PLACE);
        assertThat(earlier(0).versions()).containsExactly(Map.entry(entity, 2L));

        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        assertThat(earlier(0)).as("every event is new to the child").isEqualTo(Earlier.NOTHING);
    }

    @Test
    void earlier_gates_are_visible_to_the_generation_that_replaces_the_child() throws Exception {
        deliverAhead();
        rebuilds.begin(BESIDE);
        complete(running(), take("child/search@1/0"), 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.FILLING))
                .isTrue();
        assertThat(earlier(0)).isEqualTo(new Earlier(3, Map.of(entityNo(), 1L)));
    }

    /** The checkpoint that would have recorded the delivery was rejected. */
    @Test
    void a_delivery_after_the_attachment_ended_is_visible_once_it_is_recorded() throws Exception {
        Attachment before = deliverAhead();
        long entity = entityNo();
        store.cursors().delivered(before, Map.of(entity, 3L));
        assertThat(store.cursors().gates(before, List.of(entity)))
                .as("the previous owner can still write checkpoints")
                .containsEntry(entity, new Gate(1, false));

        rebuilds.begin(IN_PLACE);
        store.cursors().delivered(before, Map.of(entity, 2L));
        store.cursors().delivered(before, Map.of(entity, 1L));
        assertThat(earlier(0).versions()).containsExactly(Map.entry(entity, 2L));
        assertThat(store.cursors().gates(stored("search").attachment(), List.of(entity)))
                .isEmpty();
    }

    @Test
    void earlier_gates_cover_records_that_the_old_owner_delivers_after_a_switch() throws Exception {
        Attachment before = stored("search").attachment();
        take("child/search/0");
        rebuilds.begin(BESIDE);
        complete(running(), take("child/search@1/0"), 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.FILLING))
                .isTrue();
        attachments.sweep(1_000);

        publishThree();
        store.cursors().delivered(before, Map.of(entityNo(), 2L));
        Lease next = takeFree("child/search/0");
        Earlier expected = new Earlier(3, Map.of(entityNo(), 2L));
        assertThat(earlier(0)).isEqualTo(expected);
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(expected);

        store.cursors().advance(checkpoint(next, stored("search").attachment(), 3, Counts.NONE));
        attachments.sweep(1_000);
        assertThat(earlier(0)).isEqualTo(Earlier.NOTHING);
    }

    @Test
    void earlier_gates_are_dropped_when_everything_is_to_be_redone() throws Exception {
        deliverAhead();
        rebuilds.begin(new Order("search", Form.IN_PLACE, true, true, "00000000000000f3"));
        assertThat(earlier(0)).isEqualTo(Earlier.NOTHING);
    }

    @Test
    void the_entities_that_a_child_receives_in_full_are_recorded() throws Exception {
        Beginning first = rebuilds.beginning("search").orElseThrow();
        assertThat(first.lastEntity()).isZero();
        attachLate();
        Beginning late = rebuilds.beginning("search").orElseThrow();
        assertThat(late.lastEntity()).isEqualTo(entityNo());
        assertThat(late.at()).isAfterOrEqualTo(first.at());

        rebuilds.begin(IN_PLACE);
        assertThat(rebuilds.beginning("search").orElseThrow().lastEntity())
                .as("the history is complete")
                .isZero();
        attachments.detach("search");
        assertThat(rebuilds.beginning("search")).isEmpty();
    }

    /** A lease cannot fence writes to an external store. */
    @Test
    void a_child_is_marked_if_its_store_was_reset_after_others_had_backfilled_it() {
        rebuilds.begin(IN_PLACE);
        Rebuilding rebuild = running();
        Lease lease = take("rebuild/search");
        assertThat(rebuilds.emptied(lease, rebuild))
                .as("the reset is still pending")
                .isFalse();
        rebuilds.proceed(lease, rebuild, State.EMPTYING);
        assertThat(rebuilds.emptied(lease, rebuild))
                .as("the same owner repeats its reset")
                .isFalse();

        Lease next = takeFree("rebuild/search");
        assertThat(rebuilds.emptied(lease, rebuild)).isTrue();
        complete(running(), take("child/search/0"), 0);
        complete(running(), take("child/search/1"), 1);
        assertThat(rebuilds.proceed(next, running(), State.FILLING)).isTrue();
        assertThat(stored("search").needsRebuild()).isTrue();

        attachments.pause("search", true);
        assertThat(rebuilds.emptied(lease, rebuild)).as("paused").isTrue();
        attachments.pause("search", false);
        rebuilds.begin(IN_PLACE);
        rebuilds.cancel("search");
        assertThat(rebuilds.emptied(lease, rebuild)).as("cancelled").isFalse();
        assertThat(stored("search").needsRebuild()).isTrue();
        attachments.detach("search");
        assertThat(rebuilds.emptied(lease, rebuild)).as("detached").isFalse();
        attachments.attach(child("search", "assets", true));
        assertThat(stored("search").needsRebuild()).isFalse();
        assertThat(rebuilds.emptied(lease, rebuild)).as("attached again").isTrue();
        assertThat(stored("search").needsRebuild()).isTrue();
    }

    @Test
    void neither_a_drill_nor_another_generation_hides_a_stale_reset() {
        rebuilds.begin(IN_PLACE);
        Rebuilding rebuild = running();
        Lease lease = take("rebuild/search");
        rebuilds.cancel("search");
        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        rebuilds.begin(new Order("search", Form.DRILL, false, false, "00000000000000f3"));
        assertThat(rebuilds.emptied(lease, rebuild)).isTrue();
        rebuilds.cancel("search");
        rebuilds.proceed(takeFree("rebuild/search"), running(), State.DROPPING);

        rebuilds.begin(BESIDE);
        complete(running(), take("child/search@2/0"), 0);
        complete(running(), take("child/search@2/1"), 1);
        assertThat(rebuilds.proceed(takeFree("rebuild/search"), running(), State.FILLING))
                .isTrue();
        assertThat(stored("search").needsRebuild()).isFalse();
        assertThat(rebuilds.emptied(lease, rebuild))
                .as("the generation no longer serves")
                .isFalse();
    }
}
