// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.internal.AuditRecords;
import dev.fanout.spi.internal.BoundedUnparking;
import dev.fanout.spi.internal.DeclaredDelays;
import dev.fanout.spi.internal.ErasureEvidence;
import dev.fanout.spi.internal.FilterHistories;
import dev.fanout.spi.internal.HistoryPolicies;
import dev.fanout.spi.internal.InstanceProbes;
import dev.fanout.spi.internal.LogHeads;
import dev.fanout.spi.internal.LogProbes;
import dev.fanout.spi.internal.OrderedBatches;
import dev.fanout.spi.internal.OrderedHistory;
import dev.fanout.spi.internal.ParkedSelections;
import dev.fanout.spi.internal.RateLimitRecords;
import dev.fanout.spi.internal.ScheduledRetries;
import dev.fanout.spi.internal.SharedPolls;
import dev.fanout.spi.internal.Timers;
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
