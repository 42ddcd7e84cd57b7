// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.SupportApplication.GIVEN_UP;
import static dev.fanout.postgres.tests.upgrade.SupportApplication.HISTORY;
import static dev.fanout.postgres.tests.upgrade.SupportApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Children.DiscardResult;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens a dump of schema V42 that release 0.8.0 wrote. {@code SupportDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class SupportUpgradeTest {

    /** Makes this an upgrade in place. Otherwise fanout detects a restore. */
    static final String ADOPT_DATABASE = """
            update fanout.incarnation
               set (system, timeline) = (select system, timeline from fanout.timeline()),
                   database_oid = default, database_name = default, table_oid = default, written_by = default""";

    private static final String ROWS = "select concat_ws(' ', no, entity, version) from public.overview order by no";
    private static final String APPLIED =
            "select entity || ' ' || string_agg(version::text, ',' order by no) from public.overview group by entity";
    private static final String APPENDED = """
            select concat_ws(' ', type, id, (select string_agg(v::text, ',' order by v) from generate_series(1, version) v))
              from fanout.entity where type in ('customer', 'contract')""";

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_rebuild_resumes_and_the_given_up_event_is_not_delivered(boolean restored, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "support", Duration.ofHours(1));
            if (!restored) {
                database.execute(ADOPT_DATABASE);
            }
            List<String> before = database.column(ROWS);
            assertThat(before).hasSizeBetween(HISTORY / 2, HISTORY - 1);

            try (SupportApplication support = new SupportApplication(database.pool(12), false)) {
                Fanout<Connection> fanout = support.fanout;
                support.change("contract", "c");
                fanout.start();

                assertThat(fanout.rebuilds().await("overview", TIMEOUT, progress -> {}))
                        .map(Rebuild::state)
                        .contains(Rebuild.State.DONE);
                assertThat(fanout.rebuilds().latest("overview").flatMap(Rebuild::cause))
                        .hasValueSatisfying(cause -> assertThat(cause).contains("unordered"));
                Drained.await(fanout, TIMEOUT);
                assertThat(fanout.children().discardEvent("inbox", GIVEN_UP, 1, TIMEOUT))
                        .isEqualTo(DiscardResult.DISCARDED);
            }

            assertThat(database.column(ROWS)).hasSize(HISTORY + 4).containsAll(before);
            assertThat(database.column(APPLIED)).containsExactlyInAnyOrderElementsOf(database.column(APPENDED));
            assertThat(database.number("select count(*) from public.overview where replayed"))
                    .isEqualTo(HISTORY);
            assertThat(database.column("select entity || ' ' || version from public.inbox"))
                    .containsExactlyInAnyOrder("ticket retried 1", "ticket given-up 2");
        }
    }
}
