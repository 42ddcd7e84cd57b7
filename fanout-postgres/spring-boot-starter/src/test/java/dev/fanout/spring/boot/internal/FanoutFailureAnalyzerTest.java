// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.StartRefusedException;
import org.junit.jupiter.api.Test;

/** Checks the wording of a refused start. */
class FanoutFailureAnalyzerTest {

    @Test
    void a_quoted_database_error_reads_as_plain_sentences() {
        var refused = new StartRefusedException(
                "fanout cannot read a stream: FATAL: starting up\\n  Detail: Not yet consistent.. Start again");

        assertThat(new FanoutFailureAnalyzer().analyze(refused).getDescription())
                .isEqualTo("fanout cannot read a stream: FATAL: starting up. Detail: Not yet consistent. Start again");
    }

    @Test
    void the_action_has_all_remedies_of_a_refusal() {
        var refused = new StartRefusedException("the table has rows. Nothing was changed. Rename it. Or empty it");

        assertThat(new FanoutFailureAnalyzer().analyze(refused).getAction()).isEqualTo("Rename it. Or empty it");
    }
}
