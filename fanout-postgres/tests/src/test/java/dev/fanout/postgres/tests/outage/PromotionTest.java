// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.outage;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Children.Child;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Promotions.Evidence;
import dev.fanout.internal.store.Promotions.Witness;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Promotes a real standby under two running nodes, and checks when the rebuild mark of a plain handler is removed. */
@Tag("long")
class PromotionTest {

    private static EmbeddedPostgres primary;
    private static DatabaseTemplate schema;

    private final TestDatabase old = schema.newDatabase();
    private final TcpProxy replication = TcpProxy.inFrontOf(old.jdbcUrl());
    private final EmbeddedPostgres standby =
            EmbeddedPostgres.builder().standbyOf(replication.port()).start();
    private final TestDatabase promoted = standby.database(old.name());
    private final TcpProxy address = TcpProxy.inFrontOf(old.jdbcUrl());
    private final HikariDataSource pool = new HikariDataSource();
    private final Diary diary = new Diary();
    private final List<Fanout<Connection>> nodes = new ArrayList<>();

    /** Each node waits for this before it replaces the workers of the old primary. */
    private volatile CompletableFuture<Boolean> noticed = CompletableFuture.completedFuture(true);

    private Fanout<Connection> fanout;

    @BeforeAll
    static void startPrimary() {
        primary = EmbeddedPostgres.builder().set("wal_keep_size", "1GB").start();
        schema = primary.template(empty -> Engines.on(empty).build().close());
    }

    @AfterAll
    static void stopPrimary() {
        primary.close();
    }

    @BeforeEach
    void startNodes() {
        pool.setJdbcUrl(address.jdbcUrl());
        pool.setUsername(old.user());
        pool.setMaximumPoolSize(12);
        for (int i = 0; i < 2; i++) {
            fanout = Engines.on(pool)
                    .child("mail", child -> child.of(Engines.STREAM).projection(diary))
                    .listener(new FanoutListener() {
                        @Override
                        public void restored(int incarnation) {
                            noticed.join();
                        }
                    })
                    .build();
            nodes.add(fanout);
            fanout.start();
        }
        await(() -> old.number("select count(*) from fanout.node where heartbeat > 1") == 2);
        deliver("first");
    }

    @AfterEach
    void close() {
        nodes.forEach(Fanout::close);
        pool.close();
        address.close();
        standby.close();
        replication.close();
        old.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 2_100})
    void lost_publications_need_no_operator_while_their_events_are_remembered(int events) throws Exception {
        try (Connection holder = old.connect();
                Statement statement = holder.createStatement()) {
            holder.setAutoCommit(false);
            statement.execute("lock table fanout.log in share mode");
            append(events);
            stopReplication();
            holder.commit();
        }
        diary.awaitLine("many", events);
        promote();

        awaitVerdict();
        assertThat(isMarked()).isEqualTo(events > 1_000);
    }

    @Test
    void a_switchover_removes_the_mark_and_a_late_report_of_a_lost_takeover_restores_it() {
        append(1_100);
        diary.awaitLine("many", 1_100);
        stopReplication();
        promote();

        awaitVerdict();
        assertThat(isMarked()).isFalse();
        deliver("after");

        report(new Witness(99, 0, Set.of(), Set.of()), 1_000);
        assertThat(isMarked()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 1_100})
    void a_switchover_removes_the_mark_after_the_events_of_former_partitions_have_expired(int events) throws Exception {
        assertThat(fanout.repartition(Engines.STREAM, 2).await(Engines.PATIENCE))
                .isTrue();
        deliver("first", 2);
        append(events);
        diary.awaitLine("many", events);
        await(() -> old.number("select sum(head - position) from fanout.progress") == 0);
        // Like retention, this keeps the last record of each partition.
        old.execute("delete from fanout.log l"
                + " where position < (select max(position) from fanout.log where partition = l.partition)");
        fanout.rebuilds().pruneHistory(Duration.ZERO, true);
        assertThat(old.number("select count(*) from fanout.log where event_seq not in (select seq from fanout.event)"))
                .isOne();
        stopReplication();
        promote();

        awaitVerdict();
        assertThat(isMarked()).isFalse();
    }

    @Test
    void a_switchover_does_not_reopen_an_accepted_loss() {
        old.execute("update fanout.attachment set needs_rebuild = true");
        fanout.resolve("needs_rebuild", "mail");
        stopReplication();
        promote();

        awaitVerdict();
        assertThat(isMarked()).isFalse();
        assertThat(fanout.children().list()).allMatch(Child::needsRebuild);
    }

    @Test
    void a_lost_event_keeps_the_mark_even_if_another_event_takes_its_place() {
        stopReplication();
        deliver("first", 2);
        promote();
        Engines.again(fanout, tx -> Engines.append(fanout, tx, "first"));

        awaitVerdict();
        assertThat(isMarked()).isTrue();
        assertThat(fanout.upgraded()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void events_that_a_node_reads_before_it_notices_the_promotion_do_not_change_the_verdict(boolean lost) {
        stopReplication();
        if (lost) {
            deliver("lost");
        }
        await(() -> old.number("select sum(head - position) from fanout.progress") == 0);
        promoted.text("select pg_promote()");
        noticed = new CompletableFuture<>();
        try {
            moveAddress();
            awaitIncarnation();
            append(1_100);
            // Publishes like the relay of a node that has noticed the promotion.
            promoted.execute("with taken as (delete from fanout.outbox returning *)"
                    + " insert into fanout.log (stream, partition, position, event_seq, committed_at)"
                    + " select stream, partition, (select max(position) from fanout.log) + row_number() over (order by id),"
                    + " event_seq, now() from taken");
            promoted.execute("notify " + new ChannelNames(old.name(), new SchemaName("fanout")).published());
            diary.awaitLine("many", 1);
        } finally {
            noticed.complete(true);
        }

        awaitVerdict();
        assertThat(isMarked()).isEqualTo(lost);
    }

    @Test
    void the_mark_stays_until_every_node_that_can_run_the_child_has_reported() {
        long silent;
        try (PostgresStore store = PostgresStore.of(old.dataSource())) {
            silent = Storage.of(store).leases().join("silent", Duration.ofHours(1), Set.of("mail"));
        }
        stopReplication();
        promote();

        await(() -> promoted.number(
                        "select count(*) from fanout.attachment where declared #> '{promotion,waiting}' = to_jsonb(array[?::text])",
                        silent)
                == 1);
        assertThat(isMarked()).isTrue();
        report(new Witness(silent, 0, Set.of(), Set.of()), 0);
        assertThat(isMarked()).isFalse();
    }

    private void report(Witness witness, long tokens) {
        int attachment = (int) promoted.number("select no from fanout.attachment");
        try (PostgresStore store = PostgresStore.of(promoted.dataSource())) {
            Storage.of(store)
                    .promotions()
                    .orElseThrow()
                    .report(witness, new Evidence(attachment, tokens, List.of(), List.of()));
        }
    }

    private void append(int events) {
        Engines.again(fanout, tx -> {
            for (int i = 1; i < events; i++) {
                Engines.append(fanout, tx, "many");
            }
            return Engines.append(fanout, tx, "many");
        });
    }

    private void deliver(String asset) {
        deliver(asset, 1);
    }

    private void deliver(String asset, int version) {
        Engines.again(fanout, tx -> Engines.append(fanout, tx, asset));
        diary.awaitLine(asset, version);
    }

    private void stopReplication() {
        String end = old.text("select pg_current_wal_insert_lsn()");
        await(() -> promoted.text("select pg_last_wal_replay_lsn() >= ?::pg_lsn", end)
                .equals("t"));
        replication.refuse();
    }

    private void promote() {
        moveAddress();
        promoted.text("select pg_promote()");
        awaitIncarnation();
    }

    private void moveAddress() {
        address.moveTo(promoted.jdbcUrl());
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    private void awaitIncarnation() {
        await(() -> promoted.number("select max(no) from fanout.incarnation") == 1);
    }

    private void awaitVerdict() {
        await(() -> promoted.number(
                        "select count(*) from fanout.attachment where declared #> '{promotion,proved}' = 'false'")
                == 0);
    }

    private boolean isMarked() {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Problem::kind)
                .anyMatch("needs_rebuild"::equals);
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await().atMost(Engines.PATIENCE).until(condition);
    }
}
