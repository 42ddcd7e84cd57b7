// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.postgres.rollup.Total;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.math.BigDecimal;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Keeps totals with a rollup in plain Java. */
@FanoutTest
class AggregatesTest {

    record Part(String warehouse, long pieces) {}

    private final TestDatabase database;

    AggregatesTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void pieces_are_summed_by_warehouse() throws Exception {
        DataSource dataSource = database.pool(5);
        Rollup stock = Rollup.named("stock", event -> {
            if (!event.type().equals("part.stored")) {
                return Contribution.unchanged();
            }
            Part part = event.payload().as(Part.class);
            return Contribution.to(part.warehouse(), part.pieces());
        });
        var store = PostgresStore.of(dataSource);
        Fanout<Connection> fanout = Fanout.builder(store).stream("parts", s -> s.entities("part"))
                .child("stock", c -> c.of("parts").transactional(stock).fromBeginning())
                .build();
        try (fanout;
                Connection connection = database.connect()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    List.of(
                            Append.to("part", "valve").event("part.stored", new Part("hamburg", 3)),
                            Append.to("part", "valve").event("part.ordered", new Part("hamburg", 100)),
                            Append.to("part", "pump").event("part.stored", new Part("bremen", 9)),
                            Append.to("part", "pump").event("part.stored", new Part("hamburg", 40)))));
            Drained.await(fanout, Duration.ofSeconds(30));
            Optional<Total> hamburg = stock.total(connection, "hamburg"); // empty if the group has no entities
            assertThat(hamburg)
                    .contains(new Total(2, BigDecimal.valueOf(43), BigDecimal.valueOf(3), BigDecimal.valueOf(40)));
            assertThat(database.column("select group_id from fanout.rollup_total where rollup = 'stock'"))
                    .containsExactly("hamburg");
        }
    }
}
