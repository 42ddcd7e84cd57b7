// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Ears;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Guards against this failure: the database was down for a minute, and thousands of events were parked as poison. Here it is killed while
 * children of every kind are at work; one of them also writes to it by itself, as its foreign store. For 5 seconds by default;
 * the profile {@code volume} says a minute.
 */
@Tag("long")
class ServerDownTest {

    private static final Duration DOWN = Duration.ofSeconds(Integer.getInteger("fanout.down", 5));

    /** Attempts and time to decide are soon used up: what does not park is the judgement. */
    private static final Settings HASTY = Yard.HASTY.undecidedFor(Duration.ofSeconds(1));

    private static final String TABLE = "(no bigint generated always as identity, asset text, version bigint)";

    private final EmbeddedPostgres server = EmbeddedPostgres.builder().durable().start();
    private final TestDatabase database = server.createDatabase();
    private final Set<String> wanted = ConcurrentHashMap.newKeySet();
    private final Ears ears = new Ears();
    private final Unruly plain = new Unruly();
    private final Unruly concurrent = new Unruly();
    private final Unruly latest = new Unruly();
    private final Unruly delayed = new Unruly();
    private final Unruly filtered = new Unruly();
    private final Unruly grandchild = new Unruly();
    private HikariDataSource pool;
    private Fanout<Connection> fanout;

    @BeforeEach
    void start() {
        database.execute("create table inside " + TABLE);
        database.execute("create table outside " + TABLE);
        pool = database.pool(8);
        pool.setConnectionTimeout(1_000);
        fanout = Engines.on(pool, 2).settings(HASTY).listener(ears).stream("retries", stream -> stream.partitions(3))
                .filter("not-asset-7", event -> !event.entity().id().equals("asset-7"))
                .child(
                        "plain",
                        child -> child.of(Engines.STREAM).projection(plain).fromBeginning())
                .child(
                        "concurrent",
                        child -> child.of(Engines.STREAM)
                                .projection(concurrent)
                                .concurrency(4)
                                .fromBeginning())
                .child(
                        "latest",
                        child -> child.of(Engines.STREAM)
                                .projection(latest)
                                .latestOnly()
                                .fromBeginning())
                .child(
                        "delayed",
                        child -> child.of(Engines.STREAM)
                                .projection(delayed)
                                .delay(Duration.ofSeconds(1))
                                .fromBeginning())
                .child(
                        "filtered",
                        child -> child.of(Engines.STREAM)
                                .filter(Filter.type("asset.*"))
                                .filter("not-asset-7")
                                .projection(filtered)
                                .fromBeginning())
                .child(
                        "outside",
                        child -> child.of(Engines.STREAM)
                                .projection(this::outside)
                                .fromBeginning())
                .child(
                        "inside",
                        child ->
                                child.of(Engines.STREAM).transactional(inside()).fromBeginning())
                .child(
                        "onward",
                        child -> child.of(Engines.STREAM).stream("retries").fromBeginning())
                .child(
                        "grandchild",
                        child -> child.of("retries").projection(grandchild).fromBeginning())
                .build();
        fanout.start();
    }

    @AfterEach
    void stop() {
        fanout.close();
        database.close();
        server.close();
    }

    @Test
    void a_server_that_is_killed_and_down_for_a_while_parks_nothing_and_children_of_every_kind_resume() {
        append(40);
        await().atMost(Engines.PATIENCE).until(() -> plain.count() > 0);
        append(40);
        server.kill();
        await().atMost(Engines.PATIENCE).until(() -> ears.unavailable.get() == 1);
        await().pollInterval(Duration.ofMillis(250))
                .atMost(DOWN.plus(Engines.PATIENCE))
                .during(DOWN)
                .until(() -> isRefused() && ears.available.get() == 0);
        server.restart();

        append(40);
        new Books(database).awaitDrained();
        await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());

        assertThat(database.number("select count(*) from fanout.parked_entity")).isZero();
        assertThat(database.number("select count(*) from fanout.parked_event")).isZero();
        for (Unruly each : List.of(plain, concurrent, delayed, grandchild)) {
            assertThat(namesOf(each.taken().stream())).containsAll(wanted);
        }
        assertThat(namesOf(filtered.taken().stream())).noneMatch(name -> name.startsWith("asset-7 "));
        assertThat(namesOf(Stream.concat(
                        filtered.taken().stream(), plain.taken().stream().filter(this::isOut))))
                .containsAll(wanted);
        assertThat(latestVersions()).containsAll(lastOfEach());
        assertThat(database.column("select asset || ' ' || version from outside"))
                .containsAll(wanted);
        List<String> inside = database.column("select asset || ' ' || version from inside");
        assertThat(inside).doesNotHaveDuplicates().containsAll(wanted);
        assertThat(database.number("select count(*) from fanout.event e"
                        + " where (select array_agg(l.stream order by l.stream) from fanout.log l where l.event_seq = e.seq)"
                        + " is distinct from (select array_agg(no order by no) from fanout.stream)"))
                .as("events that are not once in either stream")
                .isZero();
        assertThat(new Books(database).disorder()).isZero();
        Accounts.assertConserved(database);
    }

    private boolean isOut(Event event) {
        return event.entity().id().equals("asset-7");
    }

    private boolean isRefused() {
        try {
            fanout.inTransaction(tx -> fanout.append(tx, Engines.renamed("asset-0")));
            return false;
        } catch (StoreUnavailableException | SQLException refused) {
            return true;
        } catch (Exception other) {
            throw new IllegalStateException(other);
        }
    }

    private void append(int events) {
        List<Append> batch = IntStream.range(0, events)
                .mapToObj(i -> Engines.renamed("asset-" + i % 10))
                .toList();
        List<Appended> appended = Engines.again(fanout, tx -> fanout.append(tx, batch));
        appended.forEach(one -> wanted.add(one.entity().id() + " " + one.version()));
    }

    private Outcome outside(Event event) throws SQLException {
        try (Connection own = database.connect()) {
            return write(own, "outside", event);
        }
    }

    private static TransactionalProjection<Connection> inside() {
        return (event, tx) -> write(tx, "inside", event);
    }

    private static Outcome write(Connection connection, String table, Event event) throws SQLException {
        try (PreparedStatement insert =
                connection.prepareStatement("insert into " + table + " (asset, version) values (?, ?)")) {
            insert.setString(1, event.entity().id());
            insert.setLong(2, event.version());
            insert.executeUpdate();
        }
        return Outcome.applied();
    }

    private static Set<String> namesOf(Stream<Event> events) {
        return events.map(event -> event.entity().id() + " " + event.version()).collect(Collectors.toSet());
    }

    private Set<String> latestVersions() {
        return namesOf(latest.taken().stream());
    }

    /** The newest version of each asset, which nothing supersedes. */
    private List<String> lastOfEach() {
        return database.column("select id || ' ' || version from fanout.entity");
    }
}
