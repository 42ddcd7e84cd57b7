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
import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Writes the dump that {@link ClinicUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>Two patients are admitted, and one of them moves. Neither read model accepts the move.
 *   <li>"billing" applies version 1 of two invoices, and parks versions 2 to 4 of each. It rejects one in three
 *       attempts. The other fails transiently, so it waits for an automatic retry.
 *   <li>Two visits fail in one instance of "reminders", which is then marked as failing. The node stops before it
 *       reports that. A second version of one visit waits behind the first.
 *   <li>The second version declares its filters, but does not start. Both gains therefore stay open and unchecked.
 * </ol>
 */
final class ClinicDumpGenerator {

    private static final String FAILING = "select id from fanout.queue_instance where failing_since is not null";
    private static final String WITH_GAIN =
            "select child from fanout.attachment where declared -> 'gains' -> 0 -> 'checked' = '[]'";

    private ClinicDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(12)) {
            database.execute(ClinicApplication.CREATE_TABLE);
            try (ClinicApplication first = ClinicApplication.firstVersion(pool)) {
                HEALTHY.forEach(instance -> first.reminders.register(InstanceSpec.of(instance)));
                first.reminders.register(InstanceSpec.of(SMS));
                first.fanout.start();
                admitPatients(first, database);
                parkInvoices(first);
                failReminders(first, database);
                Drained.await(first.fanout, TIMEOUT);
            }
            assertThat(database.column(WITH_GAIN)).isEmpty();
            int attempts;
            try (ClinicApplication second = ClinicApplication.secondVersion(pool)) {
                assertThat(second.problems("rebuild_incomplete")).isEmpty();
                assertThat(second.problems("queue_instances_failing")).isEmpty();
                attempts = second.parked(INSURED).orElseThrow().attempts();
            }
            assertThat(database.column(WITH_GAIN)).containsExactlyInAnyOrder("archive", "register");
            assertThat(database.column(FAILING)).containsExactly(SMS);
            Dump.write(database, Path.of(args[0]), "clinic", List.of("insuredAttempts=" + attempts));
        }
    }

    private static void admitPatients(ClinicApplication clinic, TestDatabase database) throws Exception {
        clinic.append("patient", "a", "admitted");
        clinic.append("patient", "a", "moved");
        clinic.append("patient", "b", "admitted");
        await().atMost(TIMEOUT).until(() -> database.number("select count(*) from public.journal") == 4);
        Drained.await(clinic.fanout, TIMEOUT);
    }

    private static void parkInvoices(ClinicApplication clinic) throws Exception {
        List<EntityRef> invoices = List.of(REJECTED, INSURED);
        for (EntityRef invoice : invoices) {
            clinic.append("invoice", invoice.id(), "changed");
        }
        Drained.await(clinic.fanout, TIMEOUT);
        clinic.rejectsInvoice = true;
        clinic.insurerIsDown = true;
        for (int version = 2; version <= 4; version++) {
            for (EntityRef invoice : invoices) {
                clinic.append("invoice", invoice.id(), "changed");
            }
        }
        // The successes of another invoice show that the transient failure is no outage.
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(() -> {
            clinic.append("invoice", "other", "changed");
            return clinic.parked(INSURED).filter(one -> one.attempts() > 3).isPresent();
        });
        for (int attempt = 2; attempt <= 3; attempt++) {
            int expected = attempt;
            clinic.fanout.children().requeue("billing", REJECTED);
            await().atMost(TIMEOUT)
                    .until(() -> clinic.parked(REJECTED).orElseThrow().attempts() == expected);
        }
    }

    private static void failReminders(ClinicApplication clinic, TestDatabase database) throws Exception {
        clinic.smsIsDown = true;
        clinic.consume();
        clinic.append("visit", "a", "booked");
        clinic.append("visit", "b", "booked");
        clinic.append("visit", "a", "moved");
        await().atMost(TIMEOUT)
                .until(() -> database.number("select count(*) from public.journal where writer in ('"
                                + String.join("', '", HEALTHY) + "')")
                        == 3L * HEALTHY.size());
        await().atMost(TIMEOUT)
                .until(() -> clinic.reminders.failing(10).stream().anyMatch(status -> status.retrying() == 2));
        await().atMost(TIMEOUT).until(() -> !database.column(FAILING).isEmpty());
    }
}
