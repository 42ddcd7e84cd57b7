// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Frontier.Range;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.StaleStateException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** {@code Outbox}: late commits, frontiers, and when nothing may be published. */
abstract class FrontierContract<T> extends StoreFixture<T> {

    @Test
    void a_row_that_commits_late_is_in_a_later_batch() throws Exception {
        Lease lease = takeLane();
        T late = harness.begin();
        append(late, AppendBuilder.to("late").event(route(assets(0))));
        appended(AppendBuilder.to("early").event(route(assets(0))));
        long mark = onlyId(placed(new PollBuilder(lease)));
        harness.commit(late);
        assertThat(placed(new PollBuilder(lease).beyond(mark))).isEmpty();
        List<Placed> placed = placed(new PollBuilder(lease).beyond(mark, new Frontier.Range(1, mark - 1)));
        assertThat(onlyId(placed)).isLessThan(mark);
        assertThat(placed.get(0).position()).isEqualTo(1);
    }

    @Test
    void rows_of_the_missing_ranges_and_beyond_the_mark_come_by_ascending_id() throws Exception {
        Lease lease = takeLane();
        T late = harness.begin();
        append(late, AppendBuilder.to("late").event(route(assets(0))));
        appended(AppendBuilder.to("early").event(route(assets(0))));
        long mark = onlyId(placed(new PollBuilder(lease)));
        appended(AppendBuilder.to("early").event(route(assets(0))));
        harness.commit(late);
        List<Placed> placed = placed(new PollBuilder(lease).beyond(mark, new Frontier.Range(1, mark - 1)));
        assertThat(placed).hasSize(2).extracting(Placed::id).isSorted();
        assertThat(placed.get(0).id()).isLessThan(mark);
        assertThat(placed.get(1).id()).isGreaterThan(mark);
    }

    @Test
    void the_limit_counts_rows_of_the_ranges_too() throws Exception {
        Lease lease = takeLane();
        T late = harness.begin();
        append(late, AppendBuilder.to("late").event(route(assets(0))));
        appended(AppendBuilder.to("early").event(route(assets(0))));
        long mark = onlyId(placed(new PollBuilder(lease)));
        appended(AppendBuilder.to("early").event(route(assets(0))));
        harness.commit(late);
        PollBuilder poll = new PollBuilder(lease).beyond(mark, new Frontier.Range(1, mark - 1));
        assertThat(onlyId(placed(poll.limit(1)))).isLessThan(mark);
        assertThat(onlyId(placed(poll))).isGreaterThan(mark);
    }

    @Test
    void a_full_poll_finds_rows_that_the_frontier_hides() throws Exception {
        Lease lease = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        assertThat(placed(new PollBuilder(lease).beyond(1_000))).isEmpty();
        assertThat(placed(new PollBuilder(lease).beyond(1_000).full())).hasSize(1);
    }

    @Test
    void a_stale_lease_publishes_nothing() throws Exception {
        Lease stale = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        Lease fresh = takeOver(stale);
        assertThatThrownBy(() -> publish(new PollBuilder(stale))).isInstanceOf(FencedException.class);
        assertThat(waiting()).isEqualTo(1);
        assertThat(read(assets(0))).isEmpty();
        assertThat(placed(new PollBuilder(fresh))).hasSize(1);
    }

    @Test
    void a_tail_below_the_one_known_to_the_relay_publishes_nothing() throws Exception {
        Lease lease = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        placed(new PollBuilder(lease));
        appended(AppendBuilder.to("a").event(route(assets(0))));
        assertThatThrownBy(() -> publish(new PollBuilder(lease).withKnownTail(assets(0), 2)))
                .isInstanceOf(StaleStateException.class);
        assertThatThrownBy(() -> publish(new PollBuilder(lease).withKnownTail(assets(1), 1)))
                .isInstanceOf(StaleStateException.class);
        assertThat(waiting()).isEqualTo(1);
        assertThat(read(assets(0))).hasSize(1);
    }

    @Test
    void tails_that_the_log_agrees_with_change_nothing() throws Exception {
        Lease lease = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        placed(new PollBuilder(lease));
        appended(AppendBuilder.to("a").event(route(assets(0))));
        PollBuilder poll = new PollBuilder(lease).withKnownTail(assets(0), 1).withKnownTail(assets(1), 0);
        assertThat(placed(poll)).hasSize(1);
    }

    @Test
    void an_unpublished_lane_begins_at_the_start() {
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(Frontier.START);
    }

    @Test
    void a_new_leader_finds_the_frontier_of_the_last_publication() throws Exception {
        Lease lease = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))).event(route(assets(0))));
        placed(new PollBuilder(lease).limit(1));
        appended(AppendBuilder.to("a").event(route(assets(0))));
        Frontier.Range[] missing = {new Frontier.Range(1, 3), new Frontier.Range(7, 7)};
        placed(new PollBuilder(lease).beyond(9, missing).full());
        assertThat(anotherNode().outbox().frontier(PollBuilder.LANE)).isEqualTo(new Frontier(9, List.of(missing)));
    }

    @Test
    void a_fenced_publication_leaves_the_frontier() throws Exception {
        Lease stale = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        takeOver(stale);
        assertThatThrownBy(() -> publish(new PollBuilder(stale).beyond(9).full()))
                .isInstanceOf(FencedException.class);
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(Frontier.START);
    }

    private static long onlyId(List<Placed> placed) {
        assertThat(placed).hasSize(1);
        return placed.get(0).id();
    }

    @Test
    void a_frontier_is_kept_without_a_publication_by_the_lanes_owner_alone() {
        Lease stale = takeLane();
        Frontier known = new Frontier(7, List.of(new Range(2, 3)));
        Lease owner = takeOver(stale);
        assertThatThrownBy(() -> store.outbox().keep(stale, PollBuilder.LANE, known, Map.of()))
                .isInstanceOf(FencedException.class);
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(Frontier.START);
        store.outbox().keep(owner, PollBuilder.LANE, known, Map.of());
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(known);
    }

    @Test
    void a_frontier_of_publications_that_the_log_does_not_hold_is_not_kept() {
        Lease lease = takeLane();
        assertThatThrownBy(() ->
                        store.outbox().keep(lease, PollBuilder.LANE, new Frontier(7, List.of()), Map.of(assets(0), 1L)))
                .isInstanceOf(StaleStateException.class);
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(Frontier.START);
    }
}
