// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Attachments.EntityVersions;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Request;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Parked} and how checkpoints change it. The log contains a v1, b v1, a v2, a v3. */
abstract class ParkedContract<T> extends StoreFixture<T> {

    private static final String PAYLOAD = "{\"n\": 1}";

    private Lease lease;
    private Cursor at = Cursor.START;
    private List<LogRecord> records;
    private long a;
    private long b;

    @BeforeEach
    void publish() throws Exception {
        for (String id : List.of("a", "b", "a", "a")) {
            appended(AppendBuilder.to(id).event(PAYLOAD, route(assets(0))));
        }
        placed(new PollBuilder(takeLane()));
        records = read(assets(0));
        a = records.get(0).entityNo();
        b = records.get(1).entityNo();
        lease = take("child/search/0");
    }

    @Test
    void parked_events_can_be_read_newest_first() {
        checkpoint(
                Map.of(),
                new Parking(
                        List.of(blocked(a, 1), blocked(b, 1)),
                        List.of(parkedEvent(0), parkedEvent(1), parkedEvent(2), parkedEvent(3)),
                        List.of()));

        assertThat(store.parked().eventsBefore(child("search"), a, Long.MAX_VALUE, 2, 1_000))
                .extracting(LogRecord::position)
                .containsExactly(3L, 2L);
        assertThat(store.parked().eventsBefore(child("search"), a, 2, 2, 1))
                .extracting(LogRecord::position)
                .containsExactly(0L);
        assertThat(store.parked().eventsBefore(child("search"), a, 1, 2, 1_000)).isEmpty();
    }

    @Test
    void the_limits_of_first_events_apply_to_each_entity() {
        checkpoint(
                Map.of(),
                new Parking(
                        List.of(blocked(a, 1), blocked(b, 1)),
                        List.of(parkedEvent(0), parkedEvent(1), parkedEvent(2), parkedEvent(3)),
                        List.of()));
        List<Long> entities = List.of(a, b, 99L);
        long size = records.get(0).size();

        assertThat(store.parked().firstEvents(child("search"), entities, 2, 1_000))
                .extracting(LogRecord::position)
                .containsExactly(0L, 2L, 1L);
        assertThat(store.parked().firstEvents(child("search"), entities, 2, size))
                .extracting(LogRecord::position)
                .containsExactly(0L, 1L);
        assertThat(store.parked().firstEvents(child("search"), entities, 2, size - 1))
                .isEmpty();
        assertThat(store.parked().withoutEvents(child("search"), entities)).containsExactly(99L);
        assertThat(store.parked().firstEvents(child("table"), entities, 2, 1_000))
                .isEmpty();
    }

    @Test
    void the_versions_of_entities_are_read_with_their_gates() {
        checkpoint(Map.of(a, 2L), Parking.NONE);

        assertThat(store.attachments()
                        .versions(
                                child("search"),
                                List.of(AppendBuilder.asset("a"), AppendBuilder.asset("b"), AppendBuilder.asset("c"))))
                .isEqualTo(Map.of(
                        AppendBuilder.asset("a"),
                        new EntityVersions(3, 2, false),
                        AppendBuilder.asset("b"),
                        new EntityVersions(1, 0, false)));
    }

    @Test
    void the_gate_bound_covers_an_entity_with_a_gate() {
        checkpoint(Map.of(a, 1L, b, 1L), Parking.NONE);
        assertThat(store.cursors().gateBound(child("search"))).isGreaterThanOrEqualTo(Math.max(a, b));
    }

    @Test
    void the_gate_bound_covers_a_parked_entity_without_a_gate() {
        checkpoint(Map.of(a, 1L), new Parking(List.of(blocked(b, 1)), List.of(parkedEvent(1)), List.of()));
        assertThat(store.cursors().gateBound(child("search"))).isGreaterThanOrEqualTo(Math.max(a, b));
    }

    @Test
    void a_parked_entity_is_reported_with_or_without_a_gate() {
        checkpoint(
                Map.of(a, 1L), new Parking(List.of(blocked(a, 2), blocked(b, 1)), List.of(parkedEvent(2)), List.of()));
        assertThat(store.cursors().gates(child("search"), List.of(a, b, 99L)))
                .isEqualTo(Map.of(a, new Gate(1, true), b, new Gate(0, true)));
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("a")))
                .isEqualTo(new Gate(1, true));
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("b")))
                .isEqualTo(new Gate(0, true));
        assertThat(store.cursors().gates(child("table"), List.of(a, b))).isEmpty();
    }

    @Test
    void a_parked_event_keeps_its_record_unchanged() {
        parkAll();
        assertThat(events(a, 10, 1_000)).containsExactly(records.get(0), records.get(2), records.get(3));
        assertThat(events(b, 10, 1_000)).containsExactly(records.get(1));
        assertThat(store.parked().events(child("table"), a, 10, 1_000)).isEmpty();
    }

    @Test
    void parked_events_are_read_up_to_limits_and_the_first_in_any_case() {
        parkAll();
        long two = 2L * PAYLOAD.length();
        assertThat(events(a, 2, 1_000)).extracting(LogRecord::position).containsExactly(0L, 2L);
        assertThat(events(a, 10, two)).extracting(LogRecord::position).containsExactly(0L, 2L);
        assertThat(events(a, 10, 1)).extracting(LogRecord::position).containsExactly(0L);
    }

    @Test
    void parked_events_of_a_partition_are_counted_by_their_positions() {
        parkAll();
        assertThat(store.parked().count(child("search"), 0, 0, 4)).isEqualTo(4);
        assertThat(store.parked().count(child("search"), 0, 1, 3)).isEqualTo(2);
        assertThat(store.parked().count(child("search"), 1, 0, 4)).isZero();
        assertThat(store.parked().count(child("table"), 0, 0, 4)).isZero();
    }

    @Test
    void an_event_is_kept_even_if_its_record_is_no_longer_in_the_log() {
        ParkedRecord gone = new ParkedRecord(a, 2, 1_000, false);
        checkpoint(Map.of(), new Parking(List.of(blocked(a, 2)), List.of(gone), List.of()));
        LogRecord kept = events(a, 10, 1_000).get(0);
        assertThat(kept.event()).isEqualTo(records.get(2).event());
        assertThat(kept.position()).isEqualTo(1_000);
    }

    @Test
    void history_keeps_parked_events_indefinitely_and_no_others_for_their_sake() throws Exception {
        checkpoint(
                Map.of(a, 1L), new Parking(List.of(blocked(a, 2)), List.of(parkedEvent(2), parkedEvent(3)), List.of()));
        appended(AppendBuilder.to("b").event(route(assets(0))));
        appended(AppendBuilder.to("b").event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        removeUnread(take("retention"), assets(0), 0, later, 100);

        store.pruning().prune(later, 0, 100);
        assertThat(events(a, 10, 1_000))
                .extracting(one -> one.event().version())
                .containsExactly(2L, 3L);
        assertThat(store.log().event(AppendBuilder.asset("a"), 1)).isEmpty();
        assertThat(store.log().event(AppendBuilder.asset("b"), 1)).isEmpty();
    }

    @Test
    void parking_the_same_event_again_changes_nothing() {
        parkAll();
        parkAll();
        assertThat(events(a, 10, 1_000)).hasSize(3);
    }

    @Test
    void another_attempt_adds_up_and_keeps_the_time_of_parking() {
        parkAll();
        ParkedEntity before = listed(0);
        Blocked again = StoreRecords.blocked(a, 2, "worse", 4, 0);
        checkpoint(Map.of(), new Parking(List.of(again), List.of(), List.of()));
        ParkedEntity after = listed(0);
        assertThat(after.attempts()).isEqualTo(before.attempts() + 4);
        assertThat(after.cause()).isEqualTo("worse");
        assertThat(after.version()).isEqualTo(2);
        assertThat(after.parkedAt()).isEqualTo(before.parkedAt());
        assertThat(after.lastTriedAt()).isAfterOrEqualTo(before.lastTriedAt());
    }

    @Test
    void parked_entities_are_listed_oldest_first_with_their_event_and_backlog() {
        checkpoint(Map.of(), new Parking(List.of(blocked(b, 1)), List.of(parkedEvent(1)), List.of()));
        checkpoint(Map.of(), new Parking(List.of(blocked(a, 1)), List.of(parkedEvent(0), parkedEvent(2)), List.of()));
        List<ParkedEntity> listed = oldestParked(child("search"), 10);
        assertThat(listed)
                .extracting(ParkedEntity::entity)
                .containsExactly(AppendBuilder.asset("b"), AppendBuilder.asset("a"));
        assertThat(listed.get(1).event()).isEqualTo(records.get(0).event().id());
        assertThat(listed.get(1).waiting()).isEqualTo(2);
        assertThat(listed.get(1).attempts()).isEqualTo(3);
        assertThat(store.parked().search(child("search"), Selection.ALL, Position.START, 10, false))
                .map(Map.Entry::getValue)
                .usingRecursiveFieldByFieldElementComparatorIgnoringFields("waiting")
                .containsExactlyElementsOf(listed)
                .allMatch(entity -> entity.waiting() == 0);
        assertThat(oldestParked(child("search"), 1)).hasSize(1);
        assertThat(oldestParked(child("table"), 10)).isEmpty();
    }

    @Test
    void freed_events_are_removed_up_to_their_version_and_the_entity_stays_parked_until_unparked() {
        parkAll();
        checkpoint(Map.of(a, 2L), freeing(new Freed(a, 2, false)));
        assertThat(events(a, 10, 1_000)).containsExactly(records.get(3));
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("a")))
                .isEqualTo(new Gate(2, true));
        checkpoint(Map.of(a, 3L), freeing(new Freed(a, Long.MAX_VALUE, true)));
        assertThat(events(a, 10, 1_000)).isEmpty();
        assertThat(store.cursors().gate(child("search"), AppendBuilder.asset("a")))
                .isEqualTo(new Gate(3, false));
        assertThat(events(b, 10, 1_000)).hasSize(1);
        assertThat(store.cursors()
                        .gate(child("search"), AppendBuilder.asset("b"))
                        .parked())
                .isTrue();
    }

    @Test
    void a_request_for_one_entity_carries_the_highest_parked_version() {
        parkAll();
        assertThat(requests()).isEmpty();
        assertThat(request("a", Action.REQUEUE)).isEqualTo(1);
        assertThat(requests()).containsExactly(new Request(a, AppendBuilder.asset("a"), Action.REQUEUE, 3, 1));
        assertThat(store.parked().requests(child("search"), 1, 10)).isEmpty();
        assertThat(store.parked().requests(child("table"), 0, 10)).isEmpty();
    }

    @Test
    void a_request_for_all_entities_is_reported_for_each() {
        parkAll();
        long requested = store.parked().request(child("search"), Selection.ALL, Action.DISCARD);
        assertThat(requested).isEqualTo(2);
        assertThat(requests()).extracting(Request::entityNo).containsExactlyInAnyOrder(a, b);
        assertThat(store.parked().requests(child("search"), 0, 1)).hasSize(1);
    }

    @Test
    void the_oldest_request_comes_first_and_a_later_one_replaces_an_earlier() {
        parkAll();
        request("b", Action.REQUEUE);
        request("a", Action.REQUEUE);
        assertThat(requests()).extracting(Request::entityNo).containsExactly(b, a);
        request("b", Action.DISCARD);
        assertThat(requests())
                .containsExactly(
                        new Request(a, AppendBuilder.asset("a"), Action.REQUEUE, 3, 1),
                        new Request(b, AppendBuilder.asset("b"), Action.DISCARD, 1, 2));
    }

    @Test
    void a_request_for_an_entity_that_is_not_parked_does_nothing() {
        assertThat(request("a", Action.REQUEUE)).isZero();
        assertThat(request("unknown", Action.REQUEUE)).isZero();
        assertThat(store.parked().request(child("search"), Selection.ALL, Action.REQUEUE))
                .isZero();
        assertThat(requests()).isEmpty();
    }

    @Test
    void another_attempt_or_freeing_completes_a_request() {
        parkAll();
        request("a", Action.REQUEUE);
        request("b", Action.REQUEUE);
        checkpoint(Map.of(), new Parking(List.of(StoreRecords.blocked(a, 1, "no", 1, 1)), List.of(), List.of()));
        assertThat(requests()).extracting(Request::entityNo).containsExactly(b);
        checkpoint(Map.of(b, 1L), freeing(new Freed(b, 1, true)));
        assertThat(requests()).isEmpty();
    }

    @Test
    void a_request_made_during_an_earlier_one_survives_its_completion() {
        parkAll();
        request("a", Action.REQUEUE);
        Request first = requests().get(0);
        request("a", Action.DISCARD);
        checkpoint(
                Map.of(),
                new Parking(List.of(StoreRecords.blocked(a, 1, "no", 1, first.asks())), List.of(), List.of()));
        assertThat(requests()).containsExactly(new Request(a, AppendBuilder.asset("a"), Action.DISCARD, 3, 2));
        checkpoint(Map.of(), new Parking(List.of(StoreRecords.blocked(a, 1, "no", 1, 2)), List.of(), List.of()));
        assertThat(requests()).isEmpty();
        request("a", Action.REQUEUE);
        assertThat(requests()).containsExactly(new Request(a, AppendBuilder.asset("a"), Action.REQUEUE, 3, 3));
    }

    @Test
    void a_request_notifies_all_nodes() throws Exception {
        parkAll();
        Storage<T> other = anotherNode();
        RecordingListener here = listening(store);
        RecordingListener there = listening(other);
        request("a", Action.REQUEUE);
        here.until("asked");
        there.until("asked");
        store.notifications().stop();
        other.notifications().stop();
    }

    /** The library stores exception messages, which may contain characters such as NUL that the database rejects. */
    @Test
    void any_text_is_a_cause() {
        String text = "a\0b\ud800c\udc00\ud83d\ude42" + "x".repeat(1_000_000);
        checkpoint(
                Map.of(),
                new Parking(List.of(StoreRecords.blocked(a, 1, text, 1, 0)), List.of(parkedEvent(0)), List.of()));
        assertThat(listed(0).cause()).startsWith("a\ufffdb\ufffdc\ufffd\ud83d\ude42x");
        assertThat(listed(0).cause().length()).isBetween(1_000, 10_000);
    }

    @Test
    void a_cause_is_not_cut_within_a_character() {
        String text = "x" + "\ud83d\ude42".repeat(10_000);
        checkpoint(
                Map.of(),
                new Parking(List.of(StoreRecords.blocked(a, 1, text, 1, 0)), List.of(parkedEvent(0)), List.of()));
        assertThat(listed(0).cause()).startsWith("x\ud83d\ude42");
    }

    @Test
    void a_stale_lease_parks_nothing() {
        Checkpoint stale = advance(Map.of(), new Parking(List.of(blocked(a, 1)), List.of(parkedEvent(0)), List.of()));
        takeOver(lease);
        assertThatThrownBy(() -> store.cursors().advance(stale)).isInstanceOf(FencedException.class);
        assertNothingParked();
    }

    @Test
    void a_checkpoint_not_based_on_the_head_parks_and_frees_nothing() {
        at = new Cursor(7, 7, Counts.NONE);
        Checkpoint elsewhere =
                advance(Map.of(), new Parking(List.of(blocked(a, 1)), List.of(parkedEvent(0)), List.of()));
        assertThatThrownBy(() -> store.cursors().advance(elsewhere)).isInstanceOf(StaleStateException.class);
        assertNothingParked();
    }

    private void assertNothingParked() {
        assertThat(store.cursors().gates(child("search"), List.of(a))).isEmpty();
        assertThat(events(a, 10, 1_000)).isEmpty();
        assertThat(oldestParked(child("search"), 10)).isEmpty();
    }

    @Test
    void a_page_continues_after_a_position_even_if_that_entity_is_no_longer_parked() {
        parkAll();
        List<Map.Entry<Position, ParkedEntity>> first = page(Optional.empty(), Position.START, 1);
        assertThat(first).extracting(Map.Entry::getValue).containsExactly(listed(0));
        Position after = first.get(0).getKey();
        assertThat(page(Optional.empty(), after, 10))
                .extracting(Map.Entry::getValue)
                .containsExactly(listed(1));

        checkpoint(Map.of(), freeing(new Freed(a, 3, true)));

        List<Map.Entry<Position, ParkedEntity>> second = page(Optional.empty(), after, 10);
        assertThat(second).extracting(entry -> entry.getValue().entity().id()).containsExactly("b");
        assertThat(page(Optional.empty(), second.get(0).getKey(), 10)).isEmpty();
    }

    @Test
    void a_parked_entity_is_found_by_its_name() {
        parkAll();
        assertThat(store.parked().find(child("search"), AppendBuilder.asset("a")))
                .contains(listed(0));
        assertThat(store.parked().find(child("search"), AppendBuilder.asset("c")))
                .isEmpty();
        assertThat(store.parked().find(child("table"), AppendBuilder.asset("a")))
                .isEmpty();
    }

    @Test
    void the_attempts_of_a_parked_entity_are_those_that_the_list_shows() {
        parkAll();
        Request request = new Request(a, AppendBuilder.asset("a"), Action.REQUEUE, 0, 1);
        assertThat(store.eventAttempts().counts(child("search"), List.of(request.entityNo(), 99L)))
                .containsOnlyKeys(a)
                .hasEntrySatisfying(a, count -> {
                    assertThat(count.version()).isEqualTo(listed(0).version());
                    assertThat(count.failures()).isEqualTo(listed(0).attempts());
                });
        assertThat(store.eventAttempts().counts(child("table"), List.of(request.entityNo())))
                .isEmpty();
    }

    @Test
    void causes_that_differ_only_in_ids_numbers_and_later_lines_form_one_group() {
        String first = "asset 7 (abcdefab-cdef-4abc-8def-abcdefabcdef) took 1.5s\nat one place";
        parkWith(first, "asset p_1234 (0f8fad5b-d9cb-469f-a165-70867728950e) took 12.25s\nat another");

        assertThat(causes(10)).singleElement().satisfies(group -> {
            assertThat(group.key()).matches("[0-9a-f]{1,64}");
            assertThat(group.example()).isEqualTo(first);
            assertThat(group.entities()).isEqualTo(2);
            assertThat(group.oldest()).isEqualTo(listed(0).parkedAt());
        });
        assertThat(store.parked().causes(child("table"), 10)).isEmpty();
    }

    @Test
    void the_length_of_an_id_does_not_split_a_group_of_long_causes() {
        String rest = " was rejected by the index".repeat(100);
        parkWith("1" + rest, "1234567" + rest);
        assertThat(causes(10)).extracting(ParkedCause::entities).containsExactly(2L);
    }

    @Test
    void a_status_code_or_an_sqlstate_splits_a_group_and_another_number_does_not() {
        Map<String, Integer> groups = Map.ofEntries(
                Map.entry("java.io.IOException: HTTP %s for order 7", 2),
                Map.entry("HTTP/1.1 %s", 2),
                Map.entry("the gateway answered %s", 2),
                Map.entry("(Service: S3, Status Code: %s, Request ID: 8f2a)", 2),
                Map.entry("Server returned HTTP response code: %s for URL", 2),
                Map.entry("{\"statusCode\":%s}", 2),
                Map.entry("a.RestClientException: %s : [no body]", 2),
                Map.entry("Response was %s", 2),
                Map.entry("the server responded with %s", 2),
                Map.entry("the server returned %s", 2),
                Map.entry("a.HttpClientErrorException$NotFound: %s Not Found: [no body]", 2),
                Map.entry("%s Service Unavailable from GET https://shop.example", 2),
                Map.entry("%s NOT_FOUND", 2),
                Map.entry("a.HttpServerErrorException: %s  on POST request for", 2),
                Map.entry("feign.FeignException: [%s] during [GET] to [https://shop.example]", 2),
                Map.entry("feign.FeignException: [%s Bad Gateway] during [GET]", 2),
                Map.entry("a.HttpResponseException: status code: %s, reason phrase: x", 2),
                Map.entry("java.io.IOException: Tunnel failed, got: %s", 2),
                Map.entry("a.SendFailedException: %s 5.1.1 unknown user", 2),
                Map.entry("error %s", 2),
                Map.entry("Credit limit exceeded, the amount was %s", 1),
                Map.entry("charge failed with %s EUR", 1),
                Map.entry("expected 3 but got %s", 1),
                Map.entry("received %s items", 1),
                Map.entry("import failed: %s rows", 1),
                Map.entry("a.LimitException: %s exceeds the limit", 1),
                Map.entry("%s items are missing", 1),
                Map.entry("the query returned %s rows", 1),
                Map.entry("balance 7 -> %s", 1),
                Map.entry("validation error: %s is too much", 1),
                Map.entry("unknown postcode %s", 1),
                Map.entry("the raised message is omitted (SQLSTATE P0%s, table t)", 2),
                Map.entry("SQL state [23%s]; error code [0]", 2),
                Map.entry("rejected. ".repeat(50) + "status=%s", 2),
                Map.entry("order %s got HTTP 500", 1),
                Map.entry("no such order: %s", 1),
                Map.entry("order %s not found", 1),
                Map.entry("charge failed with %s Bad Gateway", 2),
                Map.entry("status 500 after %s ms", 1),
                Map.entry("GET https://shop.example/orders/%s", 1),
                Map.entry("invalid postcode 1%s5", 1),
                Map.entry("timeout\nHTTP %s", 1));
        groups.forEach((format, expected) -> {
            String first = format.formatted(404);
            String second = format.formatted(503);
            parkWith(first, second);

            assertThat(causes(10)).as(format).hasSize(expected);
            assertThat(page(Optional.of(causes(10).get(0).key()), Position.START, 10))
                    .as(format)
                    .hasSize(3 - expected);
            assertThat(Causes.key(first).equals(Causes.key(second))).as(format).isEqualTo(expected == 1);
        });
    }

    @Test
    void an_entity_that_fails_for_another_cause_moves_to_that_group() {
        parkWith("too large", "malformed");
        assertThat(causes(10)).extracting(ParkedCause::example).containsExactly("too large", "malformed");
        assertThat(causes(1)).hasSize(1);

        checkpoint(Map.of(), new Parking(List.of(StoreRecords.blocked(a, 1, "malformed", 1, 0)), List.of(), List.of()));

        assertThat(causes(10)).extracting(ParkedCause::entities).containsExactly(2L);
    }

    @Test
    void a_page_and_a_request_by_cause_cover_only_that_group() {
        parkWith("too large", "malformed");
        String key = causes(10).get(1).key();

        assertThat(page(Optional.of(key), Position.START, 10))
                .extracting(Map.Entry::getValue)
                .containsExactly(listed(1));
        assertThat(store.parked().request(child("search"), Selection.ofCause("0"), Action.DISCARD))
                .isZero();
        assertThat(store.parked().request(child("table"), Selection.ofCause(key), Action.DISCARD))
                .isZero();
        assertThat(store.parked().request(child("search"), Selection.ofCause(key), Action.DISCARD))
                .isEqualTo(1);
        assertThat(requests()).containsExactly(new Request(b, AppendBuilder.asset("b"), Action.DISCARD, 1, 1));
    }

    @Test
    void a_search_and_a_request_cover_the_entities_that_meet_all_conditions() {
        parkWith("too large", "malformed");
        Selection onlyB = new Selection(
                AppendBuilder.asset("b"), null, AppendBuilder.asset("b").tenant(), "B", "FORM");

        assertThat(store.parked().search(child("search"), onlyB, Position.START, 10, true))
                .map(Map.Entry::getValue)
                .containsExactly(listed(1));
        assertThat(store.parked().request(child("search"), new Selection(null, null, "", "a", "form"), Action.DISCARD))
                .isZero();
        assertThat(store.parked().request(child("search"), onlyB, Action.DISCARD))
                .isEqualTo(1);
    }

    private List<Map.Entry<Position, ParkedEntity>> page(Optional<String> cause, Position after, int limit) {
        return store.parked().search(child("search"), Selection.ofCause(cause.orElse(null)), after, limit, true);
    }

    private List<ParkedCause> causes(int limit) {
        return store.parked().causes(child("search"), limit);
    }

    private void parkWith(String causeOfA, String causeOfB) {
        checkpoint(
                Map.of(),
                new Parking(
                        List.of(StoreRecords.blocked(a, 1, causeOfA, 1, 0), StoreRecords.blocked(b, 1, causeOfB, 1, 0)),
                        List.of(parkedEvent(0), parkedEvent(1)),
                        List.of()));
    }

    private void parkAll() {
        checkpoint(
                Map.of(),
                new Parking(
                        List.of(blocked(a, 1), blocked(b, 1)),
                        List.of(parkedEvent(3), parkedEvent(2), parkedEvent(1), parkedEvent(0)),
                        List.of()));
    }

    private static Blocked blocked(long entity, long version) {
        return StoreRecords.blocked(entity, version, "no", 3, 0);
    }

    private ParkedRecord parkedEvent(int position) {
        LogRecord record = records.get(position);
        return ParkedRecord.of(record);
    }

    private static Parking freeing(Freed freed) {
        return new Parking(List.of(), List.of(), List.of(freed));
    }

    private void checkpoint(Map<Long, Long> gates, Parking parking) {
        Checkpoint checkpoint = advance(gates, parking);
        store.cursors().advance(checkpoint);
        at = checkpoint.to();
    }

    private Checkpoint advance(Map<Long, Long> gates, Parking parking) {
        Cursor to = at.next(at.position() + 1, new Counts(0, 0, 0, 0, 1, 0, 0));
        return new Checkpoint(lease, child("search"), 0, at, to, gates, Map.of(), parking, List.of(), Optional.empty());
    }

    private long request(String id, Action action) {
        return store.parked().request(child("search"), Selection.of(AppendBuilder.asset(id)), action);
    }

    private List<Request> requests() {
        return store.parked().requests(child("search"), 0, 10);
    }

    private List<LogRecord> events(long entity, int limit, long bytes) {
        return store.parked().events(child("search"), entity, limit, bytes);
    }

    /** Sorts by entity id, because several entities may be parked at the same instant. */
    private ParkedEntity listed(int n) {
        return oldestParked(child("search"), 10).stream()
                .sorted((one, other) ->
                        one.entity().id().compareTo(other.entity().id()))
                .toList()
                .get(n);
    }

    private static RecordingListener listening(Storage<?> node) throws InterruptedException {
        RecordingListener listener = new RecordingListener();
        node.notifications().listen(listener);
        listener.until("connected");
        return listener;
    }
}
