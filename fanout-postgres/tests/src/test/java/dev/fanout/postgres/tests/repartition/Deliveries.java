// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.repartition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.awaitility.Awaitility;

/** A projection that inserts one row per delivery and never deduplicates, and the assertions on those rows. */
record Deliveries(String child) implements TransactionalProjection<Connection> {

    static final String TABLE = """
            create table delivery (no bigint generated always as identity, child text not null,
                                   tenant text not null, id text not null, version bigint not null)""";

    /** The items of all queue instances, with the columns of the table. The instance id stands for the child. */
    private static final String ITEMS = """
            (select i.no, q.id as child, n.tenant, n.id, i.version
               from fanout.queue_item i
               join fanout.queue_instance q on q.no = i.instance
               join fanout.entity n on n.no = i.entity_no)""";

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        try (PreparedStatement insert =
                tx.prepareStatement("insert into delivery (child, tenant, id, version) values (?, ?, ?, ?)")) {
            insert.setString(1, child);
            insert.setString(2, event.entity().tenant());
            insert.setString(3, event.entity().id());
            insert.setLong(4, event.version());
            insert.executeUpdate();
        }
        return Outcome.applied();
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        try (PreparedStatement delete = tx.prepareStatement("delete from delivery where child = ?")) {
            delete.setString(1, child);
            delete.executeUpdate();
        }
    }

    /** Returns a projection that commits each row by itself, as an external store would. */
    Projection external(DataSource dataSource) {
        return event -> {
            try (Connection connection = dataSource.getConnection()) {
                return apply(event, connection);
            }
        };
    }

    static long count(TestDatabase database, String child) {
        return database.number("select count(*) from delivery where child = ?", child);
    }

    /** Waits until a child has every event, and asserts that it got each once and in version order. */
    static void assertExactlyOnceInOrder(TestDatabase database, String child) {
        assertInOrder(database, "delivery", child, "<>");
    }

    /** As {@link #assertExactlyOnceInOrder}, for the items of a queue instance. */
    static void assertQueuedOnceInOrder(TestDatabase database, String instance) {
        assertInOrder(database, ITEMS, instance, "<>");
    }

    /** Allows repeats, but no event before its predecessor. */
    static void assertAtLeastOnceInOrder(TestDatabase database, String child) {
        assertInOrder(database, "delivery", child, ">");
    }

    /** Compares each row's version with the successor of the entity's highest version so far. */
    private static void assertInOrder(TestDatabase database, String rows, String child, String violation) {
        long events = database.number("select count(*) from fanout.event");
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(database.number(
                                "select count(distinct (tenant, id, version)) from " + rows + " d where child = ?",
                                child))
                        .as("events of %s", child)
                        .isEqualTo(events));
        assertThat(database.column("""
                        select id || ': ' || version || ' after ' || highest
                          from (select id, version,
                                       coalesce(max(version) over (partition by tenant, id order by no
                                                rows between unbounded preceding and 1 preceding), 0) as highest
                                  from %s d where child = ?) o
                         where version %s highest + 1""".formatted(rows, violation), child))
                .as("repeated or reordered events of %s", child)
                .isEmpty();
    }

    static void assertAuditBalances(TestDatabase database) {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(
                                database.column("select distinct concat_ws(' ', balanced, pending, lost, parked)"
                                        + " from fanout.audit"))
                        .containsExactly("t 0 0 0"));
    }
}
