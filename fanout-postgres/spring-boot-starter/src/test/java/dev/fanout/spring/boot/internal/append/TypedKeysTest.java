// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Calls;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;

/** Keys and timers that come from an event class. */
@FanoutTest
@Tag("long")
class TypedKeysTest {

    private final TestDatabase database;
    private final Replicas replicas;

    TypedKeysTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "order.paid", entity = "order", id = "order", key = "message", fallbackTransaction = true)
    record Paid(int order, String message) {}

    @FanoutEvent(type = "order.reminded", entity = "order", id = "order")
    record Reminded(int order) {}

    static class Handlers {
        @Autowired
        Calls calls;

        @FanoutConsumer("payments")
        void on(Paid paid) {
            calls.add(paid.message());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"immediate", "at-commit"})
    void a_repeated_publication_appends_nothing(String publish) {
        Replica shop = replicas.start(Handlers.class, "fanout.publish=" + publish);

        shop.publish(new Paid(1, "a"), new Paid(1, "a"));
        shop.publish(new Paid(1, "a"), new Paid(1, "b"));
        shop.context().publishEvent(new Paid(1, "b"));

        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(2);
        replicas.awaitCalls("a", "b");
    }

    @FanoutEvent(type = "mail.requested", key = "message")
    record WithoutId(String message) {}

    static class Mails {
        @FanoutConsumer("mails")
        void on(WithoutId mail) {}
    }

    @Test
    void a_key_without_an_id_refuses_the_start() {
        assertThat(catchThrowable(() -> replicas.start(Mails.class)))
                .hasStackTraceContaining("a key applies to one entity");
    }

    @Test
    void a_timer_needs_no_key_and_follows_the_fallback_transaction() {
        Replica shop = replicas.start(Handlers.class);
        EventAppender events = shop.context().getBean(EventAppender.class);

        String later = events.schedule(Instant.parse("2100-01-01T00:00:00Z"), new Paid(1, "later"));
        events.schedule(Instant.EPOCH, new Paid(2, "chosen"));
        events.schedule("own", Instant.EPOCH, new Paid(3, "own"));

        replicas.awaitCalls("chosen", "own");
        shop.commit(() -> assertThat(events.cancel(later)).isTrue());
        assertThat(catchThrowable(() -> events.schedule(Instant.EPOCH, new Reminded(1))))
                .hasMessageContaining("fallbackTransaction");
    }
}
