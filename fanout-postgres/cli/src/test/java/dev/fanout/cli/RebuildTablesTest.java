// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.fixture.SalesTable;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Rebuilds a handler that names its tables from the command line. */
@FanoutTest
@Tag("long")
class RebuildTablesTest {

    private static final String IDS = "select id from sale order by id";

    private final TestDatabase database;
    private final SalesTable application;

    RebuildTablesTest(TestDatabase database) throws Exception {
        this.database = database;
        this.application = new SalesTable(database);
    }

    @AfterEach
    void close() {
        application.close();
    }

    @Test
    void the_default_announces_a_copy_and_reports_both_counts() {
        database.execute("insert into sale values ('by hand')");

        assertThat(run("rebuild", "revenue").exits(Exit.NOT_CONFIRMED.code()).err())
                .contains("fill a copy of the table sale while readers use the current rows", "did not write")
                .doesNotContain("empty");
        assertThat(application.fanout.rebuilds().latest("revenue")).isEmpty();

        Run rebuilt = run("rebuild", "revenue", "--yes", "--accept-fewer-rows").exits(0);
        assertThat(rebuilt.out()).contains("table sale had 3 rows, and the rebuild gave it 2");
        assertThat(rebuilt.err()).contains("revenue has switched to the rebuilt data");
        assertThat(rebuilt.err().strip().lines().toList()).last().asString().contains("has ended");
        assertThat(database.column(IDS)).containsExactly("1", "2");
        JsonNode report = run("rebuild", "revenue", "--follow", "--json").json();
        assertThat(report.get("form").asString()).isEqualTo("beside");
        assertThat(report.get("tables")).hasToString("[{\"name\":\"sale\",\"liveRows\":3,\"copyRows\":2}]");
    }

    @Test
    void a_blocked_switch_shows_the_rows_that_forcing_it_loses() {
        database.execute("insert into sale select 'other ' || generate_series(1, 8)");

        Run blocked = run("rebuild", "revenue", "--yes");
        assertThat(blocked.exit()).isNotZero();
        assertThat(blocked.out())
                .contains("table sale has 10 live rows and 2 in its copy", "rebuild --accept-fewer-rows");
        assertThat(run("rebuild", "revenue", "--force-switch")
                        .exits(Exit.NOT_CONFIRMED.code())
                        .err())
                .contains("lose any that the copies lack (sale has 10 live rows and 2 in its copy)");
        assertThat(database.column(IDS)).hasSize(10);

        run("rebuild", "revenue", "--force-switch", "--yes").exits(0);
        run("rebuild", "revenue", "--follow").exits(0);
        assertThat(database.column(IDS)).containsExactly("1", "2");
    }

    @Test
    void the_command_asks_before_it_loses_rows() {
        database.execute("insert into sale values ('by hand')");

        Run declined = Run.answering("y\nn\n", Run.environment(database), "rebuild", "revenue");
        assertThat(declined.exit()).isNotZero();
        assertThat(declined.err()).contains("sale has 3 live rows and 2 in its copy", "Switch anyway?");
        assertThat(Run.answering("y\n", Run.environment(database), "rebuild", "revenue", "--yes")
                        .err())
                .doesNotContain("Switch anyway?");
        assertThat(database.column(IDS)).hasSize(3);

        Run.answering("y\ny\n", Run.environment(database), "rebuild", "revenue").exits(0);
        assertThat(database.column(IDS)).containsExactly("1", "2");
    }

    @Test
    void a_script_accepts_fewer_rows_in_the_running_rebuild() {
        database.execute("insert into sale values ('by hand')");
        assertThat(run("rebuild", "revenue", "--yes").exit()).isNotZero();

        run("rebuild", "revenue", "--accept-fewer-rows", "--cancel").exits(Exit.USAGE.code());
        assertThat(run("rebuild", "revenue", "--accept-fewer-rows")
                        .exits(Exit.NOT_CONFIRMED.code())
                        .err())
                .contains("sale has 3 live rows and 2 in its copy");
        assertThat(database.column(IDS)).hasSize(3);

        run("rebuild", "revenue", "--accept-fewer-rows", "--yes").exits(0);
        assertThat(database.column(IDS)).containsExactly("1", "2");
    }

    @Test
    void a_refusal_offers_in_place_which_names_the_tables_that_it_empties() {
        database.execute(
                "insert into sale values ('by hand'); create rule kept as on update to sale do instead nothing");

        assertThat(run("rebuild", "revenue", "--yes").exits(Exit.FAILED.code()).err())
                .contains("pass --in-place to empty the tables");
        run("rebuild", "revenue", "--in-place", "--beside").exits(Exit.USAGE.code());
        assertThat(database.column(IDS)).hasSize(3);

        assertThat(run("rebuild", "revenue", "--in-place", "--yes").exits(0).err())
                .contains("empty the table sale, so that readers miss rows");
        assertThat(database.column(IDS)).containsExactly("1", "2");
    }

    @Test
    void a_rebuild_shows_in_the_status_and_can_start_again_right_after_a_cancel() {
        database.execute("insert into sale select 'other ' || generate_series(1, 8)");
        assertThat(run("rebuild", "revenue", "--yes").out()).contains("Rebuild of revenue: switch blocked after");
        assertThat(run("status").out())
                .contains("Rebuild of revenue: filling, 2 of 2 events read")
                .containsPattern("(?sm)^(revenue@\\d+) .*The row \\1 is the copy");

        assertThat(run("rebuild", "--cancel", "revenue", "--yes").exits(0).out())
                .doesNotContain("incomplete");
        database.execute("delete from sale where id like 'other%'");

        assertThat(run("rebuild", "revenue", "--yes").exits(0).out()).contains("Rebuild of revenue: done");
        assertThat(run("status").out()).doesNotContain("Rebuild of");
    }

    @Test
    void a_cancel_in_place_says_that_the_data_is_incomplete_and_how_to_complete_it() {
        database.execute("alter table sale add check (false) not valid");
        run("rebuild", "revenue", "--in-place", "--yes", "--no-wait").exits(0);
        await().atMost(Duration.ofSeconds(30)).until(() -> database.column(IDS).isEmpty());

        Run cancelled = run("rebuild", "revenue", "--cancel", "--yes").exits(0);
        Run followed = run("rebuild", "revenue", "--follow").exits(Exit.FAILED.code());

        assertThat(List.of(cancelled.out(), followed.out()))
                .allSatisfy(out -> assertThat(out.strip())
                        .contains("The data of revenue", "incomplete")
                        .doesNotContain("cause:")
                        .endsWith("next:  fanout rebuild revenue"));
        assertThat(run("trace", "--help").out().replaceAll("\\s+", " "))
                .contains("a cancelled rebuild has not reached");
    }

    @Test
    void following_a_failing_rebuild_shows_its_cause_and_remedy() {
        application.refusesCopies = true;
        run("rebuild", "revenue", "--yes", "--no-wait").exits(0);
        await().atMost(Duration.ofSeconds(30))
                .until(() -> application.fanout.inspect().problems(application.fanout.status()).stream()
                        .anyMatch(problem -> problem.kind().equals("rebuild_failing")));

        Run followed = run("rebuild", "revenue", "--follow", "--timeout", "1s").exits(Exit.STILL_RUNNING.code());

        assertThat(followed.err()).contains("the rebuild of revenue is failing", "refused", "rebuild --cancel revenue");
        assertThat(followed.out())
                .contains("Rebuild of revenue: failing after", "refused", "rebuild --cancel revenue")
                .doesNotContain("--follow");
    }

    private Run run(String... arguments) {
        return Run.of(Run.environment(database), arguments);
    }
}
