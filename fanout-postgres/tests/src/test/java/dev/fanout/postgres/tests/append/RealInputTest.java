// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Reads;
import dev.fanout.Settings;
import dev.fanout.VersionConflictException;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.math.BigDecimal;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Names, numbers and batches come back from PostgreSQL as they were appended. */
@FanoutTest
@Tag("long")
class RealInputTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final List<String> NAMES = List.of(
            "Outer$Placed",
            "webapp/user.created",
            "order.placed@2",
            "auth0|12345",
            "ann@example.org",
            "__TypeId__",
            "NULL",
            " {a,\"b\"} \\ 'c' %2F ? ",
            "注文".repeat(63),
            "😀");

    private final TestDatabase database;
    private final List<Event> delivered = new CopyOnWriteArrayList<>();

    RealInputTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void an_empty_database() {
        database.reset();
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(database.pool(6))).stream(
                        "all", stream -> stream.entities("asset").entities(NAMES.toArray(String[]::new)))
                .child(
                        "copy",
                        child -> child.of("all").fromBeginning().projection(event -> {
                            delivered.add(event);
                            return Outcome.applied();
                        }));
    }

    @Test
    void printable_names_reach_projections_queues_and_tokens() throws Exception {
        try (Fanout<Connection> fanout =
                builder().child("work", child -> child.of("all").queue()).build()) {
            fanout.start();
            Queue queue = fanout.queue("work");
            queue.register(NAMES.stream()
                    .map(name -> InstanceSpec.of(name, name)
                            .fromBeginning()
                            .filter(Filter.type(name).where("payload[\"a.b\"]").equalTo(name)))
                    .toList());
            List<Appended> appended = fanout.inTransaction(tx -> fanout.append(
                    tx,
                    NAMES.stream()
                            .map(name -> Append.to(new EntityRef(name, name, name))
                                    .event(name, Map.of("a.b", name))
                                    .header(name, ""))
                            .toList()));

            Reads reads = Reads.of(fanout, "copy", PATIENCE);
            for (Appended one : appended) {
                assertThat(reads.fresh(one.token(), () -> "derived", () -> "primary"))
                        .isEqualTo("derived");
                String name = one.entity().tenant();
                Event event = await().atMost(PATIENCE)
                        .pollDelay(Duration.ZERO)
                        .until(() -> queue.claim(name, name, 1, PATIENCE), items -> !items.isEmpty())
                        .get(0)
                        .event();
                assertThat(event.entity()).isEqualTo(one.entity());
                assertThat(event.type()).isEqualTo(name);
                assertThat(event.headers()).isEqualTo(Map.of(name, ""));
            }
            assertThat(delivered).extracting(Event::type).containsExactlyInAnyOrderElementsOf(NAMES);
        }
    }

    @Test
    void floating_point_numbers_stay_floating_point() throws Exception {
        List<Object> numbers = List.of(
                1_250_000.0, 12_500_000.0, -1e20, Double.MAX_VALUE, Double.MIN_VALUE, 1e10f, new BigDecimal("1E+3"), 7);
        List<Object> expected =
                List.of(1_250_000.0, 12_500_000.0, -1e20, Double.MAX_VALUE, Double.MIN_VALUE, 1e10, 1_000.0, 7);
        try (Fanout<Connection> fanout = builder().build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    Append.to("asset", "1")
                            .state(numbers)
                            .event("encoded", numbers)
                            .eventJson("raw", numbers.toString())));

            await().atMost(PATIENCE).until(() -> delivered.size() == 2);
            assertThat(delivered)
                    .allSatisfy(event ->
                            assertThat(event.payload().as(Object.class)).isEqualTo(expected));
            assertThat(fanout.inTransaction(tx -> fanout.find(tx, "asset", "1"))
                            .orElseThrow()
                            .state()
                            .orElseThrow()
                            .as(Object.class))
                    .isEqualTo(expected);
        }
    }

    @Test
    void failures_start_no_log_line_and_expose_no_payload_value() throws Exception {
        try (Warnings log = new Warnings();
                Fanout<Connection> fanout = builder()
                        .child(
                                "strict",
                                child -> child.of("all")
                                        .fromBeginning()
                                        .noRetryOn(CodecException.class)
                                        .projection(event -> {
                                            event.payload().as(Integer.class);
                                            return Outcome.park("reason\nFORGED");
                                        }))
                        .build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    List.of(
                            Append.to("asset", "1\nFORGED").event("made", 1),
                            Append.to("asset", "2").event("made", "card-4111"))));

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(log.ofAnyLevel()).contains("reason\\nFORGED", "java.lang.Integer"));
            await().atMost(PATIENCE)
                    .until(() -> !database.column("select last_error from fanout.lag where last_error is not null")
                            .isEmpty());
            assertThat(log.ofAnyLevel()).doesNotContain("\nFORGED", "card-4111");
            assertThat(fanout.children().parked("strict").toString())
                    .contains("java.lang.Integer")
                    .doesNotContain("card-4111");
            assertThat(database.column("select last_error from fanout.lag where last_error is not null"))
                    .noneMatch(error -> error.contains("card-4111"));
        }
    }

    @Test
    void a_streamed_batch_is_written_whole_or_not_at_all() throws Exception {
        String text = "\"\\ € 😀 {NULL}, ".repeat(1_000);
        List<Append> batch = IntStream.range(0, 100)
                .mapToObj(i -> Append.to(new EntityRef(NAMES.get(i % NAMES.size()), "asset", "a" + i))
                        .event("made", text))
                .toList();
        List<Append> conflicting = new ArrayList<>(batch);
        conflicting.add(
                Append.to(new EntityRef("😀", "asset", "z")).expecting(3).event("made", null));
        Append manyEvents = Append.to("asset", "many").state(text).key("NULL").header("h", "\"");
        for (int i = 0; i < 100; i++) {
            manyEvents = manyEvents.event("made", text);
        }
        try (Fanout<Connection> fanout = builder().build();
                Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            assertThatThrownBy(() -> fanout.append(tx, conflicting)).isInstanceOf(VersionConflictException.class);
            assertThat(fanout.append(tx, batch)).hasSize(100).allMatch(one -> one.version() == 1);
            assertThat(fanout.append(tx, manyEvents).version()).isEqualTo(100);
            assertThat(fanout.append(tx, manyEvents).repeated()).isTrue();
            tx.commit();
        }
        assertThat(database.number("select count(*) from fanout.event where payload #>> '{}' = ?", text))
                .isEqualTo(200);
    }

    @Test
    void a_batch_over_the_limit_is_refused_and_the_transaction_stays_usable() throws Exception {
        Append append = Append.to("asset", "1").event("made", "x".repeat(3_000));
        try (Fanout<Connection> fanout =
                builder().settings(Settings.defaults().batchBytes(2_000)).build()) {
            long version = fanout.inTransaction(tx -> {
                assertThatThrownBy(() -> fanout.append(tx, List.of(append, append)))
                        .isInstanceOf(AppendRefusedException.class)
                        .hasMessageContainingAll("2 events", "2000 bytes", "Settings.batchBytes");
                return fanout.append(tx, append).version();
            });
            assertThat(version).isEqualTo(1);
        }
    }
}
