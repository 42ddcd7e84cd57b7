// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue.InstanceStatus;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.ClaimKind;
import dev.fanout.internal.store.Claims.Contents;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Claims.Target;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.internal.store.InstanceControls.Selection;
import dev.fanout.internal.store.ItemRetries;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests {@code InstanceControls}, and what {@code Claims} says about several instances. */
abstract class InstanceControlContract<T> extends QueueFixture<T> {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Target ALL = new Target(QUEUE, null, null);

    @Test
    void no_claim_search_or_probe_finds_a_paused_instance_until_it_is_resumed() {
        InstanceControls controls = store.instanceControls();
        long instance = withItems("a", 2);

        assertThat(controls.pause(instance, true)).isTrue();
        assertThat(controls.pause(instance, true)).isFalse();
        registerAndEnqueue(InstanceSpec.of("a").inFlight(5), List.of());

        assertThat(controls.paused(List.of(instance, instance + 1))).containsExactly(instance);
        assertThat(ids(Selection.PAUSED)).containsExactly("a");
        assertThat(claims.claimInBulk(List.of(instance), 1, HOUR, Claims.Holder.NONE)
                        .claims())
                .isEmpty();
        assertThat(claims.claim(List.of(instance), 1, HOUR, 5)).isEmpty();
        assertThat(claims.nonEmptyInstanceQueues(QUEUE, 0, 10)).isEmpty();
        assertThat(store.claims().contents(List.of(ALL, new Target(QUEUE, TENANT, "a"))))
                .noneMatch(Contents::claimable);
        assertThat(claims.statistics(100, 100).get(0).longestUnclaimed()).isNull();

        assertThat(controls.pause(instance, false)).isTrue();
        assertThat(claims.claimInBulk(List.of(instance), 1, HOUR, Claims.Holder.NONE)
                        .claims())
                .hasSize(1);
    }

    @Test
    void a_status_has_the_last_failure_and_a_retry_makes_the_item_due_and_urgent() {
        InstanceControls controls = store.instanceControls();
        long failing = withItems("failing", 1);
        claims.hold(claim(failing, 1), new Holding(false, HOUR, false, 0, "refused"));
        claims.hold(claim(withItems("deferred", 1), 1), new Holding(false, HOUR, false, 0, null));
        claims.hold(claim(withItems("dead", 1), 1), new Holding(false, Duration.ZERO, true, 0, "rejected"));
        withItems("healthy", 1);

        assertThat(ids(Selection.FAILING)).containsExactly("deferred", "failing");
        assertThat(ids(Selection.WITH_DEAD_ITEMS)).containsExactly("dead");
        assertThat(controls.status(QUEUE, TENANT, "unknown")).isEmpty();
        assertThat(controls.status(QUEUE, TENANT, "healthy"))
                .contains(new InstanceStatus(TENANT, "healthy", false, 0, null, null, null));
        assertThat(controls.status(QUEUE, TENANT, "dead").orElseThrow().lastFailure())
                .isEqualTo("rejected");
        InstanceStatus status = controls.status(QUEUE, TENANT, "failing").orElseThrow();
        assertThat(status.lastFailure()).isEqualTo("refused");
        assertThat(status.nextRetryAt()).isAfter(status.failedAt());

        assertThat(controls.retryNow(failing)).isEqualTo(1);
        Claims selective = store.claims();
        assertThat(selective
                        .claim(List.of(failing), 0, HOUR, 5, ClaimKind.FIRST, null, Claims.Holder.NONE)
                        .requeued())
                .containsExactly(failing);
        claims.hold(
                selective
                        .claim(List.of(failing), 1, HOUR, 5, ClaimKind.RETRY, null, Claims.Holder.NONE)
                        .claims(),
                new Holding(false, HOUR, false, 0, "again"));
        assertThat(selective
                        .claim(List.of(failing), 0, HOUR, 5, ClaimKind.FIRST, null, Claims.Holder.NONE)
                        .requeued())
                .isEmpty();
    }

    @Test
    void a_probe_finds_a_manual_retry_or_requeue_until_its_item_is_claimed() {
        ItemRetries retries = store.itemRetries();
        long retried = withItems("retried", 1);
        long requeued = withItems("requeued", 2);
        long due = withItems("due", 1);
        claims.hold(claim(retried, 1), new Holding(false, HOUR, false, 0, "refused"));
        claims.hold(claim(requeued, 1), new Holding(false, Duration.ZERO, true, 0, "rejected"));
        claims.hold(claim(requeued, 1), new Holding(false, Duration.ZERO, false, 0, "refused"));
        claims.hold(claim(due, 1), new Holding(false, Duration.ZERO, false, 0, "refused"));
        List<Long> all = List.of(retried, requeued, due, withItems("healthy", 1));
        assertThat(retries.withManualRetries(all)).isEmpty();

        store.instanceControls().retryNow(retried);
        claims.requeue(requeued, Optional.empty());
        assertThat(retries.withManualRetries(all)).containsExactlyInAnyOrder(retried, requeued);
        assertThat(retries.withManualRetries(List.of(retried, due))).containsExactly(retried);

        claims.hold(claim(retried, 1), new Holding(false, Duration.ZERO, false, 0, "again"));
        assertThat(retries.withManualRetries(all)).containsExactly(requeued);
    }

    @Test
    void a_search_passes_empty_and_delayed_instances_and_continues_after_a_number() {
        withItems("empty", 0);
        long first = withItems("new", 1);
        claims.hold(claim(withItems("delayed", 1), 1), new Holding(false, HOUR, false, 0, null));
        claims.hold(claim(withItems("due", 1), 1), FAILED);
        withItems("also empty", 0);
        withItems("last", 1);

        assertThat(claims.nonEmptyInstanceQueues(QUEUE, 0, 10))
                .extracting(InstanceQueue::id)
                .containsExactly("new", "due", "last");
        assertThat(claims.nonEmptyInstanceQueues(QUEUE, first, 1))
                .extracting(InstanceQueue::id)
                .containsExactly("due");
    }

    @Test
    void one_probe_answers_for_several_consumers() {
        withItems("a", 1);
        withItems("b", 0);
        store.attachments().pause(QUEUE, true);

        assertThat(store.claims()
                        .contents(List.of(ALL, new Target(QUEUE, TENANT, "b"), new Target("unknown", null, null))))
                .containsExactly(
                        new Contents(true, false, true, 2),
                        new Contents(false, false, true, 1),
                        new Contents(false, false, false, 0));
    }

    @Test
    void one_probe_finds_the_latest_change_of_several_queues() {
        withItems("a", 0);
        withItems("b", 0);

        assertThat(store.claims().latestChanges(List.of("unknown", QUEUE)))
                .containsExactly(0L, store.queues().changes(QUEUE, 0, 10).get(1).change());
    }

    @Test
    void a_bulk_claim_names_the_instances_that_it_has_drained() {
        long drained = withItems("one", 1);
        List<Long> both = List.of(drained, withItems("two", 2));

        assertThat(store.claims()
                        .claimInBulk(both, 10, HOUR, Claims.Holder.NONE)
                        .drained())
                .containsExactly(drained);
    }

    private long withItems(String id, int items) {
        return registerAndEnqueue(InstanceSpec.of(id), read(assets(0)).subList(0, items));
    }

    private List<String> ids(Selection selection) {
        return store.instanceControls().statuses(QUEUE, selection, 10).stream()
                .map(InstanceStatus::instance)
                .toList();
    }
}
