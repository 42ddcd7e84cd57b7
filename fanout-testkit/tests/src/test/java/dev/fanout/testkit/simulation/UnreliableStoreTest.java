// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.BoundedUnparking;
import dev.fanout.internal.store.DeclaredDelays;
import dev.fanout.internal.store.ErasureEvidence;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.HistoryPolicies;
import dev.fanout.internal.store.InstanceProbes;
import dev.fanout.internal.store.LogHeads;
import dev.fanout.internal.store.LogProbes;
import dev.fanout.internal.store.OrderedBatches;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.ParkedSelections;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.ScheduledRetries;
import dev.fanout.internal.store.SharedPolls;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class UnreliableStoreTest {

    private final Node node = new Node(
            new SimulationContext(Options.drawn(0)),
            "node",
            Duration.ofSeconds(4),
            List.of(),
            UnaryOperator.identity());

    @Test
    void a_simulated_engine_has_the_extensions_of_its_store() {
        assertThat(List.<Class<?>>of(
                        AuditRecords.class,
                        BoundedUnparking.class,
                        DeclaredDelays.class,
                        ErasureEvidence.class,
                        FilterHistories.class,
                        HistoryPolicies.class,
                        InstanceProbes.class,
                        LogHeads.class,
                        LogProbes.class,
                        OrderedBatches.class,
                        OrderedHistory.class,
                        ParkedSelections.class,
                        RateLimitRecords.class,
                        ScheduledRetries.class,
                        SharedPolls.class,
                        Timers.class))
                .allMatch(type -> node.engineStore().extension(type).isPresent());
    }

    @Test
    void an_outage_reaches_the_extensions() {
        node.connection().disconnectFor(Duration.ofMinutes(1));

        assertThatThrownBy(Timers.of(node.engineStore()).orElseThrow()::poll)
                .isInstanceOf(StoreUnavailableException.class);
    }
}
