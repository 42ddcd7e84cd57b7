// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.consumer.RoundRobinInstanceSelector.ClaimMode;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoundRobinInstanceSelectorTest {

    private static final InstanceQueue A = line(1);
    private static final InstanceQueue B = line(2);
    private static final InstanceQueue C = line(3);

    private final RoundRobinInstanceSelector instanceSelector = new RoundRobinInstanceSelector(line -> true);

    @Test
    void a_line_that_was_only_empty_is_claimed_from_like_a_plain_one_once_more() {
        instanceSelector.found(List.of(A, B), true);
        instanceSelector.claimed(
                instanceSelector.next(ClaimMode.BULK, 10, Set.of(), line -> true), List.of(), false, ClaimMode.BULK);

        List<InstanceQueue> odd = instanceSelector.next(ClaimMode.BULK_RETRY, 10, Set.of(), line -> true);
        assertThat(odd).containsExactlyInAnyOrder(A, B);
        instanceSelector.claimed(odd, List.of(item(A)), false, ClaimMode.BULK_RETRY);

        assertThat(instanceSelector.next(ClaimMode.SINGLE, 10, Set.of(), line -> true))
                .as("what gave nothing")
                .containsExactly(B);
        instanceSelector.settled(A);
        assertThat(instanceSelector.next(ClaimMode.BULK, 10, Set.of(), line -> true))
                .containsExactly(A);
    }

    @Test
    void an_instance_that_a_scan_found_busy_is_claimed_in_bulk_once_it_is_settled() {
        instanceSelector.claimed(List.of(A, B), List.of(item(A), item(B)), true, ClaimMode.BULK);
        instanceSelector.found(List.of(A, B), true);

        instanceSelector.settled(A);

        assertThat(instanceSelector.next(ClaimMode.SINGLE, 10, Set.of(), line -> true))
                .containsExactly(B);
        assertThat(instanceSelector.next(ClaimMode.BULK, 10, Set.of(), line -> true))
                .containsExactly(A);
    }

    @Test
    void a_line_that_gives_nothing_is_looked_at_by_itself_however_much_others_give() {
        instanceSelector.found(List.of(A, B, C), true);
        instanceSelector.claimed(
                instanceSelector.next(ClaimMode.BULK, 10, Set.of(), line -> true), List.of(), false, ClaimMode.BULK);

        instanceSelector.claimed(
                instanceSelector.next(ClaimMode.BULK_RETRY, 1, Set.of(), line -> true),
                List.of(item(B)),
                true,
                ClaimMode.BULK_RETRY);
        instanceSelector.claimed(
                instanceSelector.next(ClaimMode.BULK_RETRY, 1, Set.of(), line -> true),
                List.of(item(C)),
                true,
                ClaimMode.BULK_RETRY);
        instanceSelector.claimed(
                instanceSelector.next(ClaimMode.BULK_RETRY, 1, Set.of(), line -> true),
                List.of(),
                false,
                ClaimMode.BULK_RETRY);

        assertThat(instanceSelector.next(ClaimMode.SINGLE, 1, Set.of(), line -> true))
                .containsExactly(A);
    }

    @Test
    void a_line_in_which_nothing_is_found_either_way_is_forgotten() {
        instanceSelector.found(List.of(A), true);
        for (ClaimMode claimMode : List.of(ClaimMode.BULK, ClaimMode.BULK_RETRY, ClaimMode.SINGLE)) {
            List<InstanceQueue> lines = instanceSelector.next(claimMode, 1, Set.of(), line -> true);
            assertThat(lines).containsExactly(A);
            instanceSelector.claimed(lines, List.of(), false, claimMode);
        }
        assertThat(Stream.of(ClaimMode.values())
                        .flatMap(claimMode -> instanceSelector.next(claimMode, 1, Set.of(), line -> true).stream()))
                .isEmpty();
    }

    private static InstanceQueue line(long no) {
        return new InstanceQueue(no, "default", "line-" + no);
    }

    private static Claim item(InstanceQueue line) {
        return new Claim(line.no(), 1, 1, 1, 1, 0);
    }
}
