// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.StreamSpec.Partitioner;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamSpecTest {

    @Test
    void every_option_keeps_the_included_streams() {
        Duration day = Duration.ofDays(1);
        StreamSpec spec = StreamSpec.named("sales")
                .including("orders")
                .entities("refund")
                .partitions(2)
                .partitioner(Partitioner.TENANT)
                .lane(1)
                .retention(day)
                .history(HistoryPolicy.all())
                .including("customers");

        assertThat(spec)
                .isEqualTo(new StreamSpec(
                        "sales",
                        Set.of("refund"),
                        2,
                        Partitioner.TENANT,
                        1,
                        day,
                        HistoryPolicy.all(),
                        Set.of("orders", "customers")));
    }

    @Test
    void the_constructor_checks_the_names_of_included_streams() {
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> new StreamSpec("sales", Set.of(), 1, Partitioner.ENTITY, 0, null, null, Set.of("a b")))
                .withMessageContaining("a b");
    }
}
