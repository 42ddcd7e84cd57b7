// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntities;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URLEncoder;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Bulk actions, the search and the nodes. Each test has its own children, whose names are also their entity types. */
@Tag("long")
@FanoutTest
class ParkedPagesTest {

    /** The cause with which the projections park an entity. */
    private static final Map<EntityRef, String> POISON = new ConcurrentHashMap<>();

    private static final List<String> APPLIED = new CopyOnWriteArrayList<>();
    private static TestDatabase database;
    private static Fanout<Connection> node;

    private final Browser browser =
            new Browser(Console.builder(node).writable(true).build());

    @BeforeAll
    static void start(TestDatabase started) {
        database = started;
        Projection projection = event -> {
            String cause = POISON.get(event.entity());
            if (cause != null) {
                return Outcome.park(cause);
            }
            APPLIED.add(event.entity().type() + " " + event.entity().id() + event.version());
            return Outcome.applied();
        };
        var builder = Fanout.builder(PostgresStore.of(database.pool(8)))
                .nodeName("node-a")
                .settings(Settings.defaults()
                        .attempts(1)
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100)))
                .instanceFilter("picky", config -> event -> {
                    if (POISON.containsKey(event.entity())) {
                        throw new IllegalArgumentException("cannot decide");
                    }
                    return true;
                });
        for (String name : List.of("all", "cause", "entity", "single", "lagging", "requeued", "found-a", "found-b")) {
            builder.stream(name + "-in", s -> s.entities(name).partitions(1))
                    .child(name, c -> c.of(name + "-in").projection(projection));
        }
        for (String name : List.of("dying", "filtered")) {
            builder.stream(name + "-in", s -> s.entities(name).partitions(1))
                    .child(name, c -> c.of(name + "-in").queue());
        }
        node = builder.build();
        node.start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /** Uses its own database, because a rate limit keeps the nodes of earlier releases out for good. */
    @Test
    void a_child_shows_its_rate_limits() throws Exception {
        try (TestDatabase own = database.server().createDatabase();
                Fanout<Connection> limited = Fanout.builder(PostgresStore.of(own.pool(4))).stream(
                                "all-in", s -> s.entities("all").partitions(1))
                        .child("all", c -> c.of("all-in").projection(event -> Outcome.applied()))
                        .build()) {
            Browser operator =
                    new Browser(Console.builder(limited).writable(true).build());
            assertThat(operator.get("/child?name=all").html()).doesNotContain("Rate limits");

            limited.rateLimits().set(RateLimits.Target.ofRebuild("all"), Rate.perMinute(100));

            assertThat(operator.get("/child?name=all").html())
                    .contains("Rate limits", "the rebuild of all", "operator")
                    .containsPattern("100(/|&#x2F;)min");
        }
    }

    @Test
    void the_entity_page_shows_the_failure_that_holds_a_strict_child(TestDatabase shared) throws Exception {
        try (Fanout<Connection> strict =
                Fanout.builder(PostgresStore.builder(shared.pool(4))
                                .schema("held")
                                .build())
                        .stream("held-in", s -> s.entities("held"))
                        .child(
                                "held",
                                c -> c.of("held-in")
                                        .strictOrder()
                                        .projection(event -> Outcome.park("no such customer")))
                        .build()) {
            strict.start();
            strict.inTransaction(tx -> strict.append(tx, Append.to("held", "1").event("saved", null)));
            Browser reader = new Browser(Console.builder(strict).build());

            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(
                                    reader.get("/entity?type=held&id=1").html())
                            .contains("Failing", "no such customer"));
        }
    }

    @Test
    void the_discard_of_one_event_is_refused_if_the_event_has_succeeded_since_the_question() throws Exception {
        EntityRef entity = EntityRef.of("single", "a");
        park(entity, "broken");
        Browser.Reply question = browser.submit(browser.get("/parked?child=single"), "/discard-event");
        assertThat(question.html()).contains("discards version 1 of");
        POISON.remove(entity);
        node.children().requeue("single", entity);
        await().atMost(Duration.ofSeconds(30))
                .until(() -> node.children().parked("single", entity).isEmpty());

        Browser.Reply refusal = browser.submit(question, "/discard-event", "confirmed", "yes");

        assertThat(refusal.status()).isEqualTo(409);
        assertThat(refusal.html()).contains("Nothing was changed", "has applied version 1");
        assertThat(APPLIED).contains("single a1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"all", "cause", "entity"})
    void a_discard_covers_only_the_events_that_the_question_counted(String scope) throws Exception {
        EntityRef seen = EntityRef.of(scope, "seen");
        EntityRef unseen = EntityRef.of(scope, "unseen");
        park(seen, "broken");
        Browser.Reply question = browser.submit(browser.get("/child?name=" + scope), "/discard[^\"]*scope=" + scope);
        assertThat(question.html()).contains("discards 1 parked event of");
        park(unseen, "broken");
        park(seen, "broken");
        POISON.remove(seen);

        assertThat(browser.follow(browser.submit(question, "/discard", "confirmed", "yes")))
                .contains("events of 1 entity");

        eventually(() -> node.children().parked(scope, seen).isEmpty());
        assertThat(APPLIED).contains(scope + " seen2").doesNotContain(scope + " seen1");
        assertThat(node.children().parked(scope))
                .extracting(ParkedEntity::entity)
                .containsExactly(unseen);
        assertThat(browser.submit(question, "/discard", "confirmed", "yes").status())
                .as("a repeated confirmation")
                .isEqualTo(409);
    }

    @Test
    void a_discard_is_refused_if_an_unseen_event_is_within_the_reviewed_times() throws Exception {
        EntityRef entity = EntityRef.of("lagging", "a");
        park(entity, "broken");
        Browser.Reply page = browser.get("/child?name=lagging");
        Browser.Reply question = browser.submit(page, "/discard[^\"]*scope=all");
        park(entity, "broken");
        // A lagging child parks events that were published before the question.
        database.execute("update fanout.parked_event set committed_at = committed_at - interval '1 hour'"
                + " where entity_no in (select no from fanout.entity where type = 'lagging')");

        assertThat(browser.submit(question, "/discard", "confirmed", "yes").status())
                .isEqualTo(409);
        assertThat(browser.submit(page, "/discard[^\"]*scope=all", "confirmed", "yes")
                        .status())
                .as("a confirmation without a review")
                .isEqualTo(409);
        assertThat(waiting(entity)).isEqualTo(2);
    }

    @Test
    void requeue_all_leaves_an_entity_that_the_page_did_not_show() throws Exception {
        EntityRef seen = EntityRef.of("requeued", "seen");
        park(seen, "broken");
        Browser.Reply page = browser.get("/child?name=requeued");
        park(EntityRef.of("requeued", "unseen"), "broken");

        for (String scope : List.of("all", "cause")) {
            assertThat(browser.follow(browser.submit(page, "/requeue[^\"]*scope=" + scope)))
                    .contains("redelivery for 1 entity");
        }
        assertThat(browser.submit(page, "/requeue[^\"]*scope=all", "until", "yesterday")
                        .status())
                .isEqualTo(400);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/queues?name=dying", "/queue?name=dying&instance=a"})
    void requeue_dead_leaves_an_item_that_the_question_did_not_count(String url) throws Exception {
        Queue queue = node.queue("dying");
        queue.remove("a");
        queue.register(InstanceSpec.of("a"));
        fail(queue, "seen");
        Browser.Reply question = browser.submit(browser.get(url), "/requeue-dead");
        fail(queue, "unseen");

        assertThat(browser.submit(browser.get(url), "/requeue-dead", "confirmed", "yes")
                        .status())
                .as("a confirmation without a question")
                .isEqualTo(409);
        assertThat(browser.follow(browser.submit(question, "/requeue-dead", "confirmed", "yes")))
                .contains("Requeued 1 dead item.");
        assertThat(queue.dead("a", 9))
                .extracting(dead -> dead.item().event().entity().id())
                .containsExactly("unseen");
    }

    @Test
    void an_instance_requeues_and_discards_only_what_was_shown() throws Exception {
        Queue queue = node.queue("filtered");
        queue.register(InstanceSpec.of("a").filter("picky"));
        ParkedEntities parked = queue.parked("a");
        EntityRef seen = EntityRef.of("filtered", "seen");
        EntityRef unseen = EntityRef.of("filtered", "unseen");
        parkForInstance(parked, seen, 1);
        Browser.Reply page = browser.get("/queue?name=filtered&instance=a");
        parkForInstance(parked, unseen, 2);
        POISON.remove(seen);

        assertThat(browser.follow(browser.submit(page, "/requeue-parked"))).contains("redelivery for 1 entity");

        ParkedEntity reviewed = parked.list(9).get(0);
        assertThat(reviewed.entity()).isEqualTo(unseen);
        append(unseen);
        eventually(() -> parked.list(9).get(0).waiting() == 2);
        assertThat(parked.discardReviewed(reviewed)).isTrue();
        assertThat(queue.instances(9).get(0).discarded()).isOne();
        assertThat(parked.discardReviewed(reviewed)).isFalse();
    }

    @Test
    void the_search_matches_literal_text_and_pages_across_children() throws Exception {
        park(new EntityRef("acme", "found-a", "100%_<b>"), "Searched: Price is 'negative' \\");
        for (int i = 0; i < 24; i++) {
            park(EntityRef.of("found-a", "100x" + i), "Searched: other");
        }
        for (int i = 0; i < 2; i++) {
            park(EntityRef.of("found-b", "B" + i), "Searched: other");
        }

        for (String query : List.of(
                "id=" + encode("%"),
                "id=_",
                "tenant=acme",
                "cause=" + encode("price IS 'n"),
                "cause=" + encode("\\"),
                "id=" + encode("<B>"))) {
            String html = browser.page("/parked?" + query);
            assertThat(ids(html)).as(query).containsExactly("100%_&lt;b&gt;");
            assertThat(html).doesNotContainIgnoringCase("<b>");
        }
        assertThat(browser.page("/parked?tenant=acme&id=100x")).contains("No parked entity matches");
        assertThat(ids(browser.page("/parked?child=found-b"))).containsExactly("B0", "B1");
        Browser.Reply first = browser.get("/parked?cause=searched");
        assertThat(ids(first.html())).hasSize(25);
        assertThat(ids(browser.page(first.find("rel=\"next\" href=\"([^\"]+)\""))))
                .containsExactly("B0", "B1");

        park(EntityRef.of("found-a", "last"), "Searched: other");
        first = browser.get("/parked?cause=searched");
        assertThat(ids(browser.page(first.find("rel=\"next\" href=\"([^\"]+)\""))))
                .containsExactly("last", "B0", "B1");
        for (String query : List.of("id=%00", "tenant=a%0Ab", "cause=" + "x".repeat(1_001), "at=all&from=x")) {
            assertThat(browser.get("/parked?" + query).status()).as(query).isEqualTo(400);
        }
        assertThat(browser.get("/parked?child=nothing").status()).isEqualTo(404);
    }

    @Test
    void the_nodes_page_shows_live_and_dead_nodes_with_their_versions_and_work() {
        // The test inserts the row that a crashed node of an earlier release leaves.
        database.execute("insert into fanout.node (name, lease_length, children, schema_version)"
                + " values ('old <b>', '3 seconds', '{}', 79)");
        try {
            assertThat(browser.page("/nodes")).contains("Checking", "different releases");
            eventually(() -> Pattern.compile(
                            "node-a.*>Live<.*>lagging</a> 0<.*retention.*old &lt;b&gt;.*>Dead<.*>79<", Pattern.DOTALL)
                    .matcher(browser.page("/nodes"))
                    .find());
        } finally {
            database.execute("delete from fanout.node where name like 'old%'");
        }
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, UTF_8);
    }

    private static List<String> ids(String html) {
        return Pattern.compile("data-entity=\"([^\"]*)\"")
                .matcher(html)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static void append(EntityRef entity) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to(entity).eventJson("changed", "{}")));
    }

    private static long waiting(EntityRef entity) {
        return node.children()
                .parked(entity.type(), entity)
                .map(ParkedEntity::waiting)
                .orElse(0L);
    }

    private static void park(EntityRef entity, String cause) throws Exception {
        long before = waiting(entity);
        POISON.put(entity, cause);
        append(entity);
        eventually(() -> waiting(entity) > before);
    }

    /** Other entities must succeed meanwhile, or the failure counts as an outage. */
    private static void parkForInstance(ParkedEntities parked, EntityRef entity, int total) throws Exception {
        POISON.put(entity, "broken");
        append(entity);
        eventually(() -> {
            append(EntityRef.of("filtered", "good"));
            return parked.list(9).size() == total;
        });
    }

    private static void fail(Queue queue, String id) throws Exception {
        append(EntityRef.of("dying", id));
        List<Queue.Item> items = new ArrayList<>();
        eventually(() -> items.addAll(queue.claim(1, Duration.ofMinutes(1))));
        queue.fail(items, "broken");
    }

    private static void eventually(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(25))
                .atMost(Duration.ofSeconds(60))
                .until(condition);
    }
}
