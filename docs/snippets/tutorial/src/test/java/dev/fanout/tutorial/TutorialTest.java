// SPDX-License-Identifier: Apache-2.0
package dev.fanout.tutorial;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.cli.InProcessCli;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.io.ClassPathResource;

/**
 * Follows the tutorial's pages block by block, on one database. In a {@code console} block it runs each command and
 * compares the output. A {@code log} block must appear in the shop's log. In both, "…" stands for any text.
 */
@Tag("long")
@FanoutTest
@ExtendWith(OutputCaptureExtension.class)
class TutorialTest {

    private static final List<String> CHAPTERS = List.of(
            "getting-started.md",
            "read-model.md",
            "mail.md",
            "jobs.md",
            "parked-event.md",
            "search.md",
            "test.md",
            "rebuild.md");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Pattern SHOP_CLASS = Pattern.compile("<!-- snippet: shop-(\\w+) -->");

    private TestDatabase database;
    private MailServer mail;
    private Shop shop;

    @BeforeEach
    void prepare(TestDatabase database, @TempDir Path directory) throws IOException {
        this.database = database;
        database.execute("drop schema if exists fanout cascade");
        mail = new MailServer();
        shop = new Shop(database, directory, mail.port);
    }

    @AfterEach
    void stop() throws IOException {
        shop.stop();
        mail.stop();
    }

    @Test
    void the_chapters_show_what_the_shop_does(CapturedOutput log) throws Exception {
        for (String chapter : CHAPTERS) {
            for (Block block : Block.of(chapter)) {
                follow(block, log);
            }
        }

        // Orders from before the mail chapter get no mail, and neither a requeue nor a rebuild repeats one.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(mail.recipients)
                        .containsExactlyInAnyOrder(
                                "ben@example.com",
                                "maximiliana.featherstone@example.com",
                                "ada@example.com",
                                "joe@example.com",
                                "ada@example.com"));

        run("fanout status", "OK: …");

        // The rebuild of a handler of documents restores the remaining product, and not the deleted one.
        database.execute("update product_index set title = 'Apex Damage'");
        run("fanout rebuild search --yes", "… table product_index had 1 row, and the rebuild gave it 1");
        run("curl localhost:8080/search?q=apex", "[\"Apex Teapot\"]");

        CountDownLatch eightAtOnce = mail.holdUntilConnected(8);
        for (int id = 100; id < 108; id++) {
            shop.curl("curl localhost:8080/orders -d 'id=" + id + "&email=eve@example.com&item=cup&cents=1'");
        }
        assertThat(eightAtOnce.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

        // ShopTest runs with these files.
        assertThat(resource("application.properties")).isEqualTo(shop.properties.toString());
        assertThat(resource("schema.sql")).isEqualTo(shop.schema.toString());
    }

    private void follow(Block block, CapturedOutput log) throws Exception {
        switch (block.language()) {
            case "java" ->
                SHOP_CLASS
                        .matcher(block.caption())
                        .results()
                        .forEach(name -> shop.classes.add("com.example.shop." + name.group(1)));
            case "properties" -> {
                // The search server is optional. CatalogTest runs its properties.
                if (!block.text().contains("fanout.opensearch.")) {
                    shop.properties.append(block.text());
                }
            }
            case "sql" -> {
                if (block.caption().contains("schema.sql")) {
                    shop.schema.append(block.text());
                } else {
                    database.execute(block.text());
                }
            }
            case "log" -> expect("the log", log::getOut, "…" + block.text() + "…");
            case "console" -> {
                for (String step : block.text().substring(2).split("(?m)^\\$ ", -1)) {
                    int end = step.indexOf('\n');
                    run(step.substring(0, end), step.substring(end + 1));
                }
            }
            default -> {} // build files, and the installation of tools
        }
    }

    private void run(String command, String expected) throws Exception {
        List<String> words = List.of(command.replace("'", "").split(" ", -1));
        if (command.equals("mvn spring-boot:run")) {
            shop.restart();
        } else if (command.matches("docker run .*mailpit")) {
            mail.start();
        } else if (command.startsWith("curl ")) {
            if (words.contains("-d")) {
                assertThat(shop.curl(command)).isEqualTo(expected);
            } else {
                expect(command, () -> shop.curl(command), expected);
            }
        } else {
            assertThat(words).first().isEqualTo("fanout");
            Map<String, String> environment = Map.of(
                    "DATABASE_URL", database.jdbcUrl(), "PGUSER", database.user(), "PGPASSWORD", database.password());
            Callable<String> cli = () -> InProcessCli.run(words.subList(1, words.size()), environment);
            if (words.contains("requeue") || words.contains("rebuild") || words.contains("run-schedule")) {
                assertThat(singleSpaced(cli.call())).as(command).matches(pattern(expected));
            } else {
                expect(command, cli, expected);
            }
        }
    }

    /** Repeats a read until it has the expected result, because delivery is asynchronous. */
    private static void expect(String source, Callable<String> read, String expected) {
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(
                        () -> assertThat(singleSpaced(read.call())).as(source).matches(pattern(expected)));
    }

    private static String pattern(String expected) {
        return Stream.of(singleSpaced(expected).split("…", -1))
                .map(part -> Pattern.quote(part.strip()))
                .collect(joining(".*"));
    }

    private static String singleSpaced(String text) {
        return text.strip().replaceAll("\\s+", " ");
    }

    private static String resource(String name) throws IOException {
        return new ClassPathResource(name).getContentAsString(UTF_8);
    }
}
