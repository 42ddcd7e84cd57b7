// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import dev.fanout.Status;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Distances.Failed;
import dev.fanout.spi.Distances.Hosts;
import dev.fanout.spi.Distances.Lane;
import dev.fanout.spi.Distances.OfHistory;
import dev.fanout.spi.Distances.Place;
import dev.fanout.spi.History;
import dev.fanout.spi.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests the backlog figures reported by {@code Distances}. */
abstract class DistanceContract<T> extends RebuiltScene<T> {

    private static final OfHistory WHOLE = new OfHistory(0, 0, 0);

    @Test
    void where_nothing_was_appended_nothing_waits_and_nobody_looks() {
        Lane lane = lane();
        assertThat(lane.waiting()).isZero();
        assertThat(lane.age()).isZero();
        assertThat(lane.silence()).isEmpty();
        assertThat(store.distances().read().places())
                .hasSize(4)
                .allSatisfy(place -> assertThat(place.head() + place.due()).isZero())
                .allSatisfy(place -> assertThat(place.age()).isZero());
    }

    @Test
    void a_reading_counts_the_nodes_that_can_run_each_child_that_is_not_paused() {
        assumeFalse(store.distances().read().hosts().isEmpty(), "the store does not report hosts");
        long node = store.leases().join("host", Duration.ofMinutes(7), Set.of("search"));
        Hosts before = hosts("search");
        store.leases().beat(node);

        Hosts after = hosts("search");
        assertThat(after.leaseLength()).isEqualTo(Duration.ofMinutes(7));
        assertThat(after.heartbeats()).isEqualTo(before.heartbeats() + 1);
        store.leases().remove(node);
        assertThat(hosts("search").nodes()).isEqualTo(before.nodes() - 1);

        store.attachments().pause("search", true);
        assertThat(store.distances().read().hosts()).extracting(Hosts::child).containsExactly("table");
    }

    private Hosts hosts(String child) {
        return store.distances().read().hosts().stream()
                .filter(hosts -> hosts.child().equals(child))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void what_is_committed_waits_in_its_lane_and_grows_old() throws Exception {
        appended(Given.to("1").event(route(assets(0)), route(audit())).event(route(assets(0)), route(audit())));
        assertThat(lane().waiting()).isEqualTo(4);
        Duration first = lane().age();
        Awaitility.await().until(() -> lane().age().compareTo(first) > 0);

        placed(new Look(takeLane()).limit(3));
        assertThat(lane().waiting()).isEqualTo(1);
    }

    @Test
    void what_is_published_is_behind_each_child_of_its_stream_until_that_has_examined_it() throws Exception {
        publishThree();
        store.cursors().advance(step(take("child/search/0"), child("search"), 2, Counts.NONE));

        Place search = place("search", 0);
        assertThat(search.head()).isEqualTo(3);
        assertThat(search.due()).isEqualTo(1);
        assertThat(search.cursor()).isEqualTo(cursor("search"));
        assertThat(place("table", 0).due()).isEqualTo(3);
        assertThat(place("table", 1).head()).isZero();
        assertThat(place("table", 1).due()).isZero();
    }

    @Test
    void that_history_was_pruned_is_told_with_it() throws Exception {
        publishThree();
        assertThat(store.distances().read().historyFrom()).isEmpty();
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        store.retention().remove(take("retention"), assets(0), 0, later, 10);
        assertThat(store.history().prune(later, 0, 10).events()).isEqualTo(2);
        assertThat(store.distances().read().historyFrom())
                .isPresent()
                .isEqualTo(store.history().pruned().values().stream().findFirst());
    }

    @Test
    void a_child_with_a_delay_is_behind_by_what_is_due() throws Exception {
        Declaration.Child later = child("later", "assets", true);
        attachments.attach(new Declaration.Child(
                "later", "assets", later.kind(), null, Duration.ofHours(1), null, true, later.epoch()));
        publishThree();

        assertThat(place("later", 0).head()).isEqualTo(3);
        assertThat(place("later", 0).due()).isZero();
        assertThat(place("later", 0).age()).isZero();
        attachments.delay("later", Duration.ofNanos(1_000));
        Awaitility.await().until(() -> place("later", 0).due() == 3);
    }

    @Test
    void what_retention_has_removed_before_its_time_was_due() throws Exception {
        Declaration.Child later = child("later", "assets", true);
        attachments.attach(new Declaration.Child(
                "later", "assets", later.kind(), null, Duration.ofHours(1), null, true, later.epoch()));
        publishThree();
        Instant soon = store.retention().now().plus(Duration.ofHours(1));
        store.retention().remove(take("retention"), assets(0), 0, soon, 10);

        assertThat(place("later", 0).due()).isEqualTo(2);
    }

    @Test
    void a_relay_that_looks_is_heard_of_though_nothing_waits() throws Exception {
        Lease lease = takeLane();
        placed(new Look(lease).unexpecting());
        store.leases().beat(lease.node());

        assertThat(anotherNode().distances().read().lanes().get(0).silence()).isPresent();
    }

    @Test
    void what_failed_last_is_read_by_all_nodes() throws Exception {
        int search = child("search").no();
        store.distances().failed(List.of(new Failed(search, 0, "down"), new Failed(search, 1, "slow\0")));
        store.distances().failed(List.of(new Failed(search, 0, "still down")));

        assertThat(anotherNode().distances().read().places())
                .filteredOn(place -> place.child().equals("search"))
                .extracting(place -> place.failure().map(Status.Failure::cause).orElseThrow())
                .containsExactly("still down", "slow\uFFFD");
    }

    @Test
    void what_failed_of_an_attachment_that_is_over_is_not_of_the_next() {
        int before = child("search").no();
        store.distances().failed(List.of(new Failed(before, 0, "down")));
        attachments.detach("search");
        assertThat(store.distances().read().places()).extracting(Place::child).containsOnly("table");
        attachments.attach(child("search", "assets", true));
        store.distances().failed(List.of(new Failed(before, 0, "down")));

        assertThat(place("search", 0).failure()).isEmpty();
    }

    @Test
    void what_a_rebuild_has_left_is_shared_by_the_partitions_that_are_not_through() throws Exception {
        publishThree();
        history.begin(IN_PLACE);
        assertThat(ofHistory()).containsExactly(new OfHistory(1, 0, 0), new OfHistory(2, 0, 0));
        assertThat(place("table", 0).ofHistory()).isEqualTo(WHOLE);

        fill(takeFree("child/search/1"), 1, new History.Place(1, 9, ALL, 0, 0, true));
        assertThat(ofHistory()).containsExactly(new OfHistory(3, 0, 0), WHOLE);

        Lease lease = takeFree("child/search/0");
        fill(lease, 0, new History.Place(1, 1, 1, 1, 1, false));
        assertThat(ofHistory()).containsExactly(new OfHistory(2, 1, 0), WHOLE);
        fill(lease, 0, new History.Place(2, 1, 5, 5, 5, false));
        assertThat(ofHistory()).containsExactly(new OfHistory(1, 5, 0), WHOLE);

        history.cancel("search");
        assertThat(ofHistory()).containsExactly(WHOLE, WHOLE);
    }

    private void fill(Lease lease, int partition, History.Place to) {
        history.move(lease, running(), partition, left(running(), partition), to);
    }

    private List<OfHistory> ofHistory() {
        return List.of(place("search", 0).ofHistory(), place("search", 1).ofHistory());
    }

    private Lane lane() {
        return store.distances().read().lanes().get(0);
    }

    private Place place(String child, int partition) {
        return store.distances().read().places().stream()
                .filter(place -> place.child().equals(child) && place.partition() == partition)
                .findFirst()
                .orElseThrow();
    }
}
