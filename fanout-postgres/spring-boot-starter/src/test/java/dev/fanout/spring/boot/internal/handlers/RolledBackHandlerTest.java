// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A release adds a refund method. The team rolls back, and later deploys the fix or gives the method up. */
@FanoutTest
@Tag("long")
class RolledBackHandlerTest {

    private static final List<Object> HANDLED = new CopyOnWriteArrayList<>();
    private static final List<Refunded> REFUNDS =
            IntStream.range(0, 5).mapToObj(no -> new Refunded("o" + no)).toList();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.refunded", entity = "order", id = "id")
    record Refunded(String id) {}

    static class OldHandler {
        @FanoutHandler("payments")
        void on(Placed event) {
            HANDLED.add(event);
        }
    }

    static class NewHandler extends OldHandler {
        @FanoutHandler("payments")
        void on(Refunded event) {
            HANDLED.add(event);
        }
    }

    static class OldListHandler {
        @FanoutHandler("payments")
        void placed(List<Placed> events) {
            HANDLED.addAll(events);
        }
    }

    static class NewListHandler extends OldListHandler {
        @FanoutHandler("payments")
        void refunded(List<Refunded> events) {
            HANDLED.addAll(events);
        }
    }

    @FanoutConsumer(queue = "payments", stream = "order")
    static class OldConsumer {
        @OnEvent
        void on(Placed event) {
            HANDLED.add(event);
        }
    }

    @FanoutConsumer(queue = "payments", stream = "order")
    static class NewConsumer extends OldConsumer {
        @OnEvent
        void on(Refunded event) {
            HANDLED.add(event);
        }
    }

    private final Services services;

    RolledBackHandlerTest(TestDatabase database) {
        services = new Services(database);
        HANDLED.clear();
    }

    @AfterEach
    void stop() {
        services.close();
    }

    static Stream<Arguments> releases() {
        return Stream.of(
                Arguments.of(OldHandler.class, NewHandler.class),
                Arguments.of(OldListHandler.class, NewListHandler.class),
                Arguments.of(OldConsumer.class, NewConsumer.class));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void the_fix_pays_all_refunds(Class<?> before, Class<?> after) {
        services.stop(rollBack(before, after));

        Service fixed = start(after);

        eventually()
                .untilAsserted(() -> assertThat(HANDLED)
                        .filteredOn(Refunded.class::isInstance)
                        .containsExactlyInAnyOrderElementsOf(REFUNDS));
        eventually().untilAsserted(() -> assertThat(HANDLED).containsOnlyOnce(new Placed("o0")));
        eventually().untilAsserted(() -> assertThat(fixed.problems()).isEmpty());
    }

    @ParameterizedTest
    @MethodSource("releases")
    void resolving_drops_the_refunds_and_releases_the_events_behind_them(Class<?> before, Class<?> after) {
        Service old = rollBack(before, after);

        old.fanout().resolve("filter_rollout", "payments");

        eventually()
                .untilAsserted(
                        () -> assertThat(HANDLED).containsExactlyInAnyOrder(new Placed("o0"), new Placed("other")));
        eventually().untilAsserted(() -> assertThat(old.problems()).isEmpty());
    }

    private Service rollBack(Class<?> before, Class<?> after) {
        services.stop(start(before));
        services.stop(start(after));
        Service old = start(before);
        old.publish(REFUNDS);
        old.publish(List.of(new Placed("o0"), new Placed("other")));
        eventually().until(() -> HANDLED.contains(new Placed("other")));
        eventually()
                .untilAsserted(() -> assertThat(old.problems()).singleElement().satisfies(problem -> {
                    assertThat(problem.summary()).contains(" 5 ");
                    assertThat(problem)
                            .extracting(Problem::remedy)
                            .asString()
                            .contains("`fanout resolve filter_rollout payments`");
                }));
        return old;
    }

    private Service start(Class<?> release) {
        return services.start("shop", List.of(release), "fanout.streams.order.entities=order");
    }
}
