// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers the replies that need a cluster, a plugin or a failing authorization backend. */
class ClosureTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            OUTAGE          | 320 | CONNECTION_FORCED - shutdown
            OUTAGE          | 403 | ACCESS_REFUSED - write access to topic 'a' refused, backend b returned an error: c
            UNEXPLAINED     | 403 | ACCESS_REFUSED - write access to topic 'a-long-key...
            OUTAGE          | 406 | PRECONDITION_FAILED - Cannot route message through exchange 'sizes'
            INVALID_MESSAGE | 406 | PRECONDITION_FAILED - invalid message: unacceptable_type_in_header
            UNEXPLAINED     | 406 | PRECONDITION_FAILED - refused by a plugin
            OUTAGE          | 506 | RESOURCE_ERROR - Stream coordinator unavailable for queue 'a'
            """)
    void the_code_and_the_text_decide_whether_a_message_is_at_fault(Closure.Kind kind, int code, String text) {
        assertThat(Closure.kindOf(code, text)).isEqualTo(kind);
    }
}
