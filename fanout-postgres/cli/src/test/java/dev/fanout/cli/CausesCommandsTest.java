// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** What follows for a failing event, and the commands that act on one cause or one dead item. */
@Tag("long")
@FanoutTest
class CausesCommandsTest {

    private final TestDatabase database;

    CausesCommandsTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void a_parked_entity_says_what_follows_and_a_failing_event_is_retried_now() throws Exception {
        database.reset();
        AtomicBoolean down = new AtomicBoolean(true);
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(6))).stream(
                        "orders", s -> s.entities("order"))
                .child(
                        "charge",
                        c -> c.of("orders")
                                .projection(event -> Outcome.failed(new IllegalStateException("declined")))
                                .maxAttempts(3)
                                .retrySchedule(Duration.ofHours(2))
                                .fallback((event, cause) -> {}))
                .child(
                        "mail",
                        c -> c.of("orders")
                                .projection(
                                        event -> down.get() ? Outcome.retry(Duration.ofHours(2)) : Outcome.applied()))
                .build()) {
            node.start();
            node.inTransaction(tx -> node.append(tx, Append.to("order", "7").eventJson("placed", "{}")));

            eventually(() ->
                    run("parked list charge").out().contains("attempt 1 of 3, next retry in 2h, then the fallback"));
            assertThat(run("parked show charge order 7").exits(0).out())
                    .contains("Next:     attempt 1 of 3", "uses up attempt 2 of 3", "To retry now:");
            assertThat(run("trace order 7").exits(0).out()).contains("attempt 1 of 3, next retry in 2h");
            assertThat(run("retry charge order 7 --tenant=acme").exits(4).err()).contains("It exists in:");
            assertThat(run("timers order 7 --tenant=acme").exits(0).out()).contains("It exists in:");
            assertThat(run("parked show charge order 7 --json")
                            .json()
                            .path("nextRetryAt")
                            .isString())
                    .isTrue();
            assertThat(run("parked requeue charge order 7").exits(0).out()).contains("uses up attempt 2 of 3");
            eventually(() -> run("parked list charge").out().contains("attempt 2 of 3, next retry in 2h"));
            assertThat(run("parked requeue charge --all").exits(0).out()).contains("uses up one of its 3 attempts");

            eventually(() -> node.status().allChildren().stream()
                    .anyMatch(child ->
                            child.child().equals("mail") && child.failure().isPresent()));
            down.set(false);
            assertThat(run("parked requeue mail order 7").exits(4).err()).contains("fanout retry mail order 7");
            assertThat(run("retry mail order 8").exits(4).err()).contains("there is no entity");
            run("retry missing order 7").exits(4);
            node.children().pause("mail");
            assertThat(run("retry mail order 7").exits(0).out())
                    .contains("is paused")
                    .doesNotContain("uses up");
            node.children().resume("mail");
            eventually(() -> node.status().isDrained());
            assertThat(run("retry mail order 7").exits(4).err()).contains("no event of", "fanout trace");
        }
    }

    @Test
    void the_discard_of_a_parked_cause_lists_its_messages_and_spares_another_status_code() throws Exception {
        try (Application app = new Application(database)) {
            app.park(EntityRef.of("asset", "a"), "HTTP 404 for asset 1");
            app.park(EntityRef.of("asset", "b"), "HTTP 404 for asset 2");
            app.park(EntityRef.of("asset", "c"), "HTTP 503 for asset 3");
            JsonNode listed = run("parked list search --json").json();
            assertThat(listed.at("/entities/0/next").asString()).isEqualTo("fanout has given up after 1 attempt");

            Run discard = run("parked discard search --yes --cause="
                    + listed.at("/causes/0/key").asString());

            assertThat(discard.exits(0).err())
                    .contains("1 x HTTP 404 for asset 1", "1 x HTTP 404 for asset 2")
                    .doesNotContain("HTTP 503");
            eventually(() -> app.fanout.children().parked("search").size() == 1);
            assertThat(app.fanout.children().parked("search").get(0).cause()).contains("HTTP 503");
        }
    }

    @Test
    void dead_items_are_requeued_and_discarded_by_cause_or_singly() throws Exception {
        try (Application app = new Application(database)) {
            Queue queue = app.fanout.queue("hooks");
            queue.register(List.of(InstanceSpec.of("billing"), InstanceSpec.of("acme", "billing")));
            for (String id : List.of("a", "b", "c", "c")) {
                fail(app, EntityRef.of("asset", id), id.equals("c") ? "HTTP 503" : "HTTP 404 for " + id.hashCode());
            }
            fail(app, new EntityRef("acme", "asset", "d"), "HTTP 404 for 100");
            JsonNode causes = run("queue dead hooks --json").exits(0).json().path("causes");
            assertThat(causes).extracting(group -> group.path("items").asInt()).containsExactly(3, 2);
            String gone = "--cause=" + causes.at("/0/key").asString();
            String down = "--cause=" + causes.at("/1/key").asString();
            assertThat(run("queue dead hooks").out())
                    .containsSubsequence("fanout queue discard " + gone + " hooks", "To give up");
            assertThat(run("retry hooks asset a").exits(4).err()).contains("fanout queue retry hooks INSTANCE");
            assertThat(run("parked list hooks").exits(0).out()).contains("fanout queue failing hooks");
            assertThat(run("status").out()).containsPattern("(?m)^hooks +\\S+ +dead items ");
            assertThat(run("queue dead hooks " + down).exits(0).out())
                    .contains("HTTP 503")
                    .doesNotContain("HTTP 404");

            run("queue discard hooks --yes").exits(64);
            run("queue discard hooks billing asset --yes").exits(64);
            run("queue discard hooks billing --event-version=1 --yes").exits(64);
            assertThat(run("queue discard hooks billing asset z --yes").exits(4).err())
                    .contains("no dead item");
            assertThat(run("queue discard hooks " + gone).exits(5).err())
                    .contains("3 dead items", "in all tenants", "1 x HTTP 404 for 97", "1 x HTTP 404 for 100")
                    .doesNotContain("HTTP 503");
            assertThat(run("queue requeue hooks --tenant=acme " + gone).exits(0).out())
                    .contains("Requeued 1 item.");
            assertThat(run("queue discard hooks --yes " + gone).exits(0).out())
                    .contains("Discarded 2 items. Still dead: 2.");
            assertThat(run("queue discard hooks billing asset c --event-version=2 --yes")
                            .exits(0)
                            .out())
                    .contains("Discarded 1 item. Still dead: 1.");
            assertThat(run("queue requeue hooks billing asset c").exits(0).out())
                    .contains("Requeued 1 item.");

            assertThat(queue.claim("billing", 9, Duration.ofMinutes(1)))
                    .extracting(
                            item -> item.event().entity().id() + item.event().version())
                    .containsExactly("c1");
            assertThat(queue.claim("acme", "billing", 9, Duration.ofMinutes(1))).hasSize(1);
        }
    }

    private static void fail(Application app, EntityRef entity, String cause) throws Exception {
        Queue queue = app.fanout.queue("hooks");
        app.append(entity);
        eventually(() ->
                !queue.fail(queue.claim(1, Duration.ofMinutes(1)), cause).done().isEmpty());
    }

    private Run run(String line) {
        return Run.of(Run.environment(database), line.split(" ", -1));
    }
}
