// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class AttachmentCostTest {

    private final TestDatabase database;

    AttachmentCostTest(TestDatabase database) {
        this.database = database;
    }

    /** The planner scans the attachments while they are fewer than about 150. A scan at every size costs several times as much. */
    @Test
    void one_attachment_reads_as_many_buffers_among_300_children_as_among_30() throws Exception {
        long few = buffersOfFirstStart(30) / 30;

        assertThat(buffersOfFirstStart(300) / 300).isPositive().isLessThanOrEqualTo(few * 3 / 2);
    }

    private long buffersOfFirstStart(int children) throws Exception {
        database.execute("drop schema if exists fanout cascade");
        startAndAppend(0);
        long before = buffers();
        startAndAppend(children);
        return buffers() - before;
    }

    /** A gain is stored only if there are events. */
    private void startAndAppend(int children) throws Exception {
        try (HikariDataSource pool = database.pool(2)) {
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            for (int i = 0; i <= children / 3; i++) {
                String type = "type" + i;
                builder.stream(type, stream -> stream.entities(type));
            }
            for (int i = 0; i < children; i++) {
                String stream = "type" + i / 3;
                builder.child(
                        "child" + i,
                        child -> child.of(stream).filter(Filter.type("saved")).projection(event -> Outcome.applied()));
            }
            try (Fanout<Connection> node = builder.build()) {
                node.inTransaction(tx -> node.append(tx, Append.to("type0", "1").event("saved", null)));
            }
        }
    }

    /** Waits for the other sessions, which report their statistics when they end. */
    private long buffers() {
        await().atMost(Engines.PATIENCE).until(() -> database.backends().isEmpty());
        return database.number("select sum(heap_blks_hit + heap_blks_read + idx_blks_hit + idx_blks_read)::bigint"
                + " from pg_statio_user_tables where relname in ('attachment', 'stream')");
    }
}
