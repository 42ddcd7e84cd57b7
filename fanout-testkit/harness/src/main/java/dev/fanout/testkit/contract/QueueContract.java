// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Queue.Instance;
import dev.fanout.Queue.State;
import dev.fanout.RecordsRemovedException;
import dev.fanout.internal.store.Attachments.Deletion;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Queues.Subscription;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests queue instances and enqueueing. */
abstract class QueueContract<T> extends StoreFixture<T> {

    private static final String QUEUE = "jobs";

    private Queues queues;
    private Attachment queue;
    private Lease lease;

    @BeforeEach
    void attachAndPublish() throws Exception {
        queues = store.queues();
        store.attachments().attach(StoreRecords.child(QUEUE, "assets", "QUEUE", true, "00000000000000c1"));
        queue = store.leases().survey().layout().attachment(QUEUE).orElseThrow();
        for (int i = 0; i < 4; i++) {
            appended(AppendBuilder.to("1").event(route(assets(0))));
        }
        placed(new PollBuilder(takeLane()));
        lease = take("child/jobs/0");
    }

    private int register(InstanceSpec... specs) {
        return queues.register(QUEUE, registrations(specs)).orElseThrow();
    }

    private static List<Registration> registrations(InstanceSpec... specs) {
        return List.of(specs).stream()
                .map(spec -> new Registration(
                        spec, spec.config() == null ? null : spec.config().json()))
                .toList();
    }

    private Subscription stored(String id) {
        return queues.changes(QUEUE, 0, 100).stream()
                .filter(one -> one.id().equals(id) && !one.removed())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void registering_counts_new_instances_and_an_update_keeps_the_number() {
        assertThat(register(InstanceSpec.of("a"), InstanceSpec.of("b"))).isEqualTo(2);
        Subscription before = stored("a");
        assertThat(register(InstanceSpec.of("a").filter(Filter.type("asset.*")), InstanceSpec.of("c")))
                .isEqualTo(1);
        Subscription after = stored("a");

        assertThat(after.no()).isEqualTo(before.no());
        assertThat(after.change()).isGreaterThan(stored("b").change());
        assertThat(Filter.parse(after.filter())).isEqualTo(Filter.type("asset.*"));
    }

    @Test
    void an_instance_belongs_to_its_tenant() {
        assertThat(register(InstanceSpec.of("one", "a"), InstanceSpec.of("other", "a")))
                .isEqualTo(2);
        assertThat(queues.remove(QUEUE, "one", "a")).isTrue();
        assertThat(queues.list(QUEUE, "one", 10)).isEmpty();
        assertThat(queues.list(QUEUE, "other", 10)).hasSize(1);
    }

    @Test
    void only_an_attached_queue_accepts_instances() {
        assertThat(queues.register("unknown", registrations(InstanceSpec.of("a"))))
                .isEqualTo(OptionalInt.empty());
        assertThat(queues.register("search", registrations(InstanceSpec.of("a"))))
                .isEqualTo(OptionalInt.empty());
        store.attachments().detach(QUEUE);
        assertThat(queues.register(QUEUE, registrations(InstanceSpec.of("a")))).isEqualTo(OptionalInt.empty());
    }

    @Test
    void instances_of_a_queue_that_was_detached_stay() {
        register(InstanceSpec.of("a"));
        store.attachments().detach(QUEUE);
        assertThat(queues.remove(QUEUE, EntityRef.DEFAULT_TENANT, "a")).isFalse();
        assertThat(queues.list(QUEUE, EntityRef.DEFAULT_TENANT, 10)).hasSize(1);
    }

    @Test
    void a_queued_event_keeps_later_events_of_its_entity_in_the_history() {
        register(InstanceSpec.of("a"));
        store.cursors().advance(checkpoint(4, items(stored("a").no(), 1)));
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        removeUnread(take("retention"), assets(0), 0, later, 10);
        assertThat(store.pruning().prune(later, 0, 10).events()).as("before it").isEqualTo(1);

        Claims claims = store.claims();
        claims.acknowledge(claims.claim(List.of(stored("a").no()), 1, Duration.ofMinutes(1), 2));
        assertThat(store.pruning().prune(later, 0, 10).events()).isEqualTo(2);
        assertThat(store.pruning().prunable(Set.of(assets(0).stream()), later)).isEmpty();
    }

    @Test
    void changes_come_in_pages_in_their_order_and_removals_are_among_them() {
        register(InstanceSpec.of("a"), InstanceSpec.of("b"), InstanceSpec.of("c"));
        List<Subscription> first = queues.changes(QUEUE, 0, 2);
        List<Subscription> rest = queues.changes(QUEUE, first.get(1).change(), 2);
        assertThat(first).hasSize(2).extracting(Subscription::change).isSorted();
        assertThat(rest).hasSize(1);

        long known = rest.get(0).change();
        assertThat(queues.changes(QUEUE, known, 2)).isEmpty();
        assertThat(queues.remove(QUEUE, EntityRef.DEFAULT_TENANT, "b")).isTrue();
        assertThat(queues.remove(QUEUE, EntityRef.DEFAULT_TENANT, "b")).isFalse();
        assertThat(queues.changes(QUEUE, known, 2)).singleElement().satisfies(one -> {
            assertThat(one.id()).isEqualTo("b");
            assertThat(one.removed()).isTrue();
        });
    }

    @Test
    void an_instance_is_listed_as_it_was_described() {
        InstanceSpec spec = InstanceSpec.of("acme", "a")
                .policy(Policy.LIFO)
                .inFlight(3)
                .depthLimit(7)
                .filter(Filter.type("asset.*").where("payload.kind").in("x", 1))
                .filter("mentions")
                .configJson("{}");
        register(spec, InstanceSpec.of("acme", "b"));

        assertThat(queues.list(QUEUE, "acme", 1)).containsExactly(new Instance(spec, State.FLOWING, null, 0, 0));
        assertThat(queues.functions()).isEqualTo(Map.of(QUEUE, Set.of("mentions")));
        queues.remove(QUEUE, "acme", "a");
        assertThat(queues.functions()).isEmpty();
    }

    @Test
    void an_event_is_queued_once_however_often_it_is_enqueued() {
        register(InstanceSpec.of("a"), InstanceSpec.of("b"));
        long a = stored("a").no();
        long b = stored("b").no();
        store.cursors().advance(checkpoint(2, items(a, 0, 1)));
        assertThat(queues.depths(List.of(a, b), 10)).isEqualTo(Map.of(a, 2, b, 0));

        store.cursors().advance(checkpoint(0, items(a, 0, 1, 2)));
        store.cursors().advance(checkpoint(0, items(b, 1)));
        assertThat(queues.depths(List.of(a, b), 10)).isEqualTo(Map.of(a, 3, b, 1));
        assertThat(queues.depths(List.of(a), 2)).isEqualTo(Map.of(a, 2));
    }

    @Test
    void a_version_older_than_one_already_enqueued_is_skipped() {
        register(InstanceSpec.of("a"));
        long a = stored("a").no();
        store.cursors().advance(checkpoint(2, items(a, 1, 2)));
        store.cursors().advance(checkpoint(0, items(a, 0, 1, 2, 3)));
        assertThat(queues.depths(List.of(a), 10)).isEqualTo(Map.of(a, 3));
    }

    @Test
    void a_stale_owner_enqueues_nothing_and_a_removed_instance_gets_nothing() {
        register(InstanceSpec.of("a"));
        long a = stored("a").no();
        Checkpoint stale = checkpoint(1, items(a, 0));
        lease = takeOver(lease);
        assertThatThrownBy(() -> store.cursors().advance(stale)).isInstanceOf(FencedException.class);
        assertThat(queues.depths(List.of(a), 10)).isEqualTo(Map.of(a, 0));

        queues.remove(QUEUE, EntityRef.DEFAULT_TENANT, "a");
        store.cursors().advance(checkpoint(1, items(a, 0)));
        assertThat(queues.depths(List.of(a), 10)).isEqualTo(Map.of(a, 0));
        assertThat(store.cursors().cursor(queue, 0).position()).isEqualTo(1);
    }

    @Test
    void a_late_instance_is_behind_in_every_partition_until_it_joins() {
        register(InstanceSpec.of("tail"), InstanceSpec.of("late").fromBeginning());
        Subscription late = stored("late");
        assertThat(late.late()).isTrue();
        assertThat(stored("tail").late()).isFalse();
        assertThat(queues.behind(queue, 1)).hasSize(1);
        assertThat(queues.behind(queue, 0))
                .containsExactly(new Behind(late.no(), 0, State.CATCHING_UP, late.change(), 0, null));
        assertThat(store.leases().survey().asked()).hasSize(2);

        Behind failing = new Behind(late.no(), 2, State.FAILING, late.change(), 5, "broken");
        store.cursors().advance(checkpoint(3, new Enqueued(List.of(), List.of(failing), Set.of())));
        assertThat(queues.behind(queue, 0)).containsExactly(failing);
        assertThat(queues.list(QUEUE, EntityRef.DEFAULT_TENANT, 1))
                .singleElement()
                .satisfies(one -> assertThat(one.state()).isEqualTo(State.FAILING))
                .satisfies(one -> assertThat(one.cause()).isEqualTo("broken"));
        store.cursors().advance(checkpoint(0, new Enqueued(List.of(), List.of(), Set.of(late.no()))));
        assertThat(queues.behind(queue, 0)).isEmpty();
    }

    @Test
    void a_start_time_is_resolved_to_a_position_in_each_partition() throws Exception {
        List<LogRecord> records = read(assets(0));
        Instant third = records.get(2).committedAt();
        int expected = IntStream.range(0, records.size())
                .filter(i -> !records.get(i).committedAt().isBefore(third))
                .findFirst()
                .orElseThrow();
        register(InstanceSpec.of("then").since(third));
        register(InstanceSpec.of("later").since(records.get(3).committedAt().plusSeconds(60)));

        assertThat(queues.behind(queue, 0)).extracting(Behind::position).containsExactly((long) expected, 4L);
        assertThat(queues.behind(queue, 1)).extracting(Behind::position).containsExactly(0L, 0L);
    }

    @Test
    void a_start_time_before_removed_records_is_refused_and_nothing_is_stored() {
        List<LogRecord> records = read(assets(0));
        Lease retentionLease = take("retention");
        removeUnread(retentionLease, assets(0), 0, store.retention().now().plus(Duration.ofHours(1)), 2);
        Instant first = records.get(0).committedAt();

        assertThatThrownBy(() ->
                        register(InstanceSpec.of("now"), InstanceSpec.of("then").since(first)))
                .isInstanceOfSatisfying(RecordsRemovedException.class, refused -> {
                    assertThat(refused.since()).isEqualTo(first);
                    assertThat(refused.oldest()).isAfter(records.get(2).committedAt());
                    assertThat(register(InstanceSpec.of("then").since(refused.oldest())))
                            .isEqualTo(1);
                });
        assertThat(queues.list(QUEUE, EntityRef.DEFAULT_TENANT, 10)).hasSize(1);
        register(InstanceSpec.of("what there is").fromBeginning());
        assertThat(queues.behind(queue, 0)).extracting(Behind::position).contains(2L);
    }

    @Test
    void statistics_show_a_failing_instance_until_it_is_removed() {
        register(InstanceSpec.of("broken"));
        Subscription broken = stored("broken");
        Behind failing = new Behind(broken.no(), 1, State.FAILING, broken.change(), 1, "no such field");
        store.cursors().advance(checkpoint(4, new Enqueued(List.of(), List.of(failing), Set.of())));
        assertThat(store.claims().statistics(10, 100).get(0).filterFailure()).isEqualTo("no such field");
        assertThat(store.claims().mayHaveErrors()).isTrue();

        queues.remove(QUEUE, EntityRef.DEFAULT_TENANT, "broken");
        assertThat(store.claims().statistics(10, 100).get(0).filterFailure()).isNull();
        assertThat(store.claims().statistics(10, 100).get(0).behind()).isZero();
    }

    @Test
    void pruning_deletes_only_delivery_records_that_cannot_recur_however_far_an_instance_lags() {
        register(InstanceSpec.of("quick"), InstanceSpec.of("slow"));
        long quick = stored("quick").no();
        long slow = stored("slow").no();
        Behind current = new Behind(slow, 1, State.SATURATED, stored("slow").change(), 0, null);
        store.cursors().advance(checkpoint(4, items(quick, 0, 1, 2, 3)));
        store.cursors().advance(checkpoint(0, new Enqueued(items(slow, 0).items(), List.of(current), Set.of())));

        Lease retentionLease = take("retention");
        removeUnread(retentionLease, assets(0), 0, store.retention().now().plus(Duration.ofHours(1)), 2);
        assertThat(read(assets(0))).extracting(LogRecord::position).containsExactly(2L, 3L);
        assertThat(queues.behind(queue, 0)).containsExactly(current);
        for (int again = 0; again < 2; again++) {
            store.cursors().advance(checkpoint(0, items(quick, 0, 1)));
            store.cursors().advance(checkpoint(0, items(slow, 0, 1)));
        }
        assertThat(queues.depths(List.of(quick, slow), 10)).isEqualTo(Map.of(quick, 4, slow, 3));
    }

    /** A node may still cache records that the log no longer holds. */
    @Test
    void pruning_keeps_delivery_records_that_a_reattached_queue_has_yet_to_reach() {
        // Omit the last record: its entry survives pruning and would suppress all earlier versions.
        Enqueued all = deliveredAndAttachedAnew(0, 1, 2);
        removeAllButTheLast();
        store.cursors().advance(checkpoint(4, all));
        assertThat(queues.depths(List.of(stored("a").no()), 10).values()).containsExactly(3);
    }

    /** A parked event outlives its log record and is delivered when requeued. */
    @Test
    void pruning_keeps_delivery_records_of_events_that_a_reattached_queue_has_parked() {
        Enqueued all = deliveredAndAttachedAnew(0, 1, 2);
        List<ParkedRecord> parkedEvent =
                read(assets(0)).stream().map(ParkedRecord::of).toList();
        Blocked first = StoreRecords.blocked(parkedEvent.get(0).entityNo(), 1, "the filter fails", 1, 0);
        store.cursors().advance(checkpoint(4, new Parking(List.of(first), parkedEvent, List.of())));
        removeAllButTheLast();
        store.cursors().advance(checkpoint(0, all));
        assertThat(queues.depths(List.of(stored("a").no()), 10).values()).containsExactly(3);
    }

    private Enqueued deliveredAndAttachedAnew(int... positions) {
        register(InstanceSpec.of("a"));
        Enqueued all = items(stored("a").no(), positions);
        store.cursors().advance(checkpoint(4, all));
        store.attachments().detach(QUEUE);
        store.attachments().attach(StoreRecords.child(QUEUE, "assets", "QUEUE", true, "00000000000000c2"));
        queue = store.leases().survey().layout().attachment(QUEUE).orElseThrow();
        lease = take("child/jobs/0");
        return all;
    }

    private void removeAllButTheLast() {
        Lease retentionLease = take("retention");
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        removeUnread(retentionLease, assets(0), 0, later, 10);
        removeUnread(retentionLease, assets(0), 3, later, 10);
        assertThat(read(assets(0))).extracting(LogRecord::position).containsExactly(3L);
    }

    @Test
    void deleting_a_stream_removes_its_queue_instances_in_bounded_batches() {
        register(
                InstanceSpec.of("a"),
                InstanceSpec.of("b"),
                InstanceSpec.of("late").fromBeginning());
        long a = stored("a").no();
        store.cursors().advance(checkpoint(4, items(a, 0, 1, 2, 3)));
        List<Claim> claims = store.claims()
                .claimInBulk(List.of(a), 1, Duration.ofMinutes(1), Claims.Holder.NONE)
                .claims();
        assertThat(store.claims().hold(claims, new Holding(false, Duration.ZERO, true, 0, "dead")))
                .isEmpty();

        List<Long> removed = new ArrayList<>();
        Deletion answer = store.attachments().delete("assets", 3);
        while (answer instanceof Deletion.Going going) {
            removed.add(going.removed());
            answer = store.attachments().delete("assets", 3);
        }
        assertThat(answer).isEqualTo(new Deletion.Gone());
        // the detach, four records, one item in retry backoff and three waiting, four delivered entries, three
        // instances
        assertThat(removed).containsExactly(0L, 3L, 1L, 1L, 3L, 3L, 1L, 3L);
        assertThat(queues.changes(QUEUE, 0, 10)).isEmpty();
        assertThat(queues.depths(List.of(a), 10)).isEqualTo(Map.of(a, 0));
    }

    private Enqueued items(long instance, int... positions) {
        List<LogRecord> records = read(assets(0));
        List<Item> items = IntStream.of(positions)
                .mapToObj(records::get)
                .map(record -> new Item(
                        instance,
                        record.position(),
                        record.entityNo(),
                        record.event().version()))
                .toList();
        return new Enqueued(items, List.of(), Set.of());
    }

    private Checkpoint checkpoint(long records, Enqueued enqueued) {
        return checkpoint(records, Parking.NONE).enqueueing(enqueued);
    }

    private Checkpoint checkpoint(long records, Parking parking) {
        Cursor from = store.cursors().cursor(queue, 0);
        return new Checkpoint(
                lease,
                queue,
                0,
                from,
                from.next(from.position() + records, new Counts(records, 0, 0, 0, 0, 0, 0)),
                Map.of(),
                Map.of(),
                parking,
                List.of(),
                Optional.empty());
    }
}
