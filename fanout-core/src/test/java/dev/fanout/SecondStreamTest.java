// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class SecondStreamTest {

    private final ChildSpec<Object> orders = ChildSpec.named("report").of("orders");

    @Test
    void a_second_stream_is_refused_also_after_other_options() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> orders.of("customers"))
                .withMessageContainingAll("report", "orders", "customers", "including(..)");
        assertThatIllegalArgumentException().isThrownBy(() -> orders.queue().of("customers"));
    }

    @Test
    void the_same_stream_may_be_named_again() {
        assertThat(orders.of("orders").stream()).isEqualTo("orders");
    }
}
