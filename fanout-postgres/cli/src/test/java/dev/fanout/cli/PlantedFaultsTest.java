// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.console.Console;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;
import tools.jackson.databind.JsonNode;

/**
 * Plants a fault in a running application. A shipped alert must keep firing on the real meters, and the first line of
 * {@code fanout status} and the first problem in the console must name the same cause. The printed remedy must then
 * clear it.
 */
@FanoutTest
@Tag("long")
class PlantedFaultsTest {

    private static final Duration REMEDY_LIMIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private final Search search = new Search();
    private final FanoutMetrics metrics = new FanoutMetrics(Duration.ofMillis(100), Tags.empty());
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private TestDatabase database;
    private Fanout<Connection> node;

    /** Serves the meters and the console. It is not a node, so it outlives them all. */
    private Fanout<Connection> observer;

    private Console console;

    private static final class Search implements Projection {
        volatile boolean down;
        volatile boolean fixed;

        @Override
        public Outcome apply(Event event) {
            if (down) {
                throw new UncheckedIOException("indexing failed", new ConnectException("search refuses connections"));
            }
            if (!fixed && event.entity().id().equals("poison") && !event.erased()) {
                throw new RuntimeException(
                        "indexing failed", new IllegalArgumentException("mapping rejects field price"));
            }
            return Outcome.applied();
        }

        @Override
        public void reset() {
            if (!fixed) {
                throw new RuntimeException("reset failed", new IllegalStateException("the index is read-only"));
            }
        }
    }

    @BeforeEach
    void start(TestDatabase testDatabase) throws Exception {
        AlertRules.assumeInstalled();
        database = testDatabase;
        database.reset();
        startNode();
        observer = Fanout.builder(
                        PostgresStore.builder(database.pool(3)).administrative().build())
                .build();
        metrics.bind(observer, registry);
        console = Console.builder(observer).build();
        append("first");
        eventually(() -> node.status().isDrained());
    }

    private void startNode() {
        node = builder(database.pool(6), "node-a")
                .child(
                        "search",
                        c -> c.of("assets")
                                .noRetryOn(IllegalArgumentException.class)
                                .projection(search))
                .child("hooks", c -> c.of("assets").queue())
                .build();
        node.start();
    }

    @AfterEach
    void stop() {
        metrics.close();
        if (observer != null) {
            observer.close();
        }
        if (node != null) {
            node.close();
        }
    }

    @Test
    void no_fault() throws Exception {
        eventually(() -> registry.scrape().contains("fanout_status_up 1.0"));

        assertThat(Run.of(Run.environment(database), "status").exits(0).out()).startsWith("OK: ");
        assertThat(overview()).contains("All clear.");
        AlertRules.assertNoneFires(registry.scrape(), directory);
    }

    @Test
    void poison_event() throws Exception {
        parkPoison();

        assertShown("parked_events", "mapping rejects field price", "fanout_parked_events", "FanoutEventsParked");

        Map<String, String> environment = Run.environment(database);
        assertThat(Run.of(environment, "parked", "show", "search", "asset", "poison")
                        .out())
                .contains("Caused by: java.lang.IllegalArgumentException", "PlantedFaultsTest$Search.apply");
        Run.of(environment, "erase", "asset", "poison", "--yes").exits(0);
        await().atMost(REMEDY_LIMIT)
                .until(() -> !Run.of(environment, "status", "--json").out().contains("mapping rejects"));
    }

    @Test
    void a_requeue_clears_a_poison_event_that_was_fixed() throws Exception {
        parkPoison();

        runRemedy("parked_events");
        search.fixed = true;
        node.children().requeue("search", EntityRef.of("asset", "poison"));
        assertClears();
    }

    private void parkPoison() throws Exception {
        append("poison");
        eventually(() -> !node.children().parked("search").isEmpty());
    }

    @Test
    void store_down() throws Exception {
        search.down = true;
        append("a");

        // The cause is shown while the lag is still within its limit.
        eventually(() -> observer.inspect().problems(observer.status()).stream()
                .anyMatch(problem -> problem.cause().contains("search refuses connections")));
        assertThat(observer.status().allChildren())
                .noneMatch(child -> child.lag().state() == Status.State.BURST);
        assertShown("store_down", "search refuses connections", "fanout_store_down", "FanoutStoreDown");
        assertThat(Run.of(Run.environment(database), "status").out())
                .contains("may park an event. Monitor with: fanout watch");

        search.down = false;
        assertClears();
    }

    @Test
    void dead_node() throws Exception {
        try (TcpProxy network = TcpProxy.inFrontOf(database.jdbcUrl())) {
            PGSimpleDataSource remote = new PGSimpleDataSource();
            remote.setUrl(network.jdbcUrl());
            remote.setUser(database.user());
            remote.setPassword(database.password());
            try (Fanout<Connection> other = builder(remote, "node-b")
                    .child("mail", c -> c.of("assets").projection(event -> Outcome.applied()))
                    .build()) {
                other.start();
                network.refuse();
                network.cut();
                append("a");
                eventually(() -> observer.inspect().nodes().size() == 1);

                assertShown("unowned", "no running node declares it", "fanout_stuck", "FanoutLagNotDraining");
                runRemedy("unowned", "--yes");
                assertClears();
                network.resume();
            }
        }
    }

    @Test
    void all_nodes_gone() throws Exception {
        node.close();

        assertShown("no_nodes", "every node has stopped", "fanout_no_nodes", "FanoutNoNodes");
        assertThat(Run.of(Run.environment(database), "status").out()).doesNotContain("detach");
        assertThat(Run.of(Run.environment(database), "doctor")
                        .out()
                        .lines()
                        .findFirst()
                        .orElseThrow())
                .contains("no node is running");

        startNode();
        assertClears();
    }

    @Test
    void dead_queue_items() throws Exception {
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of("billing").fromBeginning());
        eventually(() -> {
            queue.fail(queue.claim(1, Duration.ofMinutes(1)), "HTTP 410");
            return !queue.dead("billing", 1).isEmpty();
        });

        assertShown("dead_queue_items", "HTTP 410", "fanout_queue_dead_items", "FanoutQueueDeadItems");
        assertThat(Run.of(Run.environment(database), "status", "--json")
                        .json()
                        .at("/queues/0/dead")
                        .asInt())
                .isEqualTo(1);
        assertThat(Run.of(Run.environment(database), "trace", "asset", "first").out())
                .containsPattern("1 +hooks +billing +dead +\\S+Z +HTTP 410");
        assertThat(overview()).contains("<kbd>fanout queue dead hooks</kbd>");
        assertThat(page("/entity", Map.of("type", "asset", "id", "first")))
                .contains(">Dead<", "billing", "HTTP 410", "Open the queue");

        queue.discard(queue.dead("billing", 1));
        Run.of(Run.environment(database), "status").exits(0);
    }

    @Test
    void unconsumed_queue() throws Exception {
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of("billing").fromBeginning());
        eventually(() -> database.number("select count(*) from fanout.queue_item") == 1);
        Run.of(Run.environment(database), "status").exits(0);

        database.execute("update fanout.queue_item set enqueued_at = enqueued_at - interval '10 minutes'");
        eventually(() -> registry.get("fanout.queue.unclaimed").timeGauge().value() >= 600);

        assertShown(
                "unconsumed_queue",
                "no consumer has claimed an item of instance billing",
                "fanout_queue_items",
                "FanoutQueueUnconsumed");

        assertThat(queue.claim(1, Duration.ofMinutes(1))).hasSize(1);
        Run.of(Run.environment(database), "status").exits(0);
    }

    @Test
    void failing_instance_filter() throws Exception {
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of("billing").filter("broken").fromBeginning());

        assertShown("queue_filter_failing", "no such field", "fanout_queue_filter_failing", "FanoutQueueFilterFailing");

        runRemedy("queue_filter_failing");
        search.fixed = true;
        await().atMost(REMEDY_LIMIT).until(() -> {
            queue.requeue("billing");
            return database.number("select count(*) from fanout.queue_item") == 1
                    && problems().isEmpty();
        });
    }

    @Test
    void retention_near_for_a_saturated_instance() throws Exception {
        node.children()
                .attach(ChildSpec.<Connection>named("hooks")
                        .of("assets")
                        .queue()
                        .dropBehind());
        Queue queue = node.queue("hooks");
        queue.register(InstanceSpec.of("billing").depthLimit(1).fromBeginning());
        append("a");
        append("b");
        eventually(() -> queue.instances(1).get(0).state() == Queue.State.SATURATED
                && node.status().isDrained());
        database.execute("update fanout.log set committed_at = committed_at - interval '9 days'");

        assertShown("retention_near", "the instance is full", "fanout_retention_near", "FanoutRetentionNear");

        runRemedy("retention_near");
        queue.remove("billing");
        assertClears();
    }

    @Test
    void records_that_an_instance_has_lost_stay_in_the_status() {
        node.queue("hooks").register(InstanceSpec.of("billing"));
        database.execute("update fanout.queue_instance set lost = 2");
        database.execute("update fanout.attachment set drop_behind = true where child = 'hooks'");
        assertThat(Run.of(Run.environment(database), "status").exits(1).out())
                .startsWith("WARNING: an instance of hooks");
        database.execute("update fanout.attachment set drop_behind = false where child = 'hooks'");

        assertThat(Run.of(Run.environment(database), "status").exits(2).out())
                .startsWith("CRITICAL: an instance of hooks may have missed events: retention removed 2 records");

        runRemedy("queue_lost_records", "--yes");
        assertThat(node.queue("hooks").instances(1)).hasSize(1);
        Run.of(Run.environment(database), "status").exits(0);
    }

    @Test
    void failing_rebuild() throws Exception {
        node.rebuilds().start("search");

        assertShown("rebuild_failing", "the index is read-only", "fanout_rebuild_failing", "FanoutRebuildFailing");
        assertThat(Run.of(Run.environment(database), "doctor").exits(2).out()).contains("the index is read-only");

        search.fixed = true;
        assertClears();
    }

    @Test
    void log_held() throws Exception {
        node.children().pause("search");
        eventually(() -> node.inspect().nodes().stream()
                .noneMatch(running -> running.leases().contains("child/search/0")));
        append("a");
        eventually(() -> database.number("select count(*) from fanout.log") == 2);
        database.execute("update fanout.log set committed_at = committed_at - interval '11 days'");

        assertThat(Run.of(Run.environment(database), "status").exits(2).out())
                .contains("search keeps 1 unread record of stream assets beyond the retention");
        eventually(() -> overview().contains("beyond the retention"));

        Run.of(Run.environment(database), "resume", "search").exits(0);
        assertClears();
    }

    @Test
    void retention_near() throws Exception {
        node.children()
                .attach(ChildSpec.<Connection>named("search")
                        .of("assets")
                        .projection(search)
                        .dropBehind());
        node.children().pause("search");
        eventually(() -> node.inspect().nodes().stream()
                .noneMatch(running -> running.leases().contains("child/search/0")));
        append("a");
        eventually(() -> database.number("select count(*) from fanout.log") == 2);
        database.execute("update fanout.log set committed_at = committed_at - interval '9 days'");

        // The pause is an error once the child is stuck, and then precedes this warning.
        AlertRules.assertKeepsFiring(awaitGauge("fanout_retention_near"), "FanoutRetentionNear", directory);
        assertThat(Run.of(Run.environment(database), "status").exits(2).out()).contains("keeps events for 10d");
        eventually(() -> overview().contains("keeps events for 10d"));

        runRemedy("retention_near");
        assertClears();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void event_deleted_by_hand(int delayMillis) throws Exception {
        node.children()
                .attach(ChildSpec.<Connection>named("index")
                        .of("assets")
                        .delay(Duration.ofMillis(delayMillis))
                        .projection(search));
        node.children().pause("index");
        node.stop(Duration.ofMinutes(1));
        node.start();
        append("a");
        append("b");
        eventually(() -> database.number("select count(*) from fanout.progress where position = 3") == 2);
        node.stop(Duration.ofMinutes(1));
        database.execute("delete from fanout.event where seq = (select max(seq) from fanout.event)");
        node.children().resume("index");
        node.start();

        eventually(() -> database.number("select position from fanout.progress where child = 'index'") == 3);
        assertThat(database.number("select sum(lost) from fanout.progress")).isOne();
        search.fixed = true;
        runRemedy("lost_records", "--yes");
        assertClears();
    }

    /** Runs the first command that the remedy of a problem prints. */
    private void runRemedy(String kind, String... options) {
        String remedy = problems().stream()
                .filter(problem -> problem.kind().equals(kind))
                .findFirst()
                .orElseThrow()
                .remedy();
        Stream<String> words =
                Stream.of(remedy.split("`", -1)[1].split(" ", -1)).skip(1);
        Run.of(
                        Run.environment(database),
                        Stream.concat(words, Stream.of(options)).toArray(String[]::new))
                .exits(0);
    }

    private void assertClears() {
        await().atMost(REMEDY_LIMIT).untilAsserted(() -> assertThat(problems()).isEmpty());
    }

    private List<Status.Problem> problems() {
        return observer.inspect().problems(observer.status());
    }

    private String awaitGauge(String gauge) {
        return await().pollInterval(Duration.ofMillis(25))
                .atMost(Duration.ofSeconds(60))
                .until(
                        registry::scrape,
                        text -> text.lines().anyMatch(line -> line.matches(gauge + "(\\{.*})? 1\\.0")));
    }

    /** Waits until the gauge is 1, and then asserts what the command line, the console and the rules show. */
    private void assertShown(String kind, String cause, String gauge, String alert) throws Exception {
        String scrape = awaitGauge(gauge);
        await().pollInterval(Duration.ofMillis(100))
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> {
                    Run status = Run.of(Run.environment(database), "status");
                    assertThat(status.exit()).as(status.out()).isIn(1, 2);
                    assertThat(status.out().lines().findFirst().orElseThrow()).contains(cause);

                    JsonNode first = Run.of(Run.environment(database), "status", "--json")
                            .json()
                            .at("/problems/0");
                    assertThat(first.path("diagnosis").asString()).isEqualTo(kind);

                    String page = overview();
                    assertThat(page).contains("<li class=\"problem");
                    int top = page.indexOf("<li class=\"problem");
                    assertThat(page.substring(top, page.indexOf("</li>", top)))
                            .contains(
                                    "data-key=\"" + kind + " "
                                            + first.path("subject").asString() + "\"",
                                    cause);
                });
        AlertRules.assertKeepsFiring(scrape, alert, directory);
    }

    private String overview() {
        return page("/", Map.of());
    }

    private String page(String path, Map<String, String> parameters) {
        Console.Request request = new Console.Request("GET", "", path, parameters, Map.of(), false, null, null);
        return new String(console.handle(request).body(), UTF_8);
    }

    private void append(String id) throws Exception {
        node.inTransaction(
                tx -> node.append(tx, Append.to(EntityRef.of("asset", id)).eventJson("Changed", "{}")));
    }

    private FanoutBuilder<Connection> builder(DataSource dataSource, String name) {
        return Fanout.builder(PostgresStore.of(dataSource))
                .settings(Settings.defaults()
                        .attempts(2)
                        .retryBackoff(Duration.ofMillis(20))
                        .retryBackoffCap(Duration.ofSeconds(1))
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(100))
                        .leaseLength(Duration.ofSeconds(name.equals("node-a") ? 5 : 2)))
                .nodeName(name)
                .instanceFilter("broken", config -> event -> {
                    if (search.fixed) {
                        return true;
                    }
                    throw new IllegalArgumentException("no such field");
                })
                .stream("assets", s -> s.entities("asset").partitions(1).retention(Duration.ofDays(10)));
    }
}
