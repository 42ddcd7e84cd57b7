// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.util.List;
import javax.sql.DataSource;

/** Records the calls of several processes in a table. One sequence orders their beginnings and ends, so no clock is involved. */
public record CallLog(TestDatabase database) {

    /** Records its calls, and takes 20 ms for one in 50. It also runs on the previous release, so it MUST NOT use the testkit. */
    public record Recorder(DataSource pool, String process) implements ConsumerSpec.Handler {

        @Override
        public Outcome handle(Queue.Item item) throws Exception {
            try (Connection connection = pool.getConnection();
                    PreparedStatement begin = connection.prepareStatement(
                            "insert into calls (entity, version, process) values (?, ?, ?) returning began");
                    PreparedStatement end = connection.prepareStatement(
                            "update calls set ended = nextval('calls_began_seq') where began = ?")) {
                begin.setString(1, item.event().entity().id());
                begin.setLong(2, item.event().version());
                begin.setString(3, process);
                try (ResultSet row = begin.executeQuery()) {
                    row.next();
                    end.setLong(1, row.getLong(1));
                    Thread.sleep(row.getLong(1) % 50 == 0 ? 20 : 0); // simulated work
                }
                end.execute();
            }
            return Outcome.applied();
        }
    }

    public static CallLog create(TestDatabase database) {
        database.execute("drop table if exists calls");
        database.execute(
                "create unlogged table calls (began bigserial primary key, ended bigint, process text, entity text, version bigint)");
        return new CallLog(database);
    }

    public long calls() {
        return database.number("select count(*) from calls");
    }

    public long callsOf(String process) {
        return database.number("select count(*) from calls where process = ?", process);
    }

    /** Returns the highest number of calls that ran at once. */
    public long peak() {
        return database.number("""
                select max(running)
                  from (select sum(change) over (order by tick) as running
                          from calls cross join lateral (values (began, 1), (ended, -1)) t (tick, change)) r""");
    }

    /** Returns the calls that repeated or skipped a version, or began before their entity's previous call had ended. */
    public List<String> outOfOrder() {
        return database.column("""
                select entity || '#' || version
                  from (select *, lag(version, 1, 0::bigint) over w as previous, lag(ended) over w as previous_end
                          from calls window w as (partition by entity order by began)) c
                 where version <> previous + 1 or began < previous_end""");
    }
}
