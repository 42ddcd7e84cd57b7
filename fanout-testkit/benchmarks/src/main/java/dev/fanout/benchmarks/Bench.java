// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import javax.sql.DataSource;

/** What every figure needs: a durable server, fresh databases with each way's tables, and where results go. */
final class Bench implements AutoCloseable {

    private static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("bench.patience", 300));

    /** Work on a way that has a database of its own. */
    @FunctionalInterface
    interface Work<R> {
        R on(Way way, TestDatabase database) throws SQLException;
    }

    /** A part of a run whose failure need not stop the other parts. */
    @FunctionalInterface
    interface Step {
        void run() throws SQLException;
    }

    private record Setup(Contender contender, int consumers) {}

    private final EmbeddedPostgres server;
    private final Figures figures;
    private final Map<Setup, Backlog> templates = new HashMap<>();
    private final Map<String, Results> oneConsumerResults = new HashMap<>();
    private final Set<Contender> warmedUp = new HashSet<>();
    private final List<Contender> peers;
    private final DatabaseTemplate migrated;
    private final List<String> failures = new ArrayList<>();
    private Form form;

    private Bench(EmbeddedPostgres server, Form form, Figures figures, List<Contender> peers) {
        this.server = server;
        this.peers = peers;
        this.form = form;
        this.figures = figures;
        this.migrated = server.template(Bench::migrate);
    }

    private static void migrate(DataSource source) {
        try (PostgresStore store = PostgresStore.of(source)) {
            Storage.of(store)
                    .lifecycle()
                    .open(new Declaration(List.of(), List.of(), Codec.defaultCodec(), Settings.defaults()));
        }
    }

    /** Starts a server. But for durability and what its log looks like, its settings are PostgreSQL's defaults. */
    static Bench start(Form form, Figures figures) {
        EmbeddedPostgres.Builder server = EmbeddedPostgres.builder()
                .set("log_line_prefix", LoggedStatements.LOG_PREFIX)
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("pg_stat_statements.track", "none");
        List<Contender> peers = Peers.load();
        if (!peers.isEmpty()) {
            // Debezium reads the WAL. All contenders of a run share the settings.
            server.set("wal_level", "logical")
                    .set("max_replication_slots", "64")
                    .set("max_wal_senders", "64")
                    .set("max_connections", "300");
        }
        return new Bench(form.durable() ? server.durable().start() : server.start(), form, figures, peers);
    }

    EmbeddedPostgres server() {
        return server;
    }

    /** Returns a new database with the library's schema and no streams. */
    TestDatabase migratedDatabase() {
        return migrated.newDatabase();
    }

    Form form() {
        return form;
    }

    /** Sets the form of the groups that follow. */
    void use(Form next) {
        form = next;
    }

    /** Runs a step, prints its duration, and returns whether it succeeded. */
    boolean attempt(String label, Step step) {
        long begun = System.nanoTime();
        try {
            step.run();
            figures.remark(label + " took " + (System.nanoTime() - begun) / 1_000_000 + " ms");
            return true;
        } catch (SQLException | RuntimeException | AssertionError | LinkageError | OutOfMemoryError e) {
            figures.remark(label + " failed: " + e);
            e.printStackTrace();
            failures.add(label);
            return false;
        }
    }

    /** Returns the labels of the steps that have failed. */
    List<String> failures() {
        return failures;
    }

    /** Runs each contender once per round, in a rotating order. A contender that fails skips its remaining rounds. */
    Results compare(String label, int rounds, List<Contender> contenders, Results.Trial trial) {
        Results results = new Results();
        for (int round = 0; round < rounds; round++) {
            for (Contender one : results.completed(inTurn(round, contenders))) {
                if (!attempt(label + " of " + one.key(), () -> results.add(one, trial.run(one)))) {
                    results.markFailed(one);
                }
            }
        }
        return results;
    }

    Figures figures() {
        return figures;
    }

    /** Returns the given contenders, followed by the other libraries of this run. */
    List<Contender> withPeers(Contender... first) {
        List<Contender> all = new ArrayList<>(List.of(first));
        all.addAll(peers);
        return all;
    }

    List<Contender> peers() {
        return peers;
    }

    /** Returns the results that the group {@code consumers} can reuse, by the name of the group that measured them. */
    Map<String, Results> oneConsumerResults() {
        return oneConsumerResults;
    }

    /** Returns true on the first call for a contender. */
    boolean needsWarmUp(Contender contender) {
        return warmedUp.add(contender);
    }

    static Duration jvmCpu() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    double serverCpuMillis() {
        return ServerCpu.millis(server.pid());
    }

    /** Does work on a fresh database that nothing else touches. */
    <R> R fresh(Contender kind, Work<R> work) throws SQLException {
        return fresh(kind, 1, work);
    }

    <R> R fresh(Contender kind, int consumers, Work<R> work) throws SQLException {
        return templates
                .computeIfAbsent(new Setup(kind, consumers), setup -> new Backlog(this, kind, consumers, 0))
                .use(work);
    }

    /** The ways in an order that changes from round to round, so that a drift of the machine favours none. */
    static List<Ways> inTurn(int round, Ways... ways) {
        return inTurn(round, List.of(ways));
    }

    static <C> List<C> inTurn(int round, List<C> contenders) {
        List<C> order = new ArrayList<>(contenders);
        Collections.rotate(order, round);
        return order;
    }

    /** Waits for something that is going to happen. */
    static void await(String what, BooleanSupplier happened) {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!happened.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("waited " + PATIENCE + " in vain: " + what);
            }
            pause(Duration.ofNanos(500_000));
        }
    }

    /** Waits until a count has come to a number, however long that takes while it grows. */
    static void await(String what, LongSupplier count, long wanted) {
        for (long seen = count.getAsLong(); seen < wanted; seen = count.getAsLong()) {
            long before = seen;
            await(what + ", at " + before + " of " + wanted, () -> count.getAsLong() > before);
        }
    }

    /** Lets time pass: it is what these figures measure over. */
    static void pause(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
