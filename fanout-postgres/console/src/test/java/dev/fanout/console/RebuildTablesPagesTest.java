// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.fixture.SalesTable;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rebuilds a handler that names its tables from a console without the application's classes. */
@FanoutTest
@Tag("long")
class RebuildTablesPagesTest {

    private static final String PAGE = "/child?name=revenue";

    private final TestDatabase database;
    private final SalesTable application;
    private final Fanout<Connection> tool;
    private final Browser browser;

    RebuildTablesPagesTest(TestDatabase database) throws Exception {
        this.database = database;
        this.application = new SalesTable(database);
        this.tool = Fanout.builder(PostgresStore.of(database.pool(3))).build();
        this.browser = new Browser(Console.builder(tool).writable(true).build());
        database.execute("insert into sale select 'other ' || generate_series(1, 8)");
    }

    @AfterEach
    void close() {
        tool.close();
        application.close();
    }

    @Test
    void the_default_fills_a_copy_and_accepting_fewer_rows_shows_both_counts() {
        Browser.Reply question = browser.submit(browser.get(PAGE), "/rebuild");
        assertThat(question.html())
                .contains("value=\"blue-green\" checked", "Fills a copy of sale", "Empties sale first")
                .doesNotContain("value=\"in-place\" checked", "Drill");
        browser.follow(browser.submit(question, "/rebuild", "confirmed", "yes"));

        awaitPage("Accept fewer rows");
        assertThat(browser.page(PAGE)).contains("Rows of <code>sale</code>: 10 live, 2 in the copy");
        Browser.Reply force = browser.submit(browser.get(PAGE), "/accept-fewer-rows");
        assertThat(force.html()).contains("are lost", "sale has 10 live rows and 2 in its copy");
        browser.follow(browser.submit(force, "/accept-fewer-rows", "confirmed", "yes"));

        awaitPage("10 before, 2 in the rebuilt table");
        assertThat(database.number("select count(*) from sale")).isEqualTo(2);
    }

    @Test
    void fewer_rows_can_be_accepted_at_the_start() {
        Browser.Reply question = browser.submit(browser.get(PAGE), "/rebuild");
        browser.follow(browser.submit(question, "/rebuild", "confirmed", "yes", "fewer-rows", "yes"));

        awaitPage("10 before, 2 in the rebuilt table");
    }

    @Test
    void in_place_empties_the_table() {
        Browser.Reply question = browser.submit(browser.get(PAGE), "/rebuild");
        browser.follow(browser.submit(question, "/rebuild", "confirmed", "yes", "form", "in-place"));

        awaitPage(">Done<");
        assertThat(tool.rebuilds().latest("revenue")).map(Rebuild::form).contains(Rebuild.Form.IN_PLACE);
        assertThat(database.number("select count(*) from sale")).isEqualTo(2);
    }

    private void awaitPage(String text) {
        await().atMost(Duration.ofSeconds(60)).until(() -> browser.page(PAGE).contains(text));
    }
}
