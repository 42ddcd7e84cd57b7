// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.TestResets;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.testkit.internal.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.function.Executable;

/**
 * Implements {@link Drained#reset}. To the engine, a reset is an emptied schema that has been recovered: the new incarnation makes every process
 * drop its caches, and lets new events overwrite what a self-gated store remembers of an earlier test.
 */
final class EngineReset {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private EngineReset() {}

    static void run(Executable cleaner, List<Fanout<?>> all) {
        all.forEach(EngineReset::schema);
        List<Runnable> restarts = new ArrayList<>();
        // The others recover when they start.
        List<Fanout<?>> active = new ArrayList<>(all.subList(0, 1));
        try {
            OtherProcesses.requireNone(all.getFirst());
            for (Fanout<?> fanout : all) {
                int before = restarts.size();
                stop(fanout, restarts);
                engine(fanout).setReadsSuspended(true);
                if (restarts.size() > before) {
                    active.add(fanout);
                }
            }
            Fanout<?> first = all.getFirst();
            Optional<String> setup = readSetup(first);
            if (setup.isEmpty()) {
                engine(first).recoverIfEmptied();
                setup = readSetup(first);
            }

            cleaner.execute();
            deleteData(first, setup.orElseThrow());
            active.forEach(fanout -> engine(fanout).recoverIfEmptied());
            // Last, because the cleaner may delete an index, and a new one records the incarnation.
            for (ManagedStore store : engine(first).managedStores().values()) {
                store.resetAfterTest();
            }
        } catch (RuntimeException | Error failure) {
            throw failure;
        } catch (Throwable failure) {
            throw new IllegalStateException("could not reset fanout: " + failure.getMessage(), failure);
        } finally {
            all.forEach(fanout -> engine(fanout).setReadsSuspended(false));
            restarts.forEach(Runnable::run);
        }
    }

    private static void stop(Fanout<?> fanout, List<Runnable> restarts) {
        if (!engine(fanout).suspend(TIMEOUT, restarts)) {
            throw new IllegalStateException("could not reset fanout: a handler has not returned after "
                    + TIMEOUT.toSeconds() + " s; release it before the reset");
        }
    }

    private static Optional<String> readSetup(Fanout<?> fanout) throws Exception {
        return fanout.inTransaction(tx -> {
            try (PreparedStatement read = prepare(fanout, tx, "reset-read-setup");
                    ResultSet row = read.executeQuery()) {
                return row.next() ? Optional.of(row.getString(1)) : Optional.<String>empty();
            }
        });
    }

    private static void deleteData(Fanout<?> fanout, String setup) throws Exception {
        long start = System.nanoTime();
        while (true) {
            try {
                fanout.inTransaction(tx -> {
                    try (PreparedStatement delete = prepare(fanout, tx, "reset-data");
                            PreparedStatement begin = prepare(fanout, tx, "reset-incarnation")) {
                        delete.execute();
                        begin.setString(1, setup);
                        begin.setInt(2, schema(fanout).highestIncarnation());
                        return begin.execute();
                    }
                });
                return;
            } catch (SQLException failure) {
                if (MissingGrant.caused(failure)) {
                    throw new IllegalStateException(
                            "could not reset fanout: " + MissingGrant.describe(fanout), failure);
                }
                if (!LOCK_NOT_AVAILABLE.equals(failure.getSQLState())) {
                    throw failure;
                }
                if (System.nanoTime() - start > TIMEOUT.toNanos()) {
                    throw new IllegalStateException(
                            "could not reset fanout: an open transaction has used its tables for " + TIMEOUT.toSeconds()
                                    + " s; commit it or roll it back before the reset",
                            failure);
                }
            }
        }
    }

    static PreparedStatement prepare(Fanout<?> fanout, Object tx, String name) throws SQLException {
        String schema = schema(fanout).name();
        return ((Connection) tx).prepareStatement(Sql.named(name, "schema", schema));
    }

    private static EmptiedSchemas schema(Fanout<?> fanout) {
        return engine(fanout)
                .schema()
                .orElseThrow(() -> new IllegalArgumentException(
                        "only an engine on PostgreSQL can be reset; give each test a new MemoryStore instead"));
    }

    private static TestResets engine(Fanout<?> fanout) {
        return EngineAccess.of(fanout);
    }
}
