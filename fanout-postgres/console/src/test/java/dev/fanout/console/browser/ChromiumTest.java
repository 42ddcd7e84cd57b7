// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static dev.fanout.console.browser.Chromium.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.fixture.AuditedMaps;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.openqa.selenium.Keys;

/** Follows an operator from the overview to the fix, in the installed Chromium with a viewport of 400 px. */
@Tag("long")
@FanoutTest
class ChromiumTest {

    private static final String ID = "\"'><img class=injected src=x>&é/" + "x".repeat(80);
    private static final String CAUSE = "</td><script class=injected>throw 1</script> is not a postcode";
    private static final String NOTE = "<b class=injected>fragile</b>";

    @RegisterExtension
    static final Chromium browser = new Chromium();

    @Test
    void an_operator_finds_a_parked_entity_requeues_it_and_sees_the_lag_return_to_zero(TestDatabase database)
            throws Exception {
        AtomicBoolean fixed = new AtomicBoolean();
        List<Long> applied = new CopyOnWriteArrayList<>();
        AuditedMaps maps = new AuditedMaps();
        try (Fanout<Connection> application = Fanout.builder(
                                PostgresStore.builder(database.pool(10)).build())
                        .stream("orders", stream -> stream.entities("order").partitions(2))
                        .child(
                                "shipping",
                                child -> child.of("orders").projection(event -> {
                                    if (!fixed.get()) {
                                        return Outcome.park(CAUSE);
                                    }
                                    applied.add(event.version());
                                    return Outcome.applied();
                                }))
                        .stream("tickets", stream -> stream.entities("ticket").partitions(1))
                        .child(
                                "desk",
                                child -> child.of("tickets").projection(event -> switch (event.type()) {
                                    case "Parks" -> Outcome.park("too long");
                                    case "Throws" -> throw new IllegalArgumentException("too long");
                                    default -> Outcome.applied();
                                }))
                        .child(
                                "opener",
                                child -> child.of("tickets")
                                        .filter(Filter.type("Opened"))
                                        .projection(event -> Outcome.applied()))
                        .audit("index", maps.audit())
                        .build();
                Fanout<Connection> undeclared = Fanout.builder(
                                PostgresStore.builder(database.pool(10)).build())
                        .build()) {
            application.start();
            append(application);

            browser.resize(400, 900);
            browser.serve(undeclared);
            assertThat(browser.location()).doesNotContain("token");
            eventually(() -> assertThat(browser.find("#problems").getText()).contains("shipping", CAUSE));
            eventually(() ->
                    assertThat(browser.find("#plot-lag canvas").isDisplayed()).isTrue());
            browser.assertSound();
            assertFreshPlotHasDistinctTicks();

            // A parked event does not count as lag, so a pause provides a backlog.
            application.children().pause("shipping");
            eventually(() -> assertThat(
                            browser.find("tr[data-child=shipping] .badge").getText())
                    .containsIgnoringCase("paused"));
            eventually(() -> {
                append(application);
                assertThat(browser.text("tr[data-child=shipping] .lag")).isNotEqualTo("0");
            });

            eventually(() -> browser.find("#problems a.fix").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(browser.find("#parked").getText()).contains(ID));
            assertThat(browser.text("main")).contains(CAUSE);
            browser.assertSound();

            eventually(() ->
                    browser.find("#parked tr[data-entity] a[href*='/entity']").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(browser.text("main")).contains(ID, NOTE));
            browser.assertSound();
            browser.back();

            fixed.set(true);
            eventually(() -> browser.find("#parked button.requeue").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(browser.find("#result").isDisplayed()).isTrue());
            application.children().resume("shipping");
            eventually(
                    () -> assertThat(browser.find("#no-parked").isDisplayed()).isTrue());
            browser.assertSound();

            browser.open("/");
            eventually(() -> {
                assertThat(browser.text("tr[data-child=shipping] .parked")).isEqualTo("0");
                assertThat(browser.text("tr[data-child=shipping] .lag")).isEqualTo("0");
                assertThat(browser.find("#all-clear").isDisplayed()).isTrue();
            });
            browser.assertSound();
            assertThat(applied).startsWith(1L, 2L);

            discardSingleEvents(application);
            repairFindings(application, maps);
        }
    }

    /** Gives up a parked event that has a good one behind it, and then events that are being retried. */
    private void discardSingleEvents(Fanout<Connection> application) throws Exception {
        String entityUrl = "/entity?type=ticket&id=7";
        String childUrl = "/child?name=desk";
        appendToTicket(application, "Parks");
        appendToTicket(application, "Opened");
        browser.open(childUrl);
        eventually(() -> assertThat(browser.text("#parked button.discard")).isEqualTo("Discard all 2…"));
        discardEvent("#parked", 1);
        browser.open(entityUrl);
        eventually(() -> assertThat(browser.text("tr[data-key=desk] .badge")).isEqualTo("Applied"));
        assertThat(browser.text("#events")).containsOnlyOnce("desk (discarded)");

        appendToTicket(application, "Throws");
        discardEvent("tr[data-key=desk]", 3);
        appendToTicket(application, "Throws");
        browser.open(childUrl);
        discardEvent("#last-error", 4);
        browser.open(entityUrl);
        eventually(() -> {
            assertThat(browser.text("tr[data-key=desk] .badge")).isEqualTo("Discarded");
            assertThat(browser.text("tr[data-key=opener] .badge")).isEqualTo("Caught up");
        });
        browser.assertSound();
        browser.open("/");
        eventually(() -> assertThat(browser.find("#all-clear").isDisplayed()).isTrue());
    }

    private void discardEvent(String within, long version) {
        String button = within + " button.discard-event";
        eventually(() -> assertThat(browser.text(button)).isEqualTo("Discard version " + version + "…"));
        browser.assertSound();
        eventually(() -> browser.find(button).sendKeys(Keys.ENTER));
        eventually(() -> assertThat(browser.text("form.dialog"))
                .contains("version " + version + " of the entity default/ticket/7"));
        browser.find("#confirm").sendKeys(Keys.ENTER);
        eventually(() -> assertThat(browser.text("#result")).contains("Discarded the event"));
    }

    private static void appendToTicket(Fanout<Connection> application, String type) throws Exception {
        application.inTransaction(
                tx -> application.append(tx, Append.to("ticket", "7").eventJson(type, "{}")));
    }

    /** Runs the script again without stored samples, and records the first labels that it draws for one sample. */
    private void assertFreshPlotHasDistinctTicks() {
        Object labels = browser.driver().executeAsyncScript("""
                const done = arguments[0], known = new Set(document.querySelectorAll("canvas")), labels = new Set();
                const fillText = CanvasRenderingContext2D.prototype.fillText;
                CanvasRenderingContext2D.prototype.fillText = function (text, ...position) {
                  if (!known.has(this.canvas) && String(text).includes(":")) {
                    labels.add(text);
                    setTimeout(() => done([...labels]));
                  }
                  return fillText.call(this, text, ...position);
                };
                const { src } = document.querySelector("script[src$='console.js']");
                Storage.prototype.getItem = () => null;
                document.head.append(Object.assign(document.createElement("script"), { src }));
                """);
        assertThat((List<?>) labels).hasSizeGreaterThan(1);
        browser.driver().navigate().refresh();
    }

    /** Continues from the overview, so that the audit's pages need no second browser. */
    private void repairFindings(Fanout<Connection> application, AuditedMaps maps) {
        maps.stored.remove("1");
        maps.stored.put("2", "{\"n\":2,\"" + NOTE + "\":1}");
        maps.stored.put(ID, "{}");
        application.audits().run("index");
        eventually(() -> assertThat(browser.text("#audits [data-label=Excess]")).isEqualTo("1"));
        browser.assertSound();

        eventually(() -> browser.find("#problems a.fix").sendKeys(Keys.ENTER));
        eventually(() -> assertThat(browser.find("#findings").getText()).contains(ID, NOTE, "Missing"));
        browser.assertSound();

        eventually(() -> browser.find("button.repair-audit").sendKeys(Keys.ENTER));
        eventually(() -> browser.find("#confirm").sendKeys(Keys.ENTER));
        eventually(() -> assertThat(browser.find("#findings").getText()).contains("No findings", "3 repaired"));
        browser.assertSound();
    }

    private static void append(Fanout<Connection> application) throws Exception {
        Append append = Append.to("order", ID).eventJson("order.changed", "{\"note\":\"" + NOTE + "\"}");
        application.inTransaction(tx -> application.append(tx, append));
    }
}
