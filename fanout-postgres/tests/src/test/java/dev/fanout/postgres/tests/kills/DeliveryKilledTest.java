// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Property P2 by its negation: the process, the server or the sessions are lost between a delivery's effect, its cursor, its gate
 * and the commit, with all kinds of children at that point at once. Whatever is lost, no event is.
 */
class DeliveryKilledTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static EmbeddedPostgres server;
    private static DatabaseTemplate migrated;

    @TempDir
    private Path directory;

    private TestDatabase database;
    private HikariDataSource pool;
    private Path chronicle;

    /** Deliveries of this process that stand still. */
    private static final class Trap implements BiConsumer<DeliveryPoint, String> {
        private final DeliveryPoint point;
        private final Set<String> met = ConcurrentHashMap.newKeySet();
        private final CountDownLatch released = new CountDownLatch(1);

        Trap(DeliveryPoint point) {
            this.point = point;
        }

        @Override
        public void accept(DeliveryPoint at, String child) {
            if (at == point) {
                met.add(child);
                try {
                    released.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.builder().durable().start();
        migrated = server.template(source -> Engines.on(source).build().close());
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @BeforeEach
    void attach() {
        database = migrated.newDatabase();
        database.execute(Applied.TABLE);
        chronicle = directory.resolve("chronicle");
        pool = database.pool(6);
        engine((at, child) -> {}).close();
    }

    @AfterEach
    void drop() {
        database.close();
    }

    private Fanout<Connection> engine(BiConsumer<DeliveryPoint, String> passing) {
        return DeliveryProcess.engine(pool, chronicle, passing);
    }

    @ParameterizedTest
    @EnumSource(DeliveryPoint.class)
    @Tag("long")
    @Tag("core")
    void nothing_is_lost_with_the_process(DeliveryPoint point) throws Exception {
        append();
        try (StandStill still = stillAt(point);
                ChildJvm process = process(point)) {
            if (still == null) {
                process.awaitLine("in flight", LIMIT);
                process.awaitLine("in flight", LIMIT);
            } else {
                still.await(DeliveryProcess.CHILDREN);
            }
            process.kill();
        }
        try (Fanout<Connection> next = engine((at, child) -> {})) {
            next.start();
            assertDelivered();
        }
    }

    @ParameterizedTest
    @EnumSource(DeliveryPoint.class)
    @Tag("long")
    @Tag("core")
    void nothing_is_lost_with_the_server(DeliveryPoint point) throws Exception {
        loseAt(point, still -> {
            server.kill();
            server.restart();
        });
    }

    @ParameterizedTest
    @EnumSource(DeliveryPoint.class)
    void nothing_is_lost_with_the_sessions(DeliveryPoint point) throws Exception {
        loseAt(point, still -> {
            if (still == null) {
                database.terminateBackends();
            } else {
                still.endSessions();
            }
        });
    }

    private interface Loss {
        void of(@Nullable StandStill still) throws Exception;
    }

    /** The process lives, and goes on by itself. */
    private void loseAt(DeliveryPoint point, Loss loss) throws Exception {
        append();
        Trap trap = new Trap(point);
        try (Fanout<Connection> fanout = engine(trap)) {
            try (StandStill still = stillAt(point)) {
                fanout.start();
                if (still == null) {
                    Awaitility.await().atMost(LIMIT).until(() -> trap.met.size() == 2);
                } else {
                    still.await(DeliveryProcess.CHILDREN);
                }
                loss.of(still);
            } finally {
                trap.released.countDown();
            }
            assertDelivered();
        }
    }

    /** Null where the projection itself stands still. */
    private @Nullable StandStill stillAt(DeliveryPoint point) throws Exception {
        return point.isInTheProjection() ? null : point.standStill(database);
    }

    @Test
    void an_effect_that_is_acknowledged_before_it_is_there_is_lost_and_the_same_look_finds_it() throws Exception {
        Set<String> memory = ConcurrentHashMap.newKeySet();
        append();
        try (Fanout<Connection> hasty = Engines.on(pool)
                .child(
                        "chronicle",
                        child -> child.of(Engines.STREAM).projection(event -> {
                            memory.add(event.entity().id() + " " + event.version());
                            return Outcome.applied();
                        }))
                .build()) {
            hasty.start();
            Awaitility.await()
                    .atMost(LIMIT)
                    .until(() -> database.number("select coalesce(sum(applied), 0) from fanout.cursor") == 3);
        }
        memory.clear();
        Chronicle.cut(chronicle);

        try (Fanout<Connection> next = engine((at, child) -> {})) {
            next.start();
            new Books(database).awaitDrained();
        }
        assertThat(events()).hasSize(3);
        assertThat(Chronicle.told(chronicle))
                .as("nobody tells again what was acknowledged")
                .isEmpty();
    }

    private void append() throws Exception {
        try (Fanout<Connection> appender = engine((at, child) -> {})) {
            appender.inTransaction(tx ->
                    appender.append(tx, List.of(Engines.renamed("x"), Engines.renamed("y"), Engines.renamed("x"))));
        }
    }

    private ChildJvm process(DeliveryPoint point) {
        return ChildJvm.running(DeliveryProcess.class)
                .options("-Xmx64m", "-XX:+UseSerialGC")
                .arguments(database.jdbcUrl(), database.user(), chronicle.toString(), point.name())
                .start();
    }

    private Set<String> events() {
        return new TreeSet<>(database.column(
                "select n.id || ' ' || e.version from fanout.event e join fanout.entity n on n.no = e.entity_no"));
    }

    private void assertDelivered() throws Exception {
        new Books(database).awaitDrained();
        Set<String> events = events();
        assertThat(events).hasSize(3);
        assertThat(Chronicle.told(chronicle)).as("at least once").isEqualTo(events);
        Chronicle.assertFirstsInOrder(chronicle);
        assertThat(database.column("select asset || ' ' || version from applied order by no"))
                .as("once, and in order")
                .containsExactlyInAnyOrderElementsOf(events)
                .containsSubsequence("x 1", "x 2");
        assertThat(database.number("""
                        select count(*) from fanout.log l join fanout.stream s on s.no = l.stream where s.name = 'copies'"""))
                .as("published to the child stream once")
                .isEqualTo(events.size());
        assertThat(database.number("select coalesce(sum(lost + parked), 0) from fanout.cursor"))
                .isZero();
        Accounts.assertConserved(database);
    }
}
