// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;

/** Appends an event with each bookmark, and counts the events per reader in another table. */
final class Bookmarks {

    static final String COUNTER = "bookmark-counter";

    static final String TABLES = """
            create table bookmark (reader text not null, class text not null);
            create table bookmark_count (reader text primary key, total int not null)
            """;

    private Bookmarks() {}

    /** Declares the stream of events, and the projection that reads it. */
    static FanoutBuilder<Connection> engine(DataSource dataSource, TransactionalProjection<Connection> counter) {
        return Fanout.builder(PostgresStore.of(dataSource)).stream(
                        "bookmarks", s -> s.entities("reader").partitions(1))
                .child(COUNTER, c -> c.of("bookmarks").transactional(counter));
    }

    /** Writes the row and the event in the caller's transaction, so that both commit or neither does. */
    static Appended add(Fanout<Connection> fanout, Connection tx, String reader, String name) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement("insert into bookmark values (?, ?)")) {
            insert.setString(1, reader);
            insert.setString(2, name);
            insert.executeUpdate();
        }
        return fanout.append(tx, Append.to("reader", reader).event("bookmark.added", Map.of("class", name)));
    }

    /** fanout records its progress in the same transaction, so each event counts exactly once. */
    static Outcome count(Event event, Connection tx) throws SQLException {
        try (PreparedStatement increment = tx.prepareStatement(
                "insert into bookmark_count as c values (?, 1) on conflict (reader) do update set total = c.total + 1")) {
            increment.setString(1, event.entity().id());
            increment.executeUpdate();
        }
        return Outcome.applied();
    }
}
