// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from schema V35. {@code LibraryDumpGenerator} runs it on the released jars
 * and {@link LibraryUpgradeTest} on the current code, so it may use only the released API.
 */
final class LibraryApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(90);

    static final String RUNNING_SWEEPS =
            "select count(*) from fanout.document_sweep where after_id is not null and swept_at is null and error is null";

    /** The definition names no table, so fanout derives all lookups from this query. */
    static final String QUERY = """
            select b.id, jsonb_build_object('title', b.title, 'author', a.name,
                                            'tags', array(select t.tag from book_tag t where t.book_id = b.id order by 1)) as document
              from book b join author a on a.id = b.author_id""";

    final Fanout<Connection> fanout;
    final DocumentStream books;

    LibraryApplication(DataSource pool, Settings settings, UnaryOperator<Documents> options) {
        FanoutBuilder<Connection> builder =
                Fanout.builder(PostgresStore.of(pool)).nodeName("library").settings(settings);
        books = options.apply(Documents.of("book").query(QUERY).pageSize(4)).declare(builder);
        fanout = builder.stream("payments", s -> s.entities("account").partitions(1)).stream(
                        "loans", s -> s.entities("loan").partitions(1))
                .child("search", c -> c.of("book").transactional(LibraryApplication::store))
                .child("balances", c -> c.of("payments").projection(new Stateless()))
                .child("due", c -> c.of("loans").projection(new Stateless()))
                .build();
        books.open(fanout);
    }

    void awaitDocuments() {
        assertThat(books.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);
    }

    private static Outcome store(Event event, Connection tx) throws SQLException {
        try (PreparedStatement write = tx.prepareStatement(
                event.deleted()
                        ? "delete from search where id = ?"
                        : "insert into search values (?, ?::jsonb) on conflict (id) do update set document = excluded.document")) {
            write.setString(1, event.entity().id());
            if (!event.deleted()) {
                write.setString(2, event.payload().json());
            }
            write.executeUpdate();
        }
        return Outcome.applied();
    }

    @Override
    public void close() {
        fanout.close();
    }

    private static final class Stateless implements Projection {

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public void reset() {}
    }
}
