// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.console.Console;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** The status, the doctor and the console show one problem per cause, with the same consequences and severities. */
@FanoutTest
@Tag("long")
class ConsequencesTest {

    private final List<Fanout<Connection>> opened = new ArrayList<>();
    private TestDatabase database;

    @BeforeEach
    void reset(TestDatabase testDatabase) {
        database = testDatabase;
        database.reset();
    }

    @AfterEach
    void close() {
        opened.forEach(Fanout::close);
    }

    @Test
    void stopped_nodes_are_one_problem_with_the_same_severities_in_text_and_json() throws Exception {
        Fanout<Connection> node = start(shop());
        pause(node, "search");
        append(node);
        eventually(() -> database.number("select count(*) from fanout.progress where position = 1") == 3);
        node.stop(Duration.ofSeconds(30));
        node.children().resume("search");
        append(node);

        List<String> expected = List.of(
                "critical no node is running",
                "- critical the outbox relay 0 is stuck",
                "- critical forward has no node",
                "- critical hooks has no node",
                "- critical onward has no node",
                "- critical search has no node");
        Console console = console(LagLimits.defaults().late(Duration.ofSeconds(1)));
        assertShown(console, expected);
        assertThat(badges(console))
                .containsExactlyInAnyOrder(
                        "search bad No node", "forward bad No node", "hooks bad No node", "onward bad No node");
        assertThat(page(console, "/child", Map.of("name", "hooks"))).doesNotContain("badge warn");
        assertThat(run("status").exits(2).out()).containsPattern("hooks +delivered +no node");
        assertThat(json())
                .containsExactly(
                        "critical no_nodes nodes",
                        "critical relay_stuck lane/0",
                        "critical unowned forward",
                        "critical unowned hooks",
                        "critical unowned onward",
                        "critical unowned search");
    }

    @Test
    void a_dead_node_explains_its_children() throws Exception {
        start(shop());
        // Keeps the dead node registered, which would otherwise end after six lease lengths.
        database.execute("create function keep() returns trigger language plpgsql as 'begin return null; end'");
        database.execute("create trigger keep before delete on fanout.node for each row execute function keep()");
        try (TcpProxy network = TcpProxy.inFrontOf(database.jdbcUrl())) {
            PGSimpleDataSource remote = new PGSimpleDataSource();
            remote.setUrl(network.jdbcUrl());
            remote.setUser(database.user());
            remote.setPassword(database.password());
            Fanout<Connection> other = start(withMail(remote));
            eventually(() -> other.inspect().nodes().size() == 2);
            eventually(() -> database.number("select count(*) from fanout.attachment where drop_behind") == 1);
            network.refuse();
            network.cut();

            Console console = console(LagLimits.defaults());
            assertShown(
                    console,
                    List.of("critical node b is dead", "- critical mail has no node", "- critical sms has no node"));
            assertThat(badges(console)).contains("mail bad No node", "search ok Healthy");
            assertThat(Run.of(Run.environment(database), "status").out())
                    .contains("data:  With dropBehind, expired events are lost.")
                    .doesNotContain("Nothing is lost");
            network.resume();
            other.close();
        }
    }

    @Test
    void the_children_of_a_node_that_has_left_are_one_problem() {
        start(shop());
        start(withMail(database.pool(4))).close();

        assertShown(
                console(LagLimits.defaults()),
                List.of(
                        "critical some handlers or queues have no node",
                        "- critical mail has no node",
                        "- critical sms has no node"));
        run("status").exits(2);
        assertThat(json()).containsExactly("critical unowned mail", "critical unowned sms");
    }

    @Test
    void the_children_behind_a_stuck_relay_wait_for_it() throws Exception {
        Fanout<Connection> node =
                start(shop().stream("stock", s -> s.entities("item").lane(1))
                        .child("shelf", c -> c.of("stock").projection(event -> Outcome.applied())));
        database.execute("create function refuse() returns trigger language plpgsql as 'begin raise ''no''; end'");
        database.execute("create trigger refuse before insert on fanout.log for each row execute function refuse()");
        append(node);
        database.execute("update fanout.outbox set written_at = written_at - interval '5 minutes'");

        Console console = console(LagLimits.defaults().stuck(Duration.ofSeconds(1)));
        assertShown(
                console,
                List.of(
                        "critical the outbox relay 0 is stuck",
                        "- warning forward waits for the outbox relay 0",
                        "- warning hooks waits for the outbox relay 0",
                        "- warning onward waits for the outbox relay 0",
                        "- warning search waits for the outbox relay 0"));
        assertThat(badges(console)).contains("hooks warn Waiting", "shelf ok Healthy");
    }

    @Test
    void the_descendants_of_a_paused_stream_wait_for_it() throws Exception {
        Fanout<Connection> node = start(shop());
        pause(node, "forward");
        append(node);
        eventually(() -> database.number("select count(*) from fanout.progress where position = 1") == 1);
        database.execute("update fanout.log set committed_at = committed_at - interval '5 minutes'");

        Console console = console(LagLimits.defaults());
        List<String> expected = List.of(
                "critical forward is paused",
                "- warning hooks waits for forward",
                "- warning onward waits for forward");
        assertThat(outline(console)).as("a console's first page").isEqualTo(expected);
        assertShown(console, expected);
        assertThat(badges(console)).contains("forward bad Paused", "hooks warn Waiting", "search ok Healthy");
        assertThat(json()).containsExactly("critical paused forward");

        node.children().resume("forward");
        eventually(() -> page(console, "/", Map.of()).contains("All clear."));
    }

    @Test
    void the_descendants_of_a_failing_stream_wait_for_it() throws Exception {
        Fanout<Connection> node = start(shop());
        database.execute("create function refuse() returns trigger language plpgsql as 'begin raise ''no''; end'");
        database.execute("create trigger refuse before insert on fanout.cursor for each row when (new.attachment = "
                + database.number("select no from fanout.attachment where child = 'forward'")
                + ") execute function refuse()");
        append(node);
        eventually(() -> database.number("select count(*) from fanout.progress where position = 1") == 1);
        database.execute("update fanout.log set committed_at = committed_at - interval '5 minutes'");

        assertShown(
                console(LagLimits.defaults().stuck(Duration.ofSeconds(1))),
                List.of(
                        "critical forward is failing",
                        "- warning hooks waits for forward",
                        "- warning onward waits for forward"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"paused", "store_down"})
    void a_handler_that_holds_expired_events_is_one_problem_except_in_json(String kind) throws Exception {
        Fanout<Connection> node = start(orders("a", database.pool(6))
                .child("mail", c -> c.of("orders").projection(_ -> Outcome.retry(Duration.ofHours(1)))));
        if (kind.equals("paused")) {
            pause(node, "mail");
        }
        append(node);
        eventually(() -> database.number("select count(*) from fanout.log") == 1);
        database.execute("update fanout.log set committed_at = committed_at - interval '30 days'");

        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(json())
                        .map(problem -> problem.split(" ", -1)[1])
                        .containsExactly(kind, "log_held"));
        String text = run("status").out();
        assertThat(find("(?m)^(CRITICAL|WARNING): ", text)).as(text).hasSize(1);
        assertThat(text).contains("  see:   docs/reference/problems.md#" + kind + "\n  consequences:\n    warning ");
    }

    @Test
    void the_status_says_handler_and_queue_and_explains_its_column_applied() {
        start(shop());

        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(run("status").out())
                        .startsWith("OK: 1 handler, 1 queue and 2 child streams on 1 node")
                        .contains("\nHANDLER/QUEUE  STREAM", "\nAPPLIED counts the events"));
    }

    @Test
    void the_children_of_documents_wait_for_their_resolver() {
        database.execute("create table item (id text primary key, n int)");
        FanoutBuilder<Connection> builder = builder("a", database.pool(8));
        DocumentStream documents = Documents.of("item")
                .query("select id, to_jsonb(n) as document from item")
                .table("item", "id")
                .installTriggers()
                .declare(builder);
        Fanout<Connection> node =
                open(builder.child("search", c -> c.of("item").projection(event -> Outcome.applied())));
        documents.open(node);
        node.start();
        eventually(() -> documents.state().backfilled());
        node.children().pause("item.resolver");

        Console console = console(LagLimits.defaults());
        assertShown(console, List.of("warning item.resolver is paused", "- warning search waits for item.resolver"));
        assertThat(badges(console)).contains("search warn Waiting", "item.refresher ok Healthy");

        node.children().resume("item.resolver");
        database.execute("alter table item rename column n to m");
        database.execute("insert into item values ('a', 1)");
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(page(console, "/", Map.of()))
                        .containsPattern(
                                "(?s)data-key=\"document_definition item\".*<li data-key=\"store_down item.resolver\"")
                        .contains("<li data-key=\"waiting search\""));
    }

    private void assertShown(Console console, List<String> expected) {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(outline(console)).isEqualTo(expected));
        for (String command : List.of("status", "doctor")) {
            String text = run(command).out();
            assertThat(find("(?m)^(?:(CRITICAL|WARNING): |    (critical|warning) +)([^,:\\n]+)", text)
                            .map(line -> (line.group(1) != null
                                            ? line.group(1).toLowerCase(Locale.ROOT)
                                            : "- " + line.group(2))
                                    + " " + line.group(3)))
                    .as(text)
                    .isEqualTo(expected);
        }
    }

    /** Returns the overview's problems without their backlogs, each consequence marked with a dash. */
    private static List<String> outline(Console console) {
        return find(
                        "(?s)<li (class=\"problem \\w+\" )?data-key=.*?badge (\\w+).*?<(?:strong|a [^>]+|span)>([^,:<]+)",
                        page(console, "/", Map.of()))
                .map(item -> (item.group(1) == null ? "- " : "")
                        + (item.group(2).equals("bad") ? "critical " : "warning ")
                        + item.group(3))
                .toList();
    }

    private static List<String> badges(Console console) {
        return find("(?s)data-child=\"([^\"]+)\".*?badge (\\w+)\">([^<]+)", page(console, "/", Map.of()))
                .map(row -> row.group(1) + " " + row.group(2) + " " + row.group(3))
                .toList();
    }

    private List<String> json() {
        return run("status --json")
                .json()
                .path("problems")
                .valueStream()
                .map(problem -> problem.path("severity").asString() + " "
                        + problem.path("diagnosis").asString() + " "
                        + problem.path("subject").asString())
                .toList();
    }

    private static Stream<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results();
    }

    private static String page(Console console, String path, Map<String, String> parameters) {
        Console.Request request = new Console.Request("GET", "", path, parameters, Map.of(), false, null, null);
        return new String(console.handle(request).body(), UTF_8);
    }

    private Console console(LagLimits limits) {
        return Console.builder(open(Fanout.builder(PostgresStore.builder(database.pool(3))
                                .administrative()
                                .build())
                        .lagLimits(limits)))
                .build();
    }

    private Run run(String command) {
        return Run.of(Run.environment(database), command.split(" "));
    }

    /** The node delivers until it has seen the pause. Only the release of a lease that it held shows that it has. */
    private static void pause(Fanout<Connection> node, String child) {
        eventually(() -> holdsLease(node, child));
        node.children().pause(child);
        eventually(() -> !holdsLease(node, child));
    }

    private static boolean holdsLease(Fanout<Connection> node, String child) {
        return node.inspect().nodes().stream().anyMatch(each -> each.leases().contains("child/" + child + "/0"));
    }

    private static void append(Fanout<Connection> node) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to("order", "1").eventJson("Changed", "{}")));
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> node = open(builder);
        node.start();
        return node;
    }

    private Fanout<Connection> open(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        opened.add(fanout);
        return fanout;
    }

    private FanoutBuilder<Connection> shop() {
        return orders("a", database.pool(6)).stream("shipped", s -> s.partitions(1)).stream(
                        "delivered", s -> s.partitions(1))
                .child("search", c -> c.of("orders").projection(event -> Outcome.applied()))
                .child("forward", c -> c.of("orders").stream("shipped"))
                .child("onward", c -> c.of("shipped").stream("delivered"))
                .child("hooks", c -> c.of("delivered").queue());
    }

    private FanoutBuilder<Connection> withMail(DataSource source) {
        return orders("b", source)
                .child("mail", c -> c.of("orders").projection(event -> Outcome.applied()))
                .child("sms", c -> c.of("orders").dropBehind().projection(event -> Outcome.applied()));
    }

    private FanoutBuilder<Connection> orders(String node, DataSource source) {
        return builder(node, source).stream("orders", s -> s.entities("order").partitions(1));
    }

    private FanoutBuilder<Connection> builder(String node, DataSource source) {
        return Fanout.builder(PostgresStore.of(source))
                .nodeName(node)
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(100))
                        .leaseLength(Duration.ofSeconds(3)));
    }
}
