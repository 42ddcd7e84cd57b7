// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

@FanoutTest
@Timeout(120)
@Tag("long")
class CommandsTest {

    private static final EntityRef A = EntityRef.of("asset", "a");
    private static final EntityRef B = EntityRef.of("asset", "b");

    private final TestDatabase database;
    private final Application app;
    private final Map<String, String> environment;

    CommandsTest(TestDatabase database) {
        this.database = database;
        this.app = new Application(database);
        this.environment = new HashMap<>(Run.environment(database));
    }

    @AfterEach
    void stop() {
        app.close();
    }

    private Run run(String line) {
        return Run.of(environment, line.split(" "));
    }

    @Test
    void status_shows_a_reported_problem_as_text() {
        database.execute(
                "insert into fanout.problem values ('emptied', ?, 'ERROR', 'the store is empty', 'rebuild it', 'infinity')",
                "search\033[2J");

        Run status = run("status");

        assertThat(status.exit()).isEqualTo(2);
        assertThat(status.out())
                .startsWith("CRITICAL: search")
                .contains(": the store is empty", "next:  rebuild it")
                .doesNotContain("\033[2J");
    }

    @Test
    void a_blocked_switch_ends_the_wait_and_can_be_forced() throws Exception {
        app.fanout
                .children()
                .attach(ChildSpec.<Connection>named("index").of("assets").projection(new BrokenGenerations()));
        app.deliver(A);

        assertThat(run("rebuild index --beside").exits(6).out())
                .contains("unmapped field", "parked list index@1", "rebuild --force-switch index");
        assertThat(run("status").out()).contains("switch blocked");
        run("parked requeue index@1 --all").exits(0);
        assertThat(run("rebuild index --force-switch").exit()).as("needs --yes").isNotZero();
        run("rebuild index --force-switch --yes").exits(0);

        eventually(() -> app.fanout.children().list().stream()
                .anyMatch(child -> child.name().equals("index") && child.generation() == 1));
    }

    /** A projection whose new generations park every event. */
    private static final class BrokenGenerations implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public Projection open(int generation) {
            return event -> Outcome.park("unmapped field");
        }
    }

    /** A command that runs on its own thread until it is closed. */
    private final class Background implements AutoCloseable {
        final ByteArrayOutputStream out = new ByteArrayOutputStream();
        final ByteArrayOutputStream err = new ByteArrayOutputStream();
        final FutureTask<Integer> exit;
        final Thread thread;

        Background(String line) {
            exit = new FutureTask<>(
                    () -> new Cli(Run.terminal(out, err, null), environment).run(List.of(line.split(" "))));
            thread = new Thread(exit);
            thread.start();
        }

        List<JsonNode> awaitLines(int count) {
            eventually(() -> exit.isDone() || out.toString(UTF_8).lines().count() >= count);
            return out.toString(UTF_8)
                    .lines()
                    .map(line -> new Run(0, line, "").json())
                    .toList();
        }

        @Override
        public void close() {
            thread.interrupt();
            assertThat(exit)
                    .as(err.toString(UTF_8))
                    .succeedsWithin(30, TimeUnit.SECONDS)
                    .isEqualTo(0);
        }
    }

    @Test
    void status_leads_from_a_parked_entity_to_its_requeue() throws Exception {
        app.park(A, "mapping rejects field price");

        assertThat(run("status").exits(2).out())
                .startsWith(
                        "CRITICAL: search has 1 parked event: mapping rejects field price\n  data:  No parked event is lost.\n  next:  fanout parked list search\n");
        assertThat(run("parked list search").exits(0).out())
                .contains("fanout parked show search asset a", "fanout parked requeue --all search");
        assertThat(run("parked show search asset a").exits(0).out())
                .contains("mapping rejects")
                .doesNotContain("private");
        assertThat(run("parked show search asset a --payloads").exits(0).out()).contains("private");
        assertThat(run("trace asset a").exits(0).out())
                .containsPattern("search +parked +0 +fanout has given up.* mapping rejects")
                .doesNotContain("private");

        app.causesById.clear();
        assertThat(run("parked requeue --all search --json")
                        .exits(0)
                        .json()
                        .path("entities")
                        .asInt())
                .isEqualTo(1);
        eventually(() -> app.fanout.children().parked("search").isEmpty());

        JsonNode status = run("--json status").exits(0).json();
        assertThat(status.path("status").asString()).isEqualTo("ok");
        assertThat(status.at("/children/1/owners/0").asString()).isEqualTo("node-a");
        assertThat(app.applied).extracting(Event::entity).containsExactly(A);
        assertThat(run("parked requeue search asset a").exits(4).err()).contains("is not parked");
    }

    @Test
    void tables_show_the_root_cause_and_details_show_the_frames_until_an_erasure() throws Exception {
        app.park(A, Application.THROW + "rejects field price");

        for (String table : List.of("status", "parked list", "parked list search")) {
            assertThat(run(table).out())
                    .as(table)
                    .contains("rejects field price")
                    .doesNotContain("Application.java");
        }
        for (String details : List.of("parked show search asset a", "trace asset a")) {
            assertThat(run(details).exits(0).out())
                    .as(details)
                    .contains("indexing failed", "Caused by: dev.fanout.CodecException: rejects field price")
                    .containsPattern("\n +at dev.fanout.cli.Application.apply\\(Application.java:\\d+\\)\n");
        }

        app.causesById.clear();
        run("erase asset a --yes").exits(0);
        eventually(() -> app.fanout.children().parked("search").stream()
                .noneMatch(parked -> parked.cause().contains("price")));
    }

    @Test
    void parked_entities_are_paged_and_selected_by_cause() throws Exception {
        app.park(A, "timeout after 10 ms");
        app.park(B, "timeout after 20 ms");
        EntityRef other = new EntityRef("acme", "asset", "c");
        app.park(other, "invalid");

        String key =
                run("parked list --json").exits(0).json().at("/causes/0/key").asString();
        JsonNode first = run("parked list search --json --limit 1 --cause " + key)
                .exits(0)
                .json();
        JsonNode second = run("parked list search --json --cause " + key + " --from="
                        + first.path("next").asString())
                .exits(0)
                .json();
        assertThat(first.at("/entities/0/entity/id").asString()).isEqualTo("a");
        assertThat(second.at("/entities/0/entity/id").asString()).isEqualTo("b");
        assertThat(second.path("next").isNull()).isTrue();

        run("parked discard search --yes").exits(64);
        run("parked discard search asset --yes").exits(64);
        run("parked discard search --all --tenant acme --yes").exits(64);
        assertThat(run("parked discard search --yes --cause " + key).exits(0).err())
                .contains("2 entities");
        eventually(() -> app.fanout.children().parked("search").size() == 1);
        run("parked discard search asset c --yes").exits(4);
        run("parked discard search asset c --yes --tenant acme").exits(0);
        eventually(() -> app.fanout.children().parked("search").isEmpty());
        assertThat(app.applied).isEmpty();
    }

    @Test
    void history_policy_is_shown_and_set() throws Exception {
        assertThat(run("history-policy assets").exits(0).out()).contains("no history policy");
        assertThat(run("history-policy assets 7 --yes").exits(64).err()).contains("such as 7d");
        assertThat(run("history-policy assets 7s --yes").exits(4).err()).contains("time unit");
        assertThat(run("history-policy asets").exits(4).err()).contains("assets");

        run("history-policy assets 30d --yes").exits(0);

        assertThat(run("history-policy assets").exits(0).out()).contains("policy 30d");
    }

    @Test
    void destructive_commands_change_nothing_unless_confirmed() throws Exception {
        app.park(A, "invalid");
        for (String line : List.of(
                "parked discard search --all",
                "detach search",
                "rebuild search",
                "rebuild search --beside --side-effects",
                "repartition assets 3",
                "history-policy assets latest",
                "erase asset a",
                "erase --all --tenant default",
                "restored")) {
            Run refused = run(line + " --json").exits(5);
            assertThat(refused.err()).contains("this will", database.name(), "--yes");
            assertThat(refused.out()).isEmpty();
        }
        for (String answer : List.of("", "\n", "no\n")) {
            Run.answering(answer, environment, "detach", "search").exits(5);
        }
        run("erase --tenant default --yes").exits(64);
        run("erase --all --yes").exits(64);

        assertThat(app.fanout.children().parked("search")).hasSize(1);
        assertThat(app.fanout.children().list()).noneMatch(Children.Child::needsRebuild);
        assertThat(app.fanout.history(A).events()).noneMatch(Event::erased);
        assertThat(app.fanout.inspect().topology().streams().get(0).partitions())
                .isEqualTo(2);

        Run.answering("y\n", environment, "detach", "search").exits(0);
        assertThat(app.fanout.children().list().get(1).state()).isEqualTo(Children.State.DETACHED);
        assertThat(run("resume search").exits(4).err()).contains("no handler or queue 'search' is attached", "[hooks]");
    }

    @Test
    void a_paused_child_is_a_warning_and_a_stopped_application_is_critical() throws Exception {
        app.deliver(A);
        run("pause search").exits(0);
        assertThat(run("pause search --json").exits(0).json().path("changed").asBoolean())
                .isFalse();
        assertThat(run("status").exits(1).out())
                .startsWith("WARNING: search is paused")
                .contains("fanout resume search");
        run("resume search").exits(0);
        app.deliver(B);

        app.fanout.stop(Duration.ofSeconds(10));
        assertThat(run("status").exits(2).out())
                .startsWith("CRITICAL: no node is running")
                .contains("the outbox relay 0 is stuck", "search has no node");
    }

    @Test
    void upgraded_removes_the_marks_of_a_move_but_not_of_a_reported_restore() throws Exception {
        app.fanout.stop(Duration.ofSeconds(10));
        database.execute("update fanout.incarnation set system = system - 1");
        run("upgraded").exits(5);
        assertThat(run("upgraded --yes").exits(0).out())
                .contains("Confirmed for search.")
                .doesNotContain("Still marked");

        run("restored --yes").exits(0);
        assertThat(run("upgraded --yes").exits(0).out()).contains("No handler awaits", "Still marked", "search");
    }

    @Test
    void restored_marks_the_projection_and_rebuild_repairs_it() throws Exception {
        app.deliver(A);
        assertThat(run("restored --yes").exits(0).out()).contains("fanout rebuild search");
        assertThat(run("status").exits(2).out()).contains("search needs a rebuild");
        run("rebuild search --follow").exits(4);
        assertThat(run("rebuild search --beside").exits(4).err()).contains("Generations");

        Run rebuilt = run("rebuild search --yes --json").exits(0);

        assertThat(rebuilt.json().path("state").asString()).isEqualTo("done");
        assertThat(rebuilt.json().path("ignoredAppends").toString()).isEqualTo("0");
        assertThat(rebuilt.err()).contains("the rebuild of search has ended");
        assertThat(app.resets).hasPositiveValue();
        assertThat(app.applied).extracting(Event::entity).containsExactly(A);
        assertThat(run("rebuild search --cancel --json")
                        .exits(0)
                        .json()
                        .path("changed")
                        .asBoolean())
                .isFalse();
    }

    @Test
    void dead_items_are_found_in_any_tenant_and_requeued() throws Exception {
        Queue queue = app.fanout.queue("hooks");
        queue.register(InstanceSpec.of("acme", "billing").fromBeginning());
        app.deliver(new EntityRef("acme", "asset", "a"));
        eventually(() -> !queue.fail(queue.claim(1, Duration.ofMinutes(1)), "HTTP 410")
                .done()
                .isEmpty());

        assertThat(run("queue depths").exits(0).out()).contains("fanout queue dead --tenant=acme hooks billing");
        assertThat(run("queue dead --tenant=acme hooks billing").exits(0).out())
                .contains("HTTP 410")
                .doesNotContain("private");
        assertThat(run("queue dead hooks").exits(0).out())
                .contains("HTTP 410", "fanout queue requeue --tenant=acme hooks billing");
        assertThat(run("queue dead hooks --tenant=other").exits(4).err()).contains("has no instance", "queue depths");
        assertThat(run("parked list hooks --tenant=acme --instance billing")
                        .exits(0)
                        .out())
                .contains("Nothing is parked");
        assertThat(run("queue requeue hooks billing").exits(4).err()).contains("--tenant");
        run("queue requeue hooks billing --tenant acme").exits(0);

        JsonNode depth = run("queue depths hooks --json").exits(0).json().at("/instances/0");
        assertThat(depth.path("items").asInt()).isEqualTo(1);
        assertThat(depth.path("dead").asInt(-1)).isZero();

        assertThat(run("queue failing hooks").exits(0).out())
                .contains("HTTP 410", "fanout queue retry --tenant=acme hooks billing");
        assertThat(run("queue depths hooks").exits(0).out()).contains("RETRYING", "HTTP 410");
        assertThat(run("queue pause hooks billing").exits(4).err()).contains("--tenant");
        run("queue pause hooks billing --tenant=acme").exits(0);
        assertThat(run("queue depths hooks").exits(0).out()).contains("PAUSED");
        assertThat(run("queue retry hooks billing --tenant=acme").exits(0).out())
                .contains("1 item", "resume it too");
        assertThat(run("queue resume hooks billing --tenant=acme").exits(0).out())
                .contains("Resumed");

        queue.register(InstanceSpec.of("beta", "billing"));
        app.deliver(new EntityRef("beta", "asset", "a"));
        eventually(() -> {
            queue.fail(queue.claim(2, Duration.ofMinutes(1)), "HTTP 410");
            return queue.allDead(10).size() == 2;
        });
        assertThat(run("queue dead hooks").exits(0).out()).contains("acme", "beta", "fanout queue requeue --all hooks");
        assertThat(run("queue requeue --all hooks").exits(0).out()).contains("Requeued 2 items.");
    }

    @Test
    void erase_removes_an_entity_or_a_tenant() throws Exception {
        EntityRef other = new EntityRef("acme", "asset", "a");
        app.append(A);
        app.append(other);

        run("erase asset missing --yes").exits(4);
        run("erase --all --tenant missing --yes").exits(4);
        run("erase asset a --yes").exits(0);
        assertThat(run("trace asset a --payloads").exits(0).out())
                .contains("erased")
                .doesNotContain("private");
        assertThat(app.fanout.history(other).events()).noneMatch(Event::erased);

        assertThat(run("erase --all --tenant acme --yes --json")
                        .exits(0)
                        .json()
                        .path("entities")
                        .asInt())
                .isEqualTo(1);
        assertThat(app.fanout.history(other).events()).allMatch(Event::erased);
    }

    @Test
    void status_shows_an_overdue_timer_without_a_node_and_cancel_timer_removes_it() throws Exception {
        Append expire = Append.to(new EntityRef("acme", "asset", "a")).eventJson("asset.expired", "{}");
        app.fanout.stop(Duration.ofSeconds(30));
        app.fanout.inTransaction(tx -> {
            app.fanout.schedule(tx, "expire\033[2J", Instant.EPOCH, expire);
            return tx;
        });
        database.execute("update fanout.timer set fire_at = fire_at - interval '1 hour'");

        assertThat(run("status").exits(2).out()).contains("timers are overdue").doesNotContain("\033");
        run("cancel-timer expire\033[2J --tenant acme").exits(5);
        run("cancel-timer expire\033[2J --yes").exits(4);
        run("cancel-timer expire\033[2J --tenant acme --yes").exits(0);

        assertThat(run("status").out()).doesNotContain("timers are overdue");
    }

    @Test
    void unusual_ids_work_and_cannot_control_the_terminal() throws Exception {
        String override = Character.toString(0x202E);
        String hostile = "-é\033[2J\n" + Character.toString(0x9B) + override;
        app.park(EntityRef.of("asset", hostile), "cause" + hostile);
        app.deliver(EntityRef.of("asset", "@pom.xml"));

        run("trace asset @pom.xml").exits(0);
        for (String line : List.of(
                "parked list search",
                "parked list search --json",
                "tail assets --no-follow",
                "parked show -- search asset " + hostile,
                "trace -- asset " + hostile,
                "trace -- asset x" + hostile)) {
            Run run = run(line);
            assertThat(run.out() + run.err())
                    .as(line)
                    .contains("é")
                    .doesNotContain("\033", override, Character.toString(0x9B), "\n\\u009b");
        }
        assertThat(run("parked list search").out())
                .contains("fanout parked show -- search asset $'-\\xc3\\xa9\\x1b[2J\\x0a");
        assertThat(run("trace --json -- asset " + hostile)
                        .exits(0)
                        .json()
                        .at("/entity/id")
                        .asString())
                .isEqualTo(hostile);
    }

    @Test
    void tail_follows_a_stream_across_a_repartition() throws Exception {
        app.deliver(A);
        try (Background tail = new Background("tail assets --json --payloads")) {
            tail.awaitLines(1);
            assertThat(run("repartition assets 3 --yes --json")
                            .exits(0)
                            .json()
                            .path("changed")
                            .asBoolean())
                    .isTrue();
            app.append(B);

            assertThat(tail.awaitLines(2))
                    .extracting(line -> line.at("/event/entity/id").asString())
                    .containsExactly("a", "b");
            assertThat(tail.out.toString(UTF_8)).contains("0.12345678901234567890123");

            assertThat(tail.err.toString(UTF_8)).doesNotContain("gap");
            app.fanout.restored();
            eventually(() -> tail.err.toString(UTF_8).contains("gap: records"));
        }
        assertThat(run("tail assets -n 1 --no-follow --json")
                        .exits(0)
                        .json()
                        .path("event")
                        .has("payload"))
                .isFalse();
    }

    @Test
    void watch_and_tail_end_quietly_when_the_pipe_is_closed() throws Exception {
        app.deliver(A);
        OutputStream closed = new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                throw new IOException("Broken pipe");
            }
        };
        for (List<String> arguments : List.of(List.of("watch"), List.of("tail", "assets"))) {
            ByteArrayOutputStream err = new ByteArrayOutputStream();
            assertThat(new Cli(Run.terminal(closed, err, null), environment).run(arguments))
                    .isZero();
            assertThat(err.toString(UTF_8)).isEmpty();
        }
    }

    @Test
    void watch_continues_through_an_outage() {
        try (TcpProxy proxy = TcpProxy.inFrontOf(database.jdbcUrl())) {
            environment.put("DATABASE_URL", proxy.jdbcUrl());
            try (Background watch = new Background("watch --json --interval 100ms")) {
                watch.awaitLines(1);
                proxy.refuse();
                proxy.cut();
                eventually(() -> watch.err.toString(UTF_8).contains("unreachable"));
                proxy.resume();
                eventually(() -> watch.err.toString(UTF_8).contains("available again"));
                assertThat(watch.awaitLines(2)).allMatch(line -> line.has("children"));
            }
        }
    }

    @Test
    void a_late_backlog_that_does_not_shrink_is_critical() throws Exception {
        app.deliver(A);
        app.fanout.children().pause("search");
        // The restart makes the node see the pause before the next event arrives.
        app.fanout.stop(Duration.ofSeconds(10));
        app.fanout.start();
        app.append(B);
        eventually(() -> app.fanout.status().waiting() == 0);

        JsonNode problem = run("status --late 1ms --json").exits(2).json().path("problems");

        assertThat(problem)
                .anyMatch(each -> each.path("subject").asString().equals("search")
                        && each.path("severity").asString().equals("critical"));
    }

    @Test
    void an_error_from_before_the_backlog_is_not_reported_as_its_cause() throws Exception {
        app.park(A, "old error");
        // A node stores a failure shortly after it happens, with the time of storing.
        eventually(() -> run("status --json").out().contains("\"lastError\":{"));
        app.causesById.clear();
        app.fanout.children().requeue("search");
        eventually(() -> app.fanout.children().parked("search").isEmpty());

        CountDownLatch blocked = new CountDownLatch(1);
        app.gate = blocked;
        try {
            app.append(A);
            eventually(() -> app.fanout.status().waiting() == 0);

            assertThat(run("status --late 1ms").exits(2).out())
                    .contains("search is stuck", "no delivery is failing; node node-a")
                    .doesNotContain("old error");
        } finally {
            blocked.countDown();
        }
    }

    @Test
    void repeating_side_effects_warns_about_a_projection_that_cannot_be_emptied() {
        assertThat(run("rebuild search --side-effects").exits(5).err()).contains("on top of the existing data");
    }

    @Test
    void console_requires_the_token_from_the_environment() throws Exception {
        environment.put("FANOUT_CONSOLE_TOKEN", "configured-token");
        try (Background console = new Background("console --json")) {
            JsonNode started = console.awaitLines(1).get(0);
            URI login = URI.create(started.path("url").asString());

            assertThat(login).hasHost("127.0.0.1").hasPath("/login");
            assertThat(console.out.toString(UTF_8)).doesNotContain("configured-token");
            assertThat(get(login.resolve("/"), "wrong")).isEqualTo(401);
            assertThat(get(login.resolve("/"), "configured-token")).isEqualTo(200);
            assertThat(run("console --port " + login.getPort()).exits(4).err()).contains("choose another port");
        }
    }

    private static int get(URI uri, String token) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
        connection.setRequestProperty("Authorization", "Bearer " + token);
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    @Test
    void only_migrate_creates_the_schema() {
        for (String command : List.of("status", "validate", "parked list", "pause search", "console")) {
            assertThat(run(command + " --schema other").exits(4).err())
                    .contains("not installed", "fanout migrate --schema=other");
        }
        assertThat(run("doctor --schema other --json").exits(2).json().path("findings"))
                .anyMatch(finding -> finding.path("check").asString().equals("schema_version"));
        assertThat(database.number("select count(*) from pg_namespace where nspname = 'other'"))
                .isZero();

        run("migrate --schema other").exits(0);
        run("validate --schema other").exits(0);
        assertThat(run("doctor").exits(1).out())
                .contains("WARNING durability: fsync is off")
                .containsPattern("\nevent +\\d+ KiB");
        assertThat(run("doctor --json").exits(1).out()).contains("\"bytesPerDay\"");
    }

    @Test
    void delay_changes_a_childs_delay_and_asks_before_it_shortens_it() {
        assertThat(run("delay search 2d").exits(0).out()).contains("now has a delay of 2d");
        assertThat(run("delay search 0").exit()).isNotZero();
        assertThat(app.fanout.children().list()).anyMatch(child -> child.delay().equals(Duration.ofDays(2)));
        assertThat(run("delay search 0 --yes").exits(0).out()).contains("0s");
    }
}
