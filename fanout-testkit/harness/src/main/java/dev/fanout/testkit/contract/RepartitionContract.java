// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue.State;
import dev.fanout.Rebuild.Form;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.Repartitioning;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Repartitioning}. Partition 0 of two holds nine records, and partition 1 none. */
abstract class RepartitionContract<T> extends QueueFixture<T> {

    private static final int RECORDS = 9;
    private static final Order REBUILD = new Order("search", Form.IN_PLACE, true, false, "00000000000000f1");

    private Repartitioning repartitioning;

    @BeforeEach
    void setUp() {
        repartitioning = store.repartitioning();
    }

    @Test
    void each_repartition_adds_new_partitions_and_leaves_the_children_in_their_set() {
        assertThat(repartitioning.repartition("assets", 2)).isFalse();
        assertThat(repartitioning.repartition("assets", 8)).isTrue();
        assertThat(repartitioning.repartition("assets", 8)).isFalse();
        assertThat(repartitioning.repartition("assets", 3)).isTrue();

        assertThat(stream().partitions()).isEqualTo(13);
        assertThat(stream().currentSet()).isEqualTo(new PartitionSet(2, 10, 3));
        assertThat(now().reading(child("search"))).isEqualTo(new PartitionSet(0, 0, 2));
        assertThat(store.cursors().cursor(child("search"), 12)).isEqualTo(Cursor.START);
    }

    @Test
    void the_last_declaration_of_an_order_is_stored() {
        int search = child("search").no();
        int table = child("table").no();
        assertThat(repartitioning.keepingOrder()).isEmpty();

        repartitioning.storeKeepsOrder(Map.of(search, true, table, true));
        repartitioning.storeKeepsOrder(Map.of(search, false));

        assertThat(repartitioning.keepingOrder()).containsExactly(table);
    }

    @Test
    void an_unknown_stream_is_rejected() {
        assertThatThrownBy(() -> repartitioning.repartition("nothing", 2)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void the_relay_is_fenced_and_its_successor_routes_outdated_rows_to_the_new_set() throws Exception {
        Lease relay = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        repartitioning.repartition("assets", 8);
        // An appender of a release without partition sets can name any partition.
        for (int partition = 0; partition < 10; partition++) {
            appended(AppendBuilder.to("a").event(route(assets(partition))));
        }

        assertThatThrownBy(() -> placed(new PollBuilder(relay))).isInstanceOf(FencedException.class);
        assertThat(placed(new PollBuilder(takeLane())))
                .hasSize(11)
                .extracting(Placed::at)
                .containsOnly(assets(partitionOf("a")));
        assertThat(read(assets(partitionOf("a"))))
                .extracting(record -> record.event().version())
                .isSorted();
        assertThat(read(assets(0))).hasSize(RECORDS);
    }

    @Test
    void another_declared_number_is_accepted_only_after_a_repartition() throws Exception {
        Declaration five =
                new Declaration(List.of(ASSETS.partitions(5)), List.of(), new TextCodec(), Settings.defaults());
        assertThatThrownBy(() -> harness.connect().lifecycle().open(five))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("repartition");

        repartitioning.repartition("assets", 8);

        Layout opened = harness.connect().lifecycle().open(five);
        assertThat(opened.stream("assets").orElseThrow().setSizes()).containsExactly(2, 8);
        assertThat(opened.reading(child("search")).index()).isZero();
    }

    @Test
    void a_child_passes_once_its_cursors_are_at_the_end_and_its_owners_are_then_fenced() {
        Attachment search = child("search");
        Lease owner = take("child/search/0");
        repartitioning.repartition("assets", 8);
        advance(owner, search, RECORDS - 1, Parking.NONE);
        assertThat(repartitioning.pass(search, 0)).isFalse();

        advance(owner, search, RECORDS, Parking.NONE);

        assertThat(repartitioning.pass(ofAnotherEpoch(search), 0)).isFalse();
        assertThat(repartitioning.pass(search, 0)).isTrue();
        assertThat(repartitioning.pass(search, 0)).isFalse();
        assertThat(repartitioning.pass(search, 1)).isFalse();
        assertThat(now().barriers()).containsOnlyKeys(child("table").no(), queue.no());
        assertThatThrownBy(() -> advance(owner, search, RECORDS, Parking.NONE)).isInstanceOf(FencedException.class);
    }

    @Test
    void a_new_child_starts_in_the_first_set_or_in_the_current_one() {
        repartitioning.repartition("assets", 8);
        repartitioning.repartition("assets", 3);

        Attachment early = attach("early", true, Duration.ZERO);
        Attachment late = attach("late", false, Duration.ZERO);
        assertThat(now().barriers()).containsEntry(early.no(), 0).doesNotContainKey(late.no());

        advance(take("child/early/0"), early, RECORDS, Parking.NONE);
        assertThat(repartitioning.pass(early, 0)).isTrue();
        assertThat(now().barriers()).containsEntry(early.no(), 1);
        assertThat(repartitioning.pass(early, 1)).isTrue();
        assertThat(now().barriers()).doesNotContainKey(early.no());
    }

    @Test
    void a_new_child_skips_every_set_before_one_that_has_lost_a_record() throws Exception {
        repartitioning.repartition("assets", 8);
        int second = publishTwice("c");
        repartitioning.repartition("assets", 3);
        int third = publishTwice("c");
        Lease retention = take("retention");
        expire(retention, 0);
        assertThat(startsOfNewChild(1, 0, second, third)).containsExactly(RECORDS - 1L, 0L, 0L);

        expire(retention, second);
        assertThat(startsOfNewChild(2, 0, second, third)).containsExactly((long) RECORDS, 1L, 0L);

        expire(retention, third);
        assertThat(startsOfNewChild(3, 0, second, third)).containsExactly((long) RECORDS, 2L, 1L);
    }

    @Test
    void new_readers_skip_an_ended_set_that_retention_has_not_reached_yet() throws Exception {
        repartitioning.repartition("assets", 8);
        int second = publishTwice("c");
        expire(take("retention"), second);

        register(InstanceSpec.of("late").fromBeginning());

        assertThat(startsOfNewChild(1, 0, second)).containsExactly((long) RECORDS, 1L);
        assertThat(store.queues().behind(queue, 0)).extracting(Behind::position).containsExactly((long) RECORDS);
        assertThat(store.queues().behind(queue, second))
                .extracting(Behind::position)
                .containsExactly(1L);
    }

    @Test
    void the_last_record_of_an_ended_set_keeps_its_event_only_until_every_child_has_passed() throws Exception {
        repartitioning.repartition("assets", 8);
        int second = publishTwice("c");
        Lease retention = take("retention");
        expire(retention, 0);
        expire(retention, second);
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        store.attachments().detach("table");
        store.attachments().detach(QUEUE);

        store.pruning().prune(later, 0, 100);
        assertThat(store.log().event(AppendBuilder.asset("c"), 3)).isPresent();

        advance(take("child/search/0"), child("search"), RECORDS, Parking.NONE);
        assertThat(repartitioning.pass(child("search"), 0)).isTrue();
        store.pruning().prune(later, 0, 100);

        assertThat(store.log().event(AppendBuilder.asset("c"), 4)).isEmpty();
        assertThat(store.log().event(AppendBuilder.asset("c"), 5)).isPresent();
        assertThat(store.leases().survey().heads()).containsEntry(assets(0), (long) RECORDS);
        assertThat(repartitioning.pass(attach("late", true, Duration.ZERO), 0)).isTrue();
    }

    @Test
    void a_parked_entity_moves_with_its_events() {
        LogRecord last = parkLastRecord();
        repartitioning.repartition("assets", 8);

        assertThat(repartitioning.pass(child("search"), 0)).isTrue();

        store.parked().request(child("search"), Selection.ALL, Action.REQUEUE);
        assertThat(store.parked().requests(child("search"), 0, 9)).isEmpty();
        assertThat(store.parked().requests(child("search"), partitionOf("c"), 9))
                .hasSize(1);
        assertThat(store.parked().events(child("search"), last.entityNo(), 9, 1_000))
                .extracting(LogRecord::position)
                .containsExactly(3 - Repartitioning.MOVED);
    }

    @Test
    void a_pending_requeue_holds_the_child_at_its_barrier() {
        parkLastRecord();
        repartitioning.repartition("assets", 8);
        store.parked().request(child("search"), Selection.ALL, Action.REQUEUE);

        assertThat(repartitioning.pass(child("search"), 0)).isFalse();
    }

    @Test
    void only_the_owner_hands_over_a_pending_requeue_and_only_without_a_call() {
        long entity = parkLastRecord().entityNo();
        Attachment search = child("search");
        Lease former = take("child/search/0");
        Lease owner = take("child/search/0");
        store.parked().request(search, Selection.ALL, Action.REQUEUE);
        assertThat(repartitioning.handOverParked(owner, search, 0, 0, Set.of())).isFalse();
        repartitioning.repartition("assets", 8);

        assertThat(repartitioning.handOverParked(owner, search, 0, 0, Set.of(entity)))
                .isTrue();
        repartitioning.handOverParked(former, search, 0, 0, Set.of());
        assertThat(repartitioning.pass(search, 0)).isFalse();

        assertThat(repartitioning.handOverParked(owner, search, 0, 0, Set.of())).isTrue();
        assertThat(store.parked().requests(search, 0, 9)).isEmpty();
        assertThat(repartitioning.pass(search, 0)).isTrue();
        assertThat(store.parked().requests(search, partitionOf("c"), 9)).hasSize(1);
        assertThat(store.parked().events(search, entity, 9, 1_000))
                .extracting(LogRecord::position)
                .containsExactly(3 - Repartitioning.MOVED);
    }

    @Test
    void a_queue_waits_for_an_instance_that_is_behind() {
        long instance = registerAndEnqueue(InstanceSpec.of("late").fromBeginning(), List.of());
        repartitioning.repartition("assets", 8);
        advance(lease, queue, RECORDS, Parking.NONE);
        assertThat(repartitioning.pass(queue, 0)).isFalse();

        enqueue(new Enqueued(
                List.of(), List.of(new Behind(instance, RECORDS, State.CATCHING_UP, 1, 0, null)), Set.of()));

        assertThat(repartitioning.pass(queue, 0)).isTrue();
        assertThat(store.queues().behind(queue, 0)).isEmpty();
    }

    @Test
    void an_entity_that_is_blocked_for_an_instance_moves_with_its_events() {
        long instance = registerAndEnqueue(InstanceSpec.of("picky"), List.of());
        LogRecord first = read(assets(0)).get(0);
        Block block = new Block(instance, first.entityNo(), 2, false, "broken");
        Blocks.Changes changes = new Blocks.Changes(List.of(block), items(instance, List.of(first)), List.of());
        enqueue(new Enqueued(List.of(), List.of(), Set.of(), changes, Map.of()));
        advance(lease, queue, RECORDS, Parking.NONE);
        repartitioning.repartition("assets", 8);

        assertThat(repartitioning.pass(queue, 0)).isTrue();

        Blocks blocks = store.blocks();
        assertThat(blocks.of(QUEUE, 0)).isEmpty();
        assertThat(blocks.of(QUEUE, partitionOf("a"))).containsExactly(block);
        assertThat(blocks.undecided(instance, first.entityNo(), 0, 9, 1_000))
                .extracting(LogRecord::position)
                .containsExactly(1 - Repartitioning.MOVED);
    }

    @Test
    void only_a_new_instance_is_refused_a_start_in_a_set_that_its_queue_has_passed() {
        register(InstanceSpec.of("known"));
        advance(lease, queue, RECORDS, Parking.NONE);
        repartitioning.repartition("assets", 8);
        repartitioning.pass(queue, 0);
        LogRecord last = read(assets(0)).get(RECORDS - 1);

        assertThatThrownBy(() -> register(InstanceSpec.of("new").fromBeginning()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("repartitioned");
        assertThatThrownBy(() -> register(InstanceSpec.of("new").since(last.committedAt())))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(register(InstanceSpec.of("known").fromBeginning())).hasValue(0);
        assertThat(register(InstanceSpec.of("new").since(last.committedAt().plusMillis(1))))
                .hasValue(1);
        assertThat(store.queues().behind(queue, 0)).isEmpty();
    }

    @Test
    void a_repartition_is_refused_during_a_rebuild() {
        store.rebuilds().begin(REBUILD);

        assertThatThrownBy(() -> repartitioning.repartition("assets", 8))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("'search' is being rebuilt");
        assertThat(repartitioning.repartition("audit", 8)).isTrue();
    }

    @Test
    void a_rebuild_is_refused_until_the_child_has_passed() {
        advance(take("child/search/0"), child("search"), RECORDS, Parking.NONE);
        repartitioning.repartition("assets", 8);
        assertThatThrownBy(() -> store.rebuilds().begin(REBUILD)).isInstanceOf(StartRefusedException.class);

        repartitioning.pass(child("search"), 0);

        assertThat(store.rebuilds().begin(REBUILD)).isTrue();
        assertThat(now().reading(now().attachment("search").orElseThrow()).index())
                .isOne();
    }

    @Test
    void a_rebuild_is_refused_while_a_sealed_record_is_not_due_for_the_child() {
        repartitioning.repartition("assets", 8);
        attach("slow", false, Duration.ofHours(1));

        assertThatThrownBy(
                        () -> store.rebuilds().begin(new Order("slow", Form.IN_PLACE, true, false, "00000000000000f2")))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("'slow'");
    }

    private Layout now() {
        return store.leases().survey().layout();
    }

    private Layout.Stream stream() {
        return now().stream("assets").orElseThrow();
    }

    private int partitionOf(String id) {
        return stream().partition(AppendBuilder.asset(id), stream().currentSet());
    }

    private Attachment attach(String name, boolean fromBeginning, Duration delay) {
        String epoch = fromBeginning ? "00000000000000d1" : "00000000000000d2";
        store.attachments().attach(StoreRecords.child(name, "assets", "SELF_GATED", fromBeginning, epoch));
        store.attachments().delay(name, delay);
        return now().attachment(name).orElseThrow();
    }

    /** Publishes two events of an entity, and returns their partition. */
    private int publishTwice(String id) throws Exception {
        appended(AppendBuilder.to(id).event(route(assets(0))).event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        return partitionOf(id);
    }

    private void expire(Lease retention, int partition) {
        removeUnread(retention, assets(partition), 0, store.retention().now().plus(Duration.ofHours(1)), 100);
    }

    /** Attaches a child from the beginning, and returns its positions in some partitions. */
    private List<Long> startsOfNewChild(int number, int... partitions) {
        String name = "new-" + number;
        store.attachments().attach(StoreRecords.child(name, "assets", "SELF_GATED", true, "00000000000000e" + number));
        Attachment child = now().attachment(name).orElseThrow();
        return Arrays.stream(partitions)
                .mapToObj(partition -> store.cursors().cursor(child, partition).position())
                .toList();
    }

    private OptionalInt register(InstanceSpec instance) {
        return store.queues().register(QUEUE, List.of(new Registration(instance, null)));
    }

    /** Moves the cursor of the child {@code search} to the end, and parks version 3 of the entity c. */
    private LogRecord parkLastRecord() {
        LogRecord last = read(assets(0)).get(RECORDS - 1);
        Blocked blocked = StoreRecords.blocked(last.entityNo(), 3, "broken", 1, 0);
        advance(
                take("child/search/0"),
                child("search"),
                RECORDS,
                new Parking(List.of(blocked), List.of(ParkedRecord.of(last)), List.of()));
        return last;
    }

    private void advance(Lease owner, Attachment attachment, long position, Parking parking) {
        Cursor from = store.cursors().cursor(attachment, 0);
        long parked = parking.parked().size();
        Counts counts = new Counts(0, 0, 0, position - from.position() - parked, parked, 0, 0);
        store.cursors()
                .advance(new Checkpoint(
                        owner,
                        attachment,
                        0,
                        from,
                        from.next(position, counts),
                        Map.of(),
                        Map.of(),
                        parking,
                        List.of(),
                        Optional.empty()));
    }
}
