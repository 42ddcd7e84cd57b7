// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import static dev.fanout.internal.store.NodeLiveness.State.CHECKING;
import static dev.fanout.internal.store.NodeLiveness.State.DEAD;
import static dev.fanout.internal.store.NodeLiveness.State.LIVE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Inspector.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeLivenessTest {

    private final NodeLiveness<NodeStatus> liveness =
            new NodeLiveness<>(NodeStatus::number, NodeStatus::heartbeat, NodeStatus::leaseLength);

    @Test
    void a_node_is_live_after_a_heartbeat_and_dead_after_a_lease_length_without_one() {
        assertThat(read(0, 7)).isEqualTo(CHECKING);
        assertThat(read(2, 8)).isEqualTo(LIVE);
        assertThat(read(9, 8)).isEqualTo(LIVE);
        assertThat(read(12, 8)).isEqualTo(DEAD);
        assertThat(read(14, 9)).isEqualTo(LIVE);
    }

    @Test
    void a_heartbeat_since_an_old_reading_does_not_show_that_the_node_still_runs() {
        read(0, 7);
        assertThat(read(3_600, 500)).isEqualTo(CHECKING);
        assertThat(read(3_610, 500)).isEqualTo(DEAD);
    }

    private NodeLiveness.State read(long second, long heartbeat) {
        long now = Duration.ofSeconds(second).toNanos();
        NodeStatus node =
                new NodeStatus(1, "a", OptionalInt.empty(), heartbeat, Duration.ofSeconds(10), Set.of(), Set.of());
        return liveness.observe(List.of(node), now, now).get(0).state();
    }
}
