// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A script that only appends, and whose data source returns the script's own connection to every thread. */
@FanoutTest
@Tag("long")
class SingleConnectionTest {

    private static final Set<String> AFFECTS_TRANSACTION =
            Set.of("setAutoCommit", "prepareStatement", "createStatement", "commit", "rollback");

    private final Thread script = Thread.currentThread();
    private final List<String> callsOfOtherThreads = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> committed = new CompletableFuture<>();

    /** Background work on the script's connection would commit a part of its next transaction. */
    @Test
    void scheduling_a_timer_leaves_the_connection_to_the_script(TestDatabase database) throws Exception {
        database.reset();
        build(database.dataSource()).close();
        try (Connection connection = database.connect()) {
            DataSource single = single(connection);
            try (Fanout<Connection> fanout = build(single)) {
                callsOfOtherThreads.clear(); // The script has waited for these.
                Connection tx = single.getConnection();
                tx.setAutoCommit(false);
                fanout.schedule(
                        tx, "key", Instant.EPOCH, Append.to("order", "1").eventJson("expired", "{}"));
                tx.commit();
                tx.setAutoCommit(true);
                committed.complete(true);
            }
        }

        assertThat(callsOfOtherThreads).isEmpty();
        assertThat(database.column("select key from fanout.timers")).containsExactly("key");
    }

    private static Fanout<Connection> build(DataSource source) {
        return Fanout.builder(PostgresStore.of(source)).stream("orders", s -> s.entities("order"))
                .build();
    }

    /** Delays other threads until the script is between two transactions, where its connection seems free. */
    private DataSource single(Connection connection) {
        Connection recording = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, args) -> {
                    if (!script.equals(Thread.currentThread()) && AFFECTS_TRANSACTION.contains(method.getName())) {
                        callsOfOtherThreads.add(method.getName());
                    }
                    return method.invoke(connection, args);
                });
        return new SingleConnectionDataSource(recording, true) {
            @Override
            public Connection getConnection() throws SQLException {
                if (!script.equals(Thread.currentThread()) && !connection.getAutoCommit()) {
                    committed.join();
                }
                return super.getConnection();
            }
        };
    }
}
