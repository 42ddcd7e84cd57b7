// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class UnusedStreamsTest {

    private static final List<Class<?>> HANDLERS = List.of(Greet.class, Confirm.class);

    @FanoutProjection(name = "view", stream = "projected")
    static class Readers {
        @OnEvent("note.added")
        void project() {}

        @FanoutSubscriber(stream = "subscribed", onGap = "clear")
        void follow(Event event) {}

        void clear() {}
    }

    private final TestDatabase database;
    private final Services services;

    UnusedStreamsTest(TestDatabase database) {
        this.database = database;
        services = new Services(database);
    }

    @AfterEach
    void stopServices() {
        services.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"fanout.append-only=false", "fanout.append-only=true"})
    void a_mistyped_stream_gets_advice_whose_remedy_keeps_the_history(String mode, CapturedOutput log) {
        Service mistyped = services.start("shop", HANDLERS, mode, "fanout.streams.orders.history=all");

        assertThat(log).contains("fanout.streams.orders have no effect", "write fanout.streams.order instead");
        eventually()
                .untilAsserted(() -> assertThat(mistyped.fanout().status().problems())
                        .filteredOn(mistyped.fanout().inspect()::isAdvice)
                        .extracting(Problem::summary)
                        .containsExactly("orders: unused stream"));
        assertThat(mistyped.fanout().status().isHealthy()).isTrue();

        services.stop(mistyped);
        services.start("shop", HANDLERS, mode, "fanout.streams.order.history=all");

        assertThat(log).doesNotContain("fanout.streams.order have no effect");
        assertThat(database.number("select count(*) from fanout.stream where name = 'order' and history = 'all'"))
                .isOne();
    }

    @Test
    void a_stream_that_is_read_or_that_another_service_fills_gets_no_warning(CapturedOutput log) throws Exception {
        Service other = services.start(
                "other", List.of(), "fanout.streams.routed.entities=note", "fanout.streams.named.history=all");
        Applications.append(
                other.context(),
                Append.to("note", "1").event("note.added", Map.of()).publish("named"));
        eventually().until(() -> other.fanout().status().isDrained());
        int before = log.length();

        services.start(
                "shop",
                List.of(Readers.class),
                "fanout.streams.routed.history=all",
                "fanout.streams.named.history=all",
                "fanout.streams.projected.history=all",
                "fanout.streams.subscribed.history=all");

        assertThat(log.getAll().substring(before)).doesNotContain("have no effect");
    }
}
