// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that each lane has its own outbox ids, frontier, lease and notifications. */
abstract class LaneContract<T> extends StoreFixture<T> {

    private static final int BULK = 3;

    private final RecordingListener listener = new RecordingListener();
    private StreamPartition bulk;

    @BeforeEach
    void declare() throws Exception {
        StreamSpec onAnotherLane = StreamSpec.named("bulk").lane(BULK);
        layout = store.lifecycle()
                .open(new Declaration(
                        List.of(ASSETS, AUDIT, onAnotherLane),
                        List.of(SEARCH, TABLE),
                        new TextCodec(),
                        Settings.defaults()));
        bulk = new StreamPartition(layout.stream("bulk").orElseThrow().no(), 0);
        store.notifications().listen(listener);
        listener.until("connected");
    }

    @AfterEach
    void stop() {
        store.notifications().stop();
    }

    @Test
    void a_stream_keeps_the_lane_that_it_was_declared_with() throws Exception {
        assertThat(layout.stream("bulk").orElseThrow().lane()).isEqualTo(BULK);
        assertThat(anotherNode().leases().survey().layout().stream("bulk")
                        .orElseThrow()
                        .lane())
                .isEqualTo(BULK);
    }

    @Test
    void an_event_for_streams_on_two_lanes_waits_in_both_and_each_is_published_alone() throws Exception {
        appended(AppendBuilder.to("a").event(route(assets(0)), onBulk()));
        assertThat(store.outbox().waiting(BULK)).isEqualTo(1);
        assertThat(placed(new PollBuilder(takeLane()))).extracting(Placed::at).containsExactly(assets(0));
        assertThat(store.outbox().waiting(BULK)).isEqualTo(1);
        assertThat(placed(new PollBuilder(take("lane/" + BULK)).of(BULK)))
                .extracting(Placed::at)
                .containsExactly(bulk);
        assertThat(read(bulk)).extracting(LogRecord::event).isEqualTo(eventsOf(assets(0)));
    }

    @Test
    void each_lane_allocates_its_own_ids_in_append_order() throws Exception {
        for (int i = 0; i < 3; i++) {
            appended(
                    AppendBuilder.to("a").event(onBulk()), AppendBuilder.to("b").event(route(assets(0)), onBulk()));
        }
        List<Placed> here = placed(new PollBuilder(takeLane()));
        List<Placed> there = placed(new PollBuilder(take("lane/" + BULK)).of(BULK));
        assertThat(here).extracting(Placed::id).isSorted().hasSize(3);
        assertThat(there).extracting(Placed::id).isSorted().hasSize(6);
        long first = there.get(0).id();
        assertThat(there).extracting(Placed::id).endsWith(first + 5);
        assertThat(eventsOf(bulk))
                .extracting(event -> event.entity().id() + event.version())
                .containsSubsequence("a1", "a2", "a3")
                .containsSubsequence("b1", "b2", "b3");
    }

    @Test
    void a_lane_has_a_frontier_of_its_own() throws Exception {
        appended(AppendBuilder.to("a").event(onBulk()));
        PollBuilder poll = new PollBuilder(take("lane/" + BULK)).of(BULK).beyond(0);
        placed(poll);
        assertThat(store.outbox().frontier(PollBuilder.LANE)).isEqualTo(Frontier.START);
    }

    @Test
    void an_append_to_streams_on_two_lanes_wakes_both_relays() throws Exception {
        appended(AppendBuilder.to("a").event(route(assets(0)), onBulk()));
        assertThat(receivedBoth()).containsExactlyInAnyOrder("appended " + PollBuilder.LANE, "appended " + BULK);
    }

    @Test
    void a_batch_on_two_lanes_wakes_both_relays() throws Exception {
        appended(
                AppendBuilder.to("a").event(route(assets(0))),
                AppendBuilder.to("b").event(onBulk()));
        assertThat(receivedBoth()).containsExactlyInAnyOrder("appended " + PollBuilder.LANE, "appended " + BULK);
    }

    @Test
    void an_awake_relay_suppresses_notifications_for_its_own_lane_only() throws Exception {
        Awaitility.await("the lane is held")
                .atMost(Duration.ofSeconds(30))
                .until(() -> store.notifications().hold(BULK));
        appended(AppendBuilder.to("a").event(route(assets(0)), onBulk()));
        // checked first, because simultaneous notifications may be coalesced
        assertThat(listener.until("appended " + PollBuilder.LANE)).isEmpty();
        appended(AppendBuilder.to("b").event(onBulk()));
        appended(AppendBuilder.to("c").event(route(assets(0))));
        assertThat(listener.until("appended " + PollBuilder.LANE)).isEmpty();
    }

    @Test
    void a_record_forwarded_to_another_lane_arrives_there_and_wakes_its_relay() throws Exception {
        appended(AppendBuilder.to("a").event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        LogRecord record = read(assets(0)).get(0);
        listener.until("appended " + PollBuilder.LANE);
        Cursor to = Cursor.START.next(1, new Counts(1, 0, 0, 0, 0, 0, 0));
        Forward forward =
                new Forward(record.position(), record.entityNo(), record.event().version(), onBulk());
        store.cursors()
                .advance(new Checkpoint(
                        take("child/search/0"),
                        child("search"),
                        0,
                        Cursor.START,
                        to,
                        Map.of(),
                        Map.of(),
                        Parking.NONE,
                        List.of(forward),
                        Optional.empty()));
        assertThat(listener.until("appended " + BULK)).isEmpty();
        assertThat(waiting()).isZero();
        assertThat(placed(new PollBuilder(take("lane/" + BULK)).of(BULK)))
                .extracting(Placed::at)
                .containsExactly(bulk);
    }

    private Route onBulk() {
        return new Route(BULK, bulk.stream(), bulk.partition(), null);
    }

    private List<Event> eventsOf(StreamPartition partition) {
        return read(partition).stream().map(LogRecord::event).toList();
    }

    /** Two notifications from one commit may arrive in either order. */
    private Set<String> receivedBoth() throws InterruptedException {
        Set<String> received = new HashSet<>(listener.until("appended " + BULK));
        received.add("appended " + BULK);
        if (received.size() == 1) {
            received.addAll(listener.until("appended " + PollBuilder.LANE));
            received.add("appended " + PollBuilder.LANE);
        }
        return received;
    }
}
