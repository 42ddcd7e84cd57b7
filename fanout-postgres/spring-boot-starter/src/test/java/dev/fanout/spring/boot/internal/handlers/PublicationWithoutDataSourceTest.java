// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutDisabledAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.dao.InvalidDataAccessApiUsageException;

class PublicationWithoutDataSourceTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    FanoutAutoConfiguration.class,
                    FanoutAppenderAutoConfiguration.class,
                    FanoutDisabledAutoConfiguration.class));

    @Test
    void each_publication_throws_in_the_publishers_thread() {
        var multicaster = new SimpleApplicationEventMulticaster();
        multicaster.setTaskExecutor(Thread.ofVirtual()::start);

        runner.withBean("applicationEventMulticaster", SimpleApplicationEventMulticaster.class, () -> multicaster)
                .run(context -> {
                    for (int i = 0; i < 2; i++) {
                        assertThatThrownBy(() -> context.publishEvent(new Placed("1")))
                                .isInstanceOf(InvalidDataAccessApiUsageException.class)
                                .hasMessageContainingAll("$Placed", "no DataSource", "fanout.enabled=false");
                    }
                    assertThatNoException().isThrownBy(() -> context.publishEvent("another event"));
                });
    }

    @Test
    void a_publication_passes_if_fanout_is_disabled() {
        runner.withPropertyValues("fanout.enabled=false")
                .run(context -> assertThatNoException().isThrownBy(() -> context.publishEvent(new Placed("1"))));
    }
}
