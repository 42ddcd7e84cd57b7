// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A wait that times out names its likely cause. */
@FanoutTest
@Tag("long")
class WaitCausesTest {

    private static final Duration SHORT = Duration.ofMillis(300);
    private static final Projection HEALTHY = event -> Outcome.applied();

    @BeforeEach
    void reset(TestDatabase database) {
        database.reset();
    }

    @Test
    void waits_before_the_commit_log_one_line(TestDatabase database) throws Exception {
        DataSource pool = database.pool(6);
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = Engines.started(pool, HEALTHY);
                Connection tx = Engines.writer(pool)) {
            Appended appended = fanout.append(tx, Engines.renamed("1"));

            pollUntilLogged(fanout, appended, log);
            assertThat(fanout.awaitApplied(CHILD, appended, SHORT)).isEqualTo(Applied.TIMED_OUT);
            tx.commit();

            assertThat(fanout.awaitApplied(CHILD, appended, PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(warnings(log)).singleElement().asString().contains("child=search", "has not committed");
        }
    }

    @Test
    void waits_without_a_started_node_name_start(TestDatabase database) throws Exception {
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = builder(database.pool(4))
                        .child("mail", child -> child.of(STREAM).projection(HEALTHY))
                        .build()) {
            Appended appended = append(fanout);

            pollUntilLogged(fanout, appended, log);
            assertThat(fanout.awaitApplied(appended, SHORT).values()).containsOnly(Applied.TIMED_OUT);

            assertThat(warnings(log)).singleElement().asString().contains("no started node", "start()");
            assertNotDrained(fanout, "this engine is not started");
        }
    }

    @Test
    void a_wait_that_holds_the_only_connection_names_the_pool(TestDatabase database) throws Exception {
        DataSource pool = database.pool(1);
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = builder(pool).build();
                Connection tx = Engines.writer(pool)) {
            Appended appended = fanout.append(tx, Engines.renamed("1"));

            assertThat(fanout.awaitApplied(CHILD, appended, SHORT)).isEqualTo(Applied.TIMED_OUT);

            assertThat(log.ofAnyLevel()).containsOnlyOnce("the pool has no free connection");
            tx.rollback();
        }
    }

    @Test
    void a_failing_child_leads_the_message_of_drained(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = builder(database.pool(6))
                .settings(Engines.BRISK.attempts(1_000))
                .child(
                        "mail",
                        child -> child.of(STREAM).projection(event -> {
                            throw new IllegalStateException("mailbox is full");
                        }))
                .build()) {
            fanout.start();
            append(fanout);
            await().atMost(PATIENCE)
                    .until(() -> fanout.status().children().stream()
                            .anyMatch(child -> child.failure().isPresent()));

            assertNotDrained(fanout, "child 'mail' failed: java.lang.IllegalStateException: mailbox is full");
        }
    }

    @Test
    void a_delayed_or_paused_child_leads_the_message_of_drained_and_causes_no_warning(TestDatabase database)
            throws Exception {
        FanoutBuilder<Connection> builder = builder(database.pool(6))
                .child(
                        "survey",
                        child -> child.of(STREAM).delay(Duration.ofHours(1)).projection(HEALTHY));
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = builder.build()) {
            fanout.start();
            Appended appended = append(fanout);
            assertThat(fanout.awaitApplied(CHILD, appended, PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(fanout.awaitApplied("survey", appended, SHORT)).isEqualTo(Applied.TIMED_OUT);

            assertNotDrained(fanout, "child 'survey' has a delay of PT1H");
            fanout.children().pause("survey");
            assertNotDrained(fanout, "child 'survey' is paused");
            assertThat(warnings(log)).isEmpty();
        }
    }

    private static FanoutBuilder<Connection> builder(DataSource pool) {
        return Engines.on(pool).child(CHILD, child -> child.of(STREAM).projection(HEALTHY));
    }

    private static Appended append(Fanout<Connection> fanout) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("1")));
    }

    private static void pollUntilLogged(Fanout<Connection> fanout, Appended appended, Warnings log) {
        await().atMost(PATIENCE).until(() -> {
            assertThat(fanout.awaitApplied(CHILD, appended, Duration.ZERO)).isEqualTo(Applied.TIMED_OUT);
            return !warnings(log).isEmpty();
        });
    }

    private static List<String> warnings(Warnings log) {
        return log.lines().stream()
                .filter(line -> line.contains("awaitApplied"))
                .toList();
    }

    private static void assertNotDrained(Fanout<?> fanout, String cause) {
        assertThatThrownBy(() -> Drained.await(fanout, SHORT))
                .isInstanceOf(AssertionError.class)
                .hasMessageStartingWith(cause)
                .hasMessageContaining("not drained after " + SHORT + ": Status[");
    }
}
