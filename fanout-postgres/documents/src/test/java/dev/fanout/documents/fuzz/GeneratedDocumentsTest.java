// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.documents.internal.derive.LookupDeriver;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs generated queries through real triggers and an engine. {@code -Dfanout.seeds=50} runs more. */
@FanoutTest
@Tag("long")
class GeneratedDocumentsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final int BATCHES = 12;

    static Stream<GeneratedQuery> queries() {
        return LongStream.iterate(Long.getLong("fanout.seed", 4), seed -> seed + 23)
                .mapToObj(QueryGenerator::generate)
                // The start refuses a materialized view. Equal ids that print differently have no one document.
                .filter(query -> !query.script().matches("(?s).*(frozen|\\.(amount|label) id).*"))
                .limit(Long.getLong("fanout.seeds", 4));
    }

    @ParameterizedTest
    @MethodSource("queries")
    void the_store_equals_the_view_after_each_batch(GeneratedQuery query, TestDatabase database) throws SQLException {
        database.reset();
        Tables tables = new Tables(query);
        String id = String.join(", ", query.idColumns());
        try (HikariDataSource pool = database.pool(6);
                Connection writer = database.connect()) {
            Sql.script(writer, Resources.read("schema.sql") + query.script() + tables.fill());
            Sql.script(writer, """
                    set timezone = 'UTC';
                    create table store (id text primary key, document jsonb);
                    create view merged as select %1$s, jsonb_build_object('rows', jsonb_agg(document order by document::text)) document
                      from %2$s where (%1$s) is not null group by %1$s""".formatted(id, GeneratedQuery.VIEW));
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            long view = database.number("select 'merged'::regclass::oid::bigint");
            List<UnboundUse> unbound = LookupDeriver.derive(new Sql("fanout"), writer, view, query.idColumns())
                    .unbound();
            DocumentStream documents = definition(query, unbound, writer).declare(builder);
            builder.child("store", child -> child.of("generated").transactional(GeneratedDocumentsTest::store));
            try (Fanout<Connection> fanout = builder.build()) {
                documents.open(fanout);
                fanout.start();
                await().atMost(TIMEOUT).until(() -> documents.state().backfilled());

                Set<List<String>> states = new HashSet<>();
                for (int i = 0; i < BATCHES; i++) {
                    String batch = RowChange.script(tables.nextBatch(query.tables()));
                    Sql.script(writer, batch);
                    assertThat(documents.awaitApplied("store", TIMEOUT)).isEqualTo(Applied.APPLIED);
                    List<String> expected = rows(writer, Keys.expression(query.idColumns()), "merged");
                    assertThat(rows(writer, "id", "store"))
                            .as("%s after %s", query, batch)
                            .containsExactlyInAnyOrderElementsOf(expected);
                    states.add(expected);
                }
                assumeThat(states).as("results of the view").hasSizeGreaterThan(1);
            } catch (StartRefusedException e) {
                assertThat(e).hasMessageContaining("depends on the rows of other documents");
                assertThat(unbound).as("unbound uses of the refused %s", query).isNotEmpty();
                abort(e.getMessage());
            }
        }
    }

    private static Documents definition(GeneratedQuery query, List<UnboundUse> unbound, Connection tx)
            throws SQLException {
        Documents documents = Documents.of("generated")
                .view("merged")
                .idColumns(query.idColumns().toArray(String[]::new))
                .deletionLimit(1)
                .sweepBudget(0)
                .installTriggers();
        for (UnboundUse use : unbound) {
            documents = documents.refreshAllOn(
                    Sql.texts(tx, "select ?::oid::regclass", use.table()).get(0));
        }
        return documents;
    }

    private static List<String> rows(Connection tx, String id, String relation) throws SQLException {
        return Sql.texts(tx, "select " + id + " || ' ' || document::text from " + relation + " order by 1");
    }

    private static Outcome store(Event event, Connection tx) throws SQLException {
        Sql.run(tx, "delete from store where id = ?", event.entity().id());
        if (!event.deleted()) {
            Sql.run(
                    tx,
                    "insert into store values (?, ?::jsonb)",
                    event.entity().id(),
                    event.payload().json());
        }
        return Outcome.applied();
    }
}
