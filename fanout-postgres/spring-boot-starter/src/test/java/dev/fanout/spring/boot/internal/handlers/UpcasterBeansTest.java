// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

@FanoutTest
class UpcasterBeansTest {

    record Placed(long total, String currency) {}

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        final List<Placed> seen = new CopyOnWriteArrayList<>();

        @OnEvent("order.placed")
        void placed(Placed placed) {
            seen.add(placed);
        }
    }

    static class UpcasterBeans {

        @Bean
        Upcaster renameCreated() {
            return Upcaster.rename("order.created", 1, "order.placed", 1);
        }

        @Bean
        Upcaster addCurrency() {
            return Upcaster.ofMap("order.placed", 1, payload -> payload.put("currency", "EUR"));
        }
    }

    @Test
    void a_typed_handler_receives_old_events_through_upcaster_beans(TestDatabase database) {
        runner(database.pool(6), View.class, UpcasterBeans.class).run(context -> {
            assertThat(deliver(context, "order.created", Map.of("total", 5))).containsEntry("view", Applied.APPLIED);
            assertThat(deliver(context, "order.placed", new Placed(6, "USD"))).containsEntry("view", Applied.APPLIED);

            assertThat(context.getBean(View.class).seen).containsExactly(new Placed(5, "EUR"), new Placed(6, "USD"));
        });
    }
}
