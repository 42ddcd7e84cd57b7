// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.File;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.RemoteWebDriver;

/** Follows an operator from the overview to the fix, in the installed Chromium with a viewport of 400 px. */
@Tag("long")
@FanoutTest
class ChromiumTest {

    private static final int WIDTH = 400;
    private static final String ID = "\"'><img class=injected src=x>&é/" + "x".repeat(80);
    private static final String CAUSE = "</td><script class=injected>throw 1</script> is not a postcode";
    private static final String NOTE = "<b class=injected>fragile</b>";

    private ChromeDriverService driver;
    private RemoteWebDriver browser;

    /** Starts the driver itself, so that Selenium never looks for a driver or a browser to download. */
    @BeforeEach
    void startBrowser() throws Exception {
        ChromeOptions options = new ChromeOptions()
                .setBinary(installed("chromium"))
                .addArguments(
                        "--headless=new",
                        "--disable-gpu",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
        if (System.getProperty("user.name").equals("root")) {
            options.addArguments("--no-sandbox"); // Chromium's sandbox does not run as root.
        }
        // A desktop window cannot be narrower than 500 px.
        options.setExperimentalOption(
                "mobileEmulation", Map.of("deviceMetrics", Map.of("width", WIDTH, "height", 900, "touch", false)));
        options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "ALL"));
        driver = new ChromeDriverService.Builder()
                .usingDriverExecutable(installed("chromedriver"))
                .usingAnyFreePort()
                .withTimeout(Duration.ofSeconds(60))
                .build();
        driver.start();
        browser = new RemoteWebDriver(driver.getUrl(), options, false);
    }

    @AfterEach
    void stopBrowser() {
        try {
            if (browser != null) {
                browser.quit();
            }
        } finally {
            if (driver != null) {
                driver.stop();
            }
        }
    }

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
                        .build();
                ConsoleServer server = ConsoleServer.start(
                        Console.builder(undeclared)
                                .writable(true)
                                .showPayloads(true)
                                .build(),
                        0,
                        null)) {
            application.start();
            append(application);

            browser.get(server.loginUri().toString());
            assertThat(browser.getCurrentUrl()).doesNotContain("token");
            eventually(() -> assertThat(find("#problems").getText()).contains("shipping", CAUSE));
            eventually(() -> assertThat(find("#plot-lag canvas").isDisplayed()).isTrue());
            assertPageIsSound();
            assertFreshPlotHasDistinctTicks();

            // A parked event does not count as lag, so a pause provides a backlog.
            application.children().pause("shipping");
            eventually(() ->
                    assertThat(find("tr[data-child=shipping] .badge").getText()).containsIgnoringCase("paused"));
            eventually(() -> {
                append(application);
                assertThat(text("tr[data-child=shipping] .lag")).isNotEqualTo("0");
            });

            eventually(() -> find("#problems a.fix").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(find("#parked").getText()).contains(ID));
            assertThat(text("main")).contains(CAUSE);
            assertPageIsSound();

            eventually(() -> find("#parked tr[data-entity] a[href*='/entity']").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(text("main")).contains(ID, NOTE));
            assertPageIsSound();
            browser.navigate().back();

            fixed.set(true);
            eventually(() -> find("#parked button.requeue").sendKeys(Keys.ENTER));
            eventually(() -> assertThat(find("#result").isDisplayed()).isTrue());
            application.children().resume("shipping");
            eventually(() -> assertThat(find("#no-parked").isDisplayed()).isTrue());
            assertPageIsSound();

            browser.get(server.loginUri().resolve("/").toString());
            eventually(() -> {
                assertThat(text("tr[data-child=shipping] .parked")).isEqualTo("0");
                assertThat(text("tr[data-child=shipping] .lag")).isEqualTo("0");
                assertThat(find("#all-clear").isDisplayed()).isTrue();
            });
            assertPageIsSound();
            assertThat(applied).startsWith(1L, 2L);

            discardSingleEvents(application, server);
            repairFindings(application, maps);
        }
    }

    /** Gives up a parked event that has a good one behind it, and then events that are being retried. */
    private void discardSingleEvents(Fanout<Connection> application, ConsoleServer server) throws Exception {
        String entityUrl = server.loginUri().resolve("/entity?type=ticket&id=7").toString();
        String childUrl = server.loginUri().resolve("/child?name=desk").toString();
        appendToTicket(application, "Parks");
        appendToTicket(application, "Opened");
        browser.get(childUrl);
        eventually(() -> assertThat(text("#parked button.discard")).isEqualTo("Discard all 2…"));
        discardEvent("#parked", 1);
        browser.get(entityUrl);
        eventually(() -> assertThat(text("tr[data-key=desk] .badge")).isEqualTo("Applied"));
        assertThat(text("#events")).containsOnlyOnce("desk (discarded)");

        appendToTicket(application, "Throws");
        discardEvent("tr[data-key=desk]", 3);
        appendToTicket(application, "Throws");
        discardEvent("#last-error", 4);
        browser.get(entityUrl);
        eventually(() -> {
            assertThat(text("tr[data-key=desk] .badge")).isEqualTo("Discarded");
            assertThat(text("tr[data-key=opener] .badge")).isEqualTo("Caught up");
        });
        assertPageIsSound();
        browser.get(server.loginUri().resolve("/").toString());
        eventually(() -> assertThat(find("#all-clear").isDisplayed()).isTrue());
    }

    private void discardEvent(String within, long version) {
        String button = within + " button.discard-event";
        eventually(() -> assertThat(text(button)).isEqualTo("Discard version " + version + "…"));
        assertPageIsSound();
        eventually(() -> find(button).sendKeys(Keys.ENTER));
        eventually(() ->
                assertThat(text("form.dialog")).contains("version " + version + " of the entity default/ticket/7"));
        find("#confirm").sendKeys(Keys.ENTER);
        eventually(() -> assertThat(text("#result")).contains("Discarded the event"));
    }

    private static void appendToTicket(Fanout<Connection> application, String type) throws Exception {
        application.inTransaction(
                tx -> application.append(tx, Append.to("ticket", "7").eventJson(type, "{}")));
    }

    /** Runs the script again without stored samples, and records the first labels that it draws for one sample. */
    private void assertFreshPlotHasDistinctTicks() {
        Object labels = browser.executeAsyncScript("""
                const done = arguments[0], known = new Set(document.querySelectorAll("canvas")), labels = new Set();
                const fillText = CanvasRenderingContext2D.prototype.fillText;
                CanvasRenderingContext2D.prototype.fillText = function (text, ...position) {
                  if (!known.has(this.canvas) && String(text).includes(":")) {
                    labels.add(text);
                    setTimeout(() => done([...labels]));
                  }
                  return fillText.call(this, text, ...position);
                };
                Storage.prototype.getItem = () => null;
                document.head.append(Object.assign(document.createElement("script"), { src: "/assets/console.js" }));
                """);
        assertThat((List<?>) labels).hasSizeGreaterThan(1);
        browser.navigate().refresh();
    }

    /** Continues from the overview, so that the audit's pages need no second browser. */
    private void repairFindings(Fanout<Connection> application, AuditedMaps maps) {
        maps.stored.remove("1");
        maps.stored.put("2", "{\"n\":2,\"" + NOTE + "\":1}");
        maps.stored.put(ID, "{}");
        application.audits().run("index");
        eventually(() -> assertThat(text("#audits [data-label=Excess]")).isEqualTo("1"));
        assertPageIsSound();

        eventually(() -> find("#problems a.fix").sendKeys(Keys.ENTER));
        eventually(() -> assertThat(find("#findings").getText()).contains(ID, NOTE, "Missing"));
        assertPageIsSound();

        eventually(() -> find("button.repair-audit").sendKeys(Keys.ENTER));
        eventually(() -> find("#confirm").sendKeys(Keys.ENTER));
        eventually(() -> assertThat(find("#findings").getText()).contains("No findings", "3 repaired"));
        assertPageIsSound();
    }

    private static void append(Fanout<Connection> application) throws Exception {
        Append append = Append.to("order", ID).eventJson("order.changed", "{\"note\":\"" + NOTE + "\"}");
        application.inTransaction(tx -> application.append(tx, append));
    }

    /** Chromium logs script errors, failed requests and violations of the Content-Security-Policy as SEVERE. */
    private void assertPageIsSound() {
        String page = browser.getCurrentUrl();
        assertThat(browser.findElements(By.className("injected")))
                .as("injected elements on %s", page)
                .isEmpty();
        assertThat((Long) browser.executeScript("return document.documentElement.scrollWidth"))
                .as("width of %s", page)
                .isLessThanOrEqualTo(WIDTH);
        assertThat(browser.manage().logs().get(LogType.BROWSER).getAll())
                .filteredOn(entry -> entry.getLevel().equals(Level.SEVERE))
                .extracting(LogEntry::getMessage)
                .as("errors on %s", page)
                .isEmpty();
    }

    private WebElement find(String selector) {
        return browser.findElement(By.cssSelector(selector));
    }

    /** Includes text that is collapsed or hidden at this width. */
    private String text(String selector) {
        return find(selector).getDomProperty("textContent").strip();
    }

    /** A refresh may replace an element between finding and using it. */
    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptionsInstanceOf(WebDriverException.class)
                .untilAsserted(assertion);
    }

    /** Without the program, skips the test, or fails it if CI=true. */
    private static File installed(String program) {
        Optional<File> found = Arrays.stream(System.getenv("PATH").split(File.pathSeparator, -1))
                .map(directory -> new File(directory, program))
                .filter(File::canExecute)
                .findFirst();
        String missing = program + " is not on the PATH: install the packages chromium and chromium-driver";
        assumeTrue(found.isPresent() || "true".equals(System.getenv("CI")), missing);
        return found.orElseThrow(() -> new AssertionError(missing));
    }
}
