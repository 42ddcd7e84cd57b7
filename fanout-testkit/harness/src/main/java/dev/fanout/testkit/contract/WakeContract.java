// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Notifications.Awaited;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code Notifications}. To show that a notification was not sent, another node releases a lease as a marker.
 * Notifications arrive in commit order, so all earlier ones arrive before the marker.
 */
abstract class WakeContract<T> extends StoreFixture<T> {

    private static final String APPENDED = "appended " + PollBuilder.LANE;

    private final RecordingListener listener = new RecordingListener();
    private Storage<T> other;
    private Lease fence;

    @BeforeEach
    void listen() throws Exception {
        other = anotherNode();
        Leases leases = other.leases();
        fence = leases.take("child/fence/0", 0, leases.join("fence", Duration.ofSeconds(10), Set.of()))
                .orElseThrow();
        store.notifications().listen(listener);
        listener.until("connected");
    }

    @AfterEach
    void stop() {
        store.notifications().stop();
    }

    @Test
    void a_free_lane_is_woken_once_by_a_commit() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").event(route(assets(0))).event(route(assets(0))));
        append(tx, AppendBuilder.to("b").event(route(assets(0))));
        harness.commit(tx);
        assertThat(received()).containsExactly(APPENDED);
    }

    @Test
    void no_notification_arrives_before_the_commit() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").event(route(assets(0))));
        assertThat(received()).isEmpty();
        harness.commit(tx);
        assertThat(listener.until(APPENDED)).isEmpty();
        assertThat(waiting()).isEqualTo(1);
    }

    @Test
    void a_rollback_sends_no_notification() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").event(route(assets(0))));
        harness.rollback(tx);
        assertThat(received()).isEmpty();
    }

    @Test
    void a_history_only_append_sends_no_notification() throws Exception {
        appended(AppendBuilder.to("a").event());
        assertThat(received()).isEmpty();
    }

    @Test
    void an_append_while_the_lane_is_held_is_silent() throws Exception {
        hold();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        assertThat(received()).isEmpty();
        assertThat(waiting()).isEqualTo(1);
    }

    @Test
    void an_append_of_another_node_while_the_lane_is_held_is_silent_too() throws Exception {
        hold();
        T tx = harness.begin();
        other.appends()
                .append(
                        tx,
                        List.of(AppendBuilder.to("a").event(route(assets(0))).build()));
        harness.commit(tx);
        assertThat(received()).isEmpty();
    }

    @Test
    void releasing_a_lane_returns_a_horizon_above_every_silent_append() throws Exception {
        hold();
        T silent = harness.begin();
        append(silent, AppendBuilder.to("a").event(route(assets(0))));
        long id = harness.id(silent);
        OptionalLong horizon = store.notifications().letGo(PollBuilder.LANE);
        assertThat(horizon.orElseThrow()).isGreaterThan(id);
        appended(AppendBuilder.to("b").event(route(assets(0))));
        assertThat(received()).containsExactly(APPENDED);
        harness.commit(silent);
        assertThat(received()).isEmpty();
    }

    @Test
    void a_poll_shows_when_every_silent_append_has_ended() throws Exception {
        PollBuilder poll = new PollBuilder(takeLane()).full();
        hold();
        T silent = harness.begin();
        append(silent, AppendBuilder.to("a").event(route(assets(0))));
        long horizon = store.notifications().letGo(PollBuilder.LANE).orElseThrow();
        assertThat(publish(poll).running()).isLessThan(horizon);
        harness.commit(silent);
        assertThat(placed(poll)).hasSize(1);
        assertThat(publish(poll).running()).isGreaterThanOrEqualTo(horizon);
    }

    @Test
    void releasing_a_lane_that_is_not_held_returns_no_horizon() throws Exception {
        assertThat(store.notifications().letGo(PollBuilder.LANE)).isEmpty();
        hold();
        assertThat(store.notifications().letGo(PollBuilder.LANE)).isPresent();
        assertThat(store.notifications().letGo(PollBuilder.LANE)).isEmpty();
    }

    @Test
    void a_lane_can_be_held_again() throws Exception {
        hold();
        store.notifications().letGo(PollBuilder.LANE);
        hold();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        assertThat(received()).isEmpty();
    }

    @Test
    void a_node_that_stops_releases_its_lanes() throws Exception {
        RecordingListener later = new RecordingListener();
        hold();
        store.notifications().stop();
        other.notifications().listen(later);
        later.until("connected");
        appended(AppendBuilder.to("a").event(route(assets(0))));
        later.until(APPENDED);
        other.notifications().stop();
    }

    @Test
    void a_publication_is_announced_to_other_nodes_on_request() throws Exception {
        appended(
                AppendBuilder.to("a").event(route(assets(0))),
                AppendBuilder.to("b").event(route(assets(0))));
        PollBuilder poll = new PollBuilder(takeLane()).limit(1);
        other.outbox().publish(poll.build());
        assertThat(received()).doesNotContain("published");
        other.outbox().publish(poll.announcing().build());
        assertThat(listener.until("published")).isEmpty();
    }

    @Test
    void other_nodes_are_notified_when_a_node_leaves() throws Exception {
        other.leases().remove(fence.node());
        assertThat(listener.until("released")).isEmpty();
    }

    @Test
    void waits_and_their_responses_are_broadcast_to_all_nodes() throws Exception {
        Awaited awaited = new Awaited("search-2.b:c", 3, Long.MIN_VALUE + 7, Long.MAX_VALUE);
        other.notifications().call(awaited);
        assertThat(listener.until("called " + awaited)).isEmpty();
        store.notifications().answer(awaited);
        assertThat(listener.until("answered " + awaited)).isEmpty();
    }

    @Test
    void always_wakes_a_lane_that_is_held() throws Exception {
        hold();
        Storage<T> loud = harness.connect();
        loud.lifecycle().open(declaration(Settings.defaults().wakeMode(WakeMode.ALWAYS)));
        T tx = harness.begin();
        loud.appends()
                .append(
                        tx,
                        List.of(AppendBuilder.to("a").event(route(assets(0))).build()));
        harness.commit(tx);
        assertThat(received()).containsExactly(APPENDED);
    }

    @Test
    void never_does_not_wake_a_lane_that_is_free() throws Exception {
        Storage<T> quiet = harness.connect();
        quiet.lifecycle().open(declaration(Settings.defaults().wakeMode(WakeMode.NEVER)));
        T tx = harness.begin();
        quiet.appends()
                .append(
                        tx,
                        List.of(AppendBuilder.to("a").event(route(assets(0))).build()));
        harness.commit(tx);
        assertThat(received()).isEmpty();
        assertThat(waiting()).isEqualTo(1);
    }

    private void hold() {
        Awaitility.await("the lane is held")
                .atMost(Duration.ofSeconds(30))
                .until(() -> store.notifications().hold(PollBuilder.LANE));
    }

    /** Returns the notifications of all commits so far. */
    private List<String> received() throws InterruptedException {
        other.leases().release(fence);
        List<String> received = listener.until("released");
        fence = other.leases()
                .take(fence.resource(), fence.token(), fence.node())
                .orElseThrow();
        return received;
    }
}
