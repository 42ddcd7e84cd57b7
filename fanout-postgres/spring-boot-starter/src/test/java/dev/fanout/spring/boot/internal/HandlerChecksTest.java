// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@FanoutTest
class HandlerChecksTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutHandlersAutoConfiguration.class))
            .withPropertyValues("fanout.streams.orders.entities=order");

    interface Line {}

    record Placed(List<Line> lines) {}

    @FanoutConsumer(queue = "mail", stream = "orders")
    static class Mail {
        @OnEvent("placed")
        void placed(Placed order) {}
    }

    record Service(EventAppender events) {}

    @Test
    void aPayloadTypeThatCannotBeDecodedFailsTheStart(TestDatabase database) {
        runner.withBean(DataSource.class, database::dataSource)
                .withBean(Mail.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContainingAll("method placed", "$Line", "Use a concrete class"));
    }

    @Test
    void aMissingAppenderIsExplained() {
        runner.withPropertyValues("fanout.enabled=false")
                .withBean(Service.class)
                .run(context -> assertThat(new FanoutFailureAnalyzer().analyze(context.getStartupFailure()))
                        .satisfies(analysis ->
                                assertThat(analysis.getAction()).contains("@AutoConfigureRecordingAppender")));
    }
}
