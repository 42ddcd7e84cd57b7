// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests checkpoints that publish to a child stream, from {@code assets} to {@code audit}. */
abstract class ForwardContract<T> extends StoreFixture<T> {

    private static final int RECORDS = 6;

    private Lease lane;
    private Lease lease;
    private List<LogRecord> records;

    @BeforeEach
    void publish() throws Exception {
        for (int i = 0; i < RECORDS; i++) {
            appended(AppendBuilder.to(i % 2 == 0 ? "a" : "b").event("{\"n\": " + i + "}", route(assets(0))));
        }
        lane = takeLane();
        placed(new PollBuilder(lane));
        records = read(assets(0));
        lease = take("child/search/0");
    }

    @Test
    void forwarded_records_are_published_once_in_order_and_unchanged() {
        store.cursors().advance(forwarding(0, 4, 1, 3, 0, 2, 5));
        assertThat(waiting()).isEqualTo(RECORDS);
        List<Placed> placed = placed(new PollBuilder(lane));
        assertThat(placed).hasSize(RECORDS).extracting(Placed::id).isSorted();
        assertThat(placed(new PollBuilder(lane))).isEmpty();
        assertThat(read(audit()))
                .extracting(LogRecord::event)
                .isEqualTo(records.stream().map(LogRecord::event).toList());
        assertThat(read(audit())).extracting(LogRecord::position).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void ids_are_above_those_allocated_earlier() throws Exception {
        appended(AppendBuilder.to("c").event(route(assets(1))));
        long before = placed(new PollBuilder(lane)).get(0).id();
        store.cursors().advance(forwarding(0, 0, 1));
        assertThat(placed(new PollBuilder(lane).beyond(before))).hasSize(2).allMatch(row -> row.id() > before);
    }

    @Test
    void later_checkpoints_forward_after_earlier_ones() {
        store.cursors().advance(forwarding(0, 0, 1, 2));
        store.cursors().advance(forwarding(1, 3, 4, 5));
        placed(new PollBuilder(lane));
        assertThat(read(audit()))
                .extracting(LogRecord::event)
                .isEqualTo(records.stream().map(LogRecord::event).toList());
    }

    @Test
    void each_record_goes_where_its_route_says() {
        List<Forward> forwards =
                List.of(forward(records.get(0), route(audit())), forward(records.get(1), route(assets(1))));
        store.cursors().advance(checkpoint(0, forwards));
        placed(new PollBuilder(lane));
        assertThat(read(audit()))
                .extracting(LogRecord::event)
                .containsExactly(records.get(0).event());
        assertThat(read(assets(1)))
                .extracting(LogRecord::event)
                .containsExactly(records.get(1).event());
    }

    @Test
    void a_stale_lease_forwards_nothing() {
        Checkpoint stale = forwarding(0, 0, 1, 2);
        lease = takeOver(lease);
        assertThatThrownBy(() -> store.cursors().advance(stale)).isInstanceOf(FencedException.class);
        assertThat(waiting()).isZero();
        store.cursors().advance(forwarding(0, 0, 1, 2));
        assertThat(waiting()).isEqualTo(3);
    }

    @Test
    void a_repeated_checkpoint_forwards_nothing() {
        store.cursors().advance(forwarding(0, 0, 1, 2));
        assertThatThrownBy(() -> store.cursors().advance(forwarding(0, 0, 1, 2)))
                .isInstanceOf(StaleStateException.class);
        assertThat(waiting()).isEqualTo(3);
    }

    @Test
    void a_record_that_the_log_does_not_hold_stops_the_whole_checkpoint() {
        assertThatThrownBy(() -> store.cursors().advance(forwarding(0, beyondTheLog(), records.get(0))))
                .isInstanceOf(StaleStateException.class);
        assertThat(waiting()).isZero();
        assertThat(store.cursors().cursor(child("search"), 0)).isEqualTo(Cursor.START);
    }

    @Test
    void forwarding_wakes_only_a_sleeping_relay() throws Exception {
        Storage<T> other = anotherNode();
        RecordingListener listener = new RecordingListener();
        other.notifications().listen(listener);
        listener.until("connected");
        store.cursors().advance(forwarding(0, 0));
        listener.until("appended " + PollBuilder.LANE);

        Awaitility.await("the lane is held")
                .atMost(Duration.ofSeconds(30))
                .until(() -> other.notifications().hold(PollBuilder.LANE));
        store.cursors().advance(forwarding(1, 1));
        long node = store.leases().join("fence", Duration.ofSeconds(10), Set.of());
        store.leases().release(store.leases().take("child/fence/0", 0, node).orElseThrow());
        assertThat(listener.until("released")).isEmpty();
        other.notifications().stop();
    }

    @Test
    void a_parked_record_is_forwarded_even_after_it_left_the_log() {
        LogRecord gone = beyondTheLog();
        long entity = gone.entityNo();
        long version = gone.event().version();
        Parking parkedEvent = new Parking(
                List.of(StoreRecords.blocked(entity, version, "broken", 1, 0)),
                List.of(new ParkedRecord(entity, version, gone.position(), false)),
                List.of());
        store.cursors().advance(checkpoint(0, parkedEvent, List.of()));
        Parking freed = new Parking(List.of(), List.of(), List.of(new Freed(entity, version, true)));
        store.cursors().advance(checkpoint(1, freed, List.of(forward(gone, route(audit())))));
        placed(new PollBuilder(lane));
        assertThat(read(audit())).extracting(LogRecord::event).containsExactly(gone.event());
        assertThat(oldestParked(child("search"), 10)).isEmpty();
    }

    /** Returns a record at a log position that no longer exists. */
    private LogRecord beyondTheLog() {
        LogRecord last = records.get(RECORDS - 1);
        return new LogRecord(RECORDS, last.committedAt(), last.entityNo(), last.size(), last.event());
    }

    private static Forward forward(LogRecord record, Route route) {
        return new Forward(record.position(), record.entityNo(), record.event().version(), route);
    }

    private Checkpoint forwarding(int checkpoint, int... positions) {
        return forwarding(
                checkpoint, Arrays.stream(positions).mapToObj(records::get).toArray(LogRecord[]::new));
    }

    private Checkpoint forwarding(int checkpoint, LogRecord... forwarded) {
        return checkpoint(
                checkpoint,
                Arrays.stream(forwarded)
                        .map(one -> forward(one, route(audit())))
                        .toList());
    }

    /** Builds the nth checkpoint, as if each had advanced by one position. */
    private Checkpoint checkpoint(int checkpoint, List<Forward> forwards) {
        return checkpoint(checkpoint, Parking.NONE, forwards);
    }

    private Checkpoint checkpoint(int checkpoint, Parking parking, List<Forward> forwards) {
        Cursor from = new Cursor(checkpoint, checkpoint, new Counts(checkpoint, 0, 0, 0, 0, 0, 0));
        Cursor to = from.next(checkpoint + 1L, new Counts(1, 0, 0, 0, 0, 0, 0));
        return new Checkpoint(
                lease, child("search"), 0, from, to, Map.of(), Map.of(), parking, forwards, Optional.empty());
    }
}
