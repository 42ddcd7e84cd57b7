// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OrderCheckerTest {

    /** After an outage, the first seed retries several entities in one transaction, and the second in one batch. */
    @ParameterizedTest
    @ValueSource(longs = {1030, 1086})
    void a_retry_may_pass_the_events_behind_another_retry_of_its_call(long seed) {
        Options drawn = Options.drawn(214);
        Options options = new Options(
                seed,
                drawn.nodes(),
                drawn.partitions(),
                drawn.lanes(),
                drawn.entities(),
                drawn.twoStreams(),
                drawn.children(),
                drawn.faults(),
                drawn.chaos(),
                drawn.pace(),
                drawn.lease(),
                drawn.slab(),
                drawn.wakeMode(),
                drawn.patient(),
                drawn.uses());

        assertThat(Simulation.of(options).run().published()).isPositive();
    }
}
