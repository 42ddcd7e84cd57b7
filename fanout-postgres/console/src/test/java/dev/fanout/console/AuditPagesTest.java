// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.fixture.AuditedMaps;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console runs without declarations, beside a node with the shadow audit {@code index}. */
@Tag("long")
@FanoutTest
class AuditPagesTest {

    private static final String PAGE = "/audits?name=index";

    @Test
    void shows_findings_as_text_and_repairs_only_as_many_as_were_reviewed(TestDatabase database) {
        AuditedMaps maps = new AuditedMaps();
        maps.stored.put("2", "{\"n\":1,\"<b>secret\":2}");
        maps.stored.put("<img src=x>", "{}");
        try (Fanout<Connection> node = Fanout.builder(PostgresStore.of(database.pool(6)))
                        .settings(Settings.defaults()
                                .pollInterval(Duration.ofMillis(100))
                                .reconcileInterval(Duration.ofMillis(100)))
                        .audit("index", maps.audit())
                        .build();
                Fanout<Connection> tool = Fanout.builder(PostgresStore.builder(database.pool(4))
                                .administrative()
                                .build())
                        .build()) {
            Browser reader = new Browser(Console.builder(tool).build());
            Browser writer = new Browser(
                    Console.builder(tool).writable(true).showPayloads(true).build());
            assertThat(reader.page("/audits")).contains("No audits");
            node.start();
            eventually(tool, audit -> audit.lastPass().isPresent());

            assertThat(reader.page("/"))
                    .contains("Open audit", PAGE, "data-label=\"Excess\">1<")
                    .containsPattern("Last complete pass\">\\d+\\w+ ago<")
                    .doesNotContain("secret");
            assertThat(reader.page(PAGE))
                    .contains("&lt;img src=x&gt;", "fields are hidden")
                    .doesNotContain("<img src=x>", "secret", "<form");
            assertThat(writer.page(PAGE)).contains("&lt;b&gt;secret").doesNotContain("<b>");
            assertThat(writer.get("/audits?name=indx").status()).isEqualTo(404);
            for (String action : new String[] {"run-audit", "repair-audit"}) {
                String url = "/actions/" + action + "?audit=index&different=1&excess=1&confirmed=yes";
                assertThat(reader.send("POST", url, Map.of()).status()).isEqualTo(403);
                assertThat(writer.send("POST", url, Map.of()).status()).isEqualTo(403);
            }
            assertThat(writer.submit(writer.get(PAGE), "repair-audit", "confirmed", "yes")
                            .status())
                    .as("a confirmation without numbers")
                    .isEqualTo(409);

            Browser.Reply question = writer.submit(writer.get(PAGE), "repair-audit");
            assertThat(question.html()).contains("Repair 2 entries of index?");
            maps.stored.remove("1");
            assertThat(writer.follow(writer.submit(writer.get(PAGE), "run-audit")))
                    .contains("Requested a pass");
            eventually(tool, audit -> audit.findings() == 3);
            assertThat(writer.submit(question, "repair-audit", "confirmed", "yes")
                            .status())
                    .isEqualTo(409);
            assertThat(maps.stored).containsKey("<img src=x>");

            question = writer.submit(writer.get(PAGE), "repair-audit");
            assertThat(writer.follow(writer.submit(question, "repair-audit", "confirmed", "yes")))
                    .contains("Requested the repair");
            eventually(tool, audit -> audit.findings() == 0 && audit.repaired() == 3);
            assertThat(maps.stored).isEqualTo(maps.expected);
            assertThat(reader.page("/audits")).contains("No findings");

            maps.readOnly = true;
            maps.stored.remove("1");
            tool.audits().run("index");
            eventually(tool, audit -> audit.findings() == 1);
            assertThat(writer.page(PAGE) + writer.page("/"))
                    .contains("only reads this data")
                    .doesNotContain("repair-audit", "audit repair");
            assertThat(writer.submit(question, "repair-audit", "confirmed", "yes")
                            .status())
                    .isEqualTo(409);

            maps.down = true;
            tool.audits().run("index");
            eventually(tool, audit -> audit.state() == Audits.State.FAILING);
            assertThat(reader.page(PAGE)).contains("Failing", "the index is closed");
        }
    }

    private static void eventually(Fanout<?> fanout, Predicate<Audits.Summary> condition) {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> fanout.audits().find("index").filter(condition).isPresent());
    }
}
