// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.History.Ahead;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.internal.store.StaleStateException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests a rebuild's state transitions and which owner may perform them. */
abstract class RebuildContract<T> extends RebuildFixture<T> {

    @Test
    void an_in_place_rebuild_starts_at_the_cursor_and_fences_previous_owners() throws Exception {
        publishThree();
        Attachment before = stored("search").attachment();
        Lease owned = take("child/search/0");
        store.cursors().advance(checkpoint(owned, before, 2, Counts.NONE));
        store.failureFacts()
                .failed(List.of(new FailureFacts.Failure(
                        new Failed(before.no(), 0, "why it is rebuilt"), FailureFacts.Kind.OTHER, null)));

        assertThat(rebuilds.begin(IN_PLACE)).isTrue();

        Attachment backfilled = stored("search").attachment();
        assertThat(backfilled.no()).isNotEqualTo(before.no());
        assertThat(backfilled.epoch()).isEqualTo(IN_PLACE.epoch());
        assertThat(cursor("search")).isEqualTo(new Cursor(0, 2, Counts.NONE));
        assertThat(store.cursors().gates(backfilled, List.of(entityNo()))).isEmpty();
        assertThat(stored("search").needsRebuild()).isTrue();
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(owned, before, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        Rebuilding rebuild = running();
        assertThat(rebuild.attachment()).isEqualTo(backfilled.no());
        assertThat(rebuild.state()).isEqualTo(State.EMPTYING);
        assertThat(rebuild.lastEntity()).isEqualTo(entityNo());
        assertThat(latest().total()).isEqualTo(3);
        assertThat(rebuilds.isOwned("search")).isFalse();
    }

    @Test
    void events_that_a_cursor_has_not_reached_are_in_the_outbox_or_ahead_of_it() throws Exception {
        publishThree();
        long one = entityNo();
        appended(AppendBuilder.to("2").event(route(assets(0))).event(route(assets(0))));
        appended(AppendBuilder.to("1").event());
        Numbered two = history.entities(one + 1, ALL, 1).get(0);

        assertThat(history.unpublished(assets(0).stream())).containsExactly(Map.entry(two.no(), 1L));
        assertThat(history.unpublished(audit().stream()))
                .as("unpublished for another stream")
                .isEmpty();
        assertThat(history.ahead(assets(0), 1, 10)).isEqualTo(new Ahead(Map.of(one, 2L), 3));
        assertThat(history.ahead(assets(0), 1, 1)).isEqualTo(new Ahead(Map.of(one, 2L), 2));
        assertThat(history.firstAhead(assets(0), 0, 10, one, 0)).hasValue(1);
        assertThat(history.firstAhead(assets(0), 0, 10, one, 1)).hasValue(2);
        assertThat(history.firstAhead(assets(0), 1, 1, one, 0)).hasValue(2);
        assertThat(history.firstAhead(assets(0), 0, 3, two.no(), 0)).hasValue(0);
        assertThat(history.firstAhead(assets(0), 0, 4, two.no(), 0)).isEmpty();
        assertThat(history.ahead(assets(0), 3, 10)).isEqualTo(new Ahead(Map.of(), 3));
        assertThat(history.ahead(assets(1), 0, 10)).isEqualTo(new Ahead(Map.of(), 0));
    }

    @Test
    void one_rebuild_of_a_child_is_under_way_at_a_time() {
        assertThat(rebuilds.begin(IN_PLACE)).isTrue();
        Attachment backfilled = stored("search").attachment();
        assertThat(rebuilds.begin(IN_PLACE)).isFalse();
        assertThat(stored("search").attachment()).isEqualTo(backfilled);
        assertThatThrownBy(() -> rebuilds.begin(BESIDE))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("search", "IN_PLACE", "BESIDE");
        assertThat(rebuilds.begin(new Order("table", Form.IN_PLACE, true, false, "00000000000000f3")))
                .isTrue();
        assertThat(rebuilds.latest("search")).isPresent();
        assertThat(rebuilds.latest("unknown")).isEmpty();
    }

    @Test
    void a_paused_or_detached_child_is_refused() {
        attachments.pause("search", true);
        assertThatThrownBy(() -> rebuilds.begin(IN_PLACE))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("search", "resume");
        attachments.detach("search");
        assertThatThrownBy(() -> rebuilds.begin(IN_PLACE))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("search", "attach");
    }

    @Test
    void detaching_a_child_cancels_its_rebuild() {
        for (Order order : List.of(IN_PLACE, BESIDE)) {
            rebuilds.begin(order);
            attachments.detach("search");
            assertThat(latest().state()).isIn(State.CANCELLED, State.DROPPING);
            attachments.attach(child("search", "assets", true));
            if (order.equals(IN_PLACE)) {
                assertThat(rebuilds.begin(IN_PLACE))
                        .as("another rebuild may begin")
                        .isTrue();
                rebuilds.cancel("search");
            }
        }
        assertThat(attachments.all())
                .extracting(one -> one.attachment().child())
                .noneMatch(name -> name.contains("@"));
    }

    @Test
    void detaching_an_upstream_child_cancels_the_rebuild_and_prevents_another_until_it_is_reattached() {
        attachments.attach(publishing("to-audit", "assets", "audit"));
        attachments.attach(child("below", "audit", true));
        Order below = new Order("below", Form.IN_PLACE, true, false, "00000000000000f6");
        assertThat(rebuilds.begin(below)).isTrue();
        assertThat(rebuilds.begin(IN_PLACE)).isTrue();

        attachments.detach("to-audit");
        assertThat(rebuilds.latest("below").orElseThrow().state()).isEqualTo(State.CANCELLED);
        assertThat(stored("below").needsRebuild()).isTrue();
        assertThat(latest().state()).as("not downstream of the detached child").isEqualTo(State.EMPTYING);
        assertThatThrownBy(() -> rebuilds.begin(below))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("below", "to-audit", "attach");

        attachments.attach(publishing("instead", "assets", "audit"));
        assertThat(rebuilds.begin(below))
                .as("another child publishes to the stream")
                .isTrue();
    }

    private static Declaration.Child publishing(String name, String from, String to) {
        return new Declaration.Child(name, from, "STREAM", to, Duration.ZERO, null, true, "00000000000000f7", null);
    }

    @Test
    void an_in_place_rebuild_is_done_when_every_partition_is_complete() {
        rebuilds.begin(IN_PLACE);
        Lease lead = take("rebuild/search");
        Rebuilding rebuild = running();
        assertThat(rebuilds.proceed(lead, rebuild, State.FILLING)).isFalse();
        assertThat(rebuilds.proceed(lead, rebuild, State.EMPTYING)).isTrue();
        assertThat(running().state()).isEqualTo(State.FILLING);

        complete(rebuild, takeFree("child/search/0"), 0);
        assertThat(rebuilds.proceed(lead, rebuild, State.FILLING)).isFalse();
        complete(rebuild, takeFree("child/search/1"), 1);
        assertThat(rebuilds.isOwned("search")).isTrue();
        assertThat(rebuilds.proceed(lead, rebuild, State.FILLING)).isTrue();

        assertThat(store.leases().survey().layout().rebuilds()).isEmpty();
        assertThat(stored("search").needsRebuild()).isFalse();
        assertThat(latest().state()).isEqualTo(State.DONE);
        assertThat(latest().examined()).isEqualTo(20);
        assertThat(latest().applied()).isEqualTo(14);
        assertThat(rebuilds.begin(new Order("search", Form.IN_PLACE, false, false, "00000000000000f4")))
                .isTrue();
        assertThat(running().state()).as("no reset is needed").isEqualTo(State.FILLING);
        assertThat(rebuilds.rebuild(rebuild)).as("replaced").isEmpty();
    }

    @Test
    void partition_progress_is_stored_and_a_stale_owner_cannot_change_it() {
        rebuilds.begin(IN_PLACE);
        Rebuilding rebuild = running();
        Lease lease = takeFree("child/search/0");
        assertThat(rebuilds.place(rebuild, 0)).isEqualTo(Place.START);
        Place first = new Place(1, 7, 3, 10, 9, false);
        Place second = new Place(2, 8, ALL, 11, 9, false);
        Cursor left = storedCursor(rebuild, 0);
        rebuilds.move(lease, rebuild, 0, left, first);
        rebuilds.move(lease, rebuild, 0, left, first);
        rebuilds.move(lease, rebuild, 0, left, second);
        assertThat(rebuilds.place(rebuild, 0)).isEqualTo(second);
        assertThat(rebuilds.place(rebuild, 1)).isEqualTo(Place.START);
        takeOver(lease);
        assertThatThrownBy(() -> rebuilds.move(lease, rebuild, 0, left, new Place(3, 9, ALL, 12, 9, true)))
                .isInstanceOf(FencedException.class);
        assertThat(rebuilds.place(rebuild, 0)).isEqualTo(second);
    }

    @Test
    void progress_that_depends_on_lost_checkpoints_is_not_stored() {
        rebuilds.begin(IN_PLACE);
        Rebuilding rebuild = running();
        Lease lease = takeFree("child/search/0");
        Cursor left = storedCursor(rebuild, 0);
        Cursor lost = left.next(left.position(), Counts.NONE);
        assertThatThrownBy(() -> rebuilds.move(lease, rebuild, 0, lost, new Place(1, 7, 3, 10, 9, true)))
                .isInstanceOf(StaleStateException.class);
        assertThat(rebuilds.place(rebuild, 0)).isEqualTo(Place.START);
    }

    @Test
    void a_stale_owner_cannot_advance_the_rebuild() {
        rebuilds.begin(IN_PLACE);
        Lease lead = take("rebuild/search");
        takeOver(lead);
        assertThatThrownBy(() -> rebuilds.proceed(lead, running(), State.EMPTYING))
                .isInstanceOf(FencedException.class);
        assertThat(running().state()).isEqualTo(State.EMPTYING);
    }

    @Test
    void a_stale_owner_is_fenced_even_if_nothing_would_have_changed() {
        rebuilds.begin(BESIDE);
        Lease beside = take("rebuild/search");
        takeOver(beside);
        assertThatThrownBy(() -> rebuilds.proceed(beside, running(), State.FILLING))
                .isInstanceOf(FencedException.class);
    }

    @Test
    void a_comparison_is_ended_by_its_owner_unless_it_was_cancelled() {
        Lease lead = compare();
        Rebuilding comparing = running();
        Lease owned = takeOver(lead);
        assertThatThrownBy(() -> rebuilds.proceed(lead, comparing, State.COMPARING))
                .isInstanceOf(FencedException.class);
        assertThat(running()).isEqualTo(comparing);

        rebuilds.cancel("search");
        assertThat(rebuilds.proceed(owned, comparing, State.COMPARING)).isFalse();
        assertThat(rebuilds.proceed(owned, comparing, State.DROPPING)).isTrue();
        assertThat(latest().state()).isEqualTo(State.CANCELLED);
    }

    /** Begins a drill and backfills its generation. */
    private Lease compare() {
        rebuilds.begin(new Order("search", Form.DRILL, false, false, "00000000000000f5"));
        Lease lead = take("rebuild/search");
        complete(running(), take("child/search@1/0"), 0);
        complete(running(), take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(lead, running(), State.FILLING)).isTrue();
        assertThat(running().state()).isEqualTo(State.COMPARING);
        return lead;
    }

    @Test
    void a_new_generation_replaces_the_old_one_when_it_has_caught_up() throws Exception {
        rebuilds.begin(BESIDE);
        Attachment old = stored("search").attachment();
        Attachment generation = stored("search@1").attachment();
        assertThat(generation.generation()).isEqualTo(1);
        assertThat(generation.declared()).isEqualTo("search");
        publishThree();
        Lease serving = take("child/search/0");
        store.cursors().advance(checkpoint(serving, old, 3, Counts.NONE));
        Lease lead = take("rebuild/search");
        Rebuilding rebuild = running();
        Lease backfilling = take("child/search@1/0");
        complete(rebuild, backfilling, 0);
        complete(rebuild, take("child/search@1/1"), 1);
        assertThat(rebuilds.proceed(lead, rebuild, State.FILLING)).as("behind").isFalse();

        store.cursors().advance(checkpoint(backfilling, generation, 3, Counts.NONE));
        assertThat(rebuilds.proceed(lead, rebuild, State.FILLING)).isTrue();

        Attachment now = stored("search").attachment();
        assertThat(now.no()).isEqualTo(generation.no());
        assertThat(now.generation()).isEqualTo(1);
        assertThat(attachments.all())
                .extracting(one -> one.attachment().child())
                .doesNotContain("search@1");
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(serving, old, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(backfilling, generation, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        assertThat(running().state()).isEqualTo(State.DROPPING);
        assertThat(running().generation()).as("to be dropped").isZero();
        assertThat(rebuilds.proceed(lead, rebuild, State.DROPPING)).isTrue();
        assertThat(latest().state()).isEqualTo(State.DONE);

        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        assertThat(stored("search").attachment().generation())
                .as("the next attachment keeps the serving generation")
                .isEqualTo(1);
    }

    @Test
    void a_cancelled_generation_leaves_the_child_alone_and_its_number_is_not_reused() {
        Attachment before = stored("search").attachment();
        rebuilds.begin(BESIDE);
        assertThat(rebuilds.cancel("search")).isTrue();
        assertThat(rebuilds.cancel("search")).isFalse();
        assertThat(stored("search").attachment()).isEqualTo(before);
        assertThat(store.leases().survey().layout().attachment("search@1")).isEmpty();
        assertThat(running().state()).isEqualTo(State.DROPPING);
        assertThat(running().generation()).isEqualTo(1);
        assertThatThrownBy(() -> rebuilds.begin(BESIDE))
                .as("a cancelled rebuild does not satisfy a new request")
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("search", "called off");
        assertThat(rebuilds.proceed(take("rebuild/search"), running(), State.DROPPING))
                .isTrue();
        assertThat(latest().state()).isEqualTo(State.CANCELLED);

        rebuilds.begin(BESIDE);
        assertThat(stored("search@2").attachment().generation()).isEqualTo(2);
    }

    /** A node that was paused for a long time may still be about to drop the generation that previously used it. */
    @Test
    void a_generation_number_is_not_reused_after_an_in_place_rebuild() {
        rebuilds.begin(BESIDE);
        rebuilds.cancel("search");
        rebuilds.proceed(take("rebuild/search"), running(), State.DROPPING);
        rebuilds.begin(IN_PLACE);
        rebuilds.cancel("search");
        rebuilds.begin(BESIDE);
        assertThat(stored("search@2").attachment().generation()).isEqualTo(2);
    }

    @Test
    void a_cancelled_in_place_rebuild_ends_and_the_child_stays_marked() {
        rebuilds.begin(IN_PLACE);
        rebuilds.blame(take("rebuild/search"), running(), "no disk");
        assertThat(rebuilds.cancel("search")).isTrue();
        assertThat(latest().state()).isEqualTo(State.CANCELLED);
        assertThat(latest().cause()).as("the last failure is kept").contains("no disk");
        assertThat(store.leases().survey().layout().rebuilds()).isEmpty();
        assertThat(stored("search").needsRebuild()).isTrue();
    }

    @Test
    void a_drill_ends_with_its_generation_and_marks_the_child_if_it_found_differences() {
        Attachment child = stored("search").attachment();
        Lease lead = compare();
        rebuilds.blame(lead, running(), "one \0 of two");
        assertThat(rebuilds.proceed(lead, running(), State.COMPARING)).isTrue();

        assertThat(store.leases().survey().layout().attachment("search@1")).isEmpty();
        assertThat(running().generation()).as("to be dropped").isEqualTo(1);
        assertThat(rebuilds.proceed(lead, running(), State.DROPPING)).isTrue();
        assertThat(latest().state()).isEqualTo(State.DONE);
        assertThat(latest().cause()).contains("one \ufffd of two");
        assertThat(latest().ended()).isPresent();
        assertThat(stored("search").attachment()).isEqualTo(child);
        assertThat(stored("search").needsRebuild()).isTrue();
        assertThat(drills("search"))
                .containsOnly(Optional.of(new Status.Drill(latest().ended().orElseThrow(), latest().cause())));
        assertThat(drills("table")).containsOnly(Optional.empty());
    }

    @Test
    void a_clean_drill_is_reported_until_another_rebuild_or_attachment_begins() {
        Lease lead = compare();
        assertThat(drills("search")).as("under way").containsOnly(Optional.empty());
        rebuilds.proceed(lead, running(), State.COMPARING);
        rebuilds.proceed(lead, running(), State.DROPPING);
        assertThat(drills("search"))
                .containsOnly(Optional.of(new Status.Drill(latest().ended().orElseThrow(), Optional.empty())));

        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        assertThat(drills("search")).containsOnly(Optional.empty());
    }

    private List<Optional<Status.Drill>> drills(String child) {
        return store.lag().read().places().stream()
                .filter(place -> place.child().equals(child))
                .map(Lag.Place::drill)
                .toList();
    }

    @Test
    void an_obstacle_is_reported_until_it_is_resolved() {
        rebuilds.begin(IN_PLACE);
        Lease lead = take("rebuild/search");
        rebuilds.blame(lead, running(), "no disk");
        assertThat(latest().cause()).contains("no disk");
        rebuilds.proceed(lead, running(), State.EMPTYING);
        assertThat(latest().cause()).isEmpty();
    }

    @Test
    void a_store_that_may_hold_lost_events_stays_marked_after_a_restore_during_the_rebuild() {
        rebuilds.begin(IN_PLACE);
        store.attachments().restored("manual", true);
        Lease lead = take("rebuild/search");
        rebuilds.proceed(lead, running(), State.EMPTYING);
        complete(running(), takeFree("child/search/0"), 0);
        complete(running(), takeFree("child/search/1"), 1);
        assertThat(rebuilds.proceed(lead, running(), State.FILLING)).isTrue();
        assertThat(latest().state()).isEqualTo(State.DONE);
        assertThat(stored("search").needsRebuild()).isTrue();
    }
}
