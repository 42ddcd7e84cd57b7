// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.fixture.AuditedMaps;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Runs the commands beside an application with the shadow audit {@code index}. */
@Tag("long")
@FanoutTest
class AuditCommandsTest {

    private final TestDatabase database;
    private final AuditedMaps maps = new AuditedMaps();
    private Fanout<Connection> node;

    AuditCommandsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        database.reset();
        node = Fanout.builder(PostgresStore.of(database.pool(6)))
                .settings(Settings.defaults()
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100)))
                .audit("index", maps.audit())
                .build();
        node.start();
        eventually(() ->
                node.audits().find("index").flatMap(Audits.Summary::lastPass).isPresent());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private Run run(String line) {
        return Run.of(Run.environment(database), line.split(" "));
    }

    @Test
    void suggests_no_repair_for_a_read_only_store() {
        maps.readOnly = true;
        maps.stored.remove("1");
        run("audit run index --timeout 60s").exits(2);

        assertThat(run("audit show index").exits(2).out() + run("status --json").out())
                .contains("only reads this data")
                .doesNotContain("audit repair");
        assertThat(run("audit repair index --max 1 --yes").exits(4).err()).contains("only reads its data");
    }

    @Test
    void shows_findings_as_text_with_fields_only_on_request_and_repairs_them() {
        assertThat(run("status").exits(0).out()).containsPattern("index \\(shadow\\) +idle +0 +0 +0 +\\w+ ago +5 ");
        assertThat(run("audit repair index").exits(0).out()).contains("no findings");
        maps.stored.remove("1");
        maps.stored.put("2", "{\"n\":1,\"secret\\u001b[2J\":\"value\"}");
        maps.stored.put("foreign\033[2J", "{}");

        assertThat(run("audit run index --timeout 60s").exits(2).out()).contains("next: fanout audit show index");
        JsonNode status = run("status --json").exits(2).json();
        assertThat(status.at("/problems/0/next").asString()).isEqualTo("fanout audit show index");
        for (JsonNode audit : List.of(
                status.at("/audits/0"), run("audit --json").exits(2).json().at("/audits/0"))) {
            assertThat(List.of("missing", "different", "excess"))
                    .allSatisfy(kind -> assertThat(audit.path(kind).asInt()).isEqualTo(1));
            assertThat(audit.path("ageMillis").asLong()).isBetween(0L, 120_000L);
        }
        for (String line : List.of("audit index", "audit show index --json", "audit list", "status")) {
            assertThat(run(line).exits(2).out()).doesNotContain("secret", "\033");
        }
        assertThat(run("audit index --payloads").exits(2).out())
                .contains("foreign\\u001b[2J", "secret", "fanout audit repair --max 3 index")
                .doesNotContain("\033", "\"value\"");
        JsonNode limited = run("audit show index --limit 1 --json").exits(2).json();
        assertThat(limited.path("entries").size()).isEqualTo(1);
        assertThat(limited.path("truncated").asBoolean()).isTrue();

        run("audit repair index").exits(5);
        assertThat(run("audit repair index --yes").exits(64).err()).contains("--yes needs --max");
        run("audit repair index --yes --max 0").exits(64);
        assertThat(run("audit repair index --yes --max 2").exits(4).err()).contains("the cap is 2 entries");
        assertThat(maps.stored).doesNotContainKey("1");
        Run repair = Run.answering("y", Run.environment(database), "audit", "repair", "index", "--timeout", "60s");
        assertThat(repair.err()).contains("1 missing, 1 different and 1 excess", "more than 3 entries");
        assertThat(repair.exits(0).out()).contains("Repaired 3 entries");
        assertThat(maps.stored).isEqualTo(maps.expected);
        run("audit").exits(0);
    }

    @Test
    void repairs_nothing_if_there_are_more_findings_than_the_operator_saw() {
        maps.expected.remove("1");
        run("audit run index --timeout 60s").exits(2);

        BufferedReader slowAnswer = new BufferedReader(new StringReader("")) {
            @Override
            public String readLine() {
                maps.expected.remove("2");
                run("audit run index --timeout 60s").exits(2);
                return "y";
            }
        };
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, UTF_8);
        assertThat(new Cli(new Terminal(out, out, slowAnswer, true), Run.environment(database))
                        .run(List.of("audit", "repair", "index")))
                .isEqualTo(4);
        assertThat(text.toString(UTF_8)).contains("now has 0 missing, 0 different and 2 excess");

        // Only the pass of the repair finds this one.
        maps.expected.remove("3");
        assertThat(Run.answering("y", Run.environment(database), "audit", "repair", "index", "--timeout", "60s")
                        .exits(4)
                        .err())
                .contains("did not succeed", "the cap is 2");
        assertThat(maps.stored).hasSize(5);

        // The earlier refusal is not the result of this request.
        run("audit repair index --max 3 --yes --timeout 60s").exits(0);
        assertThat(maps.stored).isEqualTo(maps.expected);
    }

    @Test
    void reports_a_refusal_and_a_repair_before_the_pass_ends() {
        maps.stored.remove("1");
        run("audit run index --timeout 60s").exits(2);
        maps.endless = true;
        maps.stored.remove("2");

        assertThat(run("audit repair index --max 1 --yes --timeout 60s")
                        .exits(4)
                        .err())
                .contains("the cap is 1");
        Run repair = run("audit repair index --max 2 --yes --timeout 60s").exits(0);

        assertThat(repair.out()).contains("Repaired 2 entries");
        assertThat(repair.err()).contains("The pass continues");
        assertThat(maps.stored).isEqualTo(maps.expected);
    }

    @Test
    void a_reader_sees_why_an_audit_fails_and_only_a_writer_can_change_it() {
        maps.down = true;
        assertThat(run("audit run index --no-wait --json")
                        .exits(0)
                        .json()
                        .path("complete")
                        .asBoolean())
                .isFalse();
        eventually(() -> node.audits().list().get(0).state() == Audits.State.FAILING);
        assertThat(run("audit run index --timeout 1ms").exits(6).err()).contains("the index is closed");
        node.close();

        String role = "reader_" + database.name();
        database.execute("create role " + role + " login password 'secret'");
        try {
            database.execute("grant usage on schema fanout to " + role);
            database.execute("grant select on all tables in schema fanout to " + role);
            Map<String, String> reader =
                    Map.of("DATABASE_URL", database.jdbcUrl(), "PGUSER", role, "PGPASSWORD", "secret");
            assertThat(Run.of(reader, "audit", "index").exits(1).out()).contains("the index is closed");
            Run.of(reader, "audit", "run", "index", "--no-wait").exits(4);
            Run.of(reader, "audit", "remove", "index", "--yes").exits(4);
        } finally {
            database.execute("drop owned by " + role);
            database.execute("drop role " + role);
        }

        assertThat(run("audit indx").exits(4).err()).contains("no audit 'indx'", "[index]");
        assertThat(run("audit -- run").exits(4).err()).contains("no audit 'run'");
        run("audit remove index").exits(5);
        run("audit remove index --yes").exits(0);
        assertThat(run("audit").exits(0).out()).contains("No application has declared an audit");
    }

    @Test
    void an_older_schema_is_refused_with_the_remedy() {
        node.close();
        database.execute("delete from fanout.flyway_schema_history where installed_rank > 15");

        assertThat(run("audit").exits(4).err()).contains("is at version 15", "fanout migrate");
    }
}
