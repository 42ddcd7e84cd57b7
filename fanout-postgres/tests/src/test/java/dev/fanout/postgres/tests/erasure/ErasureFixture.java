// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;

/** Runs engines on the stream "shop", which has one partition and carries customers and orders. */
abstract class ErasureFixture {

    static final Settings SETTINGS = BRISK.leaseLength(Duration.ofSeconds(60));

    final TestDatabase database;
    final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();

    ErasureFixture(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    FanoutBuilder<Connection> shop() {
        return Fanout.builder(PostgresStore.of(pool)).settings(SETTINGS).stream(
                "shop", s -> s.entities("customer", "order").partitions(1));
    }

    Fanout<Connection> open(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = open(builder);
        fanout.start();
        return fanout;
    }

    static EntityRef customer(String id) {
        return EntityRef.of("customer", id);
    }

    static EntityRef order(String id) {
        return EntityRef.of("order", id);
    }

    /** Appends {@code <entity type>.created}, with the region in the payload and in a header. */
    static void create(Fanout<Connection> fanout, EntityRef entity, String region) throws Exception {
        Append append = Append.to(entity)
                .eventJson(entity.type() + ".created", "{\"region\": \"" + region + "\"}")
                .header("region", region);
        fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    /** Waits until every attached child has passed every event. */
    void awaitIdle() {
        eventually(() -> assertThat(database.number("select (select count(*) from fanout.outbox)"
                        + " + (select count(*) from fanout.audit where pending <> 0)"))
                .isZero());
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(50)).untilAsserted(assertion);
    }
}
