// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.ClaimKind;
import dev.fanout.internal.store.Claims.Claimed;
import dev.fanout.internal.store.Claims.DeadItem;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Claims.Retry;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.ItemRetries.Failing;
import dev.fanout.internal.store.ItemRetries.Requeued;
import dev.fanout.internal.store.ItemRetries.Stalled;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.InstanceEntity;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.RetryState;
import dev.fanout.internal.store.Parked.Selected;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Parked.Waiting;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Item;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests scheduled retries, the reading of retried items, and the selection of parked entities. */
abstract class RetryContract<T> extends QueueFixture<T> {
    private static final Duration HOUR = Duration.ofHours(1);

    /** The first retry is due at once, and the second is not due within a test. */
    private static final List<Duration> ONCE = List.of(Duration.ZERO, HOUR);

    private static final List<Duration> ALWAYS = List.of(Duration.ZERO);
    private static final String ID = "worker";
    private static final Holding DOWN = new Holding(false, Duration.ZERO, false, 0, "down");
    private static final Holding DIED = new Holding(false, Duration.ZERO, true, 1, "broken");
    private static final Holding REJECTED = new Holding(false, Duration.ZERO, true, 0, "rejected");

    @Test
    void a_parked_entity_follows_the_schedule_which_restarts_for_another_event() {
        Parked retries = store.parked();
        park("a", 1, 0, true);
        assertThat(retries.retryParked(queue, List.of(HOUR), 9)).isZero();
        assertThat(retries.retryParked(queue, ONCE, 9)).isOne();
        assertThat(requests()).containsExactly("REQUEUE a");

        park("a", 1, 1, true);
        assertThat(retries.retryParked(queue, ONCE, 9)).isZero();
        assertThat(retries.retryParked(queue, ALWAYS, 9)).isOne();

        park("a", 2, 2, true);
        assertThat(retries.retryParked(queue, ONCE, 9)).isOne();
    }

    @Test
    void the_count_of_a_parked_event_starts_afresh_with_each_version() {
        park("a", 1, 0, true);
        park("a", 1, 0, true);
        assertThat(attempts("a")).contains(new EventAttempts.Count(1, 2, null, true, "broken", Duration.ZERO));

        park("a", 2, 0, true);

        assertThat(attempts("a")).contains(new EventAttempts.Count(2, 1, null, true, "broken", Duration.ZERO));
        assertThat(attempts("b")).isEmpty();
        assertThat(oldestParked(queue, 1).get(0).attempts()).isEqualTo(3);
    }

    @Test
    void an_exhausted_or_rejected_event_is_handed_to_the_fallback_once() {
        EventAttempts attempts = store.eventAttempts();
        AttemptLimit limit = new AttemptLimit(2, true);
        park("a", 1, 0, true);
        park("b", 1, 0, false);
        attempts.storeLimit(queue, limit);
        assertThat(store.parked().waiting(9, HOUR)).containsExactly(new Waiting(queue.no(), 1, 1, "broken"));
        attempts.endAttempts(queue, 1, null, limit);
        attempts.endAttempts(queue, 0, records("a").get(0).entityNo(), limit);
        assertThat(requests()).isEmpty();

        store.parked().request(queue, Selection.of(AppendBuilder.asset("b")), Action.DISCARD);
        park("a", 1, 0, true);
        attempts.endAttempts(queue, 0, null, limit);
        assertThat(attempts("a")).contains(new EventAttempts.Count(1, 2, "broken", true, "broken", Duration.ZERO));
        assertThat(attempts("b")).contains(new EventAttempts.Count(1, 1, "broken", true, "broken", Duration.ZERO));
        assertThat(store.parked().requests(queue, 0, 9))
                .extracting(Parked.Request::wish)
                .containsExactlyInAnyOrder(Action.DISCARD, Action.REQUEUE);
        assertThat(store.parked().waiting(9, HOUR)).containsExactly(new Waiting(queue.no(), 2, 0, null));

        park("a", 1, 1, false);
        attempts.endAttempts(queue, 0, null, limit);
        assertThat(requests()).containsExactly("DISCARD b 3");
        assertThat(attempts("a")).contains(new EventAttempts.Count(1, 3, "broken", false, "broken", Duration.ZERO));
        park("a", 2, 1, true);
        assertThat(attempts("a")).contains(new EventAttempts.Count(2, 1, null, true, "broken", Duration.ZERO));
    }

    @Test
    void without_a_fallback_only_an_operator_can_retry_an_exhausted_event() {
        Parked retries = store.parked();
        park("a", 1, 0, true, true);
        park("b", 1, 0, true, true);
        assertThat(retries.retryParked(queue, ALWAYS, 9)).isEqualTo(2);
        store.parked().request(queue, Selection.of(AppendBuilder.asset("b")), Action.REQUEUE);

        store.eventAttempts().endAttempts(queue, 0, null, new AttemptLimit(1, false));

        assertThat(store.parked().requests(queue, 0, 9))
                .extracting(request -> request.entity().id())
                .containsExactly("b");
        assertThat(retries.retryParked(queue, ALWAYS, 9)).isZero();
        assertThat(waiting(9, HOUR)).isEmpty();
    }

    @Test
    void the_time_of_an_undecided_failure_lasts_until_another_failure_or_event() {
        parkUndecided(1);
        Duration first = undecidedForAtLeast(Duration.ofMillis(50));
        parkUndecided(1);
        assertThat(undecidedForAtLeast(Duration.ZERO)).isGreaterThanOrEqualTo(first);

        long begun = System.nanoTime();
        parkUndecided(2);
        assertThat(undecidedForAtLeast(Duration.ZERO))
                .isLessThan(Duration.ofNanos(System.nanoTime() - begun).plusMillis(20));
        park("a", 2, 0, true);
        assertThat(attempts("a")).contains(new EventAttempts.Count(2, 1, null, true, "broken", Duration.ZERO));
    }

    private void parkUndecided(long version) {
        park("a", new Blocked(records("a").get(0).entityNo(), version, "locked", 0, 0, true, true, null, true));
    }

    private Duration undecidedForAtLeast(Duration least) {
        long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        Duration age;
        do {
            age = attempts("a").orElseThrow().undecidedFor();
        } while (age.compareTo(least) < 0 && System.nanoTime() - deadline < 0);
        assertThat(age).isGreaterThanOrEqualTo(least);
        return age;
    }

    @Test
    void a_limit_of_attempts_is_stored_and_removed() {
        EventAttempts attempts = store.eventAttempts();
        attempts.storeLimit(queue, new AttemptLimit(3, true));
        assertThat(attempts.limits()).isEqualTo(Map.of(queue.no(), new AttemptLimit(3, true)));

        attempts.storeLimit(queue, AttemptLimit.NONE);
        assertThat(attempts.limits()).isEmpty();
    }

    private Optional<EventAttempts.Count> attempts(String id) {
        return store.eventAttempts().counts(queue, List.of(records(id).get(0).entityNo())).values().stream()
                .findFirst();
    }

    @Test
    void a_schedule_skips_rejected_entities_and_pending_requests() {
        park("a", 1, 0, false);
        park("b", 1, 0, true);
        store.parked().request(queue, Selection.of(AppendBuilder.asset("b")), Action.DISCARD);

        assertThat(store.parked().retryParked(queue, ALWAYS, 9)).isZero();
        assertThat(requests()).containsExactly("DISCARD b 3");
    }

    @Test
    void the_count_names_the_cause_of_an_entity_that_is_not_retried() {
        park("a", 1, 0, true, true);
        park("b", new Blocked(records("b").get(0).entityNo(), 1, "rejected", 1, 0, false, false, null));

        assertThat(waiting(2, HOUR)).containsExactly(new Waiting(queue.no(), 1, 1, "rejected"));
    }

    @Test
    void automatic_retries_cover_only_marked_entities_and_end_with_the_schedule() {
        Parked retries = store.parked();
        park("a", 1, 0, true, true);
        park("b", 1, 0, true);
        assertThat(waiting(2, HOUR)).containsExactly(new Waiting(queue.no(), 1, 1, "broken"));
        assertThat(retries.retryTransient(queue, List.of(HOUR), HOUR, 9)).isZero();
        assertThat(retries.retryTransient(queue, ONCE, HOUR, 9)).isOne();
        assertThat(requests()).containsExactly("REQUEUE a");

        park("a", 1, 1, true, true);
        assertThat(waiting(2, HOUR)).hasSize(1);
        assertThat(waiting(1, HOUR)).isEmpty();
        assertThat(retries.retryTransient(queue, ONCE, HOUR, 9)).isZero();
        assertThat(retries.retryTransient(queue, ALWAYS, HOUR, 9)).isZero();

        park("a", 2, 1, true, true);
        assertThat(retries.retryTransient(queue, ALWAYS, HOUR, 9)).isOne();
    }

    @Test
    void automatic_retries_end_with_a_rejection_five_other_failures_or_a_long_wait() {
        Parked retries = store.parked();
        park("a", 1, 0, true, true);
        assertThat(waiting(9, Duration.ZERO)).isEmpty();
        assertThat(retries.retryTransient(queue, ALWAYS, Duration.ZERO, 9)).isZero();
        park("a", 1, 0, false);
        park("a", 1, 0, true);
        assertThat(waiting(9, HOUR)).isEmpty();

        park("a", 1, 0, true, true);
        for (int failures = 0; failures < 5; failures++) {
            assertThat(waiting(9, HOUR)).hasSize(1);
            park("a", 1, 0, true);
        }
        assertThat(waiting(9, HOUR)).isEmpty();
        assertThat(retries.retryTransient(queue, ALWAYS, HOUR, 9)).isZero();
    }

    @Test
    void transient_failures_of_an_item_are_counted_for_its_owner_and_use_up_no_attempt() {
        ItemRetries items = store.itemRetries();
        long instance = registerAndEnqueue(InstanceSpec.of(ID));
        Holding released = new Holding(false, Duration.ZERO, false, 0, "down");
        claims.hold(claim(instance, 1), released);
        for (int failures = 1; failures <= ATTEMPTS; failures++) {
            List<Claim> again = claim(instance, 1);
            assertThat(items.countTransientFailure(again.get(0))).isEqualTo(failures);
            claims.hold(again, released);
            assertThat(items.countTransientFailure(again.get(0))).isZero();
        }
        claims.hold(claim(instance, 1), FAILED);

        assertThat(claims.dead(List.of(instance), 9)).isEmpty();
    }

    private Claimed claimKind(long instance, ClaimKind kind, @Nullable Duration age) {
        return store.claims().claim(List.of(instance), 9, MINUTE, 5, kind, age, Claims.Holder.NONE);
    }

    private long enqueueOnePerEntity(int entities) {
        List<LogRecord> firsts = read(assets(0)).stream()
                .filter(record -> record.event().version() == 1)
                .limit(entities)
                .toList();
        assertThat(firsts).hasSize(entities);
        return registerAndEnqueue(InstanceSpec.of(ID).inFlight(9), firsts);
    }

    @Test
    void first_attempts_and_retries_are_claimed_separately_and_only_the_former_fill_an_instance() {
        long instance = enqueueOnePerEntity(2);
        claims.hold(claim(instance, 1), new Holding(false, Duration.ZERO, false, 0, "down"));
        assertThat(store.queues().backlogs(List.of(instance), 9)).isEqualTo(Map.of(instance, 1));

        Claimed first = claimKind(instance, ClaimKind.FIRST, null);
        assertThat(first.claims()).extracting(Claim::attempt).containsExactly(1);
        assertThat(first.nextRetries()).isEqualTo(Map.of(instance, Duration.ZERO));
        assertThat(first.inFlightLimits()).isEqualTo(Map.of(instance, 9));
        claims.hold(first.claims(), new Holding(false, Duration.ZERO, false, 0, null));
        assertThat(store.queues().backlogs(List.of(instance), 9)).isEqualTo(Map.of(instance, 1));

        Claimed retry = claimKind(instance, ClaimKind.RETRY, null);
        assertThat(retry.retries().values()).containsExactly(new Retry(0, false, Duration.ZERO));
        assertThat(retry.nextRetries()).isEmpty();
    }

    @Test
    void only_100_undecided_retries_are_exempt_from_the_depth_limit() {
        long entity = records("a").get(0).entityNo();
        long instance = registerAndEnqueue(InstanceSpec.of(ID).inFlight(103), List.of());
        List<Item> items = LongStream.rangeClosed(1, 103)
                .mapToObj(i -> new Item(instance, i, entity, i))
                .toList();
        enqueue(new Enqueued(items, List.of(), Set.of()));
        List<Claim> all = claim(instance, 103);
        assertThat(all).hasSize(103);
        claims.hold(all, new Holding(false, Duration.ZERO, false, 0, "down"));
        assertThat(store.queues().backlogs(List.of(instance), 9)).isEqualTo(Map.of(instance, 3));

        store.itemRetries().countTransientFailure(claim(instance, 1).get(0));
        assertThat(store.queues().backlogs(List.of(instance), 9)).isEqualTo(Map.of(instance, 0));
    }

    @Test
    void a_manually_requeued_item_is_announced_and_claimed_before_older_retries() {
        long instance = enqueueOnePerEntity(2);
        List<Claim> both = claim(instance, 2);
        claims.hold(both.subList(0, 1), new Holding(false, Duration.ZERO, false, 0, "down"));
        claims.hold(both.subList(1, 2), REJECTED);
        assertThat(claimKind(instance, ClaimKind.FIRST, null).requeued()).isEmpty();

        claims.requeue(instance, Optional.empty());
        assertThat(claimKind(instance, ClaimKind.FIRST, null).requeued()).containsExactly(instance);
        assertThat(claim(instance, 1))
                .extracting(Claim::no)
                .containsExactly(both.get(1).no());
        assertThat(claimKind(instance, ClaimKind.FIRST, null).requeued()).isEmpty();
    }

    @Test
    void a_requeued_item_is_not_announced_while_its_entity_blocks_it() {
        long instance = registerAndEnqueue(InstanceSpec.of(ID).inFlight(9), records("a"));
        claims.hold(claim(instance, 9), REJECTED);
        claims.requeue(instance, Optional.empty());
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, "down"));

        assertThat(claimKind(instance, ClaimKind.FIRST, null).requeued()).isEmpty();
    }

    @Test
    void a_retry_is_claimed_early_unless_it_failed_recently_or_the_handler_chose_its_delay() {
        long instance = enqueueOnePerEntity(2);
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, "down"));
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, Claims.DEFERRED));

        assertThat(claimKind(instance, ClaimKind.RETRY, null).claims()).isEmpty();
        assertThat(claimKind(instance, ClaimKind.RETRY, HOUR).claims()).isEmpty();
        // A negative age includes failures of this very instant, for a clock that does not advance.
        Claimed early = claimKind(instance, ClaimKind.RETRY, Duration.ofSeconds(-1));
        assertThat(early.retries().values())
                .singleElement()
                .satisfies(retry -> assertThat(retry.early()).isBetween(MINUTE, HOUR));
        assertThat(early.nextRetries().get(instance)).isGreaterThan(MINUTE);
    }

    @Test
    void an_item_is_claimed_early_a_limited_number_of_times() {
        long instance = enqueueOnePerEntity(1);
        var claimed = claim(instance, 1);
        for (int attempt = 1; attempt <= Claims.MAX_EARLY_ATTEMPT; attempt++) {
            assertThat(claimed).as("attempt %d", attempt).hasSize(1);
            claims.hold(claimed, new Holding(false, HOUR, false, 0, "down"));
            claimed =
                    claimKind(instance, ClaimKind.RETRY, Duration.ofSeconds(-1)).claims();
        }

        assertThat(claimed).isEmpty();
    }

    @Test
    void items_whose_leases_expired_twice_are_claimed_singly_and_on_request() {
        long instance = enqueueOnePerEntity(2);
        for (int i = 0; i < 2; i++) {
            assertThat(claims.claim(List.of(instance), 9, Duration.ZERO, 5)).hasSize(2);
        }

        assertThat(claimKind(instance, ClaimKind.RETRY, null).claims()).isEmpty();
        assertThat(claimKind(instance, ClaimKind.SUSPECT, null).retries().values())
                .containsExactly(new Retry(2, true, Duration.ZERO));
    }

    @Test
    void a_dead_item_follows_the_schedule_and_counts_from_its_requeue() {
        Parked retries = store.parked();
        ItemRetries items = store.itemRetries();
        long instance = registerAndEnqueue(InstanceSpec.of(ID));
        claims.hold(claim(instance, 1), DIED);
        claims.hold(claim(instance, 1), REJECTED);

        assertThat(retries.retryDead(QUEUE, ONCE, 9)).isOne();
        claims.hold(claim(instance, 1), FAILED);
        List<Claim> last = claim(instance, 1);
        assertThat(items.requeued(last)).isEqualTo(Map.of(last.get(0), new Requeued(2, 1, true)));
        assertThat(items.stalled(9, HOUR, HOUR))
                .extracting(Stalled::queue, Stalled::requeued, Stalled::items, Stalled::cause)
                .containsExactly(tuple(QUEUE, true, 1L, "broken"));

        claims.hold(last, FAILED);
        assertThat(items.stalled(1, Duration.ZERO, Duration.ZERO)).isEmpty();
        assertThat(retries.retryDead(QUEUE, ONCE, 9)).isZero();
        assertThat(retries.retryDead(QUEUE, ALWAYS, 9)).isOne();
    }

    @Test
    void a_manual_requeue_marks_an_item_without_putting_it_on_the_schedule() {
        long instance = registerAndEnqueue(InstanceSpec.of(ID));
        claims.hold(claim(instance, 1), REJECTED);
        claims.requeue(instance, Optional.empty());
        List<Claim> again = claim(instance, 1);

        assertThat(store.itemRetries().requeued(again).values()).containsExactly(new Requeued(1, 0, false));
        claims.hold(again, REJECTED);
        assertThat(store.parked().retryDead(QUEUE, ALWAYS, 9)).isZero();
    }

    @Test
    void an_item_is_stalled_by_its_deliveries_and_its_age_until_its_instance_is_removed() {
        ItemRetries items = store.itemRetries();
        long instance = registerAndEnqueue(InstanceSpec.of(ID));
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, "down"));
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, null));

        assertThat(items.stalled(2, Duration.ZERO, Duration.ZERO)).isEmpty();
        assertThat(items.stalled(1, Duration.ZERO, HOUR))
                .extracting(Stalled::cause)
                .containsExactly("down");
        assertThat(items.stalled(1, HOUR, Duration.ZERO))
                .extracting(Stalled::cause)
                .containsExactly("");
        assertThat(items.stalled(1, Duration.ZERO, Duration.ZERO))
                .extracting(Stalled::requeued, Stalled::items, Stalled::tenant, Stalled::instance)
                .containsExactly(tuple(false, 2L, TENANT, ID));

        store.queues().remove(QUEUE, TENANT, ID);
        assertThat(items.stalled(1, Duration.ZERO, Duration.ZERO)).isEmpty();
    }

    @Test
    void a_marked_instance_is_failing_while_it_has_a_live_failed_item() {
        ItemRetries items = store.itemRetries();
        long instance = enqueueOnePerEntity(3);
        List<Claim> all = claim(instance, 3);
        items.markFailing(List.of(instance), true);
        assertThat(items.failing(QUEUE)).isEmpty();

        claims.hold(all.subList(0, 1), DOWN);
        claims.hold(all.subList(1, 2), FAILED);
        List<Claim> again = claim(instance, 2);
        assertThat(items.failing(QUEUE))
                .extracting(Failing::instance, Failing::items, Failing::cause)
                .containsExactly(tuple(new InstanceQueue(instance, TENANT, ID), 2L, "down"));
        assertThat(items.failing(QUEUE).get(0).age()).isBetween(Duration.ZERO, HOUR);
        assertThat(items.failing("other")).isEmpty();

        claims.acknowledge(again.subList(0, 1));
        assertThat(items.failing(QUEUE))
                .extracting(Failing::items, Failing::cause)
                .containsExactly(tuple(1L, "broken"));
        claims.hold(again.subList(1, 2), REJECTED);
        assertThat(items.failing(QUEUE)).isEmpty();
    }

    @Test
    void released_and_deferred_items_make_no_instance_failing() {
        long instance = enqueueOnePerEntity(2);
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, null));
        claims.hold(claim(instance, 1), new Holding(false, HOUR, false, 0, Claims.DEFERRED));
        store.itemRetries().markFailing(List.of(instance), true);

        assertThat(store.itemRetries().failing(QUEUE)).isEmpty();
    }

    @Test
    void a_mark_keeps_its_time_until_it_is_removed() {
        ItemRetries items = store.itemRetries();
        long first = registerFailing("first");
        long second = registerFailing("second");

        items.markFailing(List.of(first), true);
        assertThat(failingInstances()).containsExactly(first, second);

        items.markFailing(List.of(first), false);
        items.markFailing(List.of(first), false);
        assertThat(failingInstances()).containsExactly(second);

        items.markFailing(List.of(first, second), true);
        assertThat(failingInstances()).containsExactlyInAnyOrder(first, second);
    }

    @Test
    void a_mark_that_has_outlived_its_items_starts_afresh() {
        ItemRetries items = store.itemRetries();
        long first = registerAndEnqueue(InstanceSpec.of("first"));
        items.markFailing(List.of(first), true);
        long second = registerFailing("second");

        items.markFailing(List.of(first), true);
        claims.hold(claim(first, 1), DOWN);

        assertThat(failingInstances()).containsExactly(second, first);
    }

    @Test
    void paused_and_removed_instances_are_neither_failing_nor_active() {
        ItemRetries items = store.itemRetries();
        InstanceControls controls = store.instanceControls();
        long first = registerFailing("first");
        long second = registerFailing("second");
        long third = registerFailing("third");
        registerAndEnqueue(InstanceSpec.of("empty"), List.of());
        assertThat(failingInstances()).containsExactly(first, second, third);
        assertThat(items.countActive(QUEUE, 9)).isEqualTo(4);
        assertThat(items.countActive(QUEUE, 3)).isEqualTo(3);
        assertThat(items.countActive("other", 9)).isZero();

        controls.pause(first, true);
        store.queues().remove(QUEUE, TENANT, "second");
        assertThat(failingInstances()).containsExactly(third);
        assertThat(items.countActive(QUEUE, 9)).isEqualTo(2);

        controls.pause(first, false);
        assertThat(failingInstances()).containsExactly(first, third);
        assertThat(items.countActive(QUEUE, 9)).isEqualTo(3);
    }

    private long registerFailing(String id) {
        long instance = registerAndEnqueue(InstanceSpec.of(id));
        claims.hold(claim(instance, 1), DOWN);
        store.itemRetries().markFailing(List.of(instance), true);
        return instance;
    }

    private List<Long> failingInstances() {
        return store.itemRetries().failing(QUEUE).stream()
                .map(one -> one.instance().no())
                .toList();
    }

    @Test
    void an_entity_that_is_parked_for_an_instance_is_due_once_per_interval() {
        Parked retries = store.parked();
        parkForInstance();

        assertThat(retries.takeDueInstanceEntities(QUEUE, ONCE, 9))
                .containsExactly(new InstanceEntity(ID, AppendBuilder.asset("a")));
        assertThat(retries.takeDueInstanceEntities(QUEUE, ONCE, 9)).isEmpty();
    }

    @Test
    void a_manual_requeue_starts_the_retries_of_a_parked_entity_afresh() {
        Parked retries = store.parked();
        Parked selections = store.parked();
        long entity = records("a").get(0).entityNo();
        List<Runnable> requeues = List.of(
                () -> store.parked().request(queue, Selection.ALL, Action.REQUEUE),
                () -> selections.requestSelected(
                        queue,
                        selections.select(queue, null, null, selections.now(), selections.now()),
                        Action.REQUEUE));
        int requests = 0;
        park("a", 1, requests, true, true);
        for (Runnable requeue : requeues) {
            assertThat(retries.retryTransient(queue, ALWAYS, HOUR, 9)).isOne();
            requests++;
            for (int otherFailures = 0; otherFailures < 3; otherFailures++) {
                park("a", 1, requests, true);
            }
            assertThat(retries.isWaiting(queue, entity, 1)).isFalse();

            requeue.run();
            requests++;
            park("a", 1, requests, true);
            assertThat(retries.isWaiting(queue, entity, 1)).isTrue();
        }
    }

    @Test
    void a_manual_requeue_starts_the_schedule_of_a_dead_item_afresh() {
        Parked retries = store.parked();
        long instance = registerAndEnqueue(InstanceSpec.of(ID));
        claims.hold(claim(instance, 1), DIED);
        assertThat(retries.retryDead(QUEUE, ONCE, 9)).isOne();
        claims.hold(claim(instance, 1), DIED);
        assertThat(retries.retryDead(QUEUE, ONCE, 9)).isZero();

        claims.requeue(instance, Optional.empty());
        claims.hold(claim(instance, 1), DIED);
        assertThat(retries.retryDead(QUEUE, ONCE, 9)).isOne();
    }

    @Test
    void an_entity_that_is_parked_for_an_instance_waits_for_each_automatic_retry() {
        Parked retries = store.parked();
        parkForInstance();
        List<Duration> one = List.of(Duration.ZERO);

        assertThat(waiting(1, HOUR)).containsExactly(new Parked.Waiting(queue.no(), 1, 0, null));
        assertThat(retries.takeWaitingInstanceEntities(QUEUE, one, Duration.ZERO, true, 9))
                .isEmpty();
        assertThat(retries.takeWaitingInstanceEntities(QUEUE, List.of(HOUR), HOUR, true, 9))
                .isEmpty();
        assertThat(retries.takeWaitingInstanceEntities(QUEUE, one, HOUR, false, 9))
                .hasSize(1);
        assertThat(retries.takeWaitingInstanceEntities(QUEUE, one, HOUR, true, 9))
                .hasSize(1);
        assertThat(retries.takeWaitingInstanceEntities(QUEUE, one, HOUR, false, 9))
                .isEmpty();
        assertThat(waiting(1, HOUR)).isEmpty();

        store.blocks().unparkOnSchedule(QUEUE, ID, AppendBuilder.asset("a"));
        assertThat(store.blocks().of(QUEUE, 0)).singleElement().matches(Block::requeued);
    }

    @Test
    void only_a_manual_requeue_starts_the_schedule_of_an_entity_of_an_instance_afresh() {
        Parked retries = store.parked();
        Blocks.Changes parkAgain = new Blocks.Changes(List.of(parkForInstance()), List.of(), List.of());
        Enqueued failure = new Enqueued(List.of(), List.of(), Set.of(), parkAgain, Map.of());
        assertThat(retries.takeDueInstanceEntities(QUEUE, ONCE, 9)).hasSize(1);
        store.blocks().unparkOnSchedule(QUEUE, ID, AppendBuilder.asset("a"));
        assertThat(store.blocks().parked(QUEUE, TENANT, ID, 9)).isEmpty();
        enqueue(failure);
        assertThat(retries.takeDueInstanceEntities(QUEUE, ONCE, 9)).isEmpty();

        store.blocks().unpark(QUEUE, TENANT, ID, Optional.empty(), Action.REQUEUE);
        enqueue(failure);
        assertThat(retries.takeDueInstanceEntities(QUEUE, ONCE, 9)).hasSize(1);
    }

    @Test
    void an_early_retry_covers_the_waiting_entities_of_a_partition_and_is_not_counted() {
        Parked retries = store.parked();
        park("a", 1, 0, true, true);
        park("b", 1, 0, true);
        assertThat(retries.retryNow(queue, 1, false, 1, HOUR)).isZero();
        assertThat(retries.retryNow(queue, 0, false, 1, Duration.ZERO)).isZero();
        assertThat(retries.retryNow(queue, 0, false, 1, HOUR)).isOne();
        assertThat(requests()).containsExactly("REQUEUE a");
        assertThat(retries.retryNow(queue, 0, true, 1, HOUR)).isOne();

        park("a", 1, 1, true, true);
        assertThat(retries.retryTransient(queue, ALWAYS, HOUR, 9)).isOne();
        park("a", 1, 2, true, true);
        assertThat(retries.retryNow(queue, 0, false, 1, HOUR)).isZero();
    }

    @Test
    void unparking_for_an_instance_is_bounded_by_a_time_and_a_number_of_events() {
        Blocks unparking = store.blocks();
        Block block = parkForInstance();
        Blocks blocks = store.blocks();
        Instant triedAt = blocks.parked(QUEUE, TENANT, ID, 1).get(0).lastTriedAt();

        assertThat(unparking.unparkUntil(QUEUE, TENANT, ID, Optional.empty(), triedAt.minusMillis(1), 2))
                .isZero();
        assertThat(unparking.unparkUntil(QUEUE, TENANT, ID, Optional.empty(), triedAt, 2))
                .isOne();
        assertThat(blocks.undecided(block.instance(), block.entityNo(), 0, 9, 1_000))
                .extracting(record -> record.event().version())
                .containsExactly(3L);
    }

    @Test
    void a_search_matches_the_tenant_exactly_and_other_texts_in_part() {
        Parked selections = store.parked();
        park("a", 1, 0, true);
        park("b", 1, 0, true);
        Position start = new Position(Instant.EPOCH, 0);

        assertThat(selections.search(queue, new Selection(null, null, TENANT, "B", "ROKE"), start, 9, true))
                .extracting(row -> row.getValue().entity().id())
                .containsExactly("b");
        assertThat(selections.search(queue, new Selection(null, null, "other", "", ""), start, 9, true))
                .isEmpty();
        assertThat(selections.search(queue, new Selection(null, null, "", "", "%"), start, 9, true))
                .isEmpty();
    }

    @Test
    void a_request_covers_only_the_selected_parking_and_versions() {
        Parked selections = store.parked();
        park("a", 1, 0, true);
        Instant now = selections.now();
        assertThat(selections.select(queue, null, null, Instant.EPOCH, now)).isEmpty();
        assertThat(selections.select(queue, null, AppendBuilder.asset("b"), now, now))
                .isEmpty();
        assertThat(selections.select(queue, null, null, now, Instant.EPOCH))
                .extracting(Selected::events)
                .containsExactly(0L);
        Selected all = selections.select(queue, null, null, now, now).get(0);
        assertThat(all.upTo()).isEqualTo(3);
        assertThat(all.message()).isEqualTo("broken");

        Selected earlier = new Selected(all.entityNo(), Instant.EPOCH, 3, 3, now, "");
        Selected part = new Selected(all.entityNo(), all.parkedAt(), 2, 2, now, "");
        assertThat(selections.requestSelected(queue, List.of(earlier), Action.DISCARD))
                .isZero();
        assertThat(selections.requestSelected(queue, List.of(part), Action.DISCARD))
                .isOne();
        assertThat(requests()).containsExactly("DISCARD a 2");
    }

    @Test
    void the_retry_state_has_the_count_the_retries_and_the_request() {
        EntityRef a = AppendBuilder.asset("a");
        EntityRef b = AppendBuilder.asset("b");
        List<EntityRef> entities = List.of(a, b, AppendBuilder.asset("unknown"));
        park("a", 1, 0, true, true);
        park("b", 1, 0, false);
        store.parked().retryParked(queue, ALWAYS, 9);
        Instant triedA = store.parked().find(queue, a).orElseThrow().lastTriedAt();
        Instant triedB = store.parked().find(queue, b).orElseThrow().lastTriedAt();

        assertThat(store.parked().retryStates(queue, null, entities))
                .isEqualTo(Map.of(
                        a, new RetryState(1, false, true, true, false, 1, triedA, Action.REQUEUE),
                        b, new RetryState(1, false, false, false, false, 0, triedB, null)));
        assertThat(store.parked().retryStates(queue, ID, entities)).isEmpty();
        store.eventAttempts().endAttempts(queue, 0, null, new AttemptLimit(2, true));
        assertThat(store.parked().retryStates(queue, null, List.of(b)))
                .isEqualTo(Map.of(b, new RetryState(1, true, true, true, false, 0, triedB, Action.REQUEUE)));
    }

    @Test
    void an_entity_that_is_parked_for_an_instance_has_a_retry_state() {
        parkForInstance();
        List<EntityRef> entities = List.of(AppendBuilder.asset("a"), AppendBuilder.asset("b"));
        store.parked().takeDueInstanceEntities(queue.child(), ALWAYS, 9);

        assertThat(store.parked().retryStates(queue, ID, entities).values())
                .extracting(RetryState::failures, RetryState::retryable, RetryState::retries)
                .containsExactly(tuple(2, true, 1));
        assertThat(store.parked().retryStates(queue, null, entities)).isEmpty();
    }

    @Test
    void dead_items_are_selected_by_instance_entity_and_time() {
        long instance = enqueueOnePerEntity(2);
        List<Claim> claims = store.claims().claim(List.of(instance), 9, MINUTE, 5);
        claims.forEach(claim -> store.claims().hold(List.of(claim), Holding.rejected("gone\nat a frame")));
        String tenant = EntityRef.DEFAULT_TENANT;
        EntityRef a = AppendBuilder.asset("a");

        List<DeadItem> all = selectDead(DeadSelection.of(null, null));
        assertThat(all)
                .extracting(
                        DeadItem::instanceQueue,
                        item -> item.dead().cause(),
                        item -> item.dead().claim().no())
                .containsExactly(
                        tuple(
                                new InstanceQueue(instance, tenant, ID),
                                "gone",
                                claims.get(0).no()),
                        tuple(
                                new InstanceQueue(instance, tenant, ID),
                                "gone",
                                claims.get(1).no()));
        assertThat(store.claims().selectDead(queue.child(), DeadSelection.of(null, null), 1))
                .containsExactly(all.get(0));
        assertThat(selectDead(DeadSelection.of(tenant, null))).isEqualTo(all);
        assertThat(selectDead(DeadSelection.of(tenant, ID))).isEqualTo(all);
        assertThat(selectDead(DeadSelection.of("other", null))).isEmpty();
        assertThat(selectDead(DeadSelection.of(tenant, "other"))).isEmpty();
        assertThat(selectDead(new DeadSelection(tenant, ID, a, 1, Parked.UNBOUNDED)))
                .extracting(item -> item.dead().claim().entityNo())
                .containsExactly(records("a").get(0).entityNo());
        assertThat(selectDead(new DeadSelection(tenant, ID, a, 2, Parked.UNBOUNDED)))
                .isEmpty();
        assertThat(selectDead(
                        new DeadSelection(null, null, null, 0, all.get(1).dead().diedAt())))
                .isEqualTo(all);
        assertThat(selectDead(new DeadSelection(
                        null, null, null, 0, all.get(0).dead().diedAt().minusMillis(1))))
                .isEmpty();
    }

    private List<DeadItem> selectDead(DeadSelection selection) {
        return store.claims().selectDead(queue.child(), selection, 9);
    }

    private List<LogRecord> records(String id) {
        return read(assets(0)).stream()
                .filter(record -> record.event().entity().id().equals(id))
                .toList();
    }

    private void park(String id, long version, int answered, boolean retryable) {
        park(id, version, answered, retryable, false);
    }

    private void park(String id, long version, int answered, boolean retryable, boolean automatic) {
        park(
                id,
                new Blocked(records(id).get(0).entityNo(), version, "broken", 1, answered, retryable, automatic, null));
    }

    private void park(String id, Blocked blocked) {
        List<LogRecord> records = records(id);
        Parking parking = new Parking(
                List.of(blocked), records.stream().map(ParkedRecord::of).toList(), List.of());
        Cursor from = store.cursors().cursor(queue, 0);
        Cursor to = from.next(from.position(), Counts.NONE);
        store.cursors()
                .advance(new Checkpoint(
                        lease, queue, 0, from, to, Map.of(), Map.of(), parking, List.of(), Optional.empty()));
    }

    private Block parkForInstance() {
        long instance = registerAndEnqueue(InstanceSpec.of(ID), List.of());
        Block block = new Block(instance, records("a").get(0).entityNo(), 2, true, "broken");
        Blocks.Changes changes = new Blocks.Changes(List.of(block), items(instance, records("a")), List.of());
        enqueue(new Enqueued(List.of(), List.of(), Set.of(), changes, Map.of()));
        return block;
    }

    private List<String> requests() {
        return store.parked().requests(queue, 0, 9).stream()
                .map(request -> request.wish() + " " + request.entity().id()
                        + (request.wish() == Action.DISCARD ? " " + request.upTo() : ""))
                .toList();
    }

    /** Also checks that the query without counts finds the same attachments. */
    private List<Waiting> waiting(int intervals, Duration staleAfter) {
        List<Waiting> counted = store.parked().waiting(intervals, staleAfter);
        assertThat(store.parked().waitingAttachments(intervals, staleAfter))
                .isEqualTo(counted.stream().map(Waiting::attachment).toList());
        return counted;
    }
}
