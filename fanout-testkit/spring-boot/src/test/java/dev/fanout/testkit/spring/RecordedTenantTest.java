// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutDisabledAutoConfiguration;
import dev.fanout.testkit.spring.internal.RecordingAppenderAutoConfiguration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class RecordedTenantTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id) {}

    static class Tenants implements DeliveryContext {
        private String current;

        @Override
        public Optional<String> currentTenant() {
            return Optional.ofNullable(current);
        }

        @Override
        public AutoCloseable open(String tenant) {
            current = tenant;
            return () -> current = null;
        }

        @Override
        public AutoCloseable openForReset() {
            return open("root");
        }
    }

    @Test
    void the_recorder_uses_the_current_tenant() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        RecordingAppenderAutoConfiguration.class, FanoutDisabledAutoConfiguration.class))
                .withPropertyValues("fanout.enabled=false")
                .withBean(Tenants.class)
                .run(context -> {
                    RecordingEventAppender events = context.getBean(RecordingEventAppender.class);
                    try (var _ = context.getBean(Tenants.class).open("acme")) {
                        context.publishEvent(new Placed(1));
                        events.schedule("kept", Instant.EPOCH, new Placed(1));
                        events.schedule("cancelled", Instant.EPOCH, new Placed(1));
                        assertThat(events.cancel("cancelled")).isTrue();
                    }

                    events.assertAppended(new EntityRef("acme", "order", "1"), "order.placed");
                    assertThat(events.timers("acme")).containsOnlyKeys("kept");
                    assertThatThrownBy(() -> context.publishEvent(new Placed(2)))
                            .hasMessageContaining("currentTenant() is empty");
                    assertThatThrownBy(() -> events.cancel("kept")).hasMessageContaining("currentTenant() is empty");
                });
    }
}
