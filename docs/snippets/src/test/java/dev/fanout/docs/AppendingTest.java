// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Entity;
import dev.fanout.Fanout;
import dev.fanout.VersionConflictException;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The snippets of publishing.md. */
@FanoutTest
class AppendingTest {

    private final DataSource dataSource;

    AppendingTest(TestDatabase database) {
        this.dataSource = database.pool(3);
    }

    private Fanout<Connection> engine() {
        return Fanout.builder(PostgresStore.of(dataSource)).stream("assets", s -> s.entities("asset"))
                .build();
    }

    @Test
    void an_append_commits_with_its_transaction() throws Exception {
        try (Fanout<Connection> fanout = engine()) {
            // snippet: append
            try (Connection tx = dataSource.getConnection()) {
                tx.setAutoCommit(false);
                // Run your own statements on tx here.
                fanout.append(tx, Append.to("asset", "42").event("asset.renamed", Map.of("name", "pump-7")));
                tx.commit();
            }
            // end
            assertThat(rename(fanout, "42", "pump-8").version()).isEqualTo(2);
        }
    }

    Appended rename(Fanout<Connection> fanout, String id, String name) throws SQLException {
        while (true) {
            try (Connection tx = dataSource.getConnection()) {
                tx.setAutoCommit(false);
                long version = fanout.find(tx, "asset", id).map(Entity::version).orElse(0L);
                Append append = Append.to("asset", id).expecting(version).event("asset.renamed", name);
                try {
                    Appended renamed = fanout.append(tx, append);
                    tx.commit();
                    return renamed;
                } catch (VersionConflictException conflict) {
                    tx.rollback(); // undo everything that was based on the stale version
                }
            }
        }
    }

    @Test
    void a_repeated_key_writes_nothing() throws Exception {
        try (Fanout<Connection> fanout = engine()) {
            Append inspected = Append.to("asset", "43").key("request-981").event("asset.inspected", "ok");
            Appended first = fanout.inTransaction(tx -> fanout.append(tx, inspected));
            Appended second = fanout.inTransaction(tx -> fanout.append(tx, inspected)); // second.repeated() is true
            assertThat(second.repeated()).isTrue();
            assertThat(second.events()).isEqualTo(first.events());
        }
    }

    @Test
    void state_is_stored_until_a_tombstone_clears_it() throws Exception {
        try (Fanout<Connection> fanout = engine();
                Connection tx = dataSource.getConnection()) {
            tx.setAutoCommit(false);
            Append moved = Append.to("asset", "44")
                    .state(Map.of("name", "pump-7", "site", "hamburg"))
                    .header("user", "alice")
                    .event("asset.moved", Map.of("site", "hamburg"));
            fanout.append(tx, moved);
            Optional<Entity> asset = fanout.find(tx, "asset", "44"); // version, state and deleted flag
            assertThat(asset.orElseThrow().state().orElseThrow().json()).contains("pump-7");
            fanout.append(tx, Append.to("asset", "44").deleted());
            assertThat(fanout.find(tx, "asset", "44").orElseThrow().state()).isEmpty();
            tx.rollback();
        }
    }

    @Test
    void a_source_version_must_grow() throws Exception {
        try (Fanout<Connection> fanout = engine()) {
            Append append = Append.to("asset", "45").sourceVersion(7).event("asset.renamed", "pump-7");
            fanout.inTransaction(tx -> fanout.append(tx, append));
            assertThatThrownBy(() -> fanout.inTransaction(tx -> fanout.append(tx, append)))
                    .isInstanceOf(VersionConflictException.class);
        }
    }

    @Test
    void a_batch_appends_to_several_entities() throws Exception {
        try (Fanout<Connection> fanout = engine()) {
            List<Append> batch = List.of(
                    Append.to("asset", "pump").event("asset.connected", "valve"),
                    Append.to("asset", "valve").event("asset.connected", "pump"));
            List<Appended> results = fanout.inTransaction(tx -> fanout.append(tx, batch));
            assertThat(results).extracting(Appended::version).containsExactly(1L, 1L);
        }
    }
}
