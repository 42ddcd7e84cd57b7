// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Collections;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How much waits in lines makes no difference to those who look for them. */
@FanoutTest
@Tag("long")
class DeepLinesTest {

    private static final int INSTANCES = 50;
    private static final int DEPTH = 100;

    @Test
    void a_search_that_goes_on_reads_nothing_of_the_lines_before(TestDatabase database) throws Exception {
        fill(database);
        database.execute("vacuum analyze");
        String search =
                new Statements(new SchemaName("fanout")).chain("jdbc/plan-by-index", "queue/find-nonempty-instances");
        try (Connection connection = database.connect();
                PreparedStatement page = connection.prepareStatement(search)) {
            connection.setAutoCommit(false);
            page.setString(1, "reviews");
            page.setLong(2, database.number("select max(no) - 1 from fanout.queue_instance"));
            page.setInt(3, INSTANCES);
            page.execute();

            assertThat(entriesRead(connection)).isBetween(1L, 10L);
        }
    }

    private static void fill(TestDatabase database) throws Exception {
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Engines.on(pool)
                        .child("reviews", child -> child.of(Engines.STREAM).queue())
                        .build()) {
            fanout.start();
            fanout.queue("reviews")
                    .register(IntStream.range(0, INSTANCES)
                            .mapToObj(i -> InstanceSpec.of("x" + i))
                            .toList());
            fanout.inTransaction(tx -> fanout.append(tx, Collections.nCopies(DEPTH, Engines.renamed("a"))));
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) from fanout.queue_item") == INSTANCES * DEPTH);
        }
    }

    private static long entriesRead(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "select pg_stat_get_xact_tuples_returned('fanout.queue_item_pkey'::regclass)")) {
            row.next();
            return row.getLong(1);
        }
    }
}
