// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.ClinicApplication.HEALTHY;
import static dev.fanout.postgres.tests.upgrade.ClinicApplication.INSURED;
import static dev.fanout.postgres.tests.upgrade.ClinicApplication.REJECTED;
import static dev.fanout.postgres.tests.upgrade.ClinicApplication.SMS;
import static dev.fanout.postgres.tests.upgrade.ClinicApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens a dump of schema V51 that release 0.11.0 wrote. {@code ClinicDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class ClinicUpgradeTest {

    private static final String INSTANCES_FAILING = "queue_instances_failing";
    private static final String INCOMPLETE = "rebuild_incomplete";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_failing_instance_the_gains_and_the_parked_entities_continue(boolean restored, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Properties dump = Dump.load(database, "clinic", Duration.ofHours(1));
            if (!restored) {
                database.execute(SupportUpgradeTest.ADOPT_DATABASE);
            }

            try (ClinicApplication clinic = ClinicApplication.secondVersion(database.pool(12))) {
                assertParked(clinic, REJECTED, "unknown tariff", 3, 3);
                assertParked(
                        clinic,
                        INSURED,
                        "the insurer is down",
                        Integer.parseInt(dump.getProperty("insuredAttempts")),
                        3);
                assertThat(clinic.reminders.failing(10)).singleElement().satisfies(status -> {
                    assertThat(status.instance()).isEqualTo(SMS);
                    assertThat(status.retrying()).isEqualTo(2);
                    assertThat(status.lastFailure()).contains("the SMS gateway is down");
                });

                clinic.rejectsInvoice = true;
                clinic.smsIsDown = true;
                clinic.fanout.start();
                clinic.consume();

                assertRequeuesContinueTheCountAndKeepTheOrder(clinic, database);
                assertOnlyTheGainOfPassedEventsNeedsARebuild(clinic, database);
                assertTheInstanceIsReportedUntilItRecovers(clinic, database);

                // Nothing has requeued this entity, so only its automatic retry can deliver it.
                awaitVersions(database, INSURED, "1", "2", "3", "4");
                await().atMost(TIMEOUT)
                        .until(() -> clinic.fanout.children().parked("billing").isEmpty());
                assertThat(clinic.problems(INCOMPLETE)).isEmpty();
            }
        }
    }

    @Test
    void the_parked_entities_reach_a_fallback(PostgresServer server) throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        ChildSpec<Connection> billing = ChildSpec.<Connection>named("billing")
                .of("invoices")
                .maxAttempts(3)
                .retrySchedule(Duration.ofMillis(10))
                .transactional((event, tx) -> {
                    calls.add(event.entity().id() + " " + event.version());
                    if (event.version() == 2) {
                        throw new IllegalStateException("still failing");
                    }
                    insert(tx, "billing", event);
                    return Outcome.applied();
                })
                .fallback((event, cause, tx) -> insert(tx, cause, event));
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "clinic", Duration.ofHours(1));
            database.execute(SupportUpgradeTest.ADOPT_DATABASE);
            try (HikariDataSource pool = database.pool(8);
                    Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                    "invoices", s -> s.entities("invoice").partitions(1))
                            .child("billing", any -> billing)
                            .build()) {
                fanout.start();

                awaitVersions(database, INSURED, "1", "3", "4");
                // Release 0.11 has given this entity up, so it needs a requeue.
                assertThat(fanout.children().requeue("billing", REJECTED)).isTrue();
                awaitVersions(database, REJECTED, "1", "3", "4");

                await().atMost(TIMEOUT)
                        .until(() -> fanout.children().parked("billing").isEmpty());
                assertThat(events(database, "java.lang.IllegalStateException: still failing"))
                        .containsExactly("insured 2", "rejected 2");
                // Release 0.11 has stored no count per event, so its failures count as one.
                // A rejection has used up all attempts, and the requeue allows one call.
                assertThat(calls)
                        .filteredOn(call -> call.endsWith(" 2"))
                        .containsExactly("insured 2", "insured 2", "rejected 2");
            }
        }
    }

    private static void insert(Connection tx, String writer, Event event) throws SQLException {
        try (PreparedStatement insert =
                tx.prepareStatement("insert into public.journal (writer, id, version) values (?, ?, ?)")) {
            insert.setString(1, writer);
            insert.setString(2, event.entity().id());
            insert.setLong(3, event.version());
            insert.executeUpdate();
        }
    }

    private static void assertRequeuesContinueTheCountAndKeepTheOrder(ClinicApplication clinic, TestDatabase database)
            throws Exception {
        clinic.append("invoice", REJECTED.id(), "changed");
        await().atMost(TIMEOUT).untilAsserted(() -> assertParked(clinic, REJECTED, "unknown tariff", 3, 4));

        assertThat(clinic.fanout.children().requeue("billing", REJECTED)).isTrue();
        await().atMost(TIMEOUT).untilAsserted(() -> assertParked(clinic, REJECTED, "unknown tariff", 4, 4));
        awaitVersions(database, REJECTED, "1");

        clinic.rejectsInvoice = false;
        assertThat(clinic.fanout.children().requeue("billing", REJECTED)).isTrue();
        awaitVersions(database, REJECTED, "1", "2", "3", "4", "5");
    }

    private static void assertOnlyTheGainOfPassedEventsNeedsARebuild(ClinicApplication clinic, TestDatabase database)
            throws Exception {
        await().atMost(TIMEOUT).until(() -> !clinic.problems(INCOMPLETE).isEmpty());
        clinic.append("patient", "b", "moved");
        clinic.append("patient", "b", "discharged");
        Drained.await(clinic.fanout, TIMEOUT);
        assertThat(clinic.problems(INCOMPLETE)).singleElement().satisfies(warning -> {
            assertThat(warning.subject()).isEqualTo("register");
            assertThat(warning.cause()).contains("patient.moved");
        });
        assertThat(events(database, "register")).containsExactly("a 1", "b 1", "b 2");
        assertThat(events(database, "archive")).containsExactly("a 1", "b 1", "b 3");

        clinic.fanout.rebuilds().start("register");
        assertThat(clinic.fanout.rebuilds().await("register", TIMEOUT, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        assertThat(events(database, "register")).containsExactly("a 1", "a 2", "b 1", "b 2");
        await().atMost(TIMEOUT).until(() -> clinic.problems(INCOMPLETE).isEmpty());
    }

    private static void assertTheInstanceIsReportedUntilItRecovers(ClinicApplication clinic, TestDatabase database)
            throws Exception {
        // Only retries have failed since the upgrade, and those mark no instance. The warning needs the dump's mark.
        await().atMost(TIMEOUT).until(() -> !clinic.problems(INSTANCES_FAILING).isEmpty());
        assertThat(clinic.problems(INSTANCES_FAILING)).singleElement().satisfies(warning -> {
            assertThat(warning.subject()).isEqualTo("reminders");
            assertThat(warning.cause()).contains("fails for " + SMS, "the SMS gateway is down");
        });
        assertThat(events(database, SMS)).isEmpty();

        clinic.smsIsDown = false;
        clinic.append("visit", "b", "moved");
        clinic.reminders.retryNow(SMS);
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(events(database, SMS)).containsExactly("a 1", "a 2", "b 1", "b 2");
            assertThat(HEALTHY)
                    .allSatisfy(instance ->
                            assertThat(events(database, instance)).containsExactly("a 1", "a 2", "b 1", "b 2"));
            assertThat(clinic.reminders.failing(10)).isEmpty();
            assertThat(clinic.problems(INSTANCES_FAILING)).isEmpty();
        });
    }

    private static void assertParked(
            ClinicApplication clinic, EntityRef invoice, String cause, int attempts, long waiting) {
        ParkedEntity parked = clinic.parked(invoice).orElseThrow();
        assertThat(parked.version()).isEqualTo(2);
        assertThat(parked.cause()).contains(cause);
        assertThat(parked.attempts()).isEqualTo(attempts);
        assertThat(parked.waiting()).isEqualTo(waiting);
    }

    private static void awaitVersions(TestDatabase database, EntityRef invoice, String... versions) {
        String query = "select version from public.journal where writer = 'billing' and id = '" + invoice.id()
                + "' order by no";
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(database.column(query)).containsExactly(versions));
    }

    /** Returns a writer's events by entity, and those of an entity in the order of the calls. */
    private static List<String> events(TestDatabase database, String writer) {
        return database.column(
                "select id || ' ' || version from public.journal where writer = '" + writer + "' order by id, no");
    }
}
