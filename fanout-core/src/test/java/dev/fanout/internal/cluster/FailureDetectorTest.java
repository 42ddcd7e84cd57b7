// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Leases.Node;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FailureDetectorTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    private final FailureDetector failureDetector = new FailureDetector();

    @Test
    void a_node_lives_for_a_lease_from_when_its_counter_was_seen_to_move() {
        saw(0, node(1, 5));
        saw(9, node(1, 5));
        assertThat(failureDetector.isAlive(1, 9 * SECOND)).isTrue();
        assertThat(failureDetector.isAlive(1, 10 * SECOND)).isFalse();

        saw(11, node(1, 6));
        assertThat(failureDetector.isAlive(1, 20 * SECOND)).isTrue();
        assertThat(failureDetector.isAlive(1, 21 * SECOND)).isFalse();
    }

    @Test
    void each_node_is_judged_by_its_own_lease() {
        saw(0, node(1, 5), new Node(2, "patient", 5, Duration.ofSeconds(100), Set.of()));

        assertThat(failureDetector.isAlive(2, 99 * SECOND)).isTrue();
        assertThat(failureDetector.isAlive(2, 100 * SECOND)).isFalse();
        assertThat(failureDetector.longDead(600 * SECOND)).containsExactly(1L);
    }

    @Test
    void a_node_that_is_gone_or_was_never_seen_is_dead() {
        saw(0, node(1, 5));
        saw(1);

        assertThat(failureDetector.isAlive(1, SECOND)).isFalse();
        assertThat(failureDetector.isAlive(2, SECOND)).isFalse();
    }

    @Test
    void a_node_is_given_the_benefit_of_the_doubt_by_an_observer_that_has_just_come() {
        saw(100, node(1, 5));

        assertThat(failureDetector.isAlive(1, 100 * SECOND)).isTrue();
    }

    @Test
    void a_moment_before_the_counter_was_seen_to_move_shows_it_alive() {
        saw(100, node(1, 5));

        assertThat(failureDetector.isAlive(1, 80 * SECOND)).isTrue();
    }

    @Test
    void a_clock_that_is_negative_or_wraps_changes_nothing() {
        long start = Long.MAX_VALUE - SECOND;
        failureDetector.update(List.of(node(1, 5)), start);

        assertThat(failureDetector.isAlive(1, start + 9 * SECOND)).isTrue();
        assertThat(failureDetector.isAlive(1, start + 10 * SECOND)).isFalse();
    }

    @Test
    void only_a_node_dead_for_many_leases_is_long_dead() {
        saw(0, node(1, 5), node(2, 1));
        saw(50, node(1, 5), node(2, 2));

        assertThat(failureDetector.longDead(60 * SECOND)).isEmpty();
        assertThat(failureDetector.longDead(61 * SECOND)).containsExactly(1L);
    }

    @Test
    void the_verdict_of_another_node_holds_until_the_counter_moves() {
        FailureDetector other = new FailureDetector();
        other.update(List.of(node(1, 5)), 0);
        assertThat(other.verdicts(2, 9 * SECOND)).isEmpty();
        Node observer = new Node(2, "observer", 1, Duration.ofSeconds(10), other.verdicts(2, 10 * SECOND));

        saw(0, node(1, 5), observer);
        assertThat(failureDetector.isAlive(1, 0)).isFalse();
        saw(1, node(1, 6), observer);
        assertThat(failureDetector.isAlive(1, SECOND)).isTrue();
    }

    private void saw(long second, Node... nodes) {
        failureDetector.update(List.of(nodes), second * SECOND);
    }

    private static Node node(long no, long heartbeat) {
        return new Node(no, "node-" + no, heartbeat, Duration.ofSeconds(10), Set.of());
    }
}
