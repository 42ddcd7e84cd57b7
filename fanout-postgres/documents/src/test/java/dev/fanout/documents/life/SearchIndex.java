// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** An external store that compares versions itself. Both nodes share it, and it is ahead of a restored database. */
final class SearchIndex implements Projection, AutoCloseable {

    static final String CHILD = "search";

    private final Session session;
    private final String table;

    SearchIndex(Address address) {
        this.session = new Session(address.maintenance());
        this.table = address.database();
    }

    static void create(ShopDatabase database) throws SQLException {
        database.maintenance.execute("create table " + database.address.database()
                + " (id text primary key, version bigint, document jsonb)");
    }

    static Map<String, String> read(ShopDatabase database) throws SQLException {
        return database.maintenance.pairs(
                "select id, document from " + database.address.database() + " where document is not null");
    }

    @Override
    public Outcome apply(Event event) throws SQLException {
        return apply(List.of(event)).get(0);
    }

    @Override
    public synchronized List<Outcome> apply(List<Event> events) throws SQLException {
        // One statement, so that a suspended node holds no row locks here.
        String sql = """
                insert into %s as stored
                select distinct on (id) * from unnest(?::text[], ?::bigint[], ?::jsonb[]) e (id, version, document)
                 order by id, version desc
                    on conflict (id) do update set version = excluded.version, document = excluded.document
                 where stored.version < excluded.version
                """.formatted(table);
        try (PreparedStatement upsert = session.connection().prepareStatement(sql)) {
            upsert.setObject(
                    1, events.stream().map(event -> event.entity().id()).toArray(String[]::new));
            upsert.setObject(2, events.stream().mapToLong(Event::gateVersion).toArray());
            upsert.setObject(
                    3,
                    events.stream()
                            .map(event ->
                                    event.deleted() ? null : event.payload().json())
                            .toArray(String[]::new));
            upsert.execute();
        }
        return Collections.nCopies(events.size(), Outcome.applied());
    }

    @Override
    public synchronized void reset() throws SQLException {
        session.execute("delete from " + table);
    }

    @Override
    public synchronized void close() throws SQLException {
        session.close();
    }
}
