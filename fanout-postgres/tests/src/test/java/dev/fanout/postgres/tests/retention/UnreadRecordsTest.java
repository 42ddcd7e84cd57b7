// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Tests on PostgreSQL that unread events do not expire. */
@FanoutTest
@Tag("long")
@Tag("core")
class UnreadRecordsTest extends UnreadRecordsScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    UnreadRecordsTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(12);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }

    @Override
    Storage<Connection> connect() {
        return Storage.of(PostgresStore.of(pool));
    }

    @Override
    void age(Layout layout) {
        String streams = layout.streams().stream()
                .map(stream -> Integer.toString(stream.no()))
                .collect(Collectors.joining(", "));
        database.execute("update fanout.log set committed_at = committed_at - interval '" + EIGHT_DAYS.toHours()
                + " hours' where stream in (" + streams + ")");
    }
}
