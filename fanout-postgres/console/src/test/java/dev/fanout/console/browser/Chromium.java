// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Fanout;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.chromium.ChromiumDriverCommandExecutor;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.remote.CommandInfo;
import org.openqa.selenium.remote.RemoteExecuteMethod;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.openqa.selenium.remote.http.ClientConfig;
import org.openqa.selenium.remote.http.HttpMethod;

/**
 * Runs the installed Chromium for a test class. Each test starts with a viewport of 1,024 by 768 px.
 *
 * <p>The module {@code spring-tests} compiles this package again, and runs {@code ChromiumTest} with the console mounted in
 * Spring Boot. So a test MUST NOT assume a base path, or use a class of another test package.
 */
final class Chromium implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private static final String DEVTOOLS = "devtools";

    private ChromeDriverService service;
    private RemoteWebDriver driver;
    private Mount mount;
    private String url;
    private int width;

    /** Names the driver and the browser, so that Selenium never looks for one to download. */
    @Override
    public void beforeAll(ExtensionContext context) {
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
        options.setCapability("goog:loggingPrefs", Map.of(LogType.BROWSER, "ALL"));
        service = new ChromeDriverService.Builder()
                .usingDriverExecutable(installed("chromedriver"))
                .usingAnyFreePort()
                .withTimeout(Duration.ofSeconds(60))
                .build();
        var devtools = new CommandInfo("/session/:sessionId/goog/cdp/execute", HttpMethod.POST);
        driver = new RemoteWebDriver(
                new ChromiumDriverCommandExecutor(service, Map.of(DEVTOOLS, devtools), ClientConfig.defaultConfig()),
                options);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        resize(1024, 768);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        try {
            driver.get("about:blank");
        } finally {
            stopServing();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        try {
            if (driver != null) {
                driver.quit();
            }
        } finally {
            if (service != null) {
                service.stop();
            }
        }
    }

    /** Serves a writable console with payloads until the test ends, and logs in. */
    void serve(Fanout<?> fanout) {
        stopServing();
        try {
            mount = Mount.start(fanout);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("the console did not start", e);
        }
        url = mount.url();
        mount.logIn(this);
        errors();
    }

    void stopServing() {
        if (mount != null) {
            mount.close();
            mount = null;
        }
    }

    /** Opens a path below the console's base path. */
    void open(String path) {
        driver.get(url + path);
    }

    /** Returns the path and query below the console's base path. */
    String location() {
        return driver.getCurrentUrl().replace(url, "");
    }

    void back() {
        driver.navigate().back();
    }

    /** Emulates the viewport, because a desktop window cannot be narrower than 500 px. */
    void resize(int width, int height) {
        this.width = width;
        Map<String, ?> metrics =
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 500);
        new RemoteExecuteMethod(driver)
                .execute(DEVTOOLS, Map.of("cmd", "Emulation.setDeviceMetricsOverride", "params", metrics));
    }

    RemoteWebDriver driver() {
        return driver;
    }

    WebElement find(String selector) {
        return driver.findElement(By.cssSelector(selector));
    }

    boolean has(String selector) {
        return !driver.findElements(By.cssSelector(selector)).isEmpty();
    }

    /** Includes text that is collapsed or hidden at this width. */
    String text(String selector) {
        return find(selector).getDomProperty("textContent").strip();
    }

    void awaitText(String selector, String... parts) {
        eventually(() -> assertThat(text(selector)).contains(parts));
    }

    /** Waits for a link or a button, sends Enter, and waits for the next page. */
    void press(String selector) {
        driver.executeScript("window.pressed = true");
        eventually(() -> find(selector).sendKeys(Keys.ENTER));
        eventually(
                () -> assertThat(driver.executeScript("return !window.pressed && document.readyState === 'complete'"))
                        .as("a new page has loaded after %s", selector)
                        .isEqualTo(true));
    }

    /** Replaces the value of a field. */
    void type(String selector, String value) {
        find(selector).clear();
        find(selector).sendKeys(value);
    }

    /** Checks for injected markup, overflow and errors. A card clips a wide table, so the page's width does not show one. */
    void assertSound() {
        String page = location();
        assertThat(has(".injected")).as("injected elements on %s", page).isFalse();
        assertThat((Long) driver.executeScript("return document.documentElement.scrollWidth"))
                .as("width of %s", page)
                .isLessThanOrEqualTo(width);
        assertThat((List<?>) driver.executeScript("""
                        const right = (element) => element.getBoundingClientRect().right;
                        return [...document.querySelectorAll(".card :is(th, td, button, .button)")]
                          .filter((element) => right(element) > right(element.closest(".card")) + 1)
                          .map((element) => element.textContent);
                        """))
                .as("clipped cells on %s", page)
                .isEmpty();
        assertThat(errors()).as("errors on %s", page).isEmpty();
    }

    /** Returns the script errors, error statuses and violations of the Content-Security-Policy since the last call. */
    List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .filter(entry -> entry.getLevel().equals(Level.SEVERE))
                .map(LogEntry::getMessage)
                .toList();
    }

    /** Saves the viewport if the property {@code fanout.test.screenshots} names a directory. */
    void screenshot(String name) {
        String directory = System.getProperty("fanout.test.screenshots");
        if (directory != null) {
            try {
                Path file = Files.createDirectories(Path.of(directory)).resolve(name + ".png");
                Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** A refresh may replace an element between finding and using it. */
    static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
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
