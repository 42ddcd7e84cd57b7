// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.UnknownChildException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

@Tag("long")
@SpringBootTest(
        classes = {
            ParkedFailuresTest.View.class,
            ParkedFailuresTest.Charge.class,
            ParkedFailuresTest.Mails.class,
            ParkedFailuresTest.Application.class
        },
        properties = {
            "fanout.streams.orders.entities=order",
            "fanout.streams.payments.entities=payment",
            "fanout.retry-backoff=20ms"
        })
@AutoConfigureFanout
@DirtiesContext
class ParkedFailuresTest {

    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final List<String> DONE = new CopyOnWriteArrayList<>();
    private static volatile boolean fixed;

    @Autowired
    private Fanout<Connection> fanout;

    @Autowired
    private FanoutTester tester;

    @SpringBootConfiguration
    @ImportAutoConfiguration(DataSourceAutoConfiguration.class)
    static class Application {}

    @FanoutProjection(name = "view", stream = "orders", noRetryOn = UnsupportedOperationException.class)
    static class View {
        @OnEvent("placed")
        Outcome placed(String id) {
            return switch (fixed ? "" : id) {
                case "throws" -> throw new IllegalStateException("no such product");
                case "rejected" -> throw new UnsupportedOperationException("no such country");
                case "parks" -> Outcome.park("over the limit");
                default -> {
                    DONE.add(id);
                    yield Outcome.applied();
                }
            };
        }
    }

    @FanoutProjection(name = "charge", stream = "payments", maxAttempts = "3", fallback = "failed")
    static class Charge {
        @OnEvent("placed")
        void placed(String id) {
            throw new IllegalStateException("declined " + id);
        }

        void failed(String id, String cause) {
            if (id.equals("broken")) {
                throw new IllegalStateException("cannot cancel");
            }
            DONE.add(cause);
        }
    }

    @FanoutConsumer(queue = "mails", stream = "payments")
    static class Mails {
        @OnEvent("mail")
        void send(String id) {
            throw new IllegalStateException("no address " + id);
        }
    }

    @AfterEach
    void clean() {
        tester.reset(() -> {
            DONE.clear();
            fixed = false;
        });
    }

    @Test
    void a_parked_exception_fails_the_wait_but_not_drained_or_advancing_the_time() throws Exception {
        place("order", "throws", "fine");

        assertThat(Drained.await(fanout, PATIENCE).children()).anyMatch(child -> child.parked() == 1);
        tester.advanceTime(Duration.ofSeconds(1));

        assertWaitFails("handler 'view' has parked", "no such product", "awaitFailure(\"view\")");
    }

    @Test
    void an_exception_without_retries_fails_the_wait() throws Exception {
        place("order", "rejected");
        Drained.await(fanout, PATIENCE);

        assertWaitFails("no such country");
    }

    @Test
    void a_test_expects_a_failure_with_one_call() throws Exception {
        place("order", "throws", "fine");

        assertThat(tester.awaitFailure("view")).contains("no such product");

        assertThat(DONE).containsExactly("fine");
        Drained.await(fanout, PATIENCE);
        assertThat(tester.awaitCaughtUp().children()).anyMatch(child -> child.parked() == 1);
    }

    @Test
    void a_lone_failure_is_expected_before_it_is_parked() throws Exception {
        place("order", "throws");

        assertThat(tester.awaitFailure("view")).contains("no such product");
    }

    @Test
    void an_expected_failure_must_happen() throws Exception {
        place("order", "fine");

        assertThatThrownBy(() -> tester.awaitFailure("view", SHORT))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("handler 'view' has no failing or parked event");
        assertThatThrownBy(() -> tester.awaitFailure("veiw")).isInstanceOf(UnknownChildException.class);
    }

    @Test
    void a_reset_ends_the_expectation() throws Exception {
        place("order", "rejected");
        tester.awaitFailure("view");
        tester.reset();

        place("order", "rejected");
        Drained.await(fanout, PATIENCE);

        assertWaitFails("no such country");
    }

    @Test
    void a_deliberately_parked_event_counts_as_processed_until_it_is_requeued() throws Exception {
        place("order", "parks");
        assertThat(tester.awaitCaughtUp().children()).anyMatch(child -> child.parked() == 1);

        fixed = true;
        assertThat(fanout.children().requeue("view")).isOne();
        tester.awaitCaughtUp();

        assertThat(DONE).containsExactly("parks");
    }

    @Test
    void an_event_on_its_way_to_the_fallback_does_not_fail_the_wait() throws Exception {
        place("payment", "1");

        tester.awaitCaughtUp(Duration.ofSeconds(10));
        tester.advanceTime(Duration.ofMinutes(5));
        tester.awaitCaughtUp();

        assertThat(DONE).singleElement().asString().contains("declined 1");
    }

    @Test
    void a_failing_fallback_fails_the_wait() throws Exception {
        place("payment", "broken");
        tester.advanceTime(Duration.ofMinutes(1));

        assertWaitFails("handler 'charge' has parked", "cannot cancel");
    }

    @Test
    void the_failure_of_a_job_is_found_by_the_name_of_its_queue() throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("payment", "7").event("mail", "7")));

        assertThat(tester.awaitFailure("mails")).contains("no address 7");
    }

    private void assertWaitFails(String... texts) {
        assertThatThrownBy(() -> tester.awaitCaughtUp(SHORT))
                .isInstanceOf(AssertionError.class)
                .hasMessageContainingAll(texts);
    }

    private void place(String type, String... ids) throws Exception {
        for (String id : ids) {
            fanout.inTransaction(tx -> fanout.append(tx, Append.to(type, id).event("placed", id)));
        }
    }
}
