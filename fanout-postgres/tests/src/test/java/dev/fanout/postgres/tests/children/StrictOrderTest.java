// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.AsyncSink;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.Upcaster;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The assets a to f get one event each, and that of d fails. The assets b and e belong to another tenant. */
@FanoutTest
@Tag("long")
@Tag("core")
class StrictOrderTest {

    private static final EntityRef FAILING = EntityRef.of("asset", "d");

    enum Mode {
        SHARED,
        PER_EVENT,
        BATCH,
        EXTERNAL,
        ASYNC
    }

    enum Fault {
        NONE,
        EXCEPTION,
        PARK,
        NO_RETRY,
        OUTAGE,
        RETRY,
        TIMEOUT,
        COMMIT,
        UNDECODABLE,
        FILTER,
        UPCASTER
    }

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Integer> attempts = new CopyOnWriteArrayList<>();
    private volatile Fault fault = Fault.EXCEPTION;

    /** A busy machine can lose a short lease, and a new owner knows no failure that a discard could end. */
    private Settings settings = Yard.HASTY.leaseLength(Duration.ofSeconds(60));

    StrictOrderTest(TestDatabase database) {
        this.database = database;
        this.pool = database.pool(8);
    }

    @BeforeEach
    void reset() {
        database.reset();
        database.execute("drop table if exists seen; create table seen (no serial, id text unique initially deferred)");
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    @ParameterizedTest
    @CsvSource({
        "SHARED, EXCEPTION",
        "SHARED, PARK",
        "SHARED, NO_RETRY",
        "SHARED, OUTAGE",
        "SHARED, RETRY",
        "SHARED, COMMIT",
        "SHARED, UNDECODABLE",
        "SHARED, FILTER",
        "SHARED, UPCASTER",
        "PER_EVENT, EXCEPTION",
        "PER_EVENT, COMMIT",
        "BATCH, EXCEPTION",
        "BATCH, OUTAGE",
        "BATCH, PARK",
        "EXTERNAL, EXCEPTION",
        "EXTERNAL, FILTER",
        "SHARED, TIMEOUT",
        "ASYNC, EXCEPTION"
    })
    void the_earlier_events_commit_and_a_discard_ends_the_backoff(Mode mode, Fault kind) throws Exception {
        fault = kind;
        if (kind != Fault.TIMEOUT) {
            settings = settings.retryBackoffCap(Duration.ofHours(1)).retryBackoff(Duration.ofHours(1));
        }
        try (Fanout<Connection> fanout = start(mode, 1, ChildSpec::strictOrder)) {
            append(fanout, "abcdef");

            assertThat(awaitProblem(fanout, FAILING + " version 1").remedy()).contains("strict order", "give it up");
            assertThat(seen()).isEqualTo("abc");
            assertThat(fanout.children().parked(CHILD, 1)).isEmpty();

            assertThat(fanout.children().discardEvent(CHILD, FAILING, 1, PATIENCE))
                    .isEqualTo(DiscardResult.DISCARDED);
            awaitSeen("abcef");
        }
    }

    @Test
    void the_next_owner_holds_the_event_until_it_succeeds() throws Exception {
        try (Fanout<Connection> fanout = start(Mode.PER_EVENT, 1, ChildSpec::strictOrder)) {
            append(fanout, "abcdef");
            await().atMost(PATIENCE).until(() -> attempts.size() >= 5);
            assertThat(attempts).startsWith(1, 2, 3, 4, 5);
        }
        attempts.clear();
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, ChildSpec::strictOrder)) {
            append(fanout, "g");
            await().atMost(PATIENCE).until(() -> attempts.contains(5));
            assertThat(seen()).isEqualTo("abc");
            fault = Fault.NONE;
            awaitSeen("abcdefg");
        }
    }

    @Test
    void a_rebuild_holds_and_names_the_event() throws Exception {
        fault = Fault.NONE;
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, ChildSpec::strictOrder)) {
            append(fanout, "acdf");
            awaitSeen("acdf");
            fault = Fault.PARK;
            fanout.rebuilds().start(CHILD);

            assertThat(awaitProblem(fanout, FAILING + " version 1").kind()).isEqualTo("rebuild_failing");
            await().atMost(PATIENCE).until(() -> attempts.contains(5));
            assertThat(seen()).isEqualTo("ac");
            fault = Fault.NONE;
            awaitSeen("acdf");
        }
    }

    @Test
    void an_entity_that_was_parked_without_the_option_is_reported_until_its_requeue_succeeds() throws Exception {
        fault = Fault.PARK;
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, child -> child)) {
            append(fanout, "df");
            awaitSeen("f");
        }
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, ChildSpec::strictOrder)) {
            assertThat(awaitProblem(fanout, "strict order").cause()).contains("parked");
            attempts.clear();
            fanout.children().requeue(CHILD);
            await().atMost(PATIENCE).until(() -> !attempts.isEmpty());
            append(fanout, "g");
            awaitSeen("fg");
            fault = Fault.NONE;
            fanout.children().requeue(CHILD);
            awaitSeen("fgd");
            await().atMost(PATIENCE).until(() -> problem(fanout, "strict order").isEmpty());
        }
    }

    @Test
    void a_held_event_that_leaves_the_log_is_reported_as_lost() throws Exception {
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, ChildSpec::strictOrder)) {
            append(fanout, "df");
            awaitProblem(fanout, FAILING + " version 1");
        }
        database.execute("delete from fanout.log where position = 0");
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, ChildSpec::strictOrder)) {
            assertThat(awaitProblem(fanout, "needs a rebuild").kind()).isEqualTo("lost_records");
        }
    }

    @Test
    void a_restart_after_a_repartition_reports_it() {
        try (Fanout<Connection> fanout = start(Mode.SHARED, 1, child -> child)) {
            assertThat(fanout.repartition(STREAM, 2).await(PATIENCE)).isTrue();
        }
        try (Fanout<Connection> fanout = start(Mode.SHARED, 2, ChildSpec::strictOrder)) {
            assertThat(awaitProblem(fanout, "strict order").cause()).contains("2 partitions");
            var another = ChildSpec.<Connection>named("another")
                    .of(STREAM)
                    .transactional(new Table())
                    .strictOrder();
            assertThatThrownBy(() -> fanout.children().attach(another)).isInstanceOf(StartRefusedException.class);
            assertThat(fanout.repartition(STREAM, 1).await(PATIENCE)).isTrue();
            await().atMost(PATIENCE).until(() -> problem(fanout, "strict order").isEmpty());
        }
    }

    @Test
    void settings_that_keep_no_order_are_refused_before_they_are_stored() {
        assertRefused(builder(Mode.SHARED, 1, child -> child.strictOrder().concurrency(2)), "concurrency 2");
        assertRefused(builder(Mode.SHARED, 1, child -> child.strictOrder().latestOnly()), "latestOnly()");
        assertRefused(
                Engines.on(pool).child(CHILD, child -> child.of(STREAM).queue().strictOrder()), "queue()");
        assertRefused(builder(Mode.SHARED, 2, ChildSpec::strictOrder), "stream '" + STREAM);
        assertRefused(
                builder(Mode.SHARED, 2, child -> child.strictOrder().of("merged")).stream(
                                "merged", stream -> stream.partitions(1))
                        .child("merge", child -> child.of(STREAM).stream("merged")),
                "stream '" + STREAM);

        start(Mode.SHARED, 1, ChildSpec::strictOrder).close();
    }

    @Test
    void a_child_stream_holds_at_a_failing_filter() throws Exception {
        fault = Fault.FILTER;
        try (Fanout<Connection> fanout = builder(
                        Mode.SHARED, 1, child -> child.of("copy").strictOrder())
                .stream("copy", stream -> stream.partitions(1))
                .child(
                        "forward",
                        child -> child.of(STREAM).stream("copy").filter("check").strictOrder())
                .build()) {
            fanout.start();
            append(fanout, "abcdef");
            awaitProblem(fanout, FAILING + " version 1");
            awaitSeen("abc");
            assertThat(fanout.children().discardEvent("forward", FAILING, 1, PATIENCE))
                    .isEqualTo(DiscardResult.DISCARDED);
            awaitSeen("abcef");
        }
    }

    private static void assertRefused(FanoutBuilder<Connection> builder, String reason) {
        assertThatThrownBy(() -> builder.build().close())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("strictOrder()", reason);
    }

    private Fanout<Connection> start(Mode mode, int partitions, UnaryOperator<ChildSpec<Connection>> options) {
        Fanout<Connection> fanout = builder(mode, partitions, options).build();
        fanout.start();
        return fanout;
    }

    private FanoutBuilder<Connection> builder(Mode mode, int partitions, UnaryOperator<ChildSpec<Connection>> options) {
        FanoutBuilder<Connection> builder = Engines.on(pool, partitions)
                .settings(fault == Fault.TIMEOUT ? settings.handlerTimeout(Duration.ofSeconds(1)) : settings)
                .filter("check", event -> check(event, Fault.FILTER));
        if (fault == Fault.UPCASTER) {
            builder.upcaster(Upcaster.ofJson("asset.renamed", 1, json -> {
                if (json.contains("\"d\"")) {
                    throw new IllegalStateException("rejected");
                }
                return json;
            }));
        }
        return builder.child(CHILD, child -> {
            ChildSpec<Connection> spec =
                    options.apply(target(mode, child.filter("check").noRetryOn(ArithmeticException.class)));
            return spec.stream() == null ? spec.of(STREAM) : spec;
        });
    }

    private ChildSpec<Connection> target(Mode mode, ChildSpec<Connection> child) {
        return switch (mode) {
            case SHARED -> child.transactional(new Table());
            case PER_EVENT -> child.transactional(new Table()).transactionPerEvent();
            case BATCH ->
                child.transactional(new Table() {
                    @Override
                    public List<Outcome> apply(List<Event> events, Connection tx) throws Exception {
                        List<Outcome> outcomes = new ArrayList<>();
                        for (Event event : events) {
                            outcomes.add(apply(event, tx));
                        }
                        return outcomes;
                    }
                });
            case EXTERNAL -> child.projection(this::applyOutside);
            case ASYNC ->
                child.projection(new AsyncSink() {
                    @Override
                    protected CompletionStage<?> send(Event event) throws Exception {
                        return event.entity().equals(FAILING)
                                ? CompletableFuture.supplyAsync(() -> check(event, fault))
                                : CompletableFuture.completedFuture(applyOutside(event));
                    }
                });
        };
    }

    private Outcome applyOutside(Event event) throws Exception {
        try (Connection connection = pool.getConnection()) {
            return new Table().apply(event, connection);
        }
    }

    private boolean check(Event event, Fault when) {
        if (fault == when && event.entity().equals(FAILING)) {
            throw new IllegalStateException("rejected");
        }
        return true;
    }

    private class Table implements TransactionalProjection<Connection> {
        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            if (event.entity().equals(FAILING)) {
                attempts.add(Fanout.attempt(event));
                switch (fault) {
                    case PARK -> {
                        return Outcome.park("rejected");
                    }
                    case RETRY -> {
                        return Outcome.retry(Duration.ofHours(1));
                    }
                    case NO_RETRY -> throw new ArithmeticException("rejected");
                    case OUTAGE -> throw new OutageException("down", new SQLException("refused"));
                    case TIMEOUT -> new CountDownLatch(1).await();
                    case COMMIT -> execute(tx, "insert into seen (id) values ('d')");
                    case UNDECODABLE -> event.payload().as(Integer.class);
                    default -> check(event, Fault.EXCEPTION);
                }
            }
            execute(tx, "insert into seen (id) values ('" + event.entity().id() + "')");
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            execute(tx, "delete from seen");
        }
    }

    private static void execute(Connection tx, String sql) throws SQLException {
        try (var statement = tx.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void append(Fanout<Connection> fanout, String ids) throws Exception {
        fanout.inTransaction(tx -> {
            for (String id : ids.chars().mapToObj(Character::toString).toList()) {
                var entity = new EntityRef("be".contains(id) ? "other" : EntityRef.DEFAULT_TENANT, "asset", id);
                fanout.append(
                        tx,
                        Append.to(entity)
                                .eventJson("asset.renamed", "{\"name\": \"" + id + "\"}")
                                .revision(1));
            }
            return ids;
        });
    }

    private String seen() throws SQLException {
        try (Connection connection = pool.getConnection();
                var statement = connection.createStatement();
                var row = statement.executeQuery("select coalesce(string_agg(id, '' order by no), '') from seen")) {
            row.next();
            return row.getString(1);
        }
    }

    private void awaitSeen(String ids) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(seen()).isEqualTo(ids));
    }

    private static Optional<Status.Problem> problem(Fanout<Connection> fanout, String summary) {
        return fanout.inspect().problems(fanout.status()).stream()
                .filter(problem -> problem.summary().contains(summary))
                .findFirst();
    }

    private static Status.Problem awaitProblem(Fanout<Connection> fanout, String summary) {
        return await().atMost(PATIENCE)
                .until(() -> problem(fanout, summary), Optional::isPresent)
                .orElseThrow();
    }
}
