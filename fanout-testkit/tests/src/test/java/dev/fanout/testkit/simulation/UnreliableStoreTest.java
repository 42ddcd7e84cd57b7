// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StoreUnavailableException;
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
    void an_outage_reaches_the_timers() {
        node.connection().disconnectFor(Duration.ofMinutes(1));

        assertThatThrownBy(node.engineStore().timers()::poll).isInstanceOf(StoreUnavailableException.class);
    }
}
