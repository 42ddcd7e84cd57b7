// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static dev.fanout.console.browser.Chromium.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.By;

/** An operator who does not know fanout's terms reads a problem, and acts on it without a terminal. */
@Tag("long")
@FanoutTest
class NewcomerBrowserTest {

    private static final Duration LONG = Duration.ofHours(2);
    private static final String JARGON = "(?i)\\b(child(?! stream)|children|store|lane|the log)\\b";

    @RegisterExtension
    static final Chromium browser = new Chromium();

    private final TestDatabase database;
    private final FanoutBuilder<Connection> builder;
    private Fanout<Connection> node;

    NewcomerBrowserTest(TestDatabase database) {
        this.database = database;
        database.reset();
        builder = Fanout.builder(PostgresStore.of(database.pool(10)))
                .nodeName("shop-1")
                .settings(Settings.defaults().attempts(1).reconcileInterval(Duration.ofMillis(100)))
                .stream("orders", stream -> stream.entities("order"));
    }

    @AfterEach
    void close() {
        browser.stopServing();
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"paused", "store_down"})
    void a_handler_that_holds_expired_events_is_one_row(String kind) throws Exception {
        start(_ -> Outcome.retry(LONG));
        if (kind.equals("paused")) {
            pause("mail");
        }
        append(EntityRef.of("order", "1"));
        eventually(() ->
                assertThat(database.number("select count(*) from fanout.log")).isEqualTo(1));
        database.execute("update fanout.log set committed_at = committed_at - interval '30 days'");

        for (String page : List.of("/", "/child?name=mail")) {
            browser.open(page);
            eventually(() -> {
                assertThat(keys("li.problem")).containsExactly(kind + " mail");
                assertThat(keys(".consequences li")).containsExactly("log_held mail");
            });
            check("held-" + kind + (page.equals("/") ? "" : "-handler"));
        }
    }

    @Test
    void a_problem_names_a_queue_links_its_entry_and_offers_a_button() {
        builder.child("hooks", child -> child.of("orders").queue());
        start(_ -> Outcome.applied());
        pause("hooks");

        browser.awaitText("#problems .fix", "Open queue");
        assertThat(browser.text("#problems .remedy strong")).isEqualTo("Nothing is lost.");
        assertThat(browser.text("#problems")).doesNotContain("fanout resume");
        browser.press("#problems a.entry");
        browser.awaitText("#entry", "Remedy:", "docs/reference/problems.md#paused");
        check("entry");

        browser.back();
        browser.press("#problems button.resume");
        browser.awaitText("main", "Resumed", "All clear");
        assertThat(browser.location()).isEqualTo("/");
    }

    @Test
    void a_command_stays_if_the_console_has_no_button_for_it() {
        start(_ -> Outcome.applied());
        String remedy = "Run `fanout doctor`, `fanout resume other` or `fanout rebuild mail`.";
        node.report(new Problem("own", "mail", Severity.WARNING, "a cause", remedy), LONG);

        browser.awaitText("#problems", "Run fanout doctor, fanout resume other or Rebuild….");
        assertThat(browser.has("#problems a.entry")).isFalse();
        browser.press("#problems button.rebuild");
        browser.awaitText("h1", "Rebuild mail?");
    }

    @Test
    void the_button_in_a_problem_discards_the_event_that_it_names() throws Exception {
        builder.child("ledger", child -> child.of("orders").strictOrder().projection(_ -> Outcome.retry(LONG)));
        start(_ -> Outcome.applied());
        append(new EntityRef("acme inc", "order", "it's <b class=injected>"));

        browser.awaitText("#problems .remedy", "Discard version 1…");
        assertThat(browser.text("#problems")).doesNotContain("fanout parked discard", "fanout retry");
        check("problem-buttons");
        browser.press("#problems button.discard-event");
        browser.awaitText("main", "acme inc/order/it's <b class=injected>", "No fallback runs");
        browser.press("#confirm");
        browser.awaitText("#result", "Discarded the event without a fallback");
    }

    @Test
    void a_discard_says_that_the_fallback_does_not_run() throws Exception {
        AtomicInteger fallbacks = new AtomicInteger();
        builder.child(
                "charge",
                child -> child.of("orders")
                        .projection(_ -> Outcome.failed(new IllegalStateException("declined")))
                        .maxAttempts(3)
                        .retrySchedule(LONG)
                        .fallback((_, _) -> fallbacks.incrementAndGet()));
        start(_ -> Outcome.applied());
        append(EntityRef.of("order", "7"));

        browser.open("/child?name=charge");
        browser.press("#parked button.discard");
        browser.awaitText("main", "no fallback runs for them");
        check("confirm-fallback");
        browser.press("#confirm");
        browser.awaitText("#result", "runs no fallback");
        browser.awaitText("#no-parked", "Nothing is parked");
        assertThat(fallbacks).hasValue(0);
    }

    @Test
    void a_phone_shows_the_end_of_a_long_cause() throws Exception {
        start(event -> Outcome.park("org.example.shipping.CarrierException: the carrier has refused the request"
                + " POST /api/v2/shipments/international/labels with HTTP "
                + event.entity().id()));
        append(EntityRef.of("order", "404"));
        append(EntityRef.of("order", "503"));
        eventually(() -> assertThat(node.children().parked("mail")).hasSize(2));

        browser.resize(360, 1400);
        for (String page : List.of("/", "/parked", "/child?name=mail")) {
            browser.open(page);
            browser.awaitText("code.clip", "HTTP ");
            assertThat(browser.driver().executeScript("""
                            return [...document.querySelectorAll("code.clip")]
                              .every((cause) => cause.scrollHeight <= cause.clientHeight + 1);
                            """)).as(page).isEqualTo(true);
            browser.assertSound();
        }
        browser.awaitText("#causes", "HTTP 404", "HTTP 503", "No parked event is lost.");
        browser.screenshot("causes-phone");
    }

    @Test
    void a_page_looks_frozen_while_its_updates_are_stopped() {
        start(_ -> Outcome.applied());
        browser.awaitText("main", "All clear");

        browser.find("#freeze").click();
        assertThat(browser.find("#frozen").getText())
                .matches("Updates are stopped\\. This page shows the state at [\\d:]{8}\\.");
        assertThat(browser.find("main").getCssValue("filter")).isEqualTo("grayscale(1)");
        check("frozen");

        browser.find("#freeze").click();
        assertThat(browser.find("#frozen").isDisplayed()).isFalse();
        assertThat(browser.find("main").getCssValue("filter")).isEqualTo("none");
        browser.awaitText("main", "All clear");
    }

    @Test
    void the_lookup_accepts_an_entity_as_problems_print_it() throws Exception {
        start(_ -> Outcome.applied());
        for (EntityRef entity : List.of(EntityRef.of("order", "42"), new EntityRef("eu/west", "order", "2030/7"))) {
            append(entity);
            for (String field : List.of("id", "type")) {
                browser.open("/entity");
                lookUp(field, " " + entity + " ");
                assertFound(entity);
            }
        }
        // The form still holds the previous entity's type and tenant.
        lookUp("id", "default/order/42");
        assertFound(EntityRef.of("order", "42"));
        check("lookup-printed");

        append(EntityRef.of("order", "default/order/42"));
        lookUp("id", "default/order/42");
        assertFound(EntityRef.of("order", "default/order/42"));

        browser.open("/entity");
        lookUp("id", "default/order/43");
        browser.awaitText("#no-entity", "The tenant default has no order with the id 43.");
    }

    /** The screenshot {@code console} is the manual's. */
    @Test
    void the_pages_say_handler_and_queue() throws Exception {
        builder.stream("products", stream -> stream.entities("product"))
                .child(
                        "order-search",
                        child -> child.of("orders")
                                .projection(event -> event.entity().id().endsWith("402")
                                        ? Outcome.park(
                                                "mapper_parsing_exception: failed to parse field [shipping.postcode]")
                                        : Outcome.applied()))
                .child("webhooks", child -> child.of("orders").queue())
                .child("price-cache", child -> child.of("products").projection(_ -> Outcome.applied()));
        start(_ -> Outcome.applied());
        pause("price-cache");
        browser.resize(1200, 1004);
        AtomicInteger id = new AtomicInteger(10_400);
        long readings = System.getProperty("fanout.test.screenshots") == null ? 2 : 14;
        browser.driver().executeScript("sessionStorage.clear()");
        browser.open("/");
        eventually(() -> {
            for (int i = 0; i < 5; i++) {
                append(EntityRef.of(i < 4 ? "order" : "product", "" + id.incrementAndGet()));
            }
            assertThat((Long) browser.driver()
                            .executeScript("return JSON.parse(Object.values(sessionStorage)[0]).length"))
                    .isGreaterThanOrEqualTo(readings);
        });

        browser.awaitText("main", "2 streams, 3 handlers and 1 queue", "event in 1 handler", "Open handler");
        browser.driver().executeScript("document.documentElement.style.scrollbarWidth = 'none'");
        browser.screenshot("console");
        check("overview");
        for (String page : List.of(
                "/",
                "/child?name=order-search",
                "/child?name=webhooks",
                "/parked",
                "/queues",
                "/audits",
                "/entity?type=order&id=10402")) {
            browser.open(page);
            assertThat(browser.text("main")).as(page).doesNotContainPattern(JARGON);
        }
    }

    private void start(Projection mail) {
        node = builder.child("mail", child -> child.of("orders").projection(mail))
                .build();
        node.start();
        browser.serve(node);
    }

    /** The node delivers until it has seen the pause, and then releases its lease. */
    private void pause(String child) {
        eventually(() -> assertThat(node.inspect().nodes().getFirst().leases()).contains("child/" + child + "/0"));
        node.children().pause(child);
        eventually(
                () -> assertThat(node.inspect().nodes().getFirst().leases()).doesNotContain("child/" + child + "/0"));
    }

    private void append(EntityRef entity) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to(entity).eventJson("Changed", "{}")));
    }

    private static void lookUp(String field, String text) {
        browser.type("input[name=" + field + "]", text);
        browser.press("button.primary");
    }

    private static void assertFound(EntityRef entity) {
        browser.awaitText("#deliveries", "order " + entity.id() + " is at version 1");
        assertThat(browser.find("input[name=tenant]").getDomProperty("value")).isEqualTo(entity.tenant());
    }

    private static List<String> keys(String selector) {
        return browser.driver().findElements(By.cssSelector(selector)).stream()
                .map(row -> row.getDomAttribute("data-key"))
                .toList();
    }

    private static void check(String page) {
        browser.resize(360, 900);
        browser.assertSound();
        browser.screenshot(page + "-phone");
        browser.resize(1024, 768);
        browser.assertSound();
        browser.screenshot(page);
    }
}
