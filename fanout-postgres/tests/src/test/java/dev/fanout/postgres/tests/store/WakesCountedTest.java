// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.notify.PostgresNotifications;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A whole engine with the poll set to one hour, and appends from another process's engine: what is delivered was woken, and
 * each notification is counted. One at rest, none under load (one on every commit capped the database).
 */
@FanoutTest
@Tag("long")
class WakesCountedTest {

    private static final Settings NO_POLL = Engines.BRISK.pollInterval(Duration.ofHours(1));

    private final TestDatabase database;
    private final Heard heard = new Heard();
    private PostgresNotifications counter;
    private Fanout<Connection> engine;
    private Fanout<Connection> host;

    WakesCountedTest(TestDatabase database) {
        this.database = database;
    }

    private void start(Settings settings) {
        engine = Engines.started(database.pool(4), event -> Outcome.applied(), settings);
        host = Engines.on(database.pool(4)).build();
        DirectConnections direct = DirectConnections.of(database.dataSource(), database.dataSource());
        counter = new PostgresNotifications(
                new StoreContext(new SchemaName("fanout"), database.dataSource(), direct), Supplier::get);
        counter.listen(heard);
        heard.awaitConnected(1);
        Engines.append(host, "first");
        Drained.await(engine, Engines.PATIENCE);
    }

    @AfterEach
    void close() {
        counter.stop();
        host.close();
        engine.close();
    }

    @Test
    void at_rest_one_append_is_one_notification_and_is_delivered() {
        start(NO_POLL);
        awaitLaneFree();
        int before = heard.appended();
        Engines.append(host, "lone");
        Drained.await(engine, Engines.PATIENCE);
        heard.awaitAppended(before + 1);
        assertThat(heard.appended()).isEqualTo(before + 1);
    }

    @Test
    void a_notification_carries_the_id_of_the_appending_transaction() {
        start(NO_POLL);
        awaitLaneFree();
        Engines.append(host, "lone");
        long writer = database.number("select xmin::text::bigint from fanout.event order by seq desc limit 1");
        await().atMost(Engines.PATIENCE).until(() -> heard.lastTransaction() == writer);
    }

    @Test
    void a_batch_of_many_entities_notifies() throws Exception {
        start(NO_POLL);
        awaitLaneFree();
        host.inTransaction(tx -> host.append(
                tx,
                IntStream.range(0, 20)
                        .mapToObj(i -> Engines.renamed("asset-" + i))
                        .toList()));
        long writer = database.number("select xmin::text::bigint from fanout.event order by seq desc limit 1");
        await().atMost(Engines.PATIENCE).until(() -> heard.lastTransaction() == writer);
    }

    /**
     * How many appends notify before the relay takes the wake lock depends on the machine, so the count starts then.
     * PollSchedulerTest checks in virtual time at which load the relay takes and keeps the lock.
     */
    @Test
    void under_load_appends_stop_notifying_and_all_are_delivered() {
        // A shorter stall of the writers then does not release the lock.
        start(NO_POLL.awakeFor(Duration.ofSeconds(3)));
        awaitLaneFree();
        await().atMost(Engines.PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            appendConcurrently(50);
            return wakeLocks() > 0;
        });
        long loaded = database.number("select pg_current_xact_id()::text::bigint");
        appendConcurrently(500);
        Drained.await(engine, Engines.PATIENCE);

        // Notifications arrive in commit order, so none is under way after this one.
        awaitLaneFree();
        Engines.append(host, "last");
        long last = database.number("select xmin::text::bigint from fanout.event order by seq desc limit 1");
        await().atMost(Engines.PATIENCE).until(() -> heard.transactions().contains(last));
        assertThat(heard.transactions()).filteredOn(writer -> writer > loaded).containsExactly(last);
    }

    private void appendConcurrently(int appendsPerWriter) {
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (int writer = 0; writer < 4; writer++) {
            String asset = "asset-" + writer;
            writers.add(CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < appendsPerWriter; i++) {
                            Engines.append(host, asset);
                        }
                    },
                    Engines.ASIDE));
        }
        writers.forEach(CompletableFuture::join);
    }

    /** Waits until the relay has released the wake lock, after which every append notifies. */
    private void awaitLaneFree() {
        await().atMost(Engines.PATIENCE).until(() -> wakeLocks() == 0);
    }

    private long wakeLocks() {
        return database.number(
                "select count(*) from pg_locks where locktype = 'advisory' and mode = 'ExclusiveLock' and granted"
                        + " and database = (select oid from pg_database where datname = current_database())");
    }
}
