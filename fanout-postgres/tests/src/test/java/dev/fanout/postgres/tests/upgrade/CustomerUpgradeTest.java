// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.CustomerApplication.deliveries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspector;
import dev.fanout.Queue;
import dev.fanout.Reads;
import dev.fanout.Rebuild;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V15 that the second release wrote. {@code CustomerDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class CustomerUpgradeTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> REMAINING = List.of("c1", "c2", "c3");

    private final TestDatabase database;
    private final String token;

    CustomerUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        token = Dump.load(database, "customers", Duration.ofHours(2)).getProperty("token");
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void the_erasure_the_partitions_the_former_name_and_the_revisions_are_kept() throws Exception {
        try (Fanout<Connection> fanout = CustomerApplication.firstVersion(database.pool(4))) {
            assertThat(fanout.children().list())
                    .as("a process that declares the former name attaches no second child")
                    .extracting(Children.Child::name)
                    .containsExactlyInAnyOrder("contacts", "archive", "gold", "mail");
            assertThat(fanout.inspect().topology().streams())
                    .extracting(Inspector.Stream::partitions)
                    .containsExactly(3);
            assertThat(fanout.history(EntityRef.of("customer", "c0")).events())
                    .hasSize(3)
                    .allMatch(Event::erased);
            assertThat(fanout.history(EntityRef.of("customer", "c1")).events())
                    .extracting(Event::revision)
                    .containsExactly(1, 2, 2, 2);
            assertThat(CustomerApplication.change(fanout, "c0", "name").last().version())
                    .isEqualTo(4);
        }
    }

    @Test
    void children_finish_the_old_partitions_receive_the_tombstone_and_can_be_rebuilt() throws Exception {
        assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(3);
        assertThat(deliveries(database, "gold", "c0")).containsExactly("1 r1 Name of c0");

        try (Fanout<Connection> fanout = CustomerApplication.secondVersion(database.pool(12))) {
            assertThat(readWithToken(fanout, Duration.ZERO)).isEqualTo("primary");
            assertThat(fanout.children().resume("archive")).isTrue();
            assertThat(fanout.children().resume("gold")).isTrue();
            fanout.start();
            assertThat(fanout.repartition("customers", 3).await(TIMEOUT)).isTrue();
            assertQueueDeliversOnce(fanout.queue("mail"));
            Drained.await(fanout, TIMEOUT);
            assertThat(readWithToken(fanout, TIMEOUT)).isEqualTo("derived");

            for (String id : REMAINING) {
                assertThat(deliveries(database, "archive", id)).isEqualTo(versions(id, 2));
                assertThat(deliveries(database, "contacts", id)).isEqualTo(versions(id, 1));
            }
            assertThat(deliveries(database, "gold", "c1")).isEqualTo(versions("c1", 1));
            assertThat(deliveries(database, "gold", "c2")).isEmpty();
            assertThat(deliveries(database, "gold", "c0")).endsWith("3 erased").noneMatch(row -> row.contains("r2"));
            assertThat(deliveries(database, "archive", "c0")).allMatch(row -> row.endsWith("erased"));

            fanout.rebuilds().start("contacts");
            assertThat(fanout.rebuilds()
                            .await("contacts", TIMEOUT, progress -> {})
                            .map(Rebuild::state))
                    .contains(Rebuild.State.DONE);
            for (String id : REMAINING) {
                assertThat(deliveries(database, "contacts", id)).isEqualTo(versions(id, 2));
            }
            assertThat(deliveries(database, "contacts", "c0")).allMatch(row -> row.endsWith("erased"));
        }
    }

    /** The instance acknowledged version 1 of c0 and c1 before the erasure. */
    private static void assertQueueDeliversOnce(Queue mail) {
        List<String> handled = new ArrayList<>();
        await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> {
            List<Queue.Item> items = mail.claim(100, TIMEOUT);
            for (Queue.Item item : items) {
                Event event = item.event();
                handled.add(event.entity().id() + " " + event.version() + " " + CustomerApplication.content(event));
            }
            mail.acknowledge(items);
            assertThat(handled)
                    .containsExactlyInAnyOrder(
                            "c0 2 erased",
                            "c0 3 erased",
                            "c1 2 r2 Name of c1",
                            "c1 3 r2 Name of c1",
                            "c1 4 r2 Name of c1");
        });
    }

    /** The token names version 4 of c3, which is in the outbox. An unreadable token always selects the primary. */
    private String readWithToken(Fanout<Connection> fanout, Duration wait) throws Exception {
        return Reads.of(fanout, "contacts", wait).fresh(token, () -> "derived", () -> "primary");
    }

    /** Lists versions 1 to 4. Version 1 has revision 1 where it was delivered before the upcaster existed. */
    private static List<String> versions(String id, int firstRevision) {
        return IntStream.rangeClosed(1, 4)
                .mapToObj(version -> version + " r" + (version == 1 ? firstRevision : 2) + " Name of " + id)
                .toList();
    }
}
