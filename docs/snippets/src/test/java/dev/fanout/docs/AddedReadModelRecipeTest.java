// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The snippet of the recipe that adds a read model. */
@FanoutTest
@Tag("long")
class AddedReadModelRecipeTest {

    private final TransactionalProjection<Connection> revenue = (event, tx) -> {
        String sql = event.entity().type().equals("customer")
                ? "insert into country values (?)"
                : "insert into revenue select name, ?::int from country";
        try (PreparedStatement insert = tx.prepareStatement(sql)) {
            insert.setString(1, event.payload().as(String.class));
            insert.executeUpdate();
        }
        return Outcome.applied();
    };

    @Test
    void one_deploy_fills_the_model(TestDatabase database) throws Exception {
        database.execute("create table country (name text); create table revenue (country text, cents int)");
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> old =
                        Fanout.builder(PostgresStore.of(pool)).stream("orders", s -> s.entities("order")).stream(
                                        "customers", s -> s.entities("customer"))
                                .build()) {
            old.inTransaction(tx -> old.append(tx, Append.to("customer", "1").event("customer.moved", "BR")));
            old.inTransaction(tx -> old.append(tx, Append.to("order", "1").event("order.placed", "100")));

            var builder = Fanout.builder(PostgresStore.of(pool));
            // snippet: added-read-model
            builder.stream("orders", s -> s.entities("order"));
            builder.stream("customers", s -> s.entities("customer"));

            builder.stream("sales", s -> s.including("orders", "customers"));
            builder.child(
                    "revenue", c -> c.of("sales").fromHistory().strictOrder().transactional(revenue));
            // end
            try (Fanout<Connection> fanout = builder.build()) {
                fanout.start();
                old.inTransaction(tx -> old.append(tx, Append.to("order", "2").event("order.placed", "20")));
                Drained.await(fanout, Duration.ofSeconds(60));
            }
        }
        assertThat(database.number("select sum(cents) from revenue where country = 'BR'"))
                .isEqualTo(120);
    }
}
