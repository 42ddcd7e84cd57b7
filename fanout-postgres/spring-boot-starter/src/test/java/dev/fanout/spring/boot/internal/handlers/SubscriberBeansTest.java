// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Outcome;
import dev.fanout.Subscriber.Gap;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;

@FanoutTest
@Tag("long")
class SubscriberBeansTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Typed {
        final List<String> calls = new CopyOnWriteArrayList<>();

        @FanoutSubscriber(stream = "${my.stream}", tenant = "default", onGap = "missed")
        void placed(Placed order) {
            calls.add(order.id());
        }

        void missed(Gap gap) {
            calls.add(gap.name());
            if (calls.size() == 1) {
                throw new IllegalStateException("cannot reload yet");
            }
        }
    }

    static class NoGapMethod {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void evict() {}
    }

    static class WrongStream {
        @FanoutSubscriber(stream = "unknown", onGap = "clear")
        void evict() {}

        void clear() {}
    }

    static class ReturnsOutcome {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        Outcome evict() {
            return Outcome.applied();
        }

        void clear() {}
    }

    @Test
    void methodsReceiveEventsErasuresAndAGapAtEachStart(TestDatabase database) {
        database.reset();
        OrderCache cache = new OrderCache();
        EntityRef order = EntityRef.of("order", "1");
        cache.entries.put(order, "loaded before the subscription");
        try (HikariDataSource pool = database.pool(6)) {
            Applications.runner(pool, Typed.class)
                    .withBean(OrderCache.class, () -> cache)
                    .withPropertyValues("my.stream=orders")
                    .run(context -> {
                        List<String> calls = context.getBean(Typed.class).calls;
                        assertThat(cache.entries).isEmpty();
                        await().atMost(TIMEOUT).until(() -> calls.size() == 2);

                        cache.entries.put(order, "old");
                        append(
                                context,
                                Append.to(new EntityRef("acme", "order", "2")).event("order.placed", new Placed("2")));
                        append(context, Append.to(order).event("order.paid", 1).event("order.placed", new Placed("1")));
                        await().atMost(TIMEOUT).until(() -> cache.entries.isEmpty() && calls.size() == 3);
                        engine(context).erase(order);
                        await().atMost(TIMEOUT).until(() -> calls.size() == 4);

                        context.stop();
                        context.start();
                        assertThat(calls).containsExactly("LATE_START", "LATE_START", "1", "ERASURE", "LATE_START");
                    });
        }
    }

    @Test
    void aMistakeRefusesTheStart(TestDatabase database) {
        database.reset();
        try (HikariDataSource pool = database.pool(6)) {
            Map.of(
                            NoGapMethod.class, "onGap must name exactly one method",
                            WrongStream.class, "there is no stream 'unknown'",
                            ReturnsOutcome.class, "return void")
                    .forEach((bean, message) -> Applications.runner(pool, bean)
                            .run(context -> assertThat(context)
                                    .getFailure()
                                    .hasStackTraceContaining("method evict()")
                                    .hasStackTraceContaining(message)));
        }
    }

    @Test
    void theGapMethodGetsAReflectionHint() throws Exception {
        RuntimeHints hints = new RuntimeHints();
        new HandlerHints()
                .registerReflectionHints(hints.reflection(), Typed.class.getDeclaredMethod("placed", Placed.class));
        assertThat(RuntimeHintsPredicates.reflection().onMethodInvocation(Typed.class, "missed"))
                .accepts(hints);
    }
}
