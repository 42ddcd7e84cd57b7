// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Erasures.SearchPage;
import dev.fanout.internal.store.Erasures.SearchPosition;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a page of a search in one transaction, which writes nothing. */
record SearchPageReader(StoreContext storeContext, ValueSearch search) {

    /** A page takes no further row once it has read this much JSON. */
    private static final long BYTES_PER_PAGE = 2 << 20;

    /** The branches of search-page.sql. Timers MUST come first: one that fires meanwhile is then found among the events. */
    private List<String> parts() {
        return search.tenant().isPresent() ? List.of("TIMERS", "TENANT") : List.of("TIMERS", "STATES", "EVENTS");
    }

    SearchPage read(@Nullable SearchPosition after, int limit) {
        String what = "searching for a value";
        return storeContext.connectionRunner().transaction(what, connection -> {
            try {
                return after == null
                        ? read(connection, startOf(0), limit, estimate(connection))
                        : read(connection, after, limit, 0);
            } catch (SQLException e) {
                if (SqlFailures.forbidden(e)) {
                    throw new FanoutException(
                            what + ": the role may not read payloads; connect as a member of the appender role, or"
                                    + " grant select on the tables entity, event and timer (" + SqlFailures.reason(e)
                                    + ")",
                            e);
                }
                throw e;
            }
        });
    }

    private SearchPosition startOf(int part) {
        return new SearchPosition(part, -1, (part == 0 ? search.tenant() : search.entityType()).orElse(""), "");
    }

    private long estimate(Connection connection) throws SQLException {
        try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "erasure/estimate-search")) {
            setScope(call);
            return call.results().skip(1).number();
        }
    }

    private SearchPage read(Connection connection, SearchPosition after, int limit, long total) throws SQLException {
        String masked = mask(connection);
        try (NamedStatement call = storeContext.prepare(
                connection, "jdbc/plan-by-index", "erasure/unmask-search", "erasure/search-page")) {
            call.add(masked)
                    .set("part", parts().get(after.part()))
                    .set("number", after.number())
                    .set("major", after.major())
                    .set("minor", after.minor())
                    .set("rows", limit)
                    .set("bytes", BYTES_PER_PAGE);
            setScope(call);
            List<EntityRef> hits = new ArrayList<>();
            long done = 0;
            SearchPosition next = after.part() + 1 < parts().size() ? startOf(after.part() + 1) : null;
            ResultSet row = call.results().skip(2).rows();
            while (row.next()) {
                if (row.getBoolean("hit")) {
                    hits.add(new EntityRef(row.getString("tenant"), row.getString("type"), row.getString("id")));
                }
                done = Math.max(done, row.getLong("done"));
                if (row.getBoolean("is_full")) {
                    next = new SearchPosition(
                            after.part(), row.getLong("number"), row.getString("major"), row.getString("minor"));
                }
            }
            return new SearchPage(hits, done, total, next);
        }
    }

    private void setScope(NamedStatement call) throws SQLException {
        call.set("tenant", search.tenant().orElse(null))
                .set("entity_type", search.entityType().orElse(null));
    }

    /** The value MUST NOT be a parameter: {@code log_min_duration_statement} would write it to the server's log. */
    private String mask(Connection connection) throws SQLException {
        byte[] value = search.value().getBytes(UTF_8);
        try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", "erasure/begin-search")) {
            call.add(value.length);
            byte[] pad = call.results().skip(1).one(row -> HexFormat.of().parseHex(row.getString(1)));
            for (int i = 0; i < value.length; i++) {
                value[i] ^= pad[i];
            }
        }
        return HexFormat.of().formatHex(value);
    }
}
