// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs loads under a savepoint and a time limit. If one fails, it continues with smaller batches until the failing documents
 * are alone. Used for one transaction.
 */
record PageSplitter(Definition definition, LoadStatements statements, LoadHistory history, Sql sql, Connection tx) {

    /** What happens to the ids. */
    interface Work {

        /** Must end with {@code end-load.sql}, and keep no result if it throws. */
        void load(List<String> ids) throws Exception;

        void failed(String id, String cause) throws SQLException;

        /** Receives an id that is no value of the id's type, so that no row can have it. Must end like a load. */
        void impossible(String id) throws SQLException;
    }

    /** Returns the ids that are left because they await a probe, or because it is time to release the lock. */
    List<String> run(Collection<String> ids, Work work) throws Exception {
        long start = System.nanoTime();
        List<String> ordinary = new ArrayList<>();
        List<String> left = new ArrayList<>();
        for (String id : new LinkedHashSet<>(ids)) {
            LoadHistory.Probe probe = history.takeProbe(id);
            if (probe == null) {
                (history.isSuspect(id) ? left : ordinary).add(id);
            } else if (probe.failure() != null) {
                work.failed(id, probe.failure());
            } else {
                Exception timeout = attempt(List.of(id), history.fullLimit(), work);
                if (timeout != null) {
                    work.failed(id, Failures.describeTimeout(timeout));
                }
            }
        }
        history.sort(ordinary);
        int done = 0;
        boolean loaded = false;
        for (boolean first = true; done < ordinary.size(); first = false) {
            long elapsed = System.nanoTime() - start;
            boolean late = elapsed > 2 * history.usualLimit();
            if (!first && late && (done > 0 || elapsed > history.nearTimeout() - history.limit())) {
                break;
            }
            int size = Math.min(ordinary.size() - done, Math.min(definition.pageSize, history.batchSize()));
            List<String> batch = ordinary.subList(done, done + size);
            if (attempt(batch, history.limit(), work) == null) {
                done += size;
                loaded = true;
            } else if (size == 1) {
                left.add(ordinary.get(done++));
            }
        }
        // A probe can take long, so it waits until nothing else loads. If all documents are slow, it raises their
        // limit.
        if (!loaded && left.size() > (ordinary.isEmpty() ? 0 : 2)) {
            history.requestProbe(left.getFirst());
        }
        left.addAll(ordinary.subList(done, ordinary.size()));
        return left;
    }

    /** Returns null if the ids are dealt with, and otherwise the failure of a batch or the timeout of one document. */
    private @Nullable Exception attempt(List<String> ids, long limit, Work work) throws Exception {
        begin(limit);
        long start = System.nanoTime();
        try {
            work.load(ids);
            history.succeeded(ids, System.nanoTime() - start);
            return null;
        } catch (Exception failure) {
            boolean timedOut = timedOut(failure, start);
            if (!timedOut && affectsAll(failure)) {
                throw failure;
            }
            // The connection may be lost: a Java loader has hung, or HikariCP has closed it after SQLSTATE 0A000.
            history.failed(ids, timedOut);
            if (Failures.mayDependOnValue(failure) && ids.size() == 1 && tx.isClosed()) {
                history.probed(ids.getFirst(), 0, Failures.describeDocument(failure));
            }
            undo(failure);
            if (Failures.mayDependOnValue(failure)) {
                // Throws if the statement also fails without any row.
                LoadStatements.Bound empty = statements.load(List.of());
                Sql.run(tx, empty.text(), empty.arguments().toArray());
            }
            if (timedOut || ids.size() > 1) {
                return failure;
            }
            if (isPossible(ids)) {
                work.failed(ids.getFirst(), Failures.describeDocument(failure));
            } else {
                begin(history.fullLimit());
                work.impossible(ids.getFirst());
            }
            return null;
        }
    }

    /** Finds out whether a suspect loads in time. */
    void probe(String id, Work work) throws Exception {
        begin(history.probeLimit(id));
        long start = System.nanoTime();
        try {
            work.load(List.of(id));
            history.probed(id, System.nanoTime() - start, null);
        } catch (Exception failure) {
            boolean timedOut = timedOut(failure, start);
            if (!timedOut && affectsAll(failure)) {
                throw failure;
            }
            String cause = timedOut ? Failures.describeTimeout(failure) : Failures.describeDocument(failure);
            history.probed(id, System.nanoTime() - start, cause);
            undo(failure);
        }
    }

    private boolean affectsAll(Exception failure) {
        return Failures.isGeneral(failure)
                && !Failures.isResourceLimit(failure)
                && (definition.loader != null || !Failures.mayDependOnValue(failure));
    }

    /** The engine's interrupt ends a Java loader, which the server cannot cancel, and a query on a virtual thread. */
    private boolean timedOut(Exception failure, long start) {
        boolean mayBeInterrupt =
                definition.loader != null || Thread.currentThread().isInterrupted();
        return Failures.isTimeout(failure) || (mayBeInterrupt && System.nanoTime() - start > history.nearTimeout());
    }

    private void begin(long nanos) throws SQLException {
        sql.execute(tx, "begin-load", Math.max(1, Duration.ofNanos(nanos).toMillis()));
    }

    private void undo(Exception failure) throws Exception {
        if (failure instanceof InterruptedException || tx.isClosed()) {
            throw failure;
        }
        sql.execute(tx, "undo-load");
    }

    private boolean isPossible(List<String> id) throws SQLException {
        return Sql.attempt(tx, Failures::isGeneral, false, before -> {
            LoadStatements.Bound cast = statements.cast(id);
            Sql.run(tx, cast.text(), cast.arguments().toArray());
            tx.releaseSavepoint(before);
            return true;
        });
    }
}
