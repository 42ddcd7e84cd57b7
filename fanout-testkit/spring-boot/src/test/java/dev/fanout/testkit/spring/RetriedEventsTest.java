// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

/** Waits after an expected failure whose event is still retried. One partition puts the other entities behind that event. */
@Tag("long")
@SpringBootTest(
        classes = {RetriedEventsTest.Mails.class, RetriedEventsTest.Application.class},
        properties = {"fanout.streams.orders.entities=order", "fanout.streams.orders.partitions=1"})
@AutoConfigureFanout
@DirtiesContext
class RetriedEventsTest {

    private static final List<String> SENT = new CopyOnWriteArrayList<>();
    private static final Semaphore SLOW_MAIL = new Semaphore(0);

    @Autowired
    private Fanout<Connection> fanout;

    @Autowired
    private FanoutTester tester;

    @SpringBootConfiguration
    @ImportAutoConfiguration(DataSourceAutoConfiguration.class)
    static class Application {}

    @FanoutEvent(type = "retried.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Mails {
        @FanoutHandler("mails")
        void on(Placed order) throws InterruptedException {
            if (order.id().startsWith("bad")) {
                throw new IllegalStateException("no address");
            }
            if (order.id().equals("slow")) {
                SLOW_MAIL.acquire();
            }
            SENT.add(order.id());
        }
    }

    @AfterEach
    void clean() {
        tester.reset(SENT::clear);
    }

    @Test
    void the_wait_ends_if_the_last_event_fails() throws Exception {
        place("1", "bad");

        assertCaughtUpWithoutParking("1");
    }

    @Test
    void the_wait_ends_before_an_earlier_event_is_parked() throws Exception {
        place("bad", "2");

        assertCaughtUpWithoutParking("2");
    }

    @Test
    void the_wait_passes_several_failing_entities_their_later_events_and_other_types() throws Exception {
        place("bad", "bad", "bad too");
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "3").event("retried.viewed", "3")));

        assertCaughtUpWithoutParking();
    }

    @Test
    void the_wait_includes_the_other_entities_of_the_failing_handler() throws Exception {
        place("bad");
        tester.awaitFailure("mails");
        place("slow");

        try {
            assertThatThrownBy(() -> tester.awaitCaughtUp(Duration.ofMillis(500)))
                    .hasMessageContaining("'mails'")
                    .hasMessageNotContaining("awaitFailure");
        } finally {
            SLOW_MAIL.release();
        }

        assertCaughtUpWithoutParking("slow");
    }

    @Test
    void the_timeout_of_an_unexpected_failure_names_the_call_that_expects_it() throws Exception {
        place("bad");
        tester.awaitFailure("mails");
        tester.clearExpectedFailures();

        assertThatThrownBy(() -> tester.awaitCaughtUp(Duration.ofMillis(300)))
                .hasMessageContainingAll("no address", "awaitFailure(\"mails\")");
    }

    private void assertCaughtUpWithoutParking(String... sent) {
        assertThat(tester.awaitFailure("mails")).contains("no address");

        assertThat(tester.awaitCaughtUp().children()).allMatch(child -> child.parked() == 0);
        assertThat(SENT).containsExactly(sent);
    }

    private void place(String... ids) throws Exception {
        for (String id : ids) {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("order", id).event("retried.placed", new Placed(id))));
        }
    }
}
