// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue.Depth;
import dev.fanout.Queue.Statistics;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Dead;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Registration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests what operators use: the statistics of queues, and discarding dead items. */
abstract class QueueOperationsContract<T> extends QueueFixture<T> {

    @Test
    void a_queue_without_instances_has_empty_statistics() {
        assertThat(claims.statistics(10, 100))
                .containsExactly(new Statistics(
                        QUEUE, 0, 0, Duration.ZERO, Duration.ZERO, null, null, null, false, Duration.ZERO, null, 0));
    }

    @Test
    void a_dead_item_may_be_an_error_but_a_waiting_or_deferred_one_is_none() {
        long instance = registerAndEnqueue(InstanceSpec.of("first").inFlight(2));
        List<Claim> claimed = claim(instance, 2);
        claims.hold(claimed.subList(0, 1), new Holding(false, MINUTE, false, 0, null));
        assertThat(claims.mayHaveErrors()).isFalse();

        claims.hold(claimed.subList(1, 2), dead("invalid"));
        assertThat(claims.mayHaveErrors()).isTrue();
    }

    @Test
    void statistics_sum_up_instances_and_name_the_latest_death() {
        long first = registerAndEnqueue(InstanceSpec.of("first"));
        long second = registerAndEnqueue(InstanceSpec.of("second").inFlight(2));
        registerAndEnqueue(InstanceSpec.of("removed"));
        store.queues().remove(QUEUE, TENANT, "removed");
        claims.hold(claim(first, 1), dead("earlier"));
        claims.hold(claim(first, 1), new Holding(false, MINUTE, false, 0, null));
        claims.hold(claim(second, 2), dead("later"));

        Statistics statistics = statistics();

        assertThat(statistics.items()).isEqualTo(15);
        assertThat(statistics.dead()).isEqualTo(3);
        assertThat(statistics.age()).isPositive();
        assertThat(statistics.cause()).isEqualTo("later");
        assertThat(statistics.lastDead())
                .extracting(Depth::instance, Depth::items, Depth::dead)
                .containsExactly("second", 7L, 2L);
        assertThat(statistics.truncated()).isFalse();
    }

    @Test
    void an_instance_is_unclaimed_until_a_consumer_takes_an_item() {
        long served = registerAndEnqueue(InstanceSpec.of("served"));
        long ignored = registerAndEnqueue(InstanceSpec.of("ignored"));
        claims.acknowledge(claim(served, 1));

        assertThat(statistics().unclaimed()).isPositive();
        assertThat(statistics().longestUnclaimed())
                .extracting(Depth::instance, Depth::items)
                .containsExactly("ignored", 9L);

        claim(ignored, 1);
        assertThat(statistics().unclaimed()).isZero();
        assertThat(statistics().longestUnclaimed()).isNull();
    }

    @Test
    void an_expired_lease_counts_as_unclaimed_but_a_pending_retry_does_not() {
        long instance =
                registerAndEnqueue(InstanceSpec.of("one"), read(assets(0)).subList(0, 1));
        List<Claim> expired = claims.claim(List.of(instance), 1, AT_ONCE, ATTEMPTS);
        assertThat(statistics().unclaimed()).isPositive();

        claims.hold(expired, new Holding(true, MINUTE, false, 0, null));
        assertThat(statistics().unclaimed()).isZero();

        claims.hold(expired, new Holding(false, MINUTE, false, 0, null));
        assertThat(statistics().items()).isOne();
        assertThat(statistics().unclaimed()).isZero();
    }

    @Test
    void counts_stop_at_the_limit() {
        registerAndEnqueue(InstanceSpec.of("first"));
        registerAndEnqueue(InstanceSpec.of("second"));

        assertThat(claims.statistics(10, 12).get(0))
                .extracting(Statistics::items, Statistics::truncated)
                .containsExactly(12L, true);
    }

    @Test
    void a_queue_with_many_instances_does_not_hide_a_small_one() {
        for (int i = 0; i < 5; i++) {
            registerAndEnqueue(InstanceSpec.of("instance-" + i));
        }
        store.attachments().attach(StoreRecords.child("small", "assets", "QUEUE", true, "00000000000000c2"));
        store.queues().register("small", List.of(new Registration(InstanceSpec.of("only"), null)));
        long only = claims.instanceQueue("small", TENANT, "only").orElseThrow().no();
        enqueue(new Enqueued(items(only, read(assets(0))), List.of(), Set.of()));

        List<Statistics> all = claims.statistics(2, 100);

        assertThat(all.get(0).truncated()).isEqualTo(all.get(0).items() < 45);
        assertThat(all.get(1))
                .extracting(Statistics::queue, Statistics::items, Statistics::truncated)
                .containsExactly("small", 9L, false);
    }

    @Test
    void discard_deletes_only_the_listed_items_and_counts_them() {
        long instance = registerAndEnqueue(InstanceSpec.of("one").inFlight(2));
        claims.hold(claim(instance, 2), dead("listed"));
        List<Claim> listed = deadItems(instance);
        claims.hold(claim(instance, 1), dead("died afterwards"));

        assertThat(claims.discard(listed)).isEqualTo(2);
        assertThat(claims.discard(listed)).isZero();

        assertThat(names(deadItems(instance))).containsExactly("c1");
        assertThat(store.queues().list(QUEUE, TENANT, 1).get(0).discarded()).isEqualTo(2);
    }

    @Test
    void discard_keeps_an_item_that_was_requeued_after_it_was_listed() {
        long instance = registerAndEnqueue(InstanceSpec.of("one"));
        claims.hold(claim(instance, 1), dead("listed"));
        List<Claim> listed = deadItems(instance);

        claims.requeue(instance, Optional.empty());
        assertThat(claims.discard(listed)).isZero();

        claims.hold(claim(instance, 1), dead("another cause"));
        assertThat(claims.discard(listed)).isZero();
        assertThat(names(deadItems(instance))).containsExactly("a1");
    }

    private Statistics statistics() {
        return claims.statistics(10, 100).get(0);
    }

    private List<Claim> deadItems(long instance) {
        return claims.dead(List.of(instance), 10).stream().map(Dead::claim).toList();
    }

    private static Holding dead(String cause) {
        return new Holding(false, Duration.ZERO, true, 0, cause);
    }
}
