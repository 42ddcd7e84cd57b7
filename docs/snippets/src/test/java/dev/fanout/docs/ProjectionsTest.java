// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.AppendRecorder;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.ProjectionContract;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

/** The snippets of the guide to projections. */
@FanoutTest
class ProjectionsTest {

    private final TestDatabase database;
    private final DataSource reporting;

    ProjectionsTest(TestDatabase database) {
        this.database = database;
        this.reporting = database.pool(1);
    }

    private void createReportTable() {
        database.execute(
                "create table if not exists name_report (id text primary key, name text, version bigint); delete from name_report");
    }

    // snippet: transactional
    static final class NamesTable implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            try (PreparedStatement upsert = tx.prepareStatement("insert into asset_name (id, name) values (?, ?)"
                    + " on conflict (id) do update set name = excluded.name")) {
                upsert.setString(1, event.entity().id());
                upsert.setString(2, event.deleted() ? null : event.payload().as(String.class));
                upsert.executeUpdate();
            }
            return Outcome.applied();
        }
    }
    // end

    record NamesReport(DataSource reporting) implements Projection {

        @Override
        public Outcome apply(Event event) throws SQLException {
            try (Connection connection = reporting.getConnection();
                    PreparedStatement upsert = connection.prepareStatement("""
                            insert into name_report (id, name, version) values (?, ?, ?)
                            on conflict (id) do update set name = excluded.name, version = excluded.version
                             where name_report.version < excluded.version
                            """)) {
                upsert.setString(1, event.entity().id());
                // A deleted asset keeps its row, so that a late write cannot restore it.
                upsert.setString(2, event.deleted() ? null : event.payload().as(String.class));
                upsert.setLong(3, event.gateVersion());
                upsert.executeUpdate();
            }
            return Outcome.applied();
        }

        @Override
        public void reset() throws SQLException {
            try (Connection connection = reporting.getConnection();
                    Statement sql = connection.createStatement()) {
                sql.execute("delete from name_report");
            }
        }
    }

    @Test
    void derived_rows_and_a_report_follow_the_primary() throws Exception {
        database.execute("create table asset_name (id text primary key, name text)");
        createReportTable();
        DataSource dataSource = database.pool(5);
        var names = Filter.type("asset.renamed", "asset.deleted");
        var store = PostgresStore.of(dataSource);
        Fanout<Connection> fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("names-table", c -> c.of("assets").filter(names).transactional(new NamesTable()))
                .child("names-report", c -> c.of("assets").filter(names).selfGated(new NamesReport(reporting)))
                .build();
        fanout.start();
        try (fanout) {
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    Append.to("asset", "42").event("asset.renamed", "pump-7").event("asset.moved", "hall 2")));
            Drained.await(fanout, Duration.ofSeconds(30));
        }
        assertThat(database.text("select name from asset_name where id = '42'")).isEqualTo("pump-7");
        assertThat(database.text("select name from name_report where id = '42'"))
                .isEqualTo("pump-7");
    }

    @Nested
    class NamesReportContract extends ProjectionContract {

        @Override
        protected Projection projection() {
            createReportTable();
            return new NamesReport(reporting);
        }

        @Override
        protected Event event(EntityRef entity, long version) {
            return Events.of(entity, version, "asset.renamed", "name-" + version);
        }

        @Override
        protected @Nullable Object read(EntityRef entity) {
            return database
                    .column("select name from name_report where id = ? and name is not null", entity.id())
                    .stream()
                    .findFirst()
                    .orElse(null);
        }

        @Override
        protected Object readAll() {
            return database.number("select count(*) from name_report");
        }

        @Override
        protected void breakStore() {
            database.execute("alter table name_report add constraint broken check (false) not valid");
        }

        @Override
        protected void mendStore() {
            database.execute("alter table name_report drop constraint broken");
        }
    }

    @Test
    void code_that_appends_is_tested_without_a_database() {
        AppendRecorder<Connection> recorder = AppendRecorder.create();
        Fanout<Connection> fanout = Fanout.builder(recorder).stream("assets", s -> s.entities("asset"))
                .build();

        fanout.append(null, Append.to("asset", "42").event("asset.renamed", "pump-7")); // no connection needed

        assertThat(recorder.events()).extracting(Event::type).containsExactly("asset.renamed");
        fanout.close();
    }
}
