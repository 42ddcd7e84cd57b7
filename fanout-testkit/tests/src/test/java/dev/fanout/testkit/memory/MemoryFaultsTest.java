// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Outbox.Request;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.contract.StoreRecords;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What can happen to a database in memory: each fault, and what it leaves alone. */
@Timeout(60)
class MemoryFaultsTest {

    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final StreamPartition PARTITION = new StreamPartition(1, 0);

    private final VirtualPlatform platform = VirtualPlatform.seeded(1);
    private final SteppingClock clock = SteppingClock.over(platform::nanoTime, NOW);
    private final MemoryDatabase database = MemoryDatabase.create(clock);
    private final MemoryStore store = database.connect(platform);
    private final long node = Storage.of(store).leases().join("relay", Duration.ofSeconds(10), Set.of());
    private final Lease lane =
            Storage.of(store).leases().take("lane/0", 0, node).orElseThrow();
    private final List<String> heard = new ArrayList<>();

    @Test
    void a_crash_rolls_back_what_is_open_and_lets_go_of_its_locks() {
        MemoryTransaction open = database.begin();
        append(open, "a");
        crash(0);
        assertThatThrownBy(() -> append(open, "a")).isInstanceOf(StoreUnavailableException.class);
        assertThatThrownBy(open::commit).isInstanceOf(StoreUnavailableException.class);
        open.rollback();
        MemoryTransaction next = database.beginWithoutWaiting();
        append(next, "a");
        next.commit();
        assertThat(versions("a")).containsExactly(1L);
    }

    @Test
    void a_crash_takes_the_last_asynchronous_commits_and_none_before_them() {
        commit("a", "b", "c");
        publish(1);
        publish(1);
        publish(1);
        assertThat(database.unflushed()).isEqualTo(3);
        crash(2);
        assertThat(positions()).containsExactly(0L);
        assertThat(Storage.of(store).outbox().waiting(0)).isEqualTo(2);
        assertThat(publish(10)).extracting(Placed::position).containsExactly(1L, 2L);
    }

    @Test
    void a_commit_that_waits_for_the_disk_takes_those_before_it_along() {
        commit("a");
        publish(1);
        commit("b");
        assertThat(database.unflushed()).isZero();
        publish(1);
        database.flush();
        assertThat(database.unflushed()).isZero();
        crash(0);
        assertThat(positions()).containsExactly(0L, 1L);
    }

    @Test
    void a_transaction_that_wrote_nothing_flushes_nothing() {
        commit("a");
        publish(1);
        database.begin().commit();
        assertThat(database.unflushed()).isEqualTo(1);
    }

    @Test
    void a_cursor_that_is_lost_takes_its_gates_along() {
        Layout.Attachment child = attached();
        commit("a");
        LogRecord record = publish(1).get(0).record().orElseThrow();
        Lease owned = Storage.of(store).leases().take("child/c/0", 0, node).orElseThrow();
        database.flush();
        Storage.of(store).cursors().advance(step(owned, child, record));
        assertThat(Storage.of(store).cursors().cursor(child, 0).position()).isEqualTo(1);
        crash(1);
        assertThat(Storage.of(store).cursors().cursor(child, 0)).isEqualTo(Cursor.START);
        assertThat(Storage.of(store).cursors().gates(child, List.of(record.entityNo())))
                .isEmpty();
    }

    @Test
    void after_a_crash_outbox_ids_are_skipped_and_none_that_is_visible_comes_again() {
        commit("a");
        crash(0);
        commit("b");
        assertThat(publish(10)).extracting(Placed::id).containsExactly(1L, 33L);
    }

    @Test
    void numbers_that_nothing_on_the_disk_has_shown_come_again() {
        Sequence sequence = database.undoLog.sequence(1, 2);
        sequence.next();
        database.flush();
        assertThat(List.of(sequence.next(), sequence.next(), sequence.next())).containsExactly(2L, 3L, 4L);
        crash(0);
        assertThat(sequence.next()).isEqualTo(3);
    }

    @Test
    void while_the_server_is_down_every_call_fails() {
        database.crash(0);
        List<ThrowingCallable> calls = List.of(
                database::begin,
                () -> Storage.of(store).appends().inTransaction(tx -> true),
                () -> Storage.of(store).outbox().frontier(0),
                () -> publish(1),
                () -> Storage.of(store).log().read(PARTITION, 0, 1, 1, Duration.ZERO),
                () -> Storage.of(store).leases().survey(),
                () -> Storage.of(store).leases().beat(node),
                () -> Storage.of(store).attachments().all(),
                () -> Storage.of(store).retention().now(),
                () -> Storage.of(store).lifecycle().checkMayRun(List.of()));
        assertThat(calls).allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(StoreUnavailableException.class));
        database.restart();
        assertThat(Storage.of(store).leases().beat(node)).isTrue();
    }

    @Test
    void a_node_that_listens_hears_of_the_crash_and_has_lost_its_lanes() {
        listen();
        assertThat(Storage.of(store).notifications().hold(0)).isTrue();
        database.crash(0);
        platform.settle();
        assertThat(heard).containsExactly("connected", "disconnected");
        assertThat(Storage.of(store).notifications().hold(0)).isFalse();
        database.restart();
        platform.settle();
        assertThat(heard).endsWith("connected");
        assertThat(Storage.of(store).notifications().letGo(0)).isEmpty();
    }

    @Test
    void a_commit_whose_answer_is_lost_has_happened() {
        listen();
        MemoryTransaction tx = database.begin();
        append(tx, "a");
        database.commits(() -> CommitFate.COMMITTED);
        assertThatThrownBy(tx::commit).isInstanceOf(StoreUnavailableException.class);
        platform.settle();
        assertThat(heard).containsExactly("connected", "appended");
        assertThatThrownBy(() -> publish(1)).isInstanceOf(StoreUnavailableException.class);
        assertThat(versions("a")).containsExactly(1L);
        assertThat(positions()).containsExactly(0L);
    }

    @Test
    void a_commit_that_never_arrived_has_not_happened_and_tells_nobody() {
        listen();
        MemoryTransaction tx = database.begin();
        append(tx, "a");
        database.commits(() -> CommitFate.ROLLED_BACK);
        assertThatThrownBy(tx::commit).isInstanceOf(StoreUnavailableException.class);
        platform.settle();
        assertThat(heard).containsExactly("connected");
        assertThat(versions("a")).isEmpty();
        database.commits(() -> CommitFate.ANSWERED);
        commit("a");
        database.commits(() -> CommitFate.ROLLED_BACK);
        assertThatThrownBy(() -> publish(1)).isInstanceOf(StoreUnavailableException.class);
        assertThat(positions()).isEmpty();
        assertThat(Storage.of(store).outbox().waiting(0)).isEqualTo(1);
    }

    @Test
    void the_clock_steps_forward_and_backward_while_time_goes_on() {
        clock.step(Duration.ofHours(1));
        platform.pass(Duration.ofSeconds(5));
        assertThat(Storage.of(store).retention().now()).isEqualTo(NOW.plusSeconds(3605));
        clock.step(Duration.ofHours(-2));
        assertThat(Storage.of(store).retention().now())
                .isEqualTo(NOW.plusSeconds(5).minus(Duration.ofHours(1)));
    }

    @Test
    void notifications_are_repeated_and_come_late() {
        listen();
        database.notifications(() -> List.of(Duration.ZERO, Duration.ofSeconds(3)));
        commit("a");
        platform.settle();
        assertThat(heard).containsExactly("connected", "appended");
        platform.pass(Duration.ofSeconds(3));
        assertThat(heard).containsExactly("connected", "appended", "appended");
    }

    @Test
    void a_late_notification_does_not_outlive_its_connection() {
        listen();
        database.notifications(() -> List.of(Duration.ofSeconds(3)));
        commit("a");
        store.reconnect();
        platform.pass(Duration.ofSeconds(5));
        assertThat(heard).containsExactly("connected", "disconnected", "connected");
    }

    @Test
    void a_node_that_is_cut_off_reaches_nothing_and_its_lane_stays_held() {
        MemoryStore other = database.connect(platform.another());
        Storage.of(other).notifications().listen(new Ear());
        listen();
        Storage.of(store).notifications().hold(0);
        store.cut();
        assertThatThrownBy(() -> Storage.of(store).leases().beat(node)).isInstanceOf(StoreUnavailableException.class);
        assertThat(Storage.of(store).notifications().letGo(0)).isEmpty();
        assertThat(Storage.of(other).notifications().hold(0)).isFalse();
        assertThat(Storage.of(other).leases().beat(node)).isTrue();
        store.mend();
        assertThat(Storage.of(other).notifications().hold(0)).isTrue();
        assertThat(Storage.of(store).leases().beat(node)).isTrue();
    }

    private void crash(int lost) {
        database.crash(lost);
        database.restart();
    }

    private void listen() {
        heard.clear();
        Storage.of(store).notifications().listen(new Ear());
        platform.settle();
    }

    private Layout.Attachment attached() {
        return Storage.of(store)
                .lifecycle()
                .open(new Declaration(
                        List.of(StreamSpec.named("s").entities("asset").partitions(1)),
                        List.of(StoreRecords.child("c", "s", "PLAIN", true, "00000000000000a1")),
                        UnopenedCodec.INSTANCE,
                        Settings.defaults()))
                .attachment("c")
                .orElseThrow();
    }

    private static Checkpoint step(Lease lease, Layout.Attachment child, LogRecord record) {
        return new Checkpoint(
                lease,
                child,
                0,
                Cursor.START,
                Cursor.START.next(1, new Counts(1, 0, 0, 0, 0, 0, 0)),
                Map.of(record.entityNo(), 1L),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.of(record));
    }

    private void commit(String... ids) {
        try (MemoryTransaction tx = database.begin()) {
            for (String id : ids) {
                append(tx, id);
            }
            tx.commit();
        }
    }

    private void append(MemoryTransaction tx, String id) {
        Route route = new Route(0, PARTITION.stream(), PARTITION.partition(), null);
        NewEvent event = new NewEvent(UUID.randomUUID(), "asset.changed", "{}", Map.of(), false, List.of(route));
        Storage.of(store)
                .appends()
                .append(
                        tx,
                        List.of(new EntityAppend(
                                EntityRef.of("asset", id),
                                OptionalLong.empty(),
                                OptionalLong.empty(),
                                Optional.empty(),
                                List.of(event),
                                Optional.empty())));
    }

    private List<Placed> publish(int limit) {
        return Storage.of(store)
                .outbox()
                .publish(new Request(lane, 0, Frontier.START, true, true, limit, 1_000, true, Map.of(), false))
                .placed();
    }

    private List<Long> positions() {
        return Storage.of(store).log().read(PARTITION, 0, 100, 1_000, Duration.ZERO).records().stream()
                .map(LogRecord::position)
                .toList();
    }

    private List<Long> versions(String id) {
        return database.history(EntityRef.of("asset", id)).stream()
                .map(Event::version)
                .toList();
    }

    private final class Ear implements Notifications.Listener {

        @Override
        public void appended(int laneOfRows) {
            heard.add("appended");
        }

        @Override
        public void published() {
            heard.add("published");
        }

        @Override
        public void released() {
            heard.add("released");
        }

        @Override
        public void connected() {
            heard.add("connected");
        }

        @Override
        public void disconnected() {
            heard.add("disconnected");
        }
    }
}
