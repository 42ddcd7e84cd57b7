// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutScheduled;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Two applications on one database that use one name. */
@FanoutTest
@Tag("long")
class SharedNamesTest {

    private final TestDatabase database;
    private final Replicas replicas;

    SharedNamesTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private static final String SHOP = "spring.application.name=shop";
    private static final String BILLING = "spring.application.name=billing";

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Handler {
        @FanoutHandler("mail")
        void on(Placed event) {}
    }

    static class OtherHandler extends Handler {}

    static class Jobs {
        @FanoutConsumer("mail")
        void on(Placed event) {}
    }

    static class OtherJobs extends Jobs {}

    static class Nightly {
        @FanoutScheduled(name = "mail", cron = "0 0 3 * * *")
        void run() {}
    }

    static class OtherNightly extends Nightly {}

    static Stream<Arguments> classes() {
        return Stream.of(
                Arguments.of(Handler.class, OtherHandler.class),
                Arguments.of(Jobs.class, OtherJobs.class),
                Arguments.of(Nightly.class, OtherNightly.class));
    }

    @ParameterizedTest
    @MethodSource("classes")
    void a_second_service_is_refused_while_the_first_runs_and_is_otherwise_reported(Class<?> first, Class<?> second) {
        Replica shop = replicas.start(first, SHOP);
        eventually()
                .until(() -> database.number("select count(*) from fanout.node where children::text like '%#handler(%'")
                        == 1);
        assertThat(replicas.refusal(second, BILLING)).contains("'shop'", "mail'", "another name");
        replicas.start(second, BILLING, "fanout.append-only=true").close();

        shop.close();
        Replica billing = replicas.start(second, BILLING);
        replicas.start(first, SHOP);

        eventually()
                .untilAsserted(() -> assertThat(billing.problems("name_conflict"))
                        .singleElement()
                        .satisfies(problem -> assertThat(problem.cause()).contains("[billing, shop]", "named 'mail'")));
    }

    @ParameterizedTest
    @MethodSource("classes")
    void web_and_worker_applications_may_share_a_class_and_rename_it(Class<?> before, Class<?> after) {
        Replica web = replicas.start(before, "spring.application.name=web");
        Replica worker = replicas.start(before, "spring.application.name=worker");

        web.close();
        replicas.start(after, "spring.application.name=web");
        worker.close();
        Replica renamed = replicas.start(after, "spring.application.name=worker");

        eventually()
                .untilAsserted(
                        () -> assertThat(renamed.problems("name_conflict")).isEmpty());
    }

    @FanoutConsumer(queue = "mail")
    static class Helper {
        @OnEvent
        void on(Placed event) {}
    }

    @Test
    void another_service_may_consume_a_queue_that_it_does_not_declare() {
        replicas.start(Jobs.class, SHOP);

        assertThat(replicas.start(Helper.class, BILLING).problems("name_conflict"))
                .isEmpty();
    }

    static class FirstInstance {
        @FanoutConsumer(value = "mail", stream = "order", instance = "a")
        void on(Placed event) {}
    }

    static class SecondInstance {
        @FanoutConsumer(value = "mail", stream = "order", instance = "b")
        void on(Placed event) {}
    }

    @Test
    void services_may_declare_one_queue_with_instances_of_their_own() {
        String stream = "fanout.streams.order.entities=order";
        replicas.start(FirstInstance.class, SHOP, stream);

        assertThat(replicas.start(SecondInstance.class, BILLING, stream).problems("name_conflict"))
                .isEmpty();
    }
}
