// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CauseChainTest {

    @Test
    void a_cycle_is_walked_once() {
        Exception inner = new Exception("inner");
        Exception outer = new Exception("outer", inner);
        inner.initCause(outer);

        assertThat(CauseChain.of(outer)).containsExactly(outer, inner);
    }

    @Test
    void a_long_chain_is_cut() {
        Exception failure = new Exception("root");
        for (int i = 0; i < 200; i++) {
            failure = new Exception("wrapper", failure);
        }

        assertThat(CauseChain.of(failure)).hasSize(100).startsWith(failure);
    }
}
