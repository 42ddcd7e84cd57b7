// SPDX-License-Identifier: Apache-2.0
package com.example.brokers;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** What the recipes for JMS and SQS both promise. A subclass supplies the recipe and its broker. */
@FanoutTest
@Tag("long")
abstract class BrokerRecipe {

    private static final List<String> ORDERS = List.of("1", "2", "заказ " + "7".repeat(130));

    record Received(
            String eventId,
            String type,
            EntityRef entity,
            boolean deleted,
            String headers,
            String group,
            String body) {}

    /** Stands for the tutorial's application, whose event class gives the type {@code order.*} its entity type. */
    @AutoConfigurationPackage
    static class Tutorial {
        @FanoutEvent(type = "order.placed", entity = "order", id = "id")
        record Placed(String id) {}
    }

    /** Adds the recipe's bean and the broker's client. */
    abstract SpringApplicationBuilder withRecipe(SpringApplicationBuilder application);

    abstract void breakQueue() throws Exception;

    abstract void repairQueue() throws Exception;

    /** Calls the recipe's bean, as fanout does. */
    abstract void send(ApplicationContext application, Event event);

    /** Takes all messages from the queue. */
    abstract List<Received> receive() throws Exception;

    @BeforeEach
    void dropSchema(TestDatabase database) {
        database.execute("drop schema if exists fanout cascade");
    }

    @Test
    void a_message_has_the_tenant_the_entity_type_and_all_headers_but_the_local_ones(TestDatabase database)
            throws Exception {
        try (var application = start(database)) {
            String trace = "00-" + "1".repeat(32) + "-" + "2".repeat(16) + "-01";
            EntityRef order = new EntityRef("acme", "order", "1");
            Append placed = Append.to(order)
                    .event("order.placed", 1)
                    .header("traceparent", trace)
                    .header("x-locale", "é")
                    .header("mdc-user", "ada")
                    .header("Local-Role", "admin")
                    .header("local-auth-user", "ada");
            application
                    .getBean(TransactionTemplate.class)
                    .executeWithoutResult(transaction ->
                            application.getBean(EventAppender.class).append(placed));
            Drained.await(application.getBean(Fanout.class), PATIENCE);

            assertThat(receive()).singleElement().satisfies(message -> {
                assertThat(message.entity()).isEqualTo(order);
                assertThat(message.headers()).isEqualTo("{\"traceparent\":\"" + trace + "\",\"x-locale\":\"é\"}");
            });
        }
    }

    @Test
    void each_orders_events_arrive_in_order_after_an_outage_and_the_broker_drops_a_repeat(TestDatabase database)
            throws Exception {
        try (var application = start(database)) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            Event repeated = Events.of(EntityRef.of("order", "0"), 1, "order.placed", 0);
            send(application, repeated);
            send(application, repeated);
            assertThat(receive())
                    .map(Received::eventId)
                    .containsExactly(repeated.id().toString());

            breakQueue();
            application.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                EventAppender events = application.getBean(EventAppender.class);
                for (String order : ORDERS) {
                    events.append(Append.to("order", order).event("order.placed", 1));
                    events.append(Append.to("order", order).event("order.paid", "é"));
                    events.append(Append.to("order", order).deleted());
                }
            });
            await().atMost(PATIENCE)
                    .until(() -> fanout.status().children().stream()
                            .anyMatch(child -> child.failure().isPresent()));
            repairQueue();
            Drained.await(fanout, PATIENCE);

            List<Received> messages = receive();
            assertThat(messages)
                    .map(Received::eventId)
                    .containsExactlyInAnyOrderElementsOf(database.column("select id from fanout.event"));
            Map<String, List<Received>> groups = messages.stream().collect(Collectors.groupingBy(Received::group));
            assertThat(groups.keySet()).hasSameSizeAs(ORDERS);
            assertThat(groups.values()).map(group -> group.get(0).entity().id()).hasSameElementsAs(ORDERS);
            assertThat(groups.values())
                    .allSatisfy(group -> assertThat(group)
                            .map(message -> message.type() + " " + message.body() + " " + message.deleted())
                            .containsExactly(
                                    "order.placed 1 false", "order.paid \"é\" false", "order.deleted null true"));
        }
    }

    ConfigurableApplicationContext start(TestDatabase database) {
        return withRecipe(Applications.of(database, Tutorial.class)).run("--fanout.retry-backoff-cap=1s");
    }
}
