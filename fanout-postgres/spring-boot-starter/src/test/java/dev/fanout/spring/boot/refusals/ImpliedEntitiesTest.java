// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.refusals;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Event classes with an id, but without an entity type. */
@FanoutTest
@Tag("long")
class ImpliedEntitiesTest {

    private final TestDatabase database;
    private final Replicas replicas;

    ImpliedEntitiesTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "order.placed", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.paid", id = "id")
    record Paid(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record PaidOrder(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order.paid", id = "id")
    record KeptPaid(String id) {}

    @FanoutEvent(type = "order.placed", entity = "order.placed", id = "id")
    record KeptPlaced(String id) {}

    @FanoutEvent(type = "invoice.paid", id = "id")
    record Settled(String id) {}

    static class Status {
        @FanoutHandler("status")
        void on(Placed event) {}

        @FanoutHandler("status")
        void on(Paid event) {}
    }

    static class Jobs {
        @FanoutConsumer("jobs")
        void on(Placed event) {}

        @FanoutConsumer("jobs")
        void on(PaidOrder event) {}
    }

    @FanoutProjection(name = "view")
    static class View {
        @OnEvent
        void on(Placed event) {}

        @OnEvent
        void on(Paid event) {}
    }

    static class Right {
        @FanoutHandler("kept")
        void on(KeptPlaced event) {}

        @FanoutHandler("kept")
        void on(KeptPaid event) {}

        @FanoutHandler("unrelated")
        void on(Placed event) {}

        @FanoutHandler("unrelated")
        void on(Settled event) {}

        @FanoutHandler("separate")
        void on(Paid event) {}
    }

    @ParameterizedTest
    @ValueSource(classes = {Status.class, Jobs.class, View.class})
    void a_reader_of_two_types_of_one_entity_is_refused_before_anything_is_stored(Class<?> reader) {
        assertThat(replicas.refusal(reader)).contains("entity = \"order\"", "entity = \"order.p");

        replicas.start();
        assertThat(database.column("select child from fanout.attachment")).isEmpty();
    }

    @Test
    void named_entities_unrelated_types_and_separate_handlers_start() {
        assertThat(replicas.start(Right.class).fanout().children().list()).hasSize(3);
    }
}
