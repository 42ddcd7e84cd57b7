// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-Billing
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.ChildSpec;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

class Billing {
    record Moved(String country) {}

    record Issued(String customer, int cents) {}

    static final EventType<Moved> MOVED = EventType.of("customer.moved", Moved.class);
    static final EventType<Issued> ISSUED = EventType.of("invoice.issued", Issued.class);

    static Fanout<Connection> start(DataSource pool) throws SQLException {
        try (var connection = pool.getConnection()) {
            execute(connection, "create table if not exists residence (customer text primary key, country text)");
            execute(connection, "create table if not exists sale (invoice text primary key, cents int, country text)");
        }
        var store = PostgresStore.of(pool);
        var fanout = Fanout.builder(store).stream("billing", s -> s.entities("customer", "invoice"))
                .child("sales", Billing::sales)
                .build();
        fanout.start();
        return fanout;
    }

    static ChildSpec<Connection> sales(ChildSpec<Connection> child) {
        return child.of("billing")
                .strictOrder()
                .on(MOVED, (moved, event, tx) -> {
                    var sql = "insert into residence values (?, ?) on conflict (customer) do update set country = ?";
                    execute(tx, sql, event.entity().id(), moved.country(), moved.country());
                })
                .on(ISSUED, (issued, event, tx) -> {
                    var sql = """
                            insert into sale values (?, ?, (select country from residence where customer = ?))
                            on conflict do nothing
                            """;
                    execute(tx, sql, event.entity().id(), issued.cents(), issued.customer());
                })
                .on(EventType.deletionOf("invoice"), (none, event, tx) -> {
                    var sql = "delete from sale where invoice = ?";
                    execute(tx, sql, event.entity().id());
                })
                .onReset(tx -> execute(tx, "delete from sale; delete from residence"));
    }

    static Appended appendExamples(Fanout<Connection> fanout) throws Exception {
        return fanout.inTransaction(tx -> {
            // Write your own tables through tx too.
            fanout.append(tx, Append.to("customer", "ada").event(MOVED, new Moved("Brazil")));
            fanout.append(tx, Append.to("invoice", "1").event(ISSUED, new Issued("ada", 500)));
            fanout.append(tx, Append.to("customer", "ada").event(MOVED, new Moved("Portugal")));
            fanout.append(tx, Append.to("invoice", "2").event(ISSUED, new Issued("ada", 700)));
            return fanout.append(tx, Append.to("invoice", "2").deleted());
        });
    }

    static void execute(Connection connection, String sql, Object... values) throws SQLException {
        try (var statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.execute();
        }
    }
}
// end
