// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.Upcaster;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from schema V15. {@code CustomerDumpGenerator} runs it on the released
 * jars and {@link CustomerUpgradeTest} on the current code, so it may use only the released API.
 *
 * <p>Its second version renames the child "directory" to "contacts", and the payload field "name" to "fullName".
 */
final class CustomerApplication {

    static final String CREATE_TABLE = """
            create table public.delivery (
                no bigint generated always as identity, child text, customer text, version bigint, content text)""";

    static final Filter GOLD = Filter.type("customer.*").where("payload.tier").equalTo("gold");

    private CustomerApplication() {}

    static Fanout<Connection> firstVersion(DataSource pool) {
        return builder(pool)
                .child("directory", c -> c.of("customers").transactional(new DeliveryTable("contacts")))
                .build();
    }

    static Fanout<Connection> secondVersion(DataSource pool) {
        return builder(pool)
                .upcaster(Upcaster.ofMap(
                        "customer.changed", 1, customer -> customer.put("fullName", customer.remove("name"))))
                .child(
                        "contacts",
                        c -> c.renamedFrom("directory").of("customers").transactional(new DeliveryTable("contacts")))
                .build();
    }

    /** Appends the next version of a customer. The customers c0 and c1 have the tier "gold". */
    static Appended change(Fanout<Connection> fanout, String id, String nameField) throws Exception {
        Map<String, String> payload =
                Map.of(nameField, "Name of " + id, "tier", id.equals("c0") || id.equals("c1") ? "gold" : "basic");
        return fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("customer", id).event("customer.changed", payload)));
    }

    /** Lists what a child has received of a customer, in delivery order. A repeated delivery appears twice. */
    static List<String> deliveries(TestDatabase database, String child, String customer) {
        return database.column(
                "select version || ' ' || content from public.delivery where child = ? and customer = ? order by no",
                child,
                customer);
    }

    /** Returns "erased", or the revision followed by the name from that revision's field. */
    static String content(Event event) {
        if (event.erased()) {
            return "erased";
        }
        Map<?, ?> payload = event.payload().as(Map.class);
        return "r" + event.revision() + " " + payload.get(event.revision() == 1 ? "name" : "fullName");
    }

    private static FanoutBuilder<Connection> builder(DataSource pool) {
        Settings settings = Settings.defaults()
                .pollInterval(Duration.ofMillis(100))
                .reconcileInterval(Duration.ofMillis(200))
                .heartbeatInterval(Duration.ofMillis(500));
        return Fanout.builder(PostgresStore.of(pool)).settings(settings).nodeName("crm").stream(
                        "customers", s -> s.entities("customer").partitions(2))
                .child("archive", c -> c.of("customers").transactional(new DeliveryTable("archive")))
                .child("gold", c -> c.of("customers").filter(GOLD).transactional(new DeliveryTable("gold")))
                .child("mail", c -> c.of("customers").queue());
    }

    private record DeliveryTable(String child) implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            try (PreparedStatement insert = tx.prepareStatement(
                    "insert into public.delivery (child, customer, version, content) values (?, ?, ?, ?)")) {
                insert.setString(1, child);
                insert.setString(2, event.entity().id());
                insert.setLong(3, event.version());
                insert.setString(4, content(event));
                insert.executeUpdate();
            }
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            try (PreparedStatement delete = tx.prepareStatement("delete from public.delivery where child = ?")) {
                delete.setString(1, child);
                delete.executeUpdate();
            }
        }
    }
}
