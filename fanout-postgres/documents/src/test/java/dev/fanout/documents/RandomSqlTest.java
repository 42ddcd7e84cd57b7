// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Settings;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random concurrent SQL during a backfill on two nodes, kills the node that started it, and compares the store with the
 * view. {@code -Dfanout.documents.seeds=20} runs more seeds, and {@code -Dfanout.documents.seed=7} starts at another.
 *
 * <p>Two writers share all rows and may conflict by themselves, but never within fanout's functions. A third inserts only rows
 * of its own, at any isolation level, so it must never fail. It changes the same documents as the others.
 */
@FanoutTest
@Tag("long")
class RandomSqlTest {

    private static final int PRODUCTS = 1_000;
    private static final int TRANSACTIONS_PER_PHASE = 150;
    private static final List<String> LEVELS = List.of("read committed", "repeatable read", "serializable");

    /** P, B, T and M stand for a random product, brand, tag and maker, and N for a random number. */
    private static final List<String> STATEMENTS = List.of(
            "insert into product (id, name, brand_id) values (P, 'new N', B) on conflict (id) do update set name = excluded.name",
            "insert into product (id, name, brand_id) select i, 'bulk N', B from generate_series(1, 300) i on conflict do nothing",
            "update product set name = 'name N' where id = P",
            "update product set name = 'same' where id = P",
            "update product set brand_id = B where id = P",
            "update product set listed = not listed where id = P",
            "update product set id = id + 2000 where id = P",
            "update product set name = 'bulk N' where id % 10 = B",
            "update product set views = views + 1 where id < P",
            "delete from product where id = P",
            "insert into product_tag values (P, T) on conflict do nothing",
            "update product_tag set product_id = P where product_id = P",
            "delete from product_tag where product_id = P",
            "insert into review values (N, 3, P)",
            "update review set product_id = P, id = id + 1 where product_id = P",
            "delete from review_1 where product_id = P",
            "insert into tag values (T, 'tag N') on conflict (id) do update set name = excluded.name",
            "insert into brand values (B, 'brand N', M) on conflict (id) do update set name = excluded.name",
            "update brand set maker_id = M where id = B",
            "insert into maker values (M, 'maker N') on conflict (id) do update set name = excluded.name");

    private static final List<String> RARE_STATEMENTS = List.of(
            "delete from brand where id = B",
            "delete from tag where id = T",
            "delete from maker where id = M",
            "update brand set id = id + 100 where id = B");

    private final AtomicBoolean writing = new AtomicBoolean(true);
    private final AtomicInteger commits = new AtomicInteger();
    private final TestDatabase database;

    RandomSqlTest(TestDatabase database) {
        this.database = database;
    }

    /** Runs a node until it is killed. */
    public static void main(String[] arguments) throws IOException {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(arguments[0]);
        pool.setUsername(arguments[1]);
        pool.setPassword(System.getProperty("password"));
        // At this rate the backfill outlasts the longest wait for the first phase.
        try (Node node = node(pool, 10)) {
            System.out.println("started " + node.documents);
            System.in.readAllBytes();
        }
    }

    private static Node node(DataSource dataSource, int refreshRate) {
        Settings settings =
                Settings.defaults().heartbeatInterval(Duration.ofMillis(500)).leaseLength(Duration.ofSeconds(4));
        Documents documents =
                Shop.documents().pageSize(40).refreshRate(refreshRate).deletionLimit(1).stream(s -> s.partitions(4));
        return new Node(dataSource, documents, builder -> builder.settings(settings));
    }

    static LongStream seeds() {
        long first = Long.getLong("fanout.documents.seed", 1);
        return LongStream.range(first, first + Long.getLong("fanout.documents.seeds", 1));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void the_store_ends_equal_to_the_view(long seed) throws Exception {
        Node.reset(database);
        Shop.create(database, PRODUCTS);
        // Without the foreign key, the third writer has no reason to conflict with the others.
        database.execute("alter table review drop constraint review_product_id_fkey");
        ExecutorService threads = Executors.newCachedThreadPool();
        try (HikariDataSource pool = database.pool(8);
                ChildJvm first = ChildJvm.running(RandomSqlTest.class)
                        .property("password", database.password())
                        .arguments(database.jdbcUrl(), database.user())
                        .start()) {
            first.awaitLine("started", Node.PATIENCE);
            Node.eventually(() ->
                    assertThat(database.number("select count(*) from store")).isPositive());
            List<Future<?>> writers = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                Random random = new Random(seed * 3 + i);
                boolean independent = i == 0;
                writers.add(threads.submit(() -> write(random, independent)));
            }
            awaitCommits(writers);
            assertThat(database.number("select count(*) from fanout.document_status where not backfilled"))
                    .as("unfinished backfills")
                    .isEqualTo(1);
            try (Node second = node(pool, 2_000)) {
                awaitCommits(writers);
                first.kill();
                awaitCommits(writers);
                writing.set(false);
                for (Future<?> writer : writers) {
                    writer.get();
                }
                second.settled();
                assertThat(Node.stored(database)).hasSizeGreaterThan(50).isEqualTo(Shop.expected(database));
                assertThat(second.documents.state().documents())
                        .isEqualTo(Shop.expected(database).size());
                assertThat(second.documents.failures(1)).isEmpty();
            }
        } finally {
            writing.set(false);
            threads.shutdown();
            assertThat(threads.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    private void awaitCommits(List<Future<?>> writers) {
        int goal = commits.get() + TRANSACTIONS_PER_PHASE;
        Node.eventually(
                () -> assertThat(commits.get() >= goal || writers.stream().anyMatch(Future::isDone))
                        .isTrue());
    }

    private int write(Random random, boolean independent) throws SQLException {
        int committed = 0;
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            while (writing.get()) {
                try {
                    // Only one writer is serializable, so none of its failures can come from the tables themselves.
                    Sql.script(
                            tx, "set transaction isolation level " + LEVELS.get(random.nextInt(independent ? 3 : 2)));
                    for (int i = random.nextInt(3); i >= 0; i--) {
                        Sql.script(tx, statement(random, independent));
                    }
                    if (random.nextInt(6) == 0) {
                        tx.rollback();
                    } else {
                        tx.commit();
                        committed++;
                        commits.addAndGet(independent ? 0 : 1);
                    }
                } catch (SQLException e) {
                    boolean ownConflict = Failures.stateClass(e).matches("23|40")
                            && !Failures.message(e).contains("fanout");
                    if (independent || !ownConflict) {
                        throw e;
                    }
                    tx.rollback();
                }
            }
        }
        return committed;
    }

    private static String statement(Random random, boolean independent) {
        List<String> choices = random.nextInt(150) == 0 ? RARE_STATEMENTS : STATEMENTS;
        String template = independent
                ? "insert into review select -N, 1, P from pg_sleep(0.005)"
                : choices.get(random.nextInt(choices.size()));
        StringBuilder sql = new StringBuilder();
        for (int i = 0; i < template.length(); i++) {
            char c = template.charAt(i);
            switch (c) {
                // Half of the changes meet in a few documents.
                case 'P' -> sql.append(1 + random.nextInt(random.nextBoolean() ? 20 : PRODUCTS + 100));
                case 'B', 'T' -> sql.append(1 + random.nextInt(10));
                case 'M' -> sql.append(1 + random.nextInt(3));
                case 'N' -> sql.append(1 + random.nextInt(1_000_000));
                default -> sql.append(c);
            }
        }
        return sql.toString();
    }
}
