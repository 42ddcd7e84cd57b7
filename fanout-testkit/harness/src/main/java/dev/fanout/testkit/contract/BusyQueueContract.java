// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests instance queues with concurrent claims, or with many events for one entity. */
abstract class BusyQueueContract<T> extends QueueFixture<T> {

    private static final Holding LONGER = new Holding(true, MINUTE, false, 0, null);
    private static final Holding BACK = new Holding(false, Duration.ZERO, false, 0, null);

    /** Each acknowledgement still sees the other's item. */
    @Test
    void the_next_event_of_an_entity_comes_when_two_before_it_are_done_at_once() throws Exception {
        Storage<T> other = anotherNode();
        for (int round = 0; round < 50; round++) {
            long instanceNo = registerAndEnqueue(InstanceSpec.of("busy" + round).inFlight(4));
            List<Claim> some = claim(instanceNo, 4);
            assertThat(names(some)).containsExactly("a1", "b1", "c1", "a2");
            assertThat(claims.hold(some, LONGER)).isEmpty();
            assertThat(claims.acknowledge(some.subList(1, 3))).isEmpty();
            List<Claim> next = claim(instanceNo, 2);
            assertThat(names(next)).containsExactly("b2", "c2");

            CyclicBarrier together = new CyclicBarrier(2);
            Future<List<Claim>> first = inBackground(() -> {
                together.await();
                return other.claims().acknowledge(some.subList(0, 1));
            });
            together.await();
            assertThat(claims.acknowledge(some.subList(3, 4))).isEmpty();
            assertThat(await(first)).isEmpty();
            assertThat(names(claim(instanceNo, 1))).as("round %s", round).containsExactly("a3");
        }
    }

    @Test
    void an_entity_with_a_large_backlog_hides_no_other() throws Exception {
        long busy = 500;
        for (int i = 0; i < busy; i++) {
            appended(AppendBuilder.to("d").event(route(assets(0))));
        }
        appended(AppendBuilder.to("e").event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        long instanceNo = registerAndEnqueue(
                InstanceSpec.of("many").inFlight(3), read(assets(0)).subList(9, (int) busy + 10));
        assertThat(names(claim(instanceNo, 1))).containsExactly("d1");
        assertThat(names(claim(instanceNo, 1))).containsExactly("e1");
    }

    @Test
    void only_one_of_two_attempts_at_an_item_owns_it() {
        long instanceNo = registerAndEnqueue(InstanceSpec.of("actor"));
        Claim late = claim(instanceNo, 1).get(0);
        claims.hold(List.of(late), BACK);
        Claim again = claim(instanceNo, 1).get(0);
        assertThat(again.attempt()).isEqualTo(2);
        assertThat(claims.hold(List.of(late, again), LONGER)).containsExactly(late);
        assertThat(claims.acknowledge(List.of(late, again))).containsExactly(late);
    }

    @Test
    void instances_are_found_by_number_despite_items_returned_to_earlier_ones() {
        List<Long> instanceNos = List.of("one", "two", "three").stream()
                .map(id -> registerAndEnqueue(InstanceSpec.of(id)))
                .toList();
        claims.hold(claim(instanceNos.get(0), 1), BACK);
        claims.hold(claim(instanceNos.get(1), 1), BACK);
        assertThat(claims.nonEmptyInstanceQueues(QUEUE, 0, 2))
                .extracting(InstanceQueue::no)
                .isEqualTo(instanceNos.subList(0, 2));
        assertThat(claims.nonEmptyInstanceQueues(QUEUE, instanceNos.get(1), 2))
                .extracting(InstanceQueue::no)
                .containsExactly(instanceNos.get(2));
    }

    /** Items claimed before ordering was enabled could form a circular wait with their predecessors. */
    @Test
    @Timeout(60)
    void an_instance_that_becomes_ordered_delivers_all_its_items() {
        InstanceSpec spec = InstanceSpec.of("busy").inFlight(2);
        long instanceNo = registerAndEnqueue(spec.policy(Policy.LIFO));
        List<Claim> last = claim(instanceNo, 1);
        assertThat(names(last)).containsExactly("c3");
        claims.hold(last, new Holding(false, Duration.ofMillis(300), false, 0, null));
        store.queues().register(QUEUE, List.of(new Registration(spec.policy(Policy.FIFO), null)));
        List<String> seen = new ArrayList<>();
        while (seen.size() < 9) {
            List<Claim> some = claim(instanceNo, 2);
            seen.addAll(names(some));
            claims.acknowledge(some);
        }
        assertThat(seen).doesNotHaveDuplicates();
    }
}
