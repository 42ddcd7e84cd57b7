// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows a support engineer who asks what has happened to an event. Each test has its own entity type. */
@Tag("long")
@FanoutTest
class OutcomesBrowserTest {

    private static final String CAUSE = "<b class=injected>the card</b> was declined";
    private static final Duration LEASE = Duration.ofMinutes(1);

    @RegisterExtension
    static final Chromium browser = new Chromium();

    private static Fanout<Connection> fanout;

    @BeforeAll
    static void start(TestDatabase database) {
        fanout = Fanout.builder(PostgresStore.of(database.pool(10)))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .retryBackoff(Duration.ofMillis(10)))
                .stream("orders", stream -> stream.entities("order"))
                .child(
                        "charge",
                        child -> child.of("orders")
                                .transactional(
                                        (event, tx) -> event.entity().id().equals("7")
                                                ? Outcome.failed(new IllegalStateException(CAUSE))
                                                : Outcome.park(CAUSE))
                                .maxAttempts(3)
                                .retrySchedule(Duration.ofMillis(10))
                                .fallback((event, cause, tx) -> {}))
                .stream("tickets", stream -> stream.entities("ticket"))
                .child(
                        "desk",
                        child -> child.of("tickets")
                                .projection(
                                        event -> event.version() < 3 ? Outcome.park("too long") : Outcome.applied()))
                .stream("invoices", stream -> stream.entities("invoice"))
                .child("hooks", child -> child.of("invoices").queue())
                .build();
        fanout.start();
    }

    @AfterAll
    static void stop() {
        fanout.close();
    }

    @BeforeEach
    void serve() {
        browser.serve(fanout);
    }

    @Test
    void a_fallback_shows_on_the_pages_of_its_entity_and_its_handler() throws Exception {
        append("order", "7");
        browser.open("/entity?type=order&id=7");
        browser.awaitText("tr[data-key=charge] .badge", "Fell back after 3 attempts");
        browser.awaitText("#events", "charge (fell back after 3 attempts)", CAUSE);
        assertThat(browser.has("tr[data-key=charge] time")).isTrue();
        check("entity-fallback");

        for (int i = 0; i < 26; i++) {
            append("order", "later-" + i);
        }
        browser.open("/child?name=charge");
        browser.awaitText("#fallbacks", "27 events fell back");
        browser.press("#fallbacks a[rel=next]");
        browser.awaitText("#fallbacks tr[data-key='default/order/7/1']", CAUSE);
        assertThat(browser.has("#fallbacks a[rel=next]")).isFalse();
        check("handler-fallbacks");

        fanout.erase(EntityRef.of("order", "7"));
        browser.awaitText("#fallbacks tr[data-key='default/order/7/1']", "erased");
    }

    @Test
    void the_events_of_a_discarded_entity_stay_discarded_after_a_success() throws Exception {
        EntityRef ticket = EntityRef.of("ticket", "7");
        append("ticket", "7");
        append("ticket", "7");
        Chromium.eventually(
                () -> assertThat(fanout.children().parked("desk", ticket)).get().matches(one -> one.waiting() == 2));
        fanout.children().discard("desk", ticket);
        browser.open("/entity?type=ticket&id=7");
        browser.awaitText("tr[data-key=desk] .badge", "Discarded");

        append("ticket", "7");

        browser.awaitText("tr[data-key=desk] .badge", "Applied");
        assertThat(browser.text("#events tbody tr:nth-child(1)")).doesNotContain("discarded");
        browser.awaitText("#events tbody tr:nth-child(2)", "desk (discarded)");
        browser.awaitText("#events tbody tr:nth-child(3)", "desk (discarded)", "too long");
        check("entity-discarded");
    }

    @Test
    void an_item_shows_its_state_in_each_instance() throws Exception {
        Queue queue = fanout.queue("hooks");
        for (String instance : List.of("billing", "crm", "mail")) {
            queue.register(InstanceSpec.of(instance).fromBeginning());
        }
        append("invoice", "7");
        Chromium.eventually(() -> assertThat(
                        queue.acknowledge(queue.claim("billing", 1, LEASE)).done())
                .hasSize(1));
        Chromium.eventually(() -> {
            queue.fail(queue.claim("mail", 1, LEASE), "HTTP 410");
            assertThat(queue.dead("mail", 1)).hasSize(1);
        });

        browser.open("/entity?type=invoice&id=7");

        browser.awaitText("tr[data-key=hooks] .badge", "Dead");
        browser.awaitText(
                "tr[data-key=hooks]",
                "billing, version 1: done",
                "crm, version 1: waiting",
                "mail, version 1: dead",
                "HTTP 410");
        check("entity-queue");
    }

    private static void check(String page) {
        browser.resize(400, 900);
        browser.assertSound();
        browser.screenshot(page + "-phone");
        browser.resize(1024, 768);
        browser.assertSound();
        browser.screenshot(page);
    }

    private static void append(String type, String id) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, Append.to(type, id).eventJson(type + ".changed", "{}")));
    }
}
