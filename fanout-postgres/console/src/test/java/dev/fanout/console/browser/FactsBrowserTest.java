// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static dev.fanout.console.browser.Chromium.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.ConnectException;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The pages state what is true of a handler that fails, is resumed or is rebuilt. */
@Tag("long")
@FanoutTest
class FactsBrowserTest {

    private static final Duration LONG = Duration.ofHours(2);

    @RegisterExtension
    static final Chromium browser = new Chromium();

    private final FanoutBuilder<Connection> builder;
    private final AtomicBoolean slow = new AtomicBoolean();

    private final Projection view = new Projection() {
        @Override
        public Outcome apply(Event event) throws InterruptedException {
            Thread.sleep(slow.get() ? 200 : 0); // simulated work
            return Outcome.applied();
        }

        @Override
        public void reset() {}
    };

    FactsBrowserTest(TestDatabase database) {
        database.reset();
        builder =
                Fanout.builder(PostgresStore.of(database.pool(8))).stream("orders", stream -> stream.entities("order"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30})
    void the_overview_names_the_entity_that_needs_the_operator(int retried) throws Exception {
        Projection charge = event -> event.entity().id().equals("502")
                ? Outcome.park("the card is blocked")
                : event.entity().id().startsWith("ok")
                        ? Outcome.applied()
                        : Outcome.failed(new ConnectException("refused"));
        try (Fanout<Connection> node = builder.child(
                        "charge", child -> child.of("orders").projection(charge).maxAttempts(20))
                .build()) {
            node.start();
            for (int i = 1; i <= retried; i++) {
                append(node, "501-" + i, "order.placed");
                append(node, "ok" + i, "order.placed");
            }
            eventually(() -> assertThat(node.children().parked("charge", 100)).hasSize(retried));
            append(node, "502", "order.placed");
            browser.serve(node);

            browser.open("/");
            browser.awaitText("#problems [data-key='parked_events charge']", "the card is blocked");
            browser.awaitText("#problems .entity", "502", "and others");
            check("facts-overview");
        }
    }

    @Test
    void a_resumed_handler_is_catching_up() throws Exception {
        LagLimits limits = LagLimits.defaults().late(Duration.ofMillis(500)).stuck(Duration.ofSeconds(10));
        try (Fanout<Connection> node = builder.lagLimits(limits)
                .child("view", child -> child.of("orders").projection(view))
                .build()) {
            node.start();
            browser.serve(node);
            node.children().pause("view");
            slow.set(true);
            eventually(() -> {
                appendMany(node, 20);
                assertThat(node.status().isStuck()).isTrue();
            });

            node.children().resume("view");

            assertThat(node.status().isStuck()).isFalse();
            browser.open("/");
            browser.awaitText("#problems", "catching up");
            assertThat(browser.text("#problems")).doesNotContain("Stuck", "thread dump");
            check("facts-resumed");
            slow.set(false);
        }
    }

    @Test
    void a_rebuild_counts_from_its_first_batch_to_its_cancel_or_end() throws Exception {
        try (Fanout<Connection> node = builder.child(
                        "view", child -> child.of("orders").projection(view))
                .build()) {
            node.start();
            appendMany(node, 200);
            eventually(() -> assertThat(node.status().isDrained()).isTrue());
            browser.serve(node);
            slow.set(true);
            node.rebuilds().start("view");

            browser.open("/child?name=view");
            eventually(() -> assertThat(browser.text("#rebuild")).containsPattern("[^0-9][1-9][0-9]? %"));
            node.rebuilds().cancel("view");
            eventually(() -> assertThat(rebuild(node).state()).isEqualTo(Rebuild.State.CANCELLED));
            assertThat(rebuild(node).examined()).isBetween(1L, 199L);
            browser.open("/");
            browser.awaitText(
                    "#problems", "cancelled after " + rebuild(node).examined() + " of 200 events", "incomplete");
            check("facts-cancelled");

            slow.set(false);
            node.rebuilds().start("view");
            eventually(() -> assertThat(rebuild(node).state()).isEqualTo(Rebuild.State.DONE));
            browser.open("/child?name=view");
            browser.awaitText("main", "200 applied in total");
        }
    }

    @Test
    void the_lookup_says_why_an_event_waits_and_omits_handlers_that_do_not_take_it() throws Exception {
        try (Fanout<Connection> node = builder.child(
                        "mail",
                        child -> child.of("orders")
                                .filter(Filter.type("order.placed"))
                                .projection(_ -> Outcome.retry(LONG)))
                .child("hooks", child -> child.of("orders").queue())
                .build()) {
            node.start();
            node.queue("hooks").register(InstanceSpec.of("erp"));
            node.queue("hooks").pause("erp");
            append(node, "1", "order.placed");
            append(node, "2", "order.placed");
            append(node, "2", "order.paid");
            browser.serve(node);

            browser.open("/entity?type=order&id=2");
            browser.awaitText("#deliveries [data-key=mail]", "waits because the handler is failing");
            browser.awaitText("#deliveries [data-key=hooks]", "waits because the instance erp is paused");
            browser.awaitText("#events tbody tr:last-child", "order.placed", "mail");
            eventually(() -> assertThat(browser.text("#events tbody tr:first-child"))
                    .contains("order.paid")
                    .doesNotContain("mail"));
            check("facts-lookup");

            node.queue("hooks").resume("erp");
            eventually(() -> assertThat(browser.text("#deliveries")).doesNotContain("is paused"));
        }
    }

    @Test
    void an_outage_with_a_limit_shows_its_latest_error_until_a_call_succeeds() throws Exception {
        AtomicReference<Outcome> outcome = new AtomicReference<>(Outcome.failed(new ConnectException("refused")));
        try (Fanout<Connection> node = builder.child(
                        "charge",
                        child -> child.of("orders")
                                .projection(_ -> outcome.get())
                                .maxAttempts(5)
                                .retrySchedule(LONG))
                .build()) {
            node.start();
            appendMany(node, 3);
            eventually(() -> assertThat(node.children().parked("charge")).hasSize(3));
            browser.serve(node);

            browser.open("/");
            browser.awaitText("#problems [data-key='store_down charge']", "refused");
            assertThat(node.status().isDrained()).isTrue();
            assertThat(node.status().problems()).isEmpty();
            check("facts-outage");

            outcome.set(Outcome.failed(new ConnectException("no route")));
            node.children().requeue("charge");
            browser.open("/child?name=charge");
            browser.awaitText("#last-error", "no route");

            outcome.set(Outcome.applied());
            append(node, "new", "order.placed");
            browser.open("/");
            eventually(() -> assertThat(browser.has("#problems [data-key='store_down charge']"))
                    .isFalse());
        }
    }

    private static Rebuild rebuild(Fanout<Connection> node) {
        return node.rebuilds().latest("view").orElseThrow();
    }

    private static void check(String screenshot) {
        browser.assertSound();
        browser.screenshot(screenshot);
    }

    private static void append(Fanout<Connection> node, String id, String type) throws Exception {
        node.inTransaction(
                tx -> node.append(tx, Append.to(EntityRef.of("order", id)).eventJson(type, "{}")));
    }

    private static void appendMany(Fanout<Connection> node, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            append(node, "many" + i, "order.placed");
        }
    }
}
