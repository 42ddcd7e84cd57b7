// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;

@Tag("long")
@SpringBootTest(
        classes = {IsolationTest.View.class, IsolationTest.Mail.class, IsolationTest.Application.class},
        properties = "fanout.streams.orders.entities=order")
@AutoConfigureFanout
@DirtiesContext
class IsolationTest {

    private static final List<String> DATABASES = new CopyOnWriteArrayList<>();

    @Autowired
    private Fanout<Connection> fanout;

    @Autowired
    private FanoutTester tester;

    @Autowired
    private TestDatabase database;

    @SpringBootConfiguration
    @ImportAutoConfiguration(DataSourceAutoConfiguration.class)
    static class Application {}

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        @OnEvent("placed")
        Outcome placed(String fault) {
            if (fault.equals("projection")) {
                throw new IllegalStateException("injected");
            }
            return fault.equals("park") ? Outcome.park("injected") : Outcome.applied();
        }
    }

    @FanoutConsumer(queue = "mail", stream = "orders", tenant = FanoutConsumer.ALL_TENANTS)
    static class Mail {
        @OnEvent("placed")
        void placed(String fault) {
            if (fault.equals("consumer")) {
                throw new IllegalStateException("injected");
            }
        }
    }

    /** Each invocation is a test of its own, and ends without waiting for its last event. */
    @ParameterizedTest
    @CsvSource({"none, true", "projection, false", "park, true", "consumer, true", "none, true"})
    void aFailingHandlerDoesNotAffectTheNextTest(String fault, boolean newDatabase) throws Exception {
        place("none");
        tester.awaitQueueEmpty("mail", Duration.ofSeconds(30));
        assertThat(fanout.queue("mail").depths("acme", 10)).allMatch(depth -> depth.items() == 0);
        assertThat(tester.awaitCaughtUp().children()).allMatch(child -> child.parked() == 0);
        assertThat(!DATABASES.contains(database.name())).isEqualTo(newDatabase);
        DATABASES.add(database.name());

        place(fault);
    }

    private void place(String fault) throws Exception {
        fanout.inTransaction(tx ->
                fanout.append(tx, Append.to(new EntityRef("acme", "order", "1")).event("placed", fault)));
    }
}
