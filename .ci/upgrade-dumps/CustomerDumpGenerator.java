// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.CustomerApplication.change;
import static dev.fanout.postgres.tests.upgrade.CustomerApplication.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Repartition;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the dump that {@link CustomerUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>The child "archive" is paused. The customers c0 to c3 get version 1, in revision 1. The other children apply
 *       it, and the queue instance "gold" acknowledges it.
 *   <li>"directory" is renamed to "contacts", and the child "gold" is paused. All customers get version 2, in revision 2.
 *   <li>c0 is erased, and the stream goes from two partitions to three. The paused children stay on the old partitions.
 *   <li>c1 to c3 get version 3 in the new partitions, and version 4, which stays in the outbox.
 * </ol>
 */
final class CustomerDumpGenerator {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> ALL = List.of("c0", "c1", "c2", "c3");
    private static final List<String> REMAINING = ALL.subList(1, ALL.size());

    private CustomerDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(16)) {
            database.execute(CustomerApplication.CREATE_TABLE);
            try (Fanout<Connection> fanout = CustomerApplication.firstVersion(pool)) {
                deliverFirstRevision(database, fanout);
            }
            try (Fanout<Connection> fanout = CustomerApplication.secondVersion(pool)) {
                eraseAndRepartition(database, fanout);
            }
            try (Fanout<Connection> appender = CustomerApplication.secondVersion(pool)) {
                Appended last = changeAll(appender, REMAINING, "fullName");
                Dump.write(database, Path.of(args[0]), "customers", List.of("token=" + last.token()));
            }
        }
    }

    private static void deliverFirstRevision(TestDatabase database, Fanout<Connection> fanout) throws Exception {
        Queue mail = fanout.queue("mail");
        mail.register(InstanceSpec.of("gold").inFlight(100).filter(CustomerApplication.GOLD));
        fanout.children().pause("archive");
        fanout.start();
        changeAll(fanout, ALL, "name");

        List<Queue.Item> handled = new ArrayList<>();
        await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
            List<Queue.Item> items = mail.claim(100, TIMEOUT);
            mail.acknowledge(items);
            handled.addAll(items);
            assertThat(handled).hasSize(2);
            assertThat(database.column("select child || ' ' || count(*) from public.delivery group by child"))
                    .containsExactlyInAnyOrder("contacts 4", "gold 2");
        });
    }

    private static void eraseAndRepartition(TestDatabase database, Fanout<Connection> fanout) throws Exception {
        fanout.children().pause("gold");
        fanout.start();
        changeAll(fanout, ALL, "fullName");
        awaitContacts(database, ALL, 2);

        assertThat(fanout.erase(EntityRef.of("customer", "c0"))).isTrue();
        awaitContacts(database, List.of("c0"), 3);

        Repartition repartition = fanout.repartition("customers", 3);
        changeAll(fanout, REMAINING, "fullName");
        awaitContacts(database, REMAINING, 3);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(repartition.waitingFor()).containsExactlyInAnyOrder("archive", "gold"));
    }

    private static Appended changeAll(Fanout<Connection> fanout, List<String> ids, String nameField) throws Exception {
        List<Appended> results = new ArrayList<>();
        for (String id : ids) {
            results.add(change(fanout, id, nameField));
        }
        return results.get(results.size() - 1);
    }

    private static void awaitContacts(TestDatabase database, List<String> ids, int versions) {
        await().atMost(TIMEOUT)
                .until(() -> ids.stream()
                        .allMatch(id -> deliveries(database, "contacts", id).size() == versions));
    }
}
