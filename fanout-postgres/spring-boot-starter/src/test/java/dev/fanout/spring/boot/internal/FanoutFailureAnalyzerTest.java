// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.memory.MemoryStore;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Checks the wording of a refused start. */
class FanoutFailureAnalyzerTest {

    @Test
    void a_quoted_database_error_reads_as_plain_sentences() {
        var refused = new StartRefusedException(
                "cannot read a stream: FATAL: starting up\\n  Detail: Not yet consistent.. Start again");

        assertThat(new FanoutFailureAnalyzer().analyze(refused).getDescription())
                .isEqualTo(
                        "fanout cannot start: cannot read a stream: FATAL: starting up. Detail: Not yet consistent. Start again");
    }

    @Test
    void the_action_has_all_remedies_of_a_refusal() {
        var refused = StartRefusedException.of("the table has rows", "rename it. Or empty it");

        assertThat(new FanoutFailureAnalyzer().analyze(refused).getAction()).isEqualTo("Rename it. Or empty it");
    }

    @Test
    void a_refusal_without_a_remedy_does_not_offer_its_last_clause_as_one() {
        var refused = new StartRefusedException("stream 'a' is not declared; declared streams: [b]");

        assertThat(new FanoutFailureAnalyzer().analyze(refused).getAction()).startsWith("Correct the configuration");
    }

    static class Stray {
        @OnEvent("order.placed")
        void on() {}
    }

    @Test
    void the_action_for_a_stray_method_is_to_annotate_its_class() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FanoutHandlersAutoConfiguration.class))
                .withBean(
                        Fanout.class, () -> Fanout.builder(MemoryStore.create()).build())
                .withBean(Stray.class)
                .run(context -> assertThat(new FanoutFailureAnalyzer()
                                .analyze(context.getStartupFailure())
                                .getAction())
                        .startsWith("Add @FanoutProjection or @FanoutConsumer to the class")
                        .doesNotContain("@OnReset"));
    }
}
