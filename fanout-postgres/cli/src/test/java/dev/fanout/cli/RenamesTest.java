// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.Upcaster;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deploys releases that rename an event type or a child, or add a child, and reads the status as an operator does. */
@Tag("long")
@FanoutTest
class RenamesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> nodes = new ArrayList<>();
    private final List<String> received = new CopyOnWriteArrayList<>();

    RenamesTest(TestDatabase database) {
        database.reset();
        this.database = database;
        this.pool = database.pool(16);
    }

    @AfterEach
    void close() {
        nodes.forEach(Fanout::close);
        pool.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_type_that_is_renamed_in_one_release_is_no_conflict(boolean inTwoUpcasters) throws Exception {
        var old = start(process(), "mail", c -> c.filter(Filter.type("created")));
        var release = inTwoUpcasters
                ? process()
                        .upcaster(Upcaster.rename("created", 1, "made", 1))
                        .upcaster(Upcaster.rename("made", 1, "placed", 1))
                : process().upcaster(Upcaster.rename("created", 1, "placed", 1));
        var next = start(release, "mail", c -> c.filter(Filter.type("placed")));

        // Before any event, because the old node stops advertising its filter once it meets the new type.
        awaitSurveys();
        assertThat(problems(next)).isEmpty();

        append(old, "created", "1");
        append(next, "placed", "2");
        eventually(() -> received.containsAll(List.of("1", "2")));
        awaitSurveys();
        assertThat(problems(next)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"billed", "created"})
    void two_services_that_share_a_name_conflict_although_one_renames_another_type(String renamed) {
        var shop = start(process(), "mail", c -> c.filter(Filter.type("created")));
        start(
                process().upcaster(Upcaster.rename(renamed, 1, renamed.equals("billed") ? "invoiced" : "placed", 1)),
                "mail",
                c -> c.filter(Filter.type("invoiced")));

        eventually(() -> !problems(shop).isEmpty());

        assertThat(problems(shop)).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("name_conflict");
            assertThat(problem.remedy()).contains("'mail'").doesNotContain("spring");
        });
    }

    @Test
    void the_remedy_for_a_forgotten_renamed_from_delivers_every_event() throws Exception {
        var old = start(process(), "mail", c -> c);
        append(old, "placed", "1");
        Drained.await(old, TIMEOUT);
        old.close();
        try (var appender = process().build()) {
            append(appender, "placed", "2");
        }
        var relay = start(process());
        eventually(() -> problems(relay).toString().contains("losing 1 unread event is"));
        relay.close();
        var forgetful = start(process(), "notify", c -> c);
        append(forgetful, "placed", "3");
        eventually(() -> received.contains("3") && status().contains("losing 2 unread events is"));
        assertThat(received).containsExactly("1", "3");

        String remedy = status();
        detach("notify");
        append(forgetful, "placed", "4");
        var corrected = start(process(), "notify", c -> c.renamedFrom(formerName(remedy)));
        forgetful.close();
        Drained.await(corrected, TIMEOUT);

        assertThat(received).containsOnlyOnce("1", "2").endsWith("4").containsSubsequence("1", "3", "2", "3", "4");
        eventually(() -> problems(corrected).isEmpty());
    }

    @Test
    void the_remedy_for_a_renamed_queue_keeps_its_items() throws Exception {
        var old = start(process().child("jobs", c -> c.of("orders").queue()));
        old.queue("jobs").register(InstanceSpec.of("worker"));
        append(old, "placed", "1");
        eventually(() -> old.status().children().stream().allMatch(child -> child.position() == 1));
        old.close();
        var forgetful = start(process().child("tasks", c -> c.of("orders").queue()));
        forgetful.queue("tasks").register(InstanceSpec.of("worker"));
        append(forgetful, "placed", "2");
        eventually(() -> status().contains("jobs has no node"));

        String remedy = status();
        detach("tasks");
        var corrected = start(process()
                .child(
                        "work",
                        c -> c.of("orders").renamedFrom(formerName(remedy)).queue()));

        eventually(() -> {
            var items = corrected.queue("work").claim("worker", 10, TIMEOUT);
            items.forEach(item -> received.add(item.event().entity().id()));
            assertThat(corrected.queue("work").acknowledge(items).complete()).isTrue();
            return received.size() >= 2;
        });
        assertThat(received).containsExactlyInAnyOrder("1", "2");
    }

    @Test
    void the_first_start_of_a_child_from_history_logs_no_lost_lease() throws Exception {
        var old = start(process());
        append(old, "placed", "1");
        Drained.await(old, TIMEOUT);
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            start(process().stream("all", s -> s.including("orders"))
                    .child(
                            "view",
                            c -> c.of("all").fromHistory().projection(event -> {
                                received.add(event.entity().id());
                                return Outcome.applied();
                            })));
            append(old, "placed", "2");
            eventually(() -> received.containsAll(List.of("1", "2")));
            awaitSurveys();
            old.close();
        } finally {
            System.setErr(before);
        }

        assertThat(log.toString(StandardCharsets.UTF_8))
                .contains("fanout stopped")
                .doesNotContain("leases lost");
    }

    /** The manual's first step after a forgotten renamedFrom. */
    private void detach(String newName) {
        Run.of(Run.environment(database), "detach", newName, "--yes").exits(0);
    }

    private static String formerName(String remedy) {
        return find("renamedFrom\\(\"(.+?)\"\\)", remedy);
    }

    /** Both nodes survey as often as they send heartbeats. */
    private void awaitSurveys() {
        long start = heartbeats();
        eventually(() -> heartbeats() >= start + 10);
    }

    private long heartbeats() {
        return database.number("select coalesce(min(heartbeat), 0) from fanout.node");
    }

    private static String find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertThat(matcher.find()).as(text).isTrue();
        return matcher.group(1);
    }

    private String status() {
        return Run.of(Run.environment(database), "status").out().replaceAll("\\s+", " ");
    }

    private static List<Problem> problems(Fanout<?> process) {
        return process.inspect().problems(process.status());
    }

    private static void append(Fanout<Connection> node, String type, String id) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to("order", id).eventJson(type, "{}")));
    }

    private Fanout<Connection> start(
            FanoutBuilder<Connection> builder, String child, UnaryOperator<ChildSpec<Connection>> options) {
        return start(builder.child(
                child,
                c -> options.apply(c.of("orders").projection(event -> {
                    received.add(event.entity().id());
                    return Outcome.applied();
                }))));
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> node = builder.build();
        nodes.add(node);
        node.start();
        return node;
    }

    private FanoutBuilder<Connection> process() {
        Duration often = Duration.ofMillis(100);
        return Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults().heartbeatInterval(often).reconcileInterval(often))
                .stream("orders", s -> s.entities("order").partitions(1));
    }
}
