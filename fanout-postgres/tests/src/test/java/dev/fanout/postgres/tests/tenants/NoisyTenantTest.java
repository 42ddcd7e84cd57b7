// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A tenant with a backlog in front of one with an event now and then, at a table that is slow to write. */
@FanoutTest
@Tag("long")
class NoisyTenantTest {

    private static final int NOISE = 2_000;
    private static final int CALLS = 20;

    private volatile double seconds = 0.001;

    @Test
    void events_of_a_quiet_tenant_overtake_the_backlog_and_the_transactions_stay_in_order(TestDatabase database)
            throws Exception {
        database.reset();
        database.execute(
                "create table public.told (no bigint generated always as identity, entity text, version bigint)");
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Engines.on(pool)
                        .child("told", child -> child.of(Engines.STREAM).transactional(this::tell))
                        .build()) {
            fanout.start();
            append(fanout, "noisy", NOISE);
            for (int i = 0; i < CALLS; i++) {
                Appended called = append(fanout, "quiet", 1);
                assertThat(fanout.awaitApplied("told", called, Engines.PATIENCE))
                        .isEqualTo(Applied.APPLIED);
            }
            assertThat(database.number("select count(*) from public.told where entity like 'noisy/%'"))
                    .as("events of the noisy tenant by then")
                    .isLessThan(NOISE);

            seconds = 0;
            new Books(database).awaitDrained();
            assertThat(database.number("select count(*) from public.told")).isEqualTo(NOISE + CALLS);
            assertThat(database.number("""
                    select count(*)
                      from (select version, lag(version, 1, 0::bigint) over (partition by entity order by no) as before from public.told) o
                     where version <> before + 1""")).as("events out of order").isZero();
        }
    }

    private Outcome tell(Event event, Connection tx) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement(
                "insert into public.told (entity, version) select ?, ? from (select pg_sleep(?)) s")) {
            insert.setString(1, event.entity().toString());
            insert.setLong(2, event.version());
            insert.setDouble(3, seconds);
            insert.executeUpdate();
            return Outcome.applied();
        }
    }

    private static Appended append(Fanout<Connection> fanout, String tenant, int events) throws Exception {
        List<Append> batch = IntStream.range(0, events)
                .mapToObj(i -> Append.to(new EntityRef(tenant, "asset", "asset-" + i % 10))
                        .eventJson("asset.renamed", "{}"))
                .toList();
        return fanout.inTransaction(tx -> fanout.append(tx, batch)).get(0);
    }
}
