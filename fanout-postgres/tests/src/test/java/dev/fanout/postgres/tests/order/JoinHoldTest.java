// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Store;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class JoinHoldTest extends JoinHoldScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    JoinHoldTest(TestDatabase database) {
        database.reset();
        database.execute("drop table if exists written");
        database.execute("create table written (no serial, id varchar(2))");
        this.database = database;
        this.pool = database.pool(8);
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }

    @Test
    @Tag("core")
    void sales_wait_for_their_customer_until_its_column_is_widened() throws Exception {
        start(child -> child);
        send(DEFAULT, "customer", "s1", "s2");

        assertThat(awaitError("customer/customer version 1").cause()).contains("too long");
        assertThat(written()).isEmpty();

        database.execute("alter table written alter id type text");
        awaitWritten("customer", "s1", "s2");
    }

    @Test
    @Tag("core")
    void the_sales_of_a_tenant_wait_for_its_customer_while_another_tenant_continues() throws Exception {
        start(child -> child);
        send("acme", "customer", "s0", "s1", "s2", "s3", "s4", "s5", "s6", "s7", "s8", "s9");
        send("bolt", "sb");

        awaitWritten("sb");
        assertThat(awaitError("acme/customer/customer version 1").cause()).contains("too long");

        database.execute("alter table written alter id type text");
        awaitWritten("sb", "customer", "s0", "s1", "s2", "s3", "s4", "s5", "s6", "s7", "s8", "s9");
    }

    @Override
    Store<Connection> connect() {
        return PostgresStore.of(pool);
    }

    @Override
    void write(Connection tx, String id) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement("insert into written (id) values (?)")) {
            insert.setString(1, id);
            insert.execute();
        }
    }

    @Override
    void clear(Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute("delete from written");
        }
    }

    @Override
    List<String> written() {
        return database.text("select coalesce(string_agg(id, chr(10) order by no), '') from written")
                .lines()
                .toList();
    }
}
