// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static dev.fanout.internal.store.EventOutcome.State.DISCARDED;
import static dev.fanout.internal.store.EventOutcome.State.FELL_BACK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.GivenUp;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.EventOutcomes;
import dev.fanout.internal.store.EventOutcomes.Fallback;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Pruning.Rule;
import dev.fanout.internal.store.Queues.Enqueued;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how an {@link EventOutcome} is stored, read and removed. The log has versions 1 to 3 of the entities a, b and c. */
abstract class EventOutcomeContract<T> extends QueueFixture<T> {

    private static final Parked.Position NEWEST = new Parked.Position(Parked.UNBOUNDED, 0);

    private EventOutcomes outcomes;
    private Attachment child;
    private Lease owner;
    private List<LogRecord> ofA;
    private long a;
    private long b;

    @BeforeEach
    void setUp() {
        outcomes = store.eventOutcomes();
        child = child("search");
        owner = take("child/search/0");
        a = read(assets(0)).get(0).entityNo();
        b = read(assets(0)).get(1).entityNo();
        ofA = read(assets(0)).stream().filter(one -> one.entityNo() == a).toList();
    }

    @Test
    void a_gate_commit_stores_the_handlers_last_failure_and_not_the_fallbacks() {
        exhaust(a);
        fail(a, "the fallback failed", 2);
        Cursor at = store.cursors().cursor(child, 0);

        write(at, Map.of(a, 1L), givingUp(new GivenUp(a, 1, FELL_BACK)));

        assertThat(ofChild(a)).containsExactly("1 fell back after 3 attempts: declined");
        assertThat(outcomes.outcomes(child, a).get(0).at()).isNotNull();
        assertThat(ofChild(b)).isEmpty();
        assertThat(outcomes.outcomes(child("table"), a)).isEmpty();
    }

    @Test
    void a_discard_has_the_cause_of_its_own_event_and_the_first_outcome_stays() {
        fail(a, "declined\n at a frame", 1);

        checkpoint(new Parking(
                List.of(),
                List.of(),
                List.of(new Freed(a, Long.MAX_VALUE, true)),
                List.of(new GivenUp(a, 1, DISCARDED), new GivenUp(a, 2, DISCARDED))));
        checkpoint(givingUp(new GivenUp(a, 1, FELL_BACK)));

        assertThat(ofChild(a)).containsExactly("1 discarded: declined", "2 discarded");
        assertThat(outcomes.countFallbacks(child, 10)).isZero();
    }

    @Test
    void an_accepted_request_reads_as_discarded_before_its_checkpoint() {
        store.eventRequests().request(child, 0, AppendBuilder.asset("a"), 2);
        assertThat(ofChild(a)).isEmpty();
        store.eventRequests()
                .accept(owner, child, store.eventRequests().requests(child).get(0));
        assertThat(ofChild(a)).containsExactly("2 discarded");

        checkpoint(givingUp(new GivenUp(a, 2, DISCARDED)));

        assertThat(outcomes.outcomes(child, a)).singleElement().matches(one -> one.at() != null);
    }

    @Test
    void fallbacks_are_counted_and_paged_newest_first() {
        checkpoint(givingUp(new GivenUp(a, 1, FELL_BACK), new GivenUp(b, 1, FELL_BACK)));

        List<Fallback> first = outcomes.fallbacks(child, NEWEST, 1);

        assertThat(first).extracting(Fallback::entity).containsExactly(AppendBuilder.asset("b"));
        assertThat(outcomes.fallbacks(child, first.get(0).position(), 5))
                .extracting(Fallback::entity)
                .containsExactly(AppendBuilder.asset("a"));
        assertThat(outcomes.countFallbacks(child, 10)).isEqualTo(2);
        assertThat(outcomes.countFallbacks(child, 1)).isOne();
        assertThat(outcomes.countFallbacks(child("table"), 10)).isZero();
    }

    @Test
    void an_erasure_removes_the_cause_and_a_later_checkpoint_stores_none() {
        exhaust(a);
        exhaust(b);
        checkpoint(givingUp(new GivenUp(a, 1, FELL_BACK)));

        store.erasures().erase(List.of(AppendBuilder.asset("a")));
        store.erasures().erase(List.of(AppendBuilder.asset("b")));
        checkpoint(givingUp(new GivenUp(b, 1, FELL_BACK)));

        assertThat(ofChild(a)).containsExactly("1 fell back after 3 attempts");
        assertThat(ofChild(b)).containsExactly("1 fell back after 3 attempts");
    }

    @Test
    void pruning_on_request_removes_an_outcome_with_its_event() {
        assertPruned((retention, later) -> store.pruning().prune(later, 0, 100));
    }

    @Test
    void expiry_removes_an_outcome_with_its_event() {
        assertPruned((retention, later) -> store.pruning().expire(retention, later, Set.of(), 0, 100));
    }

    @Test
    void a_history_policy_removes_an_outcome_with_its_event() {
        int stream = assets(0).stream();
        Rule latest = new Rule(List.of(stream), Set.of(stream), Set.of(), Optional.empty());

        assertPruned((retention, later) -> store.pruning().prune(retention, latest, later, 0, 100));
    }

    @Test
    void an_item_has_its_own_state_in_each_instance() {
        long billing = registerAndEnqueue(InstanceSpec.of("billing"), ofA.subList(0, 1));
        long mail = registerAndEnqueue(InstanceSpec.of("mail"), ofA.subList(0, 1));
        assertThat(items()).containsExactly("billing 1 waiting", "mail 1 waiting");
        assertThat(outcomes.itemStates(QUEUE, b)).isEmpty();
        assertThat(outcomes.itemStates("another", a)).isEmpty();

        List<Claim> claimed = claim(billing, 1);
        claims.hold(claim(mail, 1), FAILED);
        assertThat(items()).containsExactly("billing 1 claimed", "mail 1 waiting for a retry: broken");

        claims.acknowledge(claimed);
        claimed = claim(mail, 1);
        claims.hold(claimed, FAILED);
        assertThat(items()).containsExactly("billing 1 done", "mail 1 dead: broken");

        claims.discard(claimed);
        assertThat(items()).containsExactly("billing 1 done", "mail 1 discarded: broken");

        store.erasures().erase(List.of(AppendBuilder.asset("a")));
        assertThat(items()).containsExactly("billing 1 done", "mail 1 discarded");
    }

    @Test
    void an_item_that_is_discarded_after_an_erasure_keeps_no_cause() {
        long mail = registerAndEnqueue(InstanceSpec.of("mail"), ofA.subList(0, 1));
        claims.hold(claim(mail, 1), FAILED);
        List<Claim> claimed = claim(mail, 1);
        claims.hold(claimed, FAILED);
        store.erasures().erase(List.of(AppendBuilder.asset("a")));

        claims.discard(claimed);

        assertThat(items()).containsExactly("mail 1 discarded");
    }

    @Test
    void an_item_that_succeeds_at_its_retry_is_done_and_a_discarded_one_is_not() {
        long mail = registerAndEnqueue(InstanceSpec.of("mail"), ofA);
        claims.hold(claim(mail, 1), FAILED);
        claims.acknowledge(claim(mail, 1));
        claims.hold(claim(mail, 1), new Holding(false, MINUTE, true, ATTEMPTS, "broken"));
        store.eventRequests().discardItems(QUEUE, AppendBuilder.asset("a"), 2);
        claims.acknowledge(claim(mail, 1));

        assertThat(items()).containsExactly("mail 2 discarded: broken", "mail 3 done");
    }

    @Test
    void an_event_that_an_instances_filter_has_parked_reads_as_parked_and_then_as_discarded() {
        long mail = registerAndEnqueue(InstanceSpec.of("mail"), List.of());
        Blocks.Changes parked = new Blocks.Changes(
                List.of(new Blocks.Block(mail, a, 2, true, "broken")), items(mail, ofA.subList(0, 2)), List.of());
        enqueue(new Enqueued(List.of(), List.of(), Set.of(), parked, Map.of()));
        assertThat(items()).containsExactly("mail 1 parked: broken", "mail 2 parked: broken");

        store.blocks().unpark(QUEUE, TENANT, "mail", Optional.empty(), Parked.Action.DISCARD);

        assertThat(items()).containsExactly("mail 1 discarded", "mail 2 discarded");
    }

    @Test
    void an_erasures_evidence_omits_a_kept_deletion_that_went_to_the_fallback() throws Exception {
        eraseAfterDeletion();

        checkpoint(givingUp(new GivenUp(a, 4, FELL_BACK)));

        assertThat(keptDeletion(child)).isEmpty();
        assertThat(keptDeletion(child("table"))).contains("asset.closed");
    }

    @Test
    void an_erasures_evidence_omits_a_kept_deletion_once_its_discard_is_accepted() throws Exception {
        eraseAfterDeletion();
        store.eventRequests().request(child, 0, AppendBuilder.asset("a"), 4);
        assertThat(keptDeletion(child)).contains("asset.closed");

        store.eventRequests()
                .accept(owner, child, store.eventRequests().requests(child).getFirst());

        assertThat(keptDeletion(child)).isEmpty();
        assertThat(keptDeletion(child("table"))).contains("asset.closed");
    }

    private void eraseAfterDeletion() throws Exception {
        appended(AppendBuilder.to("a")
                .event(new Appends.NewEvent(UUID.randomUUID(), "asset.closed", "{}", Map.of(), true, List.of())));
        store.erasures().erase(List.of(AppendBuilder.asset("a")));
    }

    private Optional<String> keptDeletion(Attachment attachment) {
        return Optional.ofNullable(
                        store.erasures().ofChild(attachment, List.of(a)).get(a))
                .map(Erasures.OfChild::keptDeletion);
    }

    private void assertPruned(BiConsumer<Lease, Instant> prune) {
        checkpoint(givingUp(new GivenUp(a, 1, FELL_BACK), new GivenUp(a, 3, DISCARDED)));
        store.attachments().detach("table");
        store.attachments().detach(QUEUE);
        write(store.cursors().cursor(child, 0).next(9, new Counts(0, 0, 0, 9, 0, 0, 0)), Map.of(), Parking.NONE);
        Lease retention = take("retention");
        Instant later = store.retention().now().plus(Duration.ofDays(30));
        removeUnread(retention, assets(0), 0, later, 100);

        prune.accept(retention, later);

        assertThat(ofChild(a)).containsExactly("3 discarded");
        assertThat(outcomes.countFallbacks(child, 10)).isZero();
    }

    private void exhaust(long entity) {
        fail(entity, "declined\n at a frame", 3);
        store.eventAttempts().endAttempts(child, 0, entity, new AttemptLimit(3, true));
    }

    private void fail(long entity, String cause, int attempts) {
        checkpoint(new Parking(List.of(StoreRecords.blocked(entity, 1, cause, attempts, 0)), List.of(), List.of()));
    }

    private static Parking givingUp(GivenUp... events) {
        return new Parking(List.of(), List.of(), List.of(), List.of(events));
    }

    private void checkpoint(Parking parking) {
        write(store.cursors().cursor(child, 0).next(0, Counts.NONE), Map.of(), parking);
    }

    private void write(Cursor to, Map<Long, Long> gates, Parking parking) {
        Cursor from = store.cursors().cursor(child, 0);
        store.cursors()
                .advance(new Checkpoint(
                        owner, child, 0, from, to, gates, Map.of(), parking, List.of(), Optional.empty()));
    }

    private List<String> ofChild(long entity) {
        return outcomes.outcomes(child, entity).stream()
                .map(EventOutcomeContract::text)
                .toList();
    }

    private List<String> items() {
        return outcomes.itemStates(QUEUE, a).stream()
                .map(one -> one.instance() + " " + text(one))
                .toList();
    }

    private static String text(EventOutcome outcome) {
        return outcome.version() + " " + outcome.label() + (outcome.cause() == null ? "" : ": " + outcome.cause());
    }
}
