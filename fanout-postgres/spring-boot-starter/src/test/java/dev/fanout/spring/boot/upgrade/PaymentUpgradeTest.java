// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.PaymentApplication.Paid;
import dev.fanout.spring.boot.upgrade.PaymentApplication.ReceiptRequested;
import dev.fanout.spring.boot.upgrade.PaymentApplication.ReportRequested;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V40 that release 0.7.0 wrote. {@code .ci/upgrade-dumps/PaymentDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
class PaymentUpgradeTest {

    /** Makes this an upgrade in place. After a restore, fanout revokes the leases, and so does not count an open note. */
    static final String ADOPT_DATABASE = """
            update fanout.incarnation
               set (system, timeline) = (select system, timeline from fanout.timeline()),
                   database_oid = default, database_name = default, table_oid = default, written_by = default""";

    private static final String GATES_AHEAD = """
            select a.child || ' ' || n.type
              from fanout.gate g
              join fanout.attachment a on a.no = g.attachment
              join fanout.entity n on n.no = g.entity_no
              join fanout.event e on e.entity_no = g.entity_no and e.version = g.version
              join fanout.log l on l.stream = a.stream and l.event_seq = e.seq
             where l.position > (select max(c.position) from fanout.cursor c where c.attachment = a.no)""";
    private static final String CRASH_NOTES =
            "select resource || ' ' || cardinality(crashed_in) from fanout.lease where calling is not null";
    private static final String STREAMS =
            "select concat_ws(' ', name, entity_types, history) from fanout.stream order by name";

    @Test
    void after_a_killed_node_each_event_applies_once_and_its_crash_note_parks_the_culprit(PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "payments");
            database.execute(ADOPT_DATABASE);
            assertThat(database.column(GATES_AHEAD)).containsOnly("book account", "print fanout-unordered");
            assertThat(database.column(CRASH_NOTES)).containsExactly("child/export/0 2");
            // The upgrade ends the default window.
            List<String> streams = database.column(STREAMS).stream()
                    .map(stream -> stream.replace(" 7d", " all"))
                    .toList();

            PaymentApplication.runner(database.pool(16), false).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                publish(context, new Paid("ann", 5), new ReceiptRequested("after"), new ReportRequested("daily", 4));

                // No handler fails here, so only the stored crashes can park the event.
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    assertThat(deliveries(database)).contains("export daily 1,2,3,4");
                    assertThat(fanout.children().parked("export"))
                            .singleElement()
                            .satisfies(parked -> assertThat(parked.cause()).contains("the process died", "stuck"));
                });
                assertThat(deliveries(database)).noneMatch(line -> line.startsWith("export stuck"));

                assertThat(fanout.children().requeue("export")).isEqualTo(1);
                await().atMost(TIMEOUT).until(() -> deliveries(database).contains("export stuck 1,2"));
                Drained.await(fanout, TIMEOUT);
            });

            assertThat(database.column(STREAMS)).isEqualTo(streams);
            assertThat(deliveries(database))
                    .containsExactlyInAnyOrder(
                            "book ann 1,2,3,4,5",
                            "book bob 1",
                            "book stuck 1,2",
                            "print before 1",
                            "print stuck 1",
                            "print ahead 1",
                            "print outbox 1",
                            "print after 1",
                            "export daily 1,2,3,4",
                            "export stuck 1,2");
        }
    }
}
