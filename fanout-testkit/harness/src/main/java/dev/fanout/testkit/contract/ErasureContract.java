// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.InstanceSpec;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.Work;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Dead;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.Batch;
import dev.fanout.internal.store.Erasures.ErasedTypes;
import dev.fanout.internal.store.Erasures.OfChild;
import dev.fanout.internal.store.Erasures.OfQueue;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Request;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Erasures}. The log contains versions 1 to 3 of the entities a, b and c. */
abstract class ErasureContract<T> extends QueueFixture<T> {

    private static final EntityRef A = AppendBuilder.asset("a");
    private static final Duration GRACE = Duration.ofHours(1);

    private Erasures erasures;

    @BeforeEach
    void setUp() {
        erasures = store.erasures();
    }

    @Test
    void events_become_tombstones_in_place_and_one_more_goes_to_each_stream_that_the_entity_reached() throws Exception {
        appended(AppendBuilder.to("a").state("{\"mail\": 1}").event("{\"mail\": 1}", route(audit())));
        List<LogRecord> before = read(assets(0));

        assertThat(erasures.erase(List.of(A))).isEqualTo(new Batch(1, 1));

        assertThat(find("a").map(Entity::version)).contains(5L);
        assertThat(find("a").flatMap(Entity::state)).isEmpty();
        for (long version = 1; version <= 5; version++) {
            Event event = store.log().event(A, version).orElseThrow();
            assertThat(event.erased()).isTrue();
            assertThat(event.type()).isEqualTo("asset.deleted");
            assertThat(event.payload().json()).isEqualTo("null");
            assertThat(event.headers()).isEqualTo(Map.of(Erasures.HEADER, "true"));
        }
        List<LogRecord> after = read(assets(0));
        assertThat(after.get(0).event().id()).isEqualTo(before.get(0).event().id());
        assertThat(after)
                .filteredOn(record -> !record.event().erased())
                .hasSize(6)
                .isSubsetOf(before);
        assertThat(waiting())
                .as("version 4 on one stream, and version 5 on both")
                .isEqualTo(3);
    }

    @Test
    void a_deletion_is_kept_only_if_it_holds_nothing_but_the_id_and_the_tenant() throws Exception {
        List<String> kept = json(
                "null",
                "{}",
                "42",
                "'42'",
                "{'id': '42'}",
                "{'customer_no': 42}",
                "{'id': 42, 'shop': 'acme'}",
                "{'a': 'acme', 'customerId': '42'}",
                "{'id': {'value': 42}, 'shop': {'name': 'acme'}}");
        List<String> removed = json(
                "'Ada'",
                "true",
                "[42]",
                "[]",
                "{'id': 43}",
                "{'id': '042'}",
                "{'id': 42.0}",
                "{'id': null}",
                "{'id': 42, 'age': 42}",
                "{'id': 42, 'mail': 'ada@example.com'}",
                "{'id': 42, 'vip': true}",
                "{'id': 42, 'Ada': null}",
                "{'id': 42, 'Ada': {}}",
                "{'id': 42, 'tags': []}",
                "{'id': 42, 'shop': 'bolt'}",
                "{'employer': 'acme'}",
                "{'id': 42, 'shop': 'acme', 'employer': 'acme'}",
                "{'ada@example.com': 42}",
                "{'tel5550100': 42}",
                "{'id': {'Ada Lovelace': 42}}",
                "{'id': {'name': 'Ada', 'value': 42}}",
                "{'a': {'b': {'c': 42}}}");
        EntityRef entity = new EntityRef("acme", "asset", "42");
        AppendBuilder append = AppendBuilder.to(entity).event("{\"id\": 42}");
        Stream.concat(kept.stream(), removed.stream()).forEach(payload -> append.event(closed(payload, Map.of())));
        appended(append);

        erasures.erase(List.of(entity));

        List<Event> events = LongStream.rangeClosed(1, kept.size() + removed.size() + 2)
                .mapToObj(version -> store.log().event(entity, version).orElseThrow())
                .toList();
        assertThat(events)
                .filteredOn(event -> !event.erased())
                .allMatch(event -> event.deleted() && event.type().equals("asset.closed"))
                .extracting(event -> event.payload().json())
                .isEqualTo(kept);
        assertThat(events)
                .filteredOn(Event::erased)
                .extracting(Event::type, event -> event.payload().json())
                .containsOnly(tuple("asset.deleted", "null"));
    }

    @Test
    void a_kept_deletion_loses_its_key_and_all_headers_but_its_revision_and_outlasts_a_second_erasure()
            throws Exception {
        long a = read(assets(0)).get(0).entityNo();
        Map<String, String> headers =
                Map.of("user", "ada", "fanout-revision", "2", "fanout-revision-of", "asset.closed");
        appended(AppendBuilder.to("a")
                .key("k")
                .event(closed("{}", Map.of("fanout-revision-of", "ada")))
                .tombstone()
                .event(closed("\"a\"", headers)));

        erasures.erase(List.of(A));

        assertThat(erasures.ofChild(child("search"), List.of(a)).values())
                .extracting(OfChild::keptDeletion)
                .containsExactly("asset.closed");
        assertThat(appended(AppendBuilder.to("a").key("k").event())).containsExactly(written(8));

        erasures.erase(List.of(A));

        assertThat(erasures.ofChild(child("search"), List.of(a)).values())
                .extracting(OfChild::keptDeletion)
                .singleElement()
                .isNull();
        assertThat(store.log().event(A, 4).map(Event::headers)).contains(Map.of(Erasures.HEADER, Erasures.KEPT));
        assertThat(store.log().event(A, 5).map(Event::erased)).contains(true);
        assertThat(store.log().event(A, 6).map(Event::headers))
                .contains(Map.of(
                        Erasures.HEADER, Erasures.KEPT, "fanout-revision", "2", "fanout-revision-of", "asset.closed"));
    }

    @Test
    void a_deletion_with_further_values_becomes_a_tombstone_that_names_its_type() throws Exception {
        appended(AppendBuilder.to("a").event(closed("{\"reason\": \"moved\"}", Map.of("user", "ada"))));
        long version = store.appends()
                .inTransaction(tx -> store.appends().find(tx, A))
                .orElseThrow()
                .version();

        erasures.erase(List.of(A));

        Event tombstone = store.log().event(A, version).orElseThrow();
        assertThat(tombstone.headers())
                .isEqualTo(Map.of(Erasures.HEADER, "true", Erasures.DELETION_HEADER, "asset.closed"));
        assertThat(tombstone.payload().json()).isEqualTo("null");
        assertThat(tombstone.withoutLocalHeaders().headers()).containsOnlyKeys(Erasures.HEADER);
    }

    @Test
    void an_erased_entity_of_the_default_tenant_is_not_found_for_another_tenant() throws Exception {
        List<EntityRef> asked =
                List.of(new EntityRef("acme", A.type(), A.id()), new EntityRef("acme", A.type(), "unknown"));
        Work<T, Map<String, Set<String>>> find = tx -> store.appends().inDefaultTenant(tx, asked);
        assertThat(store.appends().inTransaction(find)).isEqualTo(Map.of(A.type(), Set.of(A.id())));

        erasures.erase(List.of(A));

        assertThat(store.appends().inTransaction(find)).isEqualTo(Map.of(A.type(), Set.of()));
    }

    private static List<String> json(String... documents) {
        return Stream.of(documents).map(text -> text.replace('\'', '"')).toList();
    }

    private static NewEvent closed(String payload, Map<String, String> headers) {
        return new NewEvent(UUID.randomUUID(), "asset.closed", payload, headers, true, List.of());
    }

    @Test
    void erasing_again_changes_nothing_until_the_entity_has_new_events() throws Exception {
        erasures.erase(List.of(A));
        assertThat(erasures.erase(List.of(A))).isEqualTo(new Batch(1, 1));
        assertThat(erasures.erase(List.of(AppendBuilder.asset("unknown")))).isEqualTo(new Batch(1, 0));
        assertThat(store.leases().survey().incarnation().erasures()).isOne();

        assertThat(appended(AppendBuilder.to("a").key("k").event())).containsExactly(written(5));
        erasures.erase(List.of(A));

        assertThat(store.log().event(A, 5).map(Event::erased)).contains(true);
        assertThat(appended(AppendBuilder.to("a").key("k").event()))
                .as("the key is gone")
                .containsExactly(written(7));
    }

    @Test
    void an_append_that_holds_the_lock_is_erased_too() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").event("{\"mail\": 1}"));
        Future<Batch> erasing = inBackground(() -> erasures.erase(List.of(A)));
        harness.commit(tx);
        await(erasing);

        assertThat(store.log().event(A, 4).map(Event::erased)).contains(true);
        assertThat(find("a").map(Entity::version)).contains(5L);
    }

    @Test
    void a_batch_ends_before_a_second_entity_that_is_locked() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("b").event());

        assertThat(erasures.erase(List.of(A, AppendBuilder.asset("b")))).isEqualTo(new Batch(1, 1));
        harness.rollback(tx);
    }

    @Test
    void a_stream_that_only_pruned_events_reached_gets_the_tombstone() throws Exception {
        appended(AppendBuilder.to("a").event());
        removeUnread(take("retention"), assets(0), 0, store.retention().now().plus(GRACE), 100);
        store.pruning().prune(store.retention().now().plus(GRACE), 0, 100);
        assertThat(store.log().event(A, 3)).isEmpty();

        erasures.erase(List.of(A));

        assertThat(waiting()).isOne();
    }

    @Test
    void the_evidence_names_the_children_and_instances_that_received_an_erased_entity() {
        Erasures evidence = store.erasures();
        LogRecord ofA = read(assets(0)).get(0);
        long a = ofA.entityNo();
        long b = read(assets(0)).get(1).entityNo();
        long c = read(assets(0)).get(2).entityNo();
        long instanceNo = registerAndEnqueue(InstanceSpec.of("actor"), List.of(ofA));
        park(ofA);

        erasures.erase(List.of(A));
        erasures.erase(List.of(AppendBuilder.asset("b")));

        ErasedTypes types = new ErasedTypes(Set.of(ofA.event().type()), true);
        List<Long> all = List.of(a, b, c);
        assertThat(evidence.erasedVersions(all)).isEqualTo(Map.of(a, 4L, b, 4L));
        assertThat(evidence.ofChild(child("search"), all))
                .isEqualTo(Map.of(
                        a,
                        new OfChild(4, null, true, false, true, false, Set.of(""), types),
                        b,
                        new OfChild(4, null, false, false, true, false, Set.of(""), types)));
        assertThat(evidence.ofQueue(QUEUE, all))
                .isEqualTo(Map.of(
                        a,
                        new OfQueue(Set.of(instanceNo), Set.of(), types),
                        b,
                        new OfQueue(Set.of(), Set.of(), types)));
    }

    @Test
    void the_evidence_covers_the_filter_of_an_earlier_attachment_also_after_a_rename() {
        Erasures evidence = store.erasures();
        long a = read(assets(0)).get(0).entityNo();
        String kind = child("search").kind();
        String filter = "\"narrow\"";
        store.attachments().detach("search");
        store.attachments()
                .attach(new Declaration.Child(
                        "search", "assets", kind, null, Duration.ZERO, filter, false, "00000000000000e2", null));
        store.attachments()
                .attach(new Declaration.Child(
                        "late", "assets", kind, null, Duration.ZERO, filter, false, "00000000000000e3", null));
        store.attachments().rename("search", "index");
        store.attachments().rename("late", "unchanged");
        erasures.erase(List.of(A));

        assertThat(Stream.of("index", "unchanged")
                        .map(name -> store.leases()
                                .survey()
                                .layout()
                                .attachment(name)
                                .orElseThrow())
                        .flatMap(child -> evidence.ofChild(child, List.of(a)).values().stream()))
                .extracting(OfChild::hadOtherFilter, OfChild::filters)
                .containsExactly(tuple(true, Set.of("", filter)), tuple(false, Set.of(filter)));
    }

    /** Its worker runs until the node notices, and would pass every tombstone that has no evidence. */
    @Test
    void an_attachment_that_has_ended_still_gets_evidence() {
        Erasures evidence = store.erasures();
        long a = read(assets(0)).get(0).entityNo();
        Attachment ended = child("search");
        erasures.erase(List.of(A));

        store.attachments().detach("search");
        store.attachments().attach(StoreRecords.child("search", "assets", ended.kind(), false, "00000000000000e2"));

        assertThat(evidence.ofChild(ended, List.of(a))).containsOnlyKeys(a);
    }

    @Test
    void a_scan_for_queue_items_notices_an_erasure() {
        claims.nonEmptyInstanceQueues(QUEUE, 0, 10);
        long before = claims.generation();
        erasures.erase(List.of(A));
        claims.nonEmptyInstanceQueues(QUEUE, 0, 10);

        assertThat(claims.generation()).isGreaterThan(before);
    }

    @Test
    void causes_that_are_stored_after_the_erasure_are_cleared_and_parked_entities_released() {
        assertLateCausesAreCleared(() -> erasures.clearCauses(GRACE, 10));
    }

    @Test
    void the_causes_of_a_single_entity_are_cleared_and_the_entity_released() {
        assertLateCausesAreCleared(() -> erasures.clearCausesOf(A, GRACE, 10));
    }

    private void assertLateCausesAreCleared(LongSupplier clear) {
        long instanceNo =
                registerAndEnqueue(InstanceSpec.of("actor"), read(assets(0)).subList(0, 2));
        LogRecord ofA = read(assets(0)).get(0);
        LogRecord ofB = read(assets(0)).get(1);
        erasures.erase(List.of(A));
        park(ofA, ofB);
        for (int i = 0; i < 2; i++) {
            List<Claim> claimed = claim(instanceNo, 1);
            claims.hold(claimed, new Holding(false, Duration.ZERO, true, 0, "mail"));
        }
        enqueue(new Enqueued(
                List.of(),
                List.of(new Behind(instanceNo, 0, Queue.State.FAILING, 0, 1, "mail")),
                Set.of(),
                new Blocks.Changes(
                        List.of(new Block(instanceNo, ofA.entityNo(), 3, true, "mail")),
                        items(instanceNo, List.of(read(assets(0)).get(3))),
                        List.of()),
                Map.of()));
        store.failureFacts()
                .failed(List.of(new FailureFacts.Failure(
                        new Failed(child("search").no(), 0, "mail"), FailureFacts.Kind.OTHER, null)));

        assertThat(claims.dead(List.of(instanceNo), 10))
                .as("before any sweep")
                .extracting(Dead::cause)
                .containsExactlyInAnyOrder(Erasures.CAUSE, "mail");
        assertThat(clear.getAsLong()).isEqualTo(2);

        assertThat(oldestParked(child("search"), 10))
                .extracting(ParkedEntity::cause)
                .containsExactlyInAnyOrder(Erasures.CAUSE, "mail");
        assertThat(store.parked().requests(child("search"), 0, 10))
                .extracting(Request::entityNo, Request::wish)
                .containsExactly(tuple(ofA.entityNo(), Action.REQUEUE));
        assertThat(claims.dead(List.of(instanceNo), 10))
                .extracting(Dead::cause)
                .containsExactlyInAnyOrder(Erasures.CAUSE, "mail");
        assertThat(store.blocks().of(QUEUE, 0))
                .containsExactly(new Block(instanceNo, ofA.entityNo(), 3, false, Erasures.CAUSE, true));
        assertThat(store.queues().list(QUEUE, TENANT, 10))
                .extracting(Queue.Instance::cause)
                .containsExactly(Erasures.CAUSE);
        assertThat(storedFailures()).containsExactly(Erasures.CAUSE);
        assertThat(erasures.clearCauses(GRACE, 10)).isZero();
    }

    @Test
    void the_last_failures_of_children_are_kept_again_after_the_grace_period() {
        erasures.erase(List.of(A));
        erasures.clearCauses(Duration.ZERO, 10);
        store.failureFacts()
                .failed(List.of(new FailureFacts.Failure(
                        new Failed(child("search").no(), 0, "down"), FailureFacts.Kind.OTHER, null)));

        erasures.clearCauses(Duration.ZERO, 10);

        assertThat(storedFailures()).containsExactly("down");
    }

    @Test
    void a_tenants_entities_are_counted_and_listed_in_pages() throws Exception {
        appended(AppendBuilder.to(new EntityRef("other", "asset", "a")).event());

        assertThat(erasures.count(TENANT)).isEqualTo(3);
        assertThat(erasures.entities(TENANT, Optional.empty(), 2)).containsExactly(A, AppendBuilder.asset("b"));
        assertThat(erasures.entities(TENANT, Optional.of(AppendBuilder.asset("b")), 2))
                .containsExactly(AppendBuilder.asset("c"));
    }

    private List<String> storedFailures() {
        return store.lag().read().places().stream()
                .flatMap(place -> place.failure().stream())
                .map(Status.Failure::cause)
                .toList();
    }

    private void park(LogRecord... records) {
        Parking parking = new Parking(
                Stream.of(records)
                        .map(record -> StoreRecords.blocked(
                                record.entityNo(), record.event().version(), "mail", 3, 0))
                        .toList(),
                Stream.of(records).map(ParkedRecord::of).toList(),
                List.of());
        Cursor to = Cursor.START.next(records.length, new Counts(0, 0, 0, 0, records.length, 0, 0));
        store.cursors()
                .advance(new Checkpoint(
                        take("child/search/0"),
                        child("search"),
                        0,
                        Cursor.START,
                        to,
                        Map.of(),
                        Map.of(),
                        parking,
                        List.of(),
                        Optional.empty()));
    }
}
