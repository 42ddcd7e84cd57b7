// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.PaymentApplication;
import dev.fanout.spring.boot.upgrade.PaymentApplication.Paid;
import dev.fanout.spring.boot.upgrade.PaymentApplication.ReceiptRequested;
import dev.fanout.spring.boot.upgrade.PaymentApplication.ReportRequested;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.util.FileSystemUtils;

/**
 * Writes the dump that the starter's {@code PaymentUpgradeTest} opens. It uses test classes of two modules, so only {@code
 * .ci/write-upgrade-dump} compiles it.
 *
 * <ol>
 *   <li>Each handler receives one event.
 *   <li>Five processes are killed while "export" handles the report "stuck". The lease holds two crashes of that event, and
 *       the open note of the third. The last process stays registered, and owns the leases.
 *   <li>In the last process, "book" and "print" also hang on "stuck", while they commit later events. Those events have
 *       gates ahead of the cursors. The events of "print" have no id.
 *   <li>One more event for each handler stays in the outbox.
 * </ol>
 */
final class PaymentDumpGenerator {

    private static final int KILLS = 5;
    private static final String OTHER_DEATHS =
            "select sum(deaths) from fanout.lease where resource in ('child/book/0', 'child/print/0')";

    /** Delivers until it is killed. Its successor waits for its lease, which is therefore short. */
    static final class Node {

        private Node() {}

        public static void main(String[] arguments) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(arguments[0]);
            pool.setUsername(arguments[1]);
            pool.setPassword(arguments[2]);
            pool.setMaximumPoolSize(16);
            PaymentApplication.runner(pool, true)
                    .withPropertyValues("fanout.lease-length=3s", "fanout.heartbeat-interval=500ms")
                    .run(context -> System.in.transferTo(System.out));
        }
    }

    private PaymentDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        Path logs = Files.createTempDirectory("payments");
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase()) {
            database.execute("""
                    create table public.delivery (
                        no bigint generated always as identity, handler text, id text, number int)""");
            PaymentApplication.runner(database.pool(16), false).run(context -> {
                publish(context, new Paid("ann", 1), new ReceiptRequested("before"), new ReportRequested("daily", 1));
                Drained.await(context.getBean(Fanout.class), TIMEOUT);
                context.stop();

                publish(context, new ReportRequested("stuck", 1), new ReportRequested("stuck", 2));
                publish(context, new ReportRequested("daily", 2));
                for (int kill = 1; kill <= KILLS; kill++) {
                    try (Subprocess node = Subprocess.java(logs, database, Subprocess.classPath(), Node.class)) {
                        node.awaitOutput("export hangs");
                        // Otherwise these handlers would also run one event at a time.
                        await().atMost(TIMEOUT).until(() -> database.number(OTHER_DEATHS) == 0);
                        if (kill == KILLS) {
                            commitAheadOfTheCursors(context, database, node);
                        }
                    }
                }
                publish(context, new Paid("ann", 4), new ReceiptRequested("outbox"), new ReportRequested("daily", 3));
            });
            assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(3);
            Dump.write(database, Path.of(args[0]), "payments", List.of());
        } finally {
            FileSystemUtils.deleteRecursively(logs);
        }
    }

    private static void commitAheadOfTheCursors(ApplicationContext context, TestDatabase database, Subprocess node)
            throws IOException {
        publish(context, new Paid("stuck", 1), new ReceiptRequested("stuck"));
        node.awaitOutput("book hangs");
        node.awaitOutput("print hangs");
        publish(context, new Paid("ann", 2), new Paid("stuck", 2), new Paid("bob", 1), new Paid("ann", 3));
        publish(context, new ReceiptRequested("ahead"));
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(deliveries(database)).contains("book ann 1,2,3", "book bob 1", "print ahead 1"));
    }
}
