// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Lag.Hosts;
import dev.fanout.internal.store.Lag.Lane;
import dev.fanout.internal.store.Lag.OfHistory;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests the backlog figures reported by {@code Lag}. */
abstract class LagContract<T> extends RebuildFixture<T> {

    private static final OfHistory WHOLE = new OfHistory(0, 0, 0);

    @Test
    void an_empty_store_reports_no_backlog_and_no_poll() {
        Lane lane = lane();
        assertThat(lane.waiting()).isZero();
        assertThat(lane.age()).isZero();
        assertThat(lane.silence()).isEmpty();
        assertThat(store.lag().read().places())
                .hasSize(4)
                .allSatisfy(place -> assertThat(place.head() + place.due()).isZero())
                .allSatisfy(place -> assertThat(place.age()).isZero());
    }

    @Test
    void a_reading_counts_the_nodes_that_can_run_each_child_that_is_not_paused() {
        assertThat(store.lag().read().hosts()).isNotEmpty();
        long node = store.leases().join("host", Duration.ofMinutes(7), Set.of("search"));
        Hosts before = hosts("search");
        store.leases().beat(node);

        Hosts after = hosts("search");
        assertThat(after.leaseLength()).isEqualTo(Duration.ofMinutes(7));
        assertThat(after.heartbeats()).isEqualTo(before.heartbeats() + 1);
        store.leases().remove(node);
        assertThat(hosts("search").nodes()).isEqualTo(before.nodes() - 1);

        store.attachments().pause("search", true);
        assertThat(store.lag().read().hosts()).extracting(Hosts::child).containsExactly("table");
    }

    private Hosts hosts(String child) {
        return store.lag().read().hosts().stream()
                .filter(hosts -> hosts.child().equals(child))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void committed_events_count_towards_the_backlog_and_age_of_their_lane() throws Exception {
        appended(AppendBuilder.to("1").event(route(assets(0)), route(audit())).event(route(assets(0)), route(audit())));
        assertThat(lane().waiting()).isEqualTo(4);
        Duration first = lane().age();
        Awaitility.await().until(() -> lane().age().compareTo(first) > 0);

        placed(new PollBuilder(takeLane()).limit(3));
        assertThat(lane().waiting()).isEqualTo(1);
    }

    @Test
    void published_records_count_as_lag_of_each_child_until_it_has_examined_them() throws Exception {
        publishThree();
        store.cursors().advance(checkpoint(take("child/search/0"), child("search"), 2, Counts.NONE));

        Place search = place("search", 0);
        assertThat(search.head()).isEqualTo(3);
        assertThat(search.due()).isEqualTo(1);
        assertThat(search.cursor()).isEqualTo(cursor("search"));
        assertThat(place("table", 0).due()).isEqualTo(3);
        assertThat(place("table", 1).head()).isZero();
        assertThat(place("table", 1).due()).isZero();
    }

    @Test
    void pruned_history_is_reported() throws Exception {
        publishThree();
        assertThat(store.lag().read().historyFrom()).isEmpty();
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        removeUnread(take("retention"), assets(0), 0, later, 10);
        assertThat(store.pruning().prune(later, 0, 10).events()).isEqualTo(2);
        assertThat(store.lag().read().historyFrom())
                .isPresent()
                .isEqualTo(store.pruning().pruned().values().stream().findFirst());
    }

    @Test
    void the_lag_of_a_delayed_child_counts_only_due_records() throws Exception {
        Declaration.Child later = child("later", "assets", true);
        attachments.attach(new Declaration.Child(
                "later", "assets", later.kind(), null, Duration.ofHours(1), null, true, later.epoch(), null));
        publishThree();

        assertThat(place("later", 0).head()).isEqualTo(3);
        assertThat(place("later", 0).due()).isZero();
        assertThat(place("later", 0).age()).isZero();
        attachments.delay("later", Duration.ofNanos(1_000));
        Awaitility.await().until(() -> place("later", 0).due() == 3);
    }

    @Test
    void records_removed_early_by_retention_count_as_due() throws Exception {
        Declaration.Child later = child("later", "assets", true);
        attachments.attach(new Declaration.Child(
                "later", "assets", later.kind(), null, Duration.ofHours(1), null, true, later.epoch(), null));
        publishThree();
        Instant soon = store.retention().now().plus(Duration.ofHours(1));
        removeUnread(take("retention"), assets(0), 0, soon, 10);

        assertThat(place("later", 0).due()).isEqualTo(2);
    }

    @Test
    void a_relay_poll_is_recorded_even_if_the_outbox_is_empty() throws Exception {
        Lease lease = takeLane();
        placed(new PollBuilder(lease).expectingNoRows());
        store.leases().beat(lease.node());

        assertThat(anotherNode().lag().read().lanes().get(0).silence()).isPresent();
    }

    @Test
    void the_last_failure_is_visible_to_all_nodes() throws Exception {
        int search = child("search").no();
        store.failureFacts()
                .failed(List.of(
                        new FailureFacts.Failure(new Failed(search, 0, "down"), FailureFacts.Kind.OTHER, null),
                        new FailureFacts.Failure(new Failed(search, 1, "slow\0"), FailureFacts.Kind.OTHER, null)));
        store.failureFacts()
                .failed(List.of(
                        new FailureFacts.Failure(new Failed(search, 0, "still down"), FailureFacts.Kind.OTHER, null)));

        assertThat(anotherNode().lag().read().places())
                .filteredOn(place -> place.child().equals("search"))
                .extracting(place -> place.failure().map(Status.Failure::cause).orElseThrow())
                .containsExactly("still down", "slow\uFFFD");
    }

    @Test
    void the_facts_of_a_failure_last_until_another_failure_replaces_it() throws Exception {
        FailureFacts facts = store.failureFacts();
        publishThree();
        int search = child("search").no();
        FailedEvent due =
                new FailedEvent(read(assets(0)).get(0).event().entity(), "changed", 2, Duration.ZERO, true, true);
        Failure bug = new Failure(new Failed(search, 0, "bug"), FailureFacts.Kind.HANDLER, due);
        Failure down = new Failure(new Failed(search, 1, "down"), FailureFacts.Kind.OTHER, null);

        facts.failed(List.of(down, bug));
        assertThat(facts.read(child("search"))).containsExactly(bug, down);
        assertThat(facts.read(child("table"))).isEmpty();
        assertThat(place("search", 0).failure().map(Status.Failure::cause)).contains("bug");

        FailedEvent later = new FailedEvent(due.entity(), "changed", 3, Duration.ofHours(1), false, false);
        facts.failed(List.of(new Failure(bug.failed(), bug.kind(), later)));
        assertThat(Objects.requireNonNull(facts.read(child("search")).get(0).event())
                        .retryIn())
                .isBetween(Duration.ofMinutes(50), Duration.ofHours(1));

        assertThat(Objects.requireNonNull(facts.read(child("search")).get(0).event())
                        .holds())
                .isFalse();

        // The store keeps no id of its own.
        FailedEvent unknown = new FailedEvent(EntityRef.of("asset", "gone"), "changed", 1, Duration.ZERO, true, false);
        facts.failed(List.of(new Failure(bug.failed(), bug.kind(), unknown)));
        assertThat(facts.read(child("search")).get(0).event()).isNull();
    }

    @Test
    void a_failure_is_current_only_after_its_grace() throws Exception {
        publishThree();
        Failed failed = new Failed(child("search").no(), 0, "down");

        store.failureFacts().failed(List.of(new Failure(failed, FailureFacts.Kind.OTHER, null, Duration.ofHours(1))));
        assertThat(place("search", 0).failure().map(Status.Failure::current)).contains(false);

        store.failureFacts().failed(List.of(new Failure(failed, FailureFacts.Kind.OTHER, null)));
        assertThat(place("search", 0).failure().map(Status.Failure::current)).contains(true);
    }

    @Test
    void a_failure_of_an_ended_attachment_is_not_reported_for_the_next() {
        int before = child("search").no();
        store.failureFacts()
                .failed(List.of(
                        new FailureFacts.Failure(new Failed(before, 0, "down"), FailureFacts.Kind.OTHER, null)));
        attachments.detach("search");
        assertThat(store.lag().read().places()).extracting(Place::child).containsOnly("table");
        attachments.attach(child("search", "assets", true));
        store.failureFacts()
                .failed(List.of(
                        new FailureFacts.Failure(new Failed(before, 0, "down"), FailureFacts.Kind.OTHER, null)));

        assertThat(place("search", 0).failure()).isEmpty();
    }

    @Test
    void the_remaining_backfill_is_shared_by_the_unfinished_partitions() throws Exception {
        publishThree();
        rebuilds.begin(IN_PLACE);
        assertThat(ofHistory()).containsExactly(new OfHistory(1, 0, 0), new OfHistory(2, 0, 0));
        assertThat(place("table", 0).ofHistory()).isEqualTo(WHOLE);

        backfill(takeFree("child/search/1"), 1, new RebuildRecords.Place(1, 9, ALL, 0, 0, true));
        assertThat(ofHistory()).containsExactly(new OfHistory(3, 0, 0), WHOLE);

        Lease lease = takeFree("child/search/0");
        backfill(lease, 0, new RebuildRecords.Place(1, 1, 1, 1, 1, false));
        assertThat(ofHistory()).containsExactly(new OfHistory(2, 1, 0), WHOLE);
        backfill(lease, 0, new RebuildRecords.Place(2, 1, 5, 5, 5, false));
        assertThat(ofHistory()).containsExactly(new OfHistory(1, 5, 0), WHOLE);

        rebuilds.cancel("search");
        assertThat(ofHistory()).containsExactly(WHOLE, WHOLE);
    }

    private void backfill(Lease lease, int partition, RebuildRecords.Place to) {
        rebuilds.move(lease, running(), partition, storedCursor(running(), partition), to);
    }

    private List<OfHistory> ofHistory() {
        return List.of(place("search", 0).ofHistory(), place("search", 1).ofHistory());
    }

    private Lane lane() {
        return store.lag().read().lanes().get(0);
    }

    private Place place(String child, int partition) {
        return store.lag().read().places().stream()
                .filter(place -> place.child().equals(child) && place.partition() == partition)
                .findFirst()
                .orElseThrow();
    }
}
