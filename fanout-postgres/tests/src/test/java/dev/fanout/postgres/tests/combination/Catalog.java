// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * A table whose documents share the engine with the other features, and two transactional copies of them. Documents enter and
 * leave the filter of the second.
 */
final class Catalog {

    static final String STREAM = "article";
    static final String CHILD = "article-copy";
    static final String FEATURED = "article-featured";

    private static final String QUERY =
            "select id, jsonb_build_object('price', price, 'featured', price % 3 > 0) as document from article where price % 4 > 0";

    private DocumentStream documents;
    private int writes;

    static void createTables(TestDatabase database) {
        database.execute("""
                create table article (id int primary key, price int);
                create table article_copy (id text primary key, document jsonb);
                create table article_featured (id text primary key, document jsonb)""");
    }

    /** Declares the documents for a new node, which must open them. */
    DocumentStream declare(FanoutBuilder<Connection> builder) {
        documents = Documents.of(STREAM)
                .query(QUERY)
                .sweepBudget(0)
                .table("article", "id")
                .installTriggers()
                .declare(builder);
        builder.child(CHILD, child -> child.of(STREAM).transactional(new Copy("article_copy")));
        builder.child(
                FEATURED,
                child -> child.of(STREAM)
                        .filter(Filter.type("article.saved")
                                .where("payload.featured")
                                .equalTo(true))
                        .transactional(new Copy("article_featured")));
        EngineAccess.of(builder).serial(CHILD);
        return documents;
    }

    /** Every fourth write removes a document. */
    void write(Fanout<Connection> fanout) throws Exception {
        writes++;
        fanout.inTransaction(tx -> update(
                tx,
                "insert into article values (?, ?) on conflict (id) do update set price = excluded.price",
                writes % 7,
                writes));
    }

    void assertCopied(TestDatabase database) {
        assertCopied(database, CHILD, "article_copy", "true");
        assertCopied(database, FEATURED, "article_featured", "document -> 'featured' = 'true'");
    }

    private void assertCopied(TestDatabase database, String child, String table, String condition) {
        assertThat(documents.awaitApplied(child, Engines.PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(database.column("select concat(id, document) from " + table))
                .as(child)
                .containsExactlyInAnyOrderElementsOf(
                        database.column("select concat(id, document) from (" + QUERY + ") q where " + condition));
    }

    private record Copy(String table) implements TransactionalProjection<Connection> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            update(tx, "delete from " + table + " where id = ?", event.entity().id());
            if (!event.deleted()) {
                update(
                        tx,
                        "insert into " + table + " values (?, ?::jsonb)",
                        event.entity().id(),
                        event.payload().json());
            }
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws SQLException {
            update(tx, "delete from " + table);
        }
    }

    private static int update(Connection tx, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            return statement.executeUpdate();
        }
    }
}
