// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.testkit.internal.Deferrals;
import dev.fanout.testkit.internal.Sql;
import dev.fanout.testkit.internal.StoredWait;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Reads and moves the due times in an engine's database, which is PostgreSQL or in memory. */
record StoredTimes(Fanout<?> fanout) {

    /** What waits in all schemas of fanout, and the time by the database's clock. */
    record Snapshot(Instant now, List<StoredWait> waits) {}

    Snapshot read() {
        return inTransaction(tx -> tx instanceof MemoryTransaction memory
                ? new Snapshot(memory.database().now(), memory.database().waits())
                : read((Connection) tx));
    }

    /** Makes the retries, the delayed records and some timers due earlier. */
    void shift(Duration by, Set<String> timers) {
        inTransaction(tx -> {
            if (tx instanceof MemoryTransaction memory) {
                memory.database().advanceTime(by, timers::contains);
            } else {
                shift((Connection) tx, by, timers);
            }
            return true;
        });
    }

    /** Suspends the {@link Deferrals}, or gives them their due times back. */
    void suspendDeferrals(boolean suspended) {
        inTransaction(tx -> {
            if (tx instanceof MemoryTransaction memory) {
                memory.database().suspendDeferrals(suspended);
            } else {
                suspendDeferrals((Connection) tx, suspended);
            }
            return true;
        });
    }

    private static void suspendDeferrals(Connection tx, boolean suspended) throws SQLException {
        for (String schema : schemas(tx)) {
            try (PreparedStatement update = tx.prepareStatement(
                    Sql.named(suspended ? "suspend-deferrals" : "resume-deferrals", "schema", schema))) {
                if (suspended) {
                    update.setString(1, StoredCauses.DEFERRED);
                    update.setString(2, Deferrals.UNKNOWN);
                }
                update.execute();
            }
        }
    }

    private static Snapshot read(Connection tx) throws SQLException {
        Instant now = Instant.EPOCH;
        List<StoredWait> waits = new ArrayList<>();
        for (String schema : schemas(tx)) {
            try (PreparedStatement query = tx.prepareStatement(Sql.named("list-waits", "schema", schema));
                    ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    String kind = row.getString("kind");
                    Instant at = row.getObject("at", OffsetDateTime.class).toInstant();
                    if (kind.equals("NOW")) {
                        now = at;
                    } else {
                        waits.add(new StoredWait(
                                StoredWait.Kind.valueOf(kind), row.getString("name"), row.getInt("retries"), at));
                    }
                }
            }
        }
        return new Snapshot(now, waits);
    }

    private static void shift(Connection tx, Duration by, Set<String> timers) throws SQLException {
        for (String schema : schemas(tx)) {
            try (PreparedStatement update = tx.prepareStatement(Sql.named("advance-time", "schema", schema))) {
                update.setLong(1, TimeUnit.MICROSECONDS.convert(by));
                update.setArray(2, tx.createArrayOf("text", timers.toArray()));
                update.execute();
            }
        }
    }

    static List<String> schemas(Connection tx) throws SQLException {
        List<String> schemas = new ArrayList<>();
        try (PreparedStatement list = tx.prepareStatement(Sql.named("list-schemas"));
                ResultSet row = list.executeQuery()) {
            while (row.next()) {
                schemas.add(row.getString(1));
            }
        }
        return schemas;
    }

    private interface Query<R> {
        R in(Object tx) throws SQLException;
    }

    private <R> R inTransaction(Query<R> query) {
        try {
            // MUST NOT wake the relay, as inTransaction does: the workers would never be found idle.
            return EngineAccess.of(fanout).inQuietTransaction(query::in);
        } catch (RuntimeException failure) {
            throw failure;
        } catch (Exception failure) {
            String reason = failure instanceof SQLException sql && MissingGrant.caused(sql)
                    ? MissingGrant.describe(fanout)
                    : failure.getMessage();
            throw new IllegalStateException("could not advance the time: " + reason, failure);
        }
    }
}
