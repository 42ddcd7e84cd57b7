// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static dev.fanout.console.browser.Chromium.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An operator reads what follows for failing events, and acts on one cause or one item. */
@Tag("long")
@FanoutTest
class CausesBrowserTest {

    private static final Duration LONG = Duration.ofHours(2);
    private static final String TENANT = "t".repeat(64);

    @RegisterExtension
    static final Chromium browser = new Chromium();

    private final FanoutBuilder<Connection> builder;

    CausesBrowserTest(TestDatabase database) {
        database.reset();
        builder = Fanout.builder(PostgresStore.of(database.pool(8)))
                .settings(Settings.defaults().attempts(1))
                .stream("orders", stream -> stream.entities("order"));
    }

    @Test
    void a_failing_event_says_what_follows_and_is_retried_now() throws Exception {
        AtomicBoolean down = new AtomicBoolean(true);
        AtomicInteger mails = new AtomicInteger();
        try (Fanout<Connection> node = builder.child(
                        "charge",
                        child -> child.of("orders")
                                .projection(event -> Outcome.failed(new IllegalStateException("declined")))
                                .maxAttempts(3)
                                .retrySchedule(LONG)
                                .fallback((event, cause) -> {}))
                .child(
                        "mail",
                        child -> child.of("orders").projection(event -> {
                            mails.incrementAndGet();
                            return down.get() ? Outcome.retry(LONG) : Outcome.applied();
                        }))
                .build()) {
            node.start();
            append(node, EntityRef.of("order", "7"));
            browser.serve(node);

            browser.open("/child?name=charge");
            browser.awaitText("#parked", "attempt 1 of 3, next retry in 2h, then the fallback", "Retry now");
            check("parked-outlook");
            browser.press("#parked button.requeue");
            browser.awaitText("main", "If it fails again, this uses up attempt 2 of 3.");
            check("confirm-attempt");
            browser.press("#confirm");
            browser.awaitText("#parked", "attempt 2 of 3, next retry in 2h");
            browser.press("#causes header button.requeue");
            browser.awaitText("main", "uses up one of its 3 attempts");
            browser.open("/parked");
            browser.awaitText("#parked", "attempt 2 of 3, next retry in 2h");
            check("parked-search");

            browser.open("/entity?type=order&id=7");
            browser.awaitText("#deliveries", "attempt 2 of 3", "Failing");
            check("entity-retry");
            browser.press("#deliveries button.retry");
            browser.awaitText("#result", "Requested the retry");
            eventually(() -> assertThat(mails).hasValue(2));
            browser.open("/child?name=mail");
            browser.awaitText("#last-error", "Retry now");
            down.set(false);
            browser.press("#last-error button.retry");
            eventually(() -> assertThat(node.status().isDrained()).isTrue());
            assertThat(mails).hasValue(3);
        }
    }

    @Test
    void the_discard_of_a_cause_lists_its_messages_and_spares_another_status_code() throws Exception {
        try (Fanout<Connection> node = builder.child(
                        "ship",
                        child -> child.of("orders")
                                .projection(event ->
                                        Outcome.park(cause(event.entity().id()))))
                .build()) {
            node.start();
            for (String id : List.of("1", "2", "3", "8", "9")) {
                append(node, EntityRef.of("order", id));
            }
            eventually(() -> assertThat(node.children().parked("ship")).hasSize(5));
            browser.serve(node);

            browser.open("/child?name=ship");
            browser.awaitText("#causes", "HTTP 404", "HTTP 503");
            browser.awaitText("#parked", "fanout has given up after 1 attempt");
            browser.press("#causes tbody button.discard");
            browser.awaitText("main", "3 parked events", cause("1"), cause("2"), cause("3"));
            assertThat(browser.text("main")).doesNotContain("HTTP 503");
            check("confirm-messages");
            browser.press("#confirm");

            eventually(() -> assertThat(node.children().parked("ship"))
                    .extracting(parked -> parked.entity().id())
                    .containsExactly("8", "9"));
        }
    }

    @Test
    void a_queue_links_its_dead_items_and_asks_before_it_changes_a_cause_or_an_item() throws Exception {
        try (Fanout<Connection> node =
                builder.child("hooks", child -> child.of("orders").queue()).build()) {
            node.start();
            Queue queue = node.queue("hooks");
            queue.register(List.of(InstanceSpec.of("erp"), InstanceSpec.of(TENANT, "erp")));
            fail(node, EntityRef.of("order", "1"));
            for (String id : List.of("2", "3", "7", "8", "9")) {
                fail(node, new EntityRef(id.equals("3") ? EntityRef.DEFAULT_TENANT : TENANT, "order", id));
            }
            append(node, EntityRef.of("order", "waiting"));
            browser.serve(node);

            browser.open("/child?name=hooks");
            browser.awaitText("#stat-depth", "1");
            browser.awaitText("#stat-dead", "6");
            check("queue-child");
            browser.press("#dead-link");
            browser.awaitText(".dead-causes", "HTTP 404", "HTTP 503");
            check("queue-causes");
            browser.press(".dead-causes tbody button.discard-dead");
            browser.awaitText("main", "3 dead items of 2 instances", cause("1"), cause("2"), cause("3"));
            check("confirm-dead");
            assertThat(queue.allDead(9)).hasSize(6);
            browser.press("#confirm");
            browser.awaitText("#result", "Discarded 3 dead items.");

            browser.press(".dead-items tr[data-entity='7'] button.requeue-dead");
            browser.awaitText("main", "version 1 of", cause("7"));
            browser.press("#confirm");
            browser.awaitText("#result", "Requeued 1 dead item.");
            browser.press(".dead-items tr[data-entity='8'] td a");
            browser.awaitText("#depth", "Depth 1", "2 dead");
            check("queue-instance");
            browser.press(".dead-items tr[data-entity='8'] button.discard-dead");
            browser.press("#confirm");
            browser.awaitText("#result", "Discarded 1 dead item.");
            browser.press(".dead-causes tbody a");
            browser.awaitText(".dead-items", "of one cause", cause("9"));
            browser.press(".dead-causes tbody button.requeue-dead");
            browser.press("#confirm");
            browser.awaitText("#no-dead", "No dead items");

            List<String> delivered = new ArrayList<>();
            eventually(() -> {
                queue.acknowledge(queue.claim(9, LONG))
                        .done()
                        .forEach(item -> delivered.add(item.event().entity().id()));
                assertThat(delivered).containsExactlyInAnyOrder("7", "9", "waiting");
            });
        }
    }

    private static String cause(String id) {
        return (id.compareTo("5") < 0 ? "HTTP 404" : "HTTP 503") + " for <b class=injected>order</b> " + id;
    }

    private static void check(String screenshot) throws Exception {
        browser.assertSound();
        browser.screenshot(screenshot);
    }

    private static void append(Fanout<Connection> node, EntityRef entity) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to(entity).eventJson("order.placed", "{}")));
    }

    private static void fail(Fanout<Connection> node, EntityRef entity) throws Exception {
        Queue queue = node.queue("hooks");
        append(node, entity);
        eventually(() -> assertThat(
                        queue.fail(queue.claim(1, LONG), cause(entity.id())).done())
                .hasSize(1));
    }
}
