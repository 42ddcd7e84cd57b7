// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.postgresql.ds.PGSimpleDataSource;

/** The README's example, pasted into a main method. {@link SnippetsTest} keeps both texts equal. */
public final class ReadmeExample {

    interface Mailer {
        void send(String email);
    }

    private ReadmeExample() {}

    public static void main(String[] args) throws SQLException {
        Mailer mailer = email -> System.out.println("mail to " + email);
        var dataSource = new PGSimpleDataSource();
        dataSource.setUrl(args[0]);
        dataSource.setUser(args[1]);
        dataSource.setPassword(args[2]);

        // snippet: readme-projection
        record Placed(String email) {
            static final EventType<Placed> TYPE = EventType.of("order.placed", Placed.class);
        }

        class Confirmations implements Projection {
            @Override
            public Outcome apply(Event event) {
                if (Placed.TYPE.matches(event)) {
                    mailer.send(Placed.TYPE.decode(event).email());
                }
                return Outcome.applied();
            }
        }
        // end

        // snippet: readme-append
        var builder = Fanout.builder(PostgresStore.of(dataSource));
        builder.stream("orders", s -> s.entities("order"));
        builder.child("mail", c -> c.of("orders").projection(new Confirmations()));

        try (var fanout = builder.build();
                Connection tx = dataSource.getConnection();
                var sql = tx.createStatement()) {
            fanout.start();
            tx.setAutoCommit(false);
            sql.execute("insert into orders values ('42', 'ada@example.com')");
            var placed = fanout.append(tx, Append.to("order", "42").event(Placed.TYPE, new Placed("ada@example.com")));
            tx.commit();
            fanout.awaitApplied("mail", placed, Duration.ofSeconds(30)); // before main exits
        }
        // end
    }
}
