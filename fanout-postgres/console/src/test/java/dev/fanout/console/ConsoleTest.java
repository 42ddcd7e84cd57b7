// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URLEncoder;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console runs on an engine without declarations, beside a node. Each test has its own stream and child. */
@FanoutTest
@Tag("long")
class ConsoleTest {

    private static final String MARKUP = "<img src=x>\"'&";
    private static final String ESCAPED = "&lt;img src=x&gt;&quot;&#39;&amp;";
    private static final List<String> CHILDREN =
            List.of("markup", "groups", "discards", "guarded", "pauses", "rebuilt", "refusing", "paged");

    /** The cause with which the projections park an entity, by its id. */
    private static final Map<String, String> POISON = new ConcurrentHashMap<>();

    private static final AtomicBoolean RESET_FAILS = new AtomicBoolean();
    private static Fanout<Connection> node;
    private static Fanout<Connection> tool;

    private final Browser reader = new Browser(Console.builder(tool).build());
    private final Browser writer =
            new Browser(Console.builder(tool).writable(true).showPayloads(true).build());

    @BeforeAll
    static void start(TestDatabase database) {
        Projection plain = event -> POISON.containsKey(event.entity().id())
                ? Outcome.park(POISON.get(event.entity().id()))
                : Outcome.applied();
        Projection resettable = new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return plain.apply(event);
            }

            @Override
            public void reset() {
                if (RESET_FAILS.get()) {
                    throw new IllegalStateException("the index is locked");
                }
            }
        };
        var builder = Fanout.builder(PostgresStore.of(database.pool(6)))
                .nodeName("node-a")
                .settings(Settings.defaults().attempts(1));
        for (String name : CHILDREN) {
            builder.stream(
                            name + "-in",
                            s -> s.entities(name.equals("markup") ? MARKUP : name)
                                    .partitions(1))
                    .child(name, c -> c.of(name + "-in").projection(name.equals("refusing") ? plain : resettable));
        }
        builder.stream("switched-in", s -> s.entities("switched").partitions(1))
                .child("switched", c -> c.of("switched-in").projection(new BrokenGenerations()));
        node = builder.stream("orders", s -> s.entities("order").partitions(1)).stream("shipped", s -> s.partitions(1))
                .child("forward", c -> c.of("orders").stream("shipped"))
                .child("hooks", c -> c.of("shipped").queue())
                .build();
        node.start();
        tool = Fanout.builder(
                        PostgresStore.builder(database.pool(4)).administrative().build())
                .build();
    }

    @AfterAll
    static void stop() {
        tool.close();
        node.close();
    }

    @Test
    void markup_stays_text_and_payloads_are_hidden_by_default() throws Exception {
        EntityRef entity = new EntityRef(MARKUP, MARKUP, MARKUP + "\n\u202e");
        POISON.put(entity.id(), "cause " + MARKUP);
        append(Append.to(entity)
                .eventJson(MARKUP, "{\"secret\":\"<img src=x>\"}")
                .header("confidential", MARKUP));
        awaitParked("markup", 1);

        String childUrl = reader.get("/").find("markup has 1 parked event.*?class=\"button fix\" href=\"([^\"]+)\"");
        String entityUrl = reader.get(childUrl).find("href=\"([^\"]*/entity\\?[^\"]+)\"");
        for (String url : List.of("/", childUrl, entityUrl)) {
            assertThat(reader.page(url))
                    .contains("cause " + ESCAPED)
                    .doesNotContain("<img src=x", "\u202e", "secret", "confidential");
            assertThat(writer.page(url)).doesNotContain("<img src=x", " style=", "<script>");
        }
        assertThat(writer.page(entityUrl)).contains("secret", "confidential: " + ESCAPED);
        assertThat(writer.submit(writer.get(entityUrl), "/discard").html())
                .contains("id=\"confirm\"")
                .doesNotContain("<img src=x");
        assertThat(reader.get("/child?name=" + URLEncoder.encode(MARKUP, UTF_8)).html())
                .contains(ESCAPED);

        POISON.remove(entity.id());
        writer.user = "eve\" action=none\nINFO forged";
        PrintStream original = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            assertThat(writer.follow(writer.submit(writer.get(entityUrl), "/requeue")))
                    .contains("Requested redelivery for 1 entity");
        } finally {
            System.setErr(original);
        }
        assertThat(log.toString(UTF_8).lines().filter(line -> line.contains("forged")))
                .singleElement()
                .asString()
                .contains("user=\"eve\\\" action=none", "action=requeue child=\"markup\" tenant=\"<img", "count=1");
        awaitParked("markup", 0);
    }

    @Test
    void the_overview_shows_table_sizes() {
        assertThat(reader.page("/")).containsPattern(">event</th><td[^>]*>\\d+ KiB<");
    }

    @Test
    @Tag("sample")
    void requeues_one_group_and_then_all() throws Exception {
        park("groups", "mapping failed", 3);
        park("groups", "price missing", 2);
        awaitParked("groups", 5);
        POISON.keySet().removeIf(id -> id.startsWith("groups"));

        Browser.Reply page = writer.get("/child?name=groups");
        assertThat(writer.page(page.find("href=\"([^\"]+)\">Show<")))
                .contains("data-entity=\"groups mapping")
                .doesNotContain("data-entity=\"groups price");
        assertThat(writer.follow(writer.submit(page, "/requeue[^\"]*scope=cause")))
                .contains("for 3 entities");
        awaitParked("groups", 2);
        assertThat(writer.follow(writer.submit(page, "/requeue[^\"]*scope=all")))
                .contains("for 2 entities");
        awaitParked("groups", 0);
        assertThat(writer.page("/child?name=groups")).contains("Nothing is parked");
        assertThat(writer.follow(writer.submit(page, "/requeue[^\"]*scope=entity")))
                .contains("Nothing was changed");
    }

    @Test
    void discards_only_after_confirmation() throws Exception {
        park("discards", "mapping failed", 4);
        park("discards", "price missing", 2);
        awaitParked("discards", 6);
        long left = 6;
        for (var step : List.of(Map.entry("entity", 1), Map.entry("cause", 3), Map.entry("all", 2))) {
            Browser.Reply question =
                    writer.submit(writer.get("/child?name=discards"), "/discard\\?[^\"]*scope=" + step.getKey());
            assertThat(question.status()).isEqualTo(200);
            assertThat(question.html()).contains(step.getKey().equals("cause") ? "mapping failed" : "Discard");
            assertThat(writer.follow(writer.submit(question, "/discard", "confirmed", "yes")))
                    .contains("events of " + step.getValue() + " entit");
            left -= step.getValue();
            awaitParked("discards", left);
        }
    }

    @Test
    void pages_through_parked_entities_and_events() throws Exception {
        park("paged", "broken", 30);
        for (int i = 0; i < 29; i++) {
            append(Append.to("paged", "long").eventJson("changed", "{}"));
        }
        awaitParked("paged", 30);
        Browser.Reply first = reader.get("/child?name=paged");
        assertThat(first.html().split("data-entity=", -1)).hasSize(26);
        assertThat(reader.page(first.find("rel=\"next\" href=\"([^\"]+)\"")).split("data-entity=", -1))
                .hasSize(6);

        Browser.Reply newest = reader.get("/entity?type=paged&id=long");
        assertThat(newest.html()).contains("\"Version\">29<", "\"Version\">5<").doesNotContain("\"Version\">4<");
        assertThat(reader.page(newest.find("rel=\"next\" href=\"([^\"]+)\"")))
                .contains("\"Version\">4<", "\"Version\">1<")
                .doesNotContain("\"Version\">5<", "rel=\"next\"");
    }

    @Test
    void a_read_only_console_has_no_forms_and_refuses_every_action() {
        String token = writer.get("/child?name=guarded").token();
        reader.headers.putAll(writer.headers);
        assertThat(reader.page("/child?name=guarded")).contains("Read-only").doesNotContain("method=\"post\"");
        for (String action : List.of(
                "requeue",
                "discard",
                "discard-event",
                "pause",
                "resume",
                "rebuild",
                "cancel-rebuild",
                "force-switch",
                "accept-fewer-rows",
                "requeue-dead",
                "discard-dead",
                "retry",
                "pause-instance",
                "resume-instance",
                "retry-instance",
                "requeue-parked")) {
            Browser.Reply reply = reader.send(
                    "POST",
                    "/actions/" + action + "?child=guarded&scope=all",
                    Map.of("csrf", token, "confirmed", "yes"));
            assertThat(reply.status()).as(action).isEqualTo(403);
        }
        assertThat(state("guarded")).isEqualTo(Children.State.ATTACHED);
    }

    @Test
    void a_change_needs_a_post_with_the_token_from_the_same_origin() {
        String pause = "/actions/pause?child=guarded";
        Map<String, String> form =
                Map.of("csrf", writer.get("/child?name=guarded").token());
        assertThat(writer.send("GET", pause, form).status()).isEqualTo(405);
        assertThat(writer.send("POST", pause, Map.of()).status()).isEqualTo(403);
        assertThat(writer.send("POST", pause, Map.of("csrf", "a".repeat(43))).status())
                .isEqualTo(403);
        writer.headers.put("host", "ops.example");
        for (var header : List.of(
                Map.entry("sec-fetch-site", "same-site"),
                Map.entry("origin", "http://ops.example:81"),
                Map.entry("origin", "null"),
                Map.entry("cookie", ""))) {
            writer.headers.put(header.getKey(), header.getValue());
            assertThat(writer.send("POST", pause, form).status())
                    .as("%s", header)
                    .isEqualTo(403);
            writer.headers.remove(header.getKey());
        }
        assertThat(state("guarded")).isEqualTo(Children.State.ATTACHED);
    }

    @Test
    void another_node_accepts_the_form_and_pauses_and_resumes() {
        writer.secure = true;
        writer.hostCsrf = new Console.HostCsrf("_csrf", "host-token");
        Browser.Reply page = writer.get("/child?name=pauses");
        assertThat(page.headers().get("Set-Cookie")).startsWith("__Host-").contains("HttpOnly", "Secure");
        assertThat(page.html()).contains("name=\"_csrf\" value=\"host-token\"");

        Browser other = new Browser(Console.builder(node).writable(true).build());
        other.secure = true;
        other.headers.putAll(writer.headers);
        other.headers.putAll(Map.of("origin", "https://ops.example", "host", "ops.example"));
        assertThat(other.follow(other.submit(page, "/pause"))).contains("Paused the delivery");
        assertThat(reader.page("/")).contains("pauses is paused");
        writer.follow(writer.submit(writer.get("/child?name=pauses"), "/resume"));
        assertThat(state("pauses")).isEqualTo(Children.State.ATTACHED);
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

    @Test
    void shows_a_blocked_switch_and_forces_it() throws Exception {
        Appended appended = node.inTransaction(
                tx -> node.append(tx, Append.to("switched", "1").eventJson("created", "{}")));
        node.awaitApplied("switched", appended, Duration.ofSeconds(60));
        assertThat(writer.page("/child?name=switched")).doesNotContain("Force switch");
        node.rebuilds().start("switched", Rebuilds.Option.BESIDE);
        await().atMost(Duration.ofSeconds(60))
                .until(() -> writer.page("/child?name=switched").contains("Force switch"));
        assertThat(reader.page("/child?name=switched")).contains("switched@1 has parked");
        assertThat(writer.page("/child?name=switched%401")).contains("/actions/requeue");

        assertThat(writer.follow(confirm("switched", "/force-switch"))).contains("switches as soon as");
        await().atMost(Duration.ofSeconds(60))
                .until(() -> node.children().list().stream()
                        .anyMatch(child -> child.name().equals("switched") && child.generation() == 1));
    }

    @Test
    void starts_follows_and_cancels_a_rebuild(TestDatabase database) throws Exception {
        append(Append.to("rebuilt", "1").eventJson("created", "{}"));
        RESET_FAILS.set(true);
        assertThat(writer.follow(confirm("rebuilt", "/rebuild"))).contains("Started the rebuild", "<progress");
        assertThat(reader.page("/")).contains("rebuilt is being rebuilt");
        assertThat(writer.follow(confirm("rebuilt", "/cancel-rebuild"))).contains("Cancelled the rebuild");
        await().until(() -> reader.page("/").contains("rebuilt needs a rebuild"));
        RESET_FAILS.set(false);
        Browser.Reply question = writer.submit(writer.get("/child?name=rebuilt"), "/rebuild");
        assertThat(question.html()).contains("name=\"force\" value=\"yes\"");
        PrintStream original = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            writer.follow(writer.submit(question, "/rebuild", "confirmed", "yes", "force", "yes"));
        } finally {
            System.setErr(original);
        }
        assertThat(log.toString(UTF_8)).contains("FORCE]");
        await().until(() -> reader.page("/child?name=rebuilt").contains(">Done<"));
        assertThat(reader.page("/child?name=rebuilt")).doesNotContain("appends ignored");
        database.execute(
                "insert into fanout.ignored_append select no, 1, 20 from fanout.rebuild where child = 'rebuilt'");
        assertThat(reader.page("/child?name=rebuilt")).contains("appends ignored: 20");
    }

    @Test
    void shows_why_a_node_refuses_a_rebuild() {
        Browser.Reply reply = confirm("refusing", "/rebuild");
        assertThat(reply.status()).isEqualTo(409);
        assertThat(reply.html()).contains("reset");
    }

    @Test
    void lists_and_requeues_the_dead_items_of_any_tenant() throws Exception {
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of(MARKUP, MARKUP));
        append(Append.to(new EntityRef(MARKUP, "order", "1")).eventJson("placed", "{\"secret\":1}"));
        queue.fail(
                await().until(() -> queue.claim(1, Duration.ofMinutes(1)), items -> !items.isEmpty()),
                "cause " + MARKUP);

        assertThat(reader.page("/"))
                .containsSubsequence(
                        "stream orders", "child forward", "depth-2\" data-key=\"stream shipped", "child hooks");
        assertThat(reader.page("/child?name=hooks")).contains("Instances");
        assertThat(reader.page("/child?name=forward")).contains("publishes to");
        Browser.Reply queues = reader.get("/queues");
        assertThat(queues.html()).contains("1 dead").doesNotContain("<img src=x");
        String url = queues.find("href=\"([^\"]*/queue\\?[^\"]+)\"");
        assertThat(reader.page(url)).contains("cause " + ESCAPED).doesNotContain("secret", "<img src=x");
        assertThat(writer.page(url)).contains("secret");
        assertThat(writer.follow(writer.submit(
                        writer.submit(writer.get(url), "/requeue-dead"), "/requeue-dead", "confirmed", "yes")))
                .contains("Requeued 1 dead item.", "No dead items");

        assertThat(reader.page("/queues")).contains("Failing and paused instances of hooks", "cause " + ESCAPED);
        assertThat(writer.follow(writer.submit(writer.get(url), "/retry-instance")))
                .contains("are due now");
        assertThat(writer.follow(writer.submit(writer.get(url), "/pause-instance")))
                .contains("Paused the instance.");
        assertThat(queue.claim(1, Duration.ofMinutes(1))).isEmpty();
        assertThat(writer.follow(writer.submit(writer.get("/queues"), "/resume-instance")))
                .contains("Resumed the instance.");
        queue.fail(queue.claim(1, Duration.ofMinutes(1)), "again");
        assertThat(writer.follow(writer.submit(
                        writer.submit(writer.get("/queues"), "/requeue-dead"), "/requeue-dead", "confirmed", "yes")))
                .contains("Requeued 1 dead item.");
    }

    @Test
    void bad_requests_get_error_pages() {
        for (String url : List.of(
                "/child",
                "/child?name=guarded&from=%3C",
                "/child?name=guarded&from=%00",
                "/child?name=guarded&cause=%00",
                "/entity?type=a",
                "/entity?type=a&id=%00",
                "/entity?tenant=%0A",
                "/entity?type=a&id=1&before=-1",
                "/queue?name=hooks",
                "/queues?after=%00")) {
            assertThat(reader.get(url).status()).as(url).isEqualTo(400);
        }
        for (String url : List.of(
                "/nothing",
                "/child?name=nothing",
                "/queues?name=guarded",
                "/queue?name=hooks&instance=nothing",
                "/assets/../templates/layout.html")) {
            assertThat(reader.get(url).status()).as(url).isEqualTo(404);
        }
        Map<String, String> form =
                Map.of("csrf", writer.get("/child?name=guarded").token(), "confirmed", "yes");
        assertThat(writer.send("POST", "/actions/discard?child=guarded", form).status())
                .isEqualTo(400);
        assertThat(writer.send("POST", "/actions/pause?child=nothing", form).status())
                .isEqualTo(404);
        assertThat(writer.send("POST", "/actions/nothing", form).status()).isEqualTo(404);
        assertThat(writer.send("POST", "/", form).status()).isEqualTo(405);
        assertThat(reader.page("/entity?type=a&id=1")).contains("No such entity");
        assertThat(reader.page("/?done=injected&count=1")).doesNotContain("id=\"result\"");
    }

    @Test
    @Tag("sample")
    void every_link_works_below_the_base_path_and_has_the_security_headers() {
        List<String> urls = Pattern.compile("(?:href|src)=\"([^\"#]+)")
                .matcher(reader.page("/"))
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(urls).hasSizeGreaterThan(10).allSatisfy(url -> {
            Browser.Reply reply = reader.get(url);
            assertThat(url).startsWith(Browser.BASE + "/");
            assertThat(reply.status()).isEqualTo(200);
            assertThat(reply.headers())
                    .containsEntry("X-Content-Type-Options", "nosniff")
                    .containsEntry("Cache-Control", "no-store")
                    .containsKey("Referrer-Policy");
            assertThat(reply.headers().get("Content-Security-Policy"))
                    .contains("default-src 'none'", "frame-ancestors 'none'")
                    .doesNotContain("unsafe");
        });
    }

    private Browser.Reply confirm(String child, String action) {
        Browser.Reply question = writer.submit(writer.get("/child?name=" + child), action);
        assertThat(question.status()).isEqualTo(200);
        return writer.submit(question, action, "confirmed", "yes");
    }

    private static void append(Append append) throws Exception {
        node.inTransaction(tx -> node.append(tx, append));
    }

    private static void park(String child, String cause, int entities) throws Exception {
        for (int i = 0; i < entities; i++) {
            String id = child + " " + cause + " " + i;
            POISON.put(id, cause + " in row " + i);
            append(Append.to(child, id).eventJson("created", "{}"));
        }
    }

    private static void awaitParked(String child, long events) {
        await().atMost(Duration.ofSeconds(30))
                .until(() -> tool.status().allChildren().stream()
                        .anyMatch(partition -> partition.child().equals(child) && partition.parked() == events));
    }

    private static Children.State state(String child) {
        return tool.children().list().stream()
                .filter(stored -> stored.name().equals(child))
                .findFirst()
                .orElseThrow()
                .state();
    }
}
