// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Store;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class KeptDeletionTest extends KeptDeletionScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    KeptDeletionTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @Override
    Store<Connection> store() {
        return PostgresStore.of(pool);
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }

    @Test
    @Tag("core")
    void a_deletion_from_sql_reaches_its_handler_and_no_personal_data_stays() throws Exception {
        deliverAddress(shop(this::closing));
        database.execute("""
                select fanout.emit('customer', '42', 'customer.closed', '{"customerId": 42}', deleted => true,
                                   headers => '{"user": "ada"}', idempotency_key => 'ada')""");
        Fanout<Connection> fanout = open(shop(this::closing));

        fanout.erase(ADA);
        start(fanout);

        assertThat(addresses).isEmpty();
        assertThat(unhandled(fanout)).isEmpty();
        assertThat(
                        database.column(
                                "select concat_ws(' ', type, payload, headers, key, span, size) from fanout.event order by version"))
                .containsExactly(
                        "customer.deleted null {\"fanout-erased\": \"true\"} 29",
                        "customer.closed {\"customerId\": 42} {\"fanout-erased\": \"kept\"} 43",
                        "customer.deleted null {\"fanout-erased\": \"true\"} 29");
    }
}
