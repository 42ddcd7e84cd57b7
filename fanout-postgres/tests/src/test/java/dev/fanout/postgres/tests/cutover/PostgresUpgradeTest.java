// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves an application with a pruned history and a backlog from the system's PostgreSQL to PostgreSQL 18. */
@Tag("long")
class PostgresUpgradeTest {

    private static final Path NEW_BINARIES = Path.of("/opt/fanout-test/pgvector/bin");

    private final List<AutoCloseable> resources = new ArrayList<>();
    private EmbeddedPostgres oldServer;
    private EmbeddedPostgres newServer;
    private TestDatabase source;
    private TestDatabase target;
    private MovablePool nodePool;
    private MovablePool writerPool;
    private OrderService service;
    private Writers writers;

    @BeforeEach
    void runAnApplicationOnTheOldCluster() {
        assumeTrue(
                Files.isDirectory(NEW_BINARIES) || "true".equals(System.getenv("CI")),
                "PostgreSQL 18 is missing: run .ci/install-packages");
        oldServer = closeLater(InstalledPostgres.builder()
                .set("wal_level", "logical")
                .set("max_wal_senders", "20")
                .set("max_replication_slots", "20")
                .start());
        newServer = closeLater(EmbeddedPostgres.builder()
                .binaries(NEW_BINARIES)
                .set("wal_retrieve_retry_interval", "100ms")
                .set("max_worker_processes", "12")
                .set("max_logical_replication_workers", "8")
                .set("max_sync_workers_per_subscription", "6")
                .start());
        oldServer.database("postgres").execute("create database shop");
        source = oldServer.database("shop");
        target = newServer.database("shop");
        source.execute(OrderService.TABLES);
        // The transaction ids that fanout stores must be ahead of the new cluster's, as those of an old database are.
        source.execute("do $$ begin for i in 1..50000 loop perform pg_current_xact_id(); commit; end loop; end $$");
        nodePool = closeLater(new MovablePool(source));
        writerPool = closeLater(new MovablePool(source));
        service = closeLater(new OrderService(nodePool.dataSource()));
        service.start();
        deliverAndPruneOldOrders();
        writers = closeLater(new Writers(writerPool.dataSource()));
        writers.start();
        writers.awaitCommits();
        OrderService.eventually(() -> assertThat(source.number("select count(*) from fanout.queue_item"))
                .isPositive());
    }

    @AfterEach
    void closeResources() throws Exception {
        for (int i = resources.size() - 1; i >= 0; i--) {
            resources.get(i).close();
        }
    }

    @Test
    void the_steps_for_pg_upgrade_lose_nothing() throws Exception {
        ManualSteps steps = new ManualSteps("With pg_upgrade", source, target, NEW_BINARIES);
        boolean checksums = source.text("show data_checksums").equals("on");
        stopApplication();
        oldServer.stop();
        newServer.stop();
        if (!checksums) {
            steps.shell("pg_checksums --disable --no-sync \"$NEW_DATA\"");
        }
        steps.run(3);
        newServer.restart();
        steps.run(4);
        confirm(steps.text(5));
        startApplication();

        assertNothingIsLostOrMisrouted();
    }

    @Test
    void the_steps_for_logical_replication_lose_nothing() throws Exception {
        source.execute("create sequence \"Invoice\"; select setval('\"Invoice\"', 41)");
        ManualSteps steps = replicate();
        stopApplication();
        steps.run(4);
        steps.repeatUntilTrue(5);
        steps.run(6);
        assertThatThrownBy(() -> confirm(steps.text(8))).hasMessageContaining("subscription upgrade");
        steps.run(7);
        confirm(steps.text(8));
        startApplication();

        assertNothingIsLostOrMisrouted();
        assertThat(target.number("select nextval('\"Invoice\"')")).isEqualTo(42);
    }

    @Test
    void a_running_application_loses_nothing_if_the_sequences_are_forgotten() throws Exception {
        ManualSteps steps = replicate();
        nodePool.disconnect();
        leaveUnpublishedWork();
        writerPool.disconnect();
        steps.run(4);
        steps.repeatUntilTrue(5);
        steps.run(7);
        assertThat(target.number("select count(last_value) from pg_sequences")).isZero();

        // The writers arrive before any node can raise the sequences.
        writerPool.connectTo(target);
        writers.tryAppend("bolt", "first-after-the-move", false);
        writers.tryAppend("acme", "unpublished", true);
        writers.awaitAttempts();
        nodePool.connectTo(target);
        OrderService.eventually(() -> assertThat(markedChildren()).containsAll(OrderService.EXTERNAL));
        confirm(steps.text(8));

        assertNothingIsLostOrMisrouted();
    }

    /** Frees the lowest event numbers, so that a number from a sequence that is behind collides with no key. */
    private void deliverAndPruneOldOrders() {
        service.resumeAllChildren();
        source.execute(
                "insert into written select 'acme', 'old-' || n % 5,"
                        + " fanout.emit('order', 'old-' || n % 5, 'order.noted', to_jsonb(n::text), 'acme'), n from generate_series(1, 100) n");
        service.assertComplete(source);
        service.pauseSomeChildren();
        service.close();
        source.execute("update fanout.log set committed_at = committed_at - interval '30 days'");
        // Retention runs every 60 reconcile intervals.
        try (Fanout<Connection> cleaner = OrderService.streams(nodePool.dataSource())
                .settings(Engines.BRISK.leaseLength(Engines.PATIENCE).reconcileInterval(Duration.ofMillis(10)))
                .build()) {
            cleaner.start();
            OrderService.eventually(() -> {
                cleaner.rebuilds().pruneHistory(Duration.ZERO, true);
                assertThat(source.number("select min(seq) from fanout.event")).isGreaterThan(50);
            });
        }
        service.start();
    }

    private ManualSteps replicate() throws IOException {
        newServer.database("postgres").execute("create database shop");
        ManualSteps steps = new ManualSteps("With logical replication", source, target, NEW_BINARIES);
        steps.run(1);
        steps.run(2);
        writers.awaitCommits();
        writers.stop(); // A slow first copy must not multiply the events to deliver.
        steps.repeatUntilTrue(3);
        writers.start();
        writers.awaitCommits();
        return steps;
    }

    /** Leaves outbox rows, document changes and a timer, which only a node on the new cluster can handle. */
    private void leaveUnpublishedWork() throws Exception {
        assertThat(writers.tryAppend("acme", "unpublished", false)).isTrue();
        writers.scheduleDueTimer("core");
        writers.awaitCommits();
        for (String table : List.of("outbox", "document_change", "queue_item")) {
            assertThat(source.number("select count(*) from fanout." + table))
                    .as(table)
                    .isPositive();
        }
    }

    private void stopApplication() throws Exception {
        service.close();
        nodePool.disconnect();
        leaveUnpublishedWork();
        writers.stop();
        writerPool.disconnect();
    }

    private void startApplication() {
        writerPool.connectTo(target);
        assertThat(writers.tryAppend("acme", "unpublished", true)).isTrue();
        writers.start();
        nodePool.connectTo(target);
        service.start();
    }

    /** Does what the command does, in an instance that declares nothing. */
    private void confirm(String step) {
        assertThat(step).contains("fanout upgraded");
        try (Fanout<Connection> operator =
                Fanout.builder(PostgresStore.of(target.dataSource())).build()) {
            assertThat(operator.upgraded()).containsAll(OrderService.EXTERNAL);
        }
    }

    private List<String> markedChildren() {
        return service.node().children().list().stream()
                .filter(Children.Child::needsRebuild)
                .map(Children.Child::name)
                .toList();
    }

    private void assertNothingIsLostOrMisrouted() {
        writers.awaitCommits();
        service.resumeAllChildren();
        writers.stop();
        assertThat(target.column("select note from written")).containsAll(writers.acknowledged());
        assertThat(target.column("select no from fanout.entity group by no having count(*) > 1"))
                .as("shared entity numbers")
                .isEmpty();
        service.assertComplete(target);
        assertThat(markedChildren()).isEmpty();
        OrderService.eventually(
                () -> assertThat(service.node().status().problems()).isEmpty());
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.add(resource);
        return resource;
    }
}
