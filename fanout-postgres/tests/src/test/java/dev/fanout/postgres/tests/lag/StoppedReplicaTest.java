// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test sends the heartbeats itself, so that they add up to the number of the node that leaves. */
@Tag("long")
@FanoutTest
class StoppedReplicaTest {

    /** Shorter than the time between two readings. */
    private static final Duration LEASE = Duration.ofMillis(1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_child_is_stuck_only_once_the_remaining_nodes_send_no_heartbeat(boolean replaced, TestDatabase database) {
        database.reset();
        PostgresStore store = PostgresStore.of(database.pool(2));
        try (Fanout<Connection> observer = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("search", c -> c.of("assets").projection(event -> Outcome.applied()))
                .build()) {
            Leases leases = Storage.of(store).leases();
            long old = leases.join("old", LEASE, Set.of("search"));
            long young = leases.join("young", LEASE, Set.of("search"));
            beat(leases, young, 8);
            assertThat(state(observer)).isEqualTo(Status.State.OK);

            long before = sum(leases);
            leases.remove(young);
            if (replaced) {
                leases.join("next", LEASE, Set.of("search"));
            }
            beat(leases, old, before - sum(leases));

            assertThat(state(observer)).isEqualTo(Status.State.OK);
            await().until(() -> state(observer) == Status.State.STUCK);
        }
    }

    private static long sum(Leases leases) {
        return leases.survey().nodes().stream()
                .mapToLong(node -> node.no() + node.heartbeat())
                .sum();
    }

    private static void beat(Leases leases, long node, long times) {
        for (long i = 0; i < times; i++) {
            leases.beat(node);
        }
    }

    private static Status.State state(Fanout<?> observer) {
        return observer.status().children().get(0).lag().state();
    }
}
