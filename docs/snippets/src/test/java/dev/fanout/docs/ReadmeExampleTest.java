// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the README's example in plain Java. */
@FanoutTest
@Tag("long")
class ReadmeExampleTest {

    interface Mailer {
        void send(String email);
    }

    private final List<String> mails = new CopyOnWriteArrayList<>();
    private final Mailer mailer = mails::add;

    // snippet: readme-projection
    record Placed(String email) {}

    class Confirmations implements Projection {
        @Override
        public Outcome apply(Event event) {
            mailer.send(event.payload().as(Placed.class).email());
            return Outcome.applied();
        }
    }
    // end

    @Test
    void an_order_is_saved_and_confirmed(TestDatabase database) throws SQLException {
        database.execute("create table orders (id text primary key, email text)");
        DataSource dataSource = database.pool(4);

        // snippet: readme-append
        var store = PostgresStore.of(dataSource);
        var fanout = Fanout.builder(store).stream("orders", s -> s.entities("order"))
                .child("mail", c -> c.of("orders").projection(new Confirmations()))
                .build();
        fanout.start();

        try (Connection tx = dataSource.getConnection();
                var sql = tx.createStatement()) {
            tx.setAutoCommit(false);
            sql.execute("insert into orders values ('42', 'ada@example.com')");
            fanout.append(tx, Append.to("order", "42").event("order.placed", new Placed("ada@example.com")));
            tx.commit();
        }
        // end

        try (fanout) {
            Drained.await(fanout, Duration.ofSeconds(30));
        }
        assertThat(database.column("select id from orders")).containsExactly("42");
        assertThat(mails).containsExactly("ada@example.com");
    }
}
