// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.ValueSearch;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/** The part {@code search} of the group {@code features}: {@link Fanout#findEntities} and one scan of the stored events. */
final class PersonSearch {

    private static final String PERSON = "ada@example.com";
    private static final int HITS = 10;
    private static final int EVENTS_PER_ENTITY = 5;
    private static final String TEXT = "x".repeat(150);
    private static final List<String> CONTENDERS = List.of("fanout", "hand");

    private PersonSearch() {}

    static void measure(Bench bench) throws SQLException {
        int large = bench.form().flat().get(1);
        for (int events : List.of(large / 10, large)) {
            measure(bench, events);
        }
    }

    private static void measure(Bench bench, int events) throws SQLException {
        try (TestDatabase database = bench.migratedDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database));
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "orders", stream -> stream.entities("order"))
                        .build();
                Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            IntStream.range(0, events)
                    .mapToObj(number -> event(number, events / EVENTS_PER_ENTITY))
                    .gather(Gatherers.windowFixed(1_000))
                    .forEach(appends -> fanout.append(connection, appends));
            connection.setAutoCommit(true);
            database.execute(Sql.named("vacuum-analyze"));
            Rounds.Measurement<String> search = name -> {
                long begun = System.nanoTime();
                int hits = name.equals("hand")
                        ? byHand(connection)
                        : fanout.findEntities(ValueSearch.of(PERSON)).size();
                if (hits != HITS) {
                    throw new IllegalStateException(name + " has found " + hits + " entities instead of " + HITS);
                }
                return (System.nanoTime() - begun) / 1e6;
            };
            // This round warms the JVM and the server's cache up.
            Rounds.alternate(1, CONTENDERS, search);
            FeaturesFigure.compare(bench, FeaturesFigure.prefix("search", events), "ms", CONTENDERS, search);
        }
    }

    private static Append event(int number, int entities) {
        String email = number < HITS ? PERSON : "customer" + number + "@example.com";
        return Append.to("order", Integer.toString(number % entities))
                .eventJson("order.changed", "{\"email\": \"" + email + "\", \"text\": \"" + TEXT + "\"}");
    }

    private static int byHand(Connection connection) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(Sql.named("features-find-person"))) {
            query.setString(1, PERSON);
            int hits = 0;
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    hits++;
                }
            }
            return hits;
        }
    }
}
