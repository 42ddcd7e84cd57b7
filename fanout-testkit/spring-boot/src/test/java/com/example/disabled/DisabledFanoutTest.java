// SPDX-License-Identifier: Apache-2.0
package com.example.disabled;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import dev.fanout.testkit.spring.RecordingEventAppender;
import dev.fanout.testkit.spring.internal.RecordingAppenderAutoConfiguration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ActiveProfiles;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;

@SpringBootTest(classes = DisabledFanoutTest.Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE)
@ActiveProfiles("disabled")
@AutoConfigureFanout
@DirtiesContext
class DisabledFanoutTest {

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(RecordingAppenderAutoConfiguration.class)
    static class Application {
        @Bean(destroyMethod = "")
        DataSource dataSource(TestDatabase database) {
            return database.dataSource();
        }
    }

    @Test
    void a_test_that_needs_no_handler_passes(@Autowired RecordingEventAppender events) {
        events.assertNothingAppended();
    }

    @Test
    void waiting_fails_with_the_reason(@Autowired FanoutTester fanout) {
        assertThatThrownBy(fanout::awaitCaughtUp)
                .hasMessageContainingAll("fanout.enabled is false", "@TestPropertySource");
    }

    @Test
    void any_other_failure_gets_the_reason(TestInfo test) throws Exception {
        AssertionError timeout = new AssertionError("no mail arrived");

        new TestContextManager(DisabledFanoutTest.class)
                .afterTestMethod(this, test.getTestMethod().orElseThrow(), timeout);

        assertThat(timeout).hasStackTraceContaining("fanout.enabled is false");
    }

    @Nested
    @TestPropertySource(properties = "fanout.enabled=true")
    class WithTheRemedy {
        @Test
        void the_engine_runs(@Autowired FanoutTester fanout) {
            assertThat(fanout.awaitCaughtUp().waiting()).isZero();
        }
    }
}
