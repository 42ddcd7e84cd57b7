// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spi.Store;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ChangedReadModelTest extends ChangedReadModelScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    ChangedReadModelTest(TestDatabase database) {
        database.execute("drop schema if exists fanout cascade");
        this.database = database;
        this.pool = database.pool(12);
    }

    @Override
    Store<Connection> connect() {
        return PostgresStore.of(pool);
    }

    @Test
    void the_check_reaches_the_end_of_a_history_of_several_batches() throws Exception {
        deploy(ORDERS, placed);
        append("order.placed:1");
        stop();
        int events = 110_000;
        database.execute("""
                insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                select e.entity_no, n + 1, gen_random_uuid(), e.size, false,
                       case when n = %d then 'order.cancelled' else 'order.noted' end, e.streams, e.payload
                  from fanout.event e, generate_series(1, %d) n order by n""".formatted(events, events));

        build(shop(ORDERS), cancelled).start();

        assertThat(reports(cancelled)).singleElement().asString().contains("[order.cancelled]");
    }

    @AfterEach
    void closePool() {
        stop();
        pool.close();
    }
}
