// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.await.ChangeWaiter;
import dev.fanout.documents.internal.refresh.RefreshConditions;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.sql.Failures;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Documents} of one engine. They run while the engine is started, and need no closing. Thread-safe.
 *
 * <p>Each method uses connections of its own. A refresh is stored when its method returns, needs the runner role, and runs
 * in the background on any node that declares the documents.
 *
 * <p>The refresher tries a slow document separately. Ordinary changes continue meanwhile, but other refreshes wait. The
 * document fails if it exceeds one minute, {@code statement_timeout}, {@code temp_file_limit} or the server's memory. A
 * {@code handlerTimeout} above one minute raises the first limit, and a shorter one does not apply to SQL. A lock wait
 * fails no document. These limits also apply to a loader's statements on {@code tx}. {@code handlerTimeout} interrupts
 * the loader's Java code, so give its other calls a shorter timeout of their own.
 *
 * <p>PostgreSQL compares and appends documents itself. A changed document passes through the JVM, which is slower, if
 * it has over 50 kB, comes from a loader or has an upcaster, or if an interceptor observes appends, as Micrometer's
 * does.
 */
public final class DocumentStream {

    /**
     * The state of a definition, as in the view {@code document_status}.
     *
     * @param documents the number of documents that exist
     * @param changes the published changes and events that are not yet resolved
     * @param late the age of the oldest change that has not reached all its documents
     * @param backfilled whether a complete refresh has ever finished
     * @param refreshes the number of unfinished backfills, refreshes and large changes
     * @param refreshDone how many documents those have loaded
     * @param refreshTotal how many documents those that have started will load in all
     * @param heldDeletions the deletions that wait for {@link DocumentStream#confirmDeletions()}
     * @param failing the number of documents that cannot be loaded or appended
     */
    public record State(
            long documents,
            long changes,
            Duration late,
            boolean backfilled,
            long refreshes,
            long refreshDone,
            long refreshTotal,
            long heldDeletions,
            long failing) {}

    private final OpenDefinition context;

    DocumentStream(OpenDefinition context) {
        this.context = context;
    }

    /** {@return the name of the stream and of the entity type} */
    public String name() {
        return context.name();
    }

    /**
     * Checks the definition against the database, and installs the triggers if that was requested. Call it after the
     * application's migrations, and before {@link Fanout#start()}. Waits up to 30 seconds for an engine that is still
     * creating its schema. If that is not enough or the database is unreachable, both happen later, and a fault then shows
     * in the status.
     *
     * @param fanout the engine of the builder that was passed to {@link Documents#declare}
     * @throws StartRefusedException if the definition does not fit the database
     * @throws IllegalStateException if it is open in another engine
     */
    public void open(Fanout<Connection> fanout) {
        context.bind(Objects.requireNonNull(fanout, "fanout"));
        try {
            context.plan();
        } catch (RuntimeException e) {
            if (e instanceof StartRefusedException || !Failures.isTransient(e)) {
                throw e;
            }
        }
    }

    /**
     * Like {@link #open(Fanout)}, for an engine whose role may not create triggers. {@link Documents#installTriggers()} then
     * installs and updates them as another role, and as the engine's role only if that fails.
     *
     * @param fanout the engine of the builder that was passed to {@link Documents#declare}
     * @param owner connects to the engine's database as the owner of the tables and of fanout's schema
     * @since 0.7.0
     */
    public void open(Fanout<Connection> fanout, DataSource owner) {
        context.setOwner(Objects.requireNonNull(owner, "owner"));
        open(fanout);
    }

    /**
     * Reads the backlog, the progress of refreshes and the number of failing documents.
     *
     * @return the state; all zero until a node has run the definition
     * @throws StoreUnavailableException if the database is unreachable
     */
    public State state() {
        List<State> states = context.rows(
                "read-status",
                row -> new State(
                        row.getLong(1),
                        row.getLong(2),
                        Duration.ofMillis(row.getLong(3)),
                        row.getBoolean(4),
                        row.getLong(5),
                        row.getLong(6),
                        row.getLong(7),
                        row.getLong(8),
                        row.getLong(9)),
                name());
        return states.isEmpty() ? new State(0, 0, Duration.ZERO, false, 0, 0, 0, 0, 0) : states.getFirst();
    }

    /**
     * Reads how long ago the {@linkplain Documents#sweepBudget sweep} last finished a pass over all documents.
     *
     * @return the age, or empty if no pass has finished
     * @throws StoreUnavailableException if the database is unreachable
     */
    public Optional<Duration> sweepAge() {
        return readSweep(1).map(Duration::ofMillis);
    }

    /**
     * Reads how often the {@linkplain Documents#sweepBudget sweep} has published or deleted a document.
     *
     * @return the total of all nodes and restarts
     * @throws StoreUnavailableException if the database is unreachable
     */
    public long sweepRepairs() {
        return readSweep(2).orElse(0L);
    }

    /**
     * Lists the documents that cannot be loaded or appended. They keep their previous content, and are retried.
     *
     * @param limit the maximum number, at least 1
     * @return the cause by id, most recent first
     * @throws IllegalArgumentException if the limit is not positive
     */
    public Map<String, String> failures(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit " + limit + "; use at least 1");
        }
        Map<String, String> failures = new LinkedHashMap<>();
        context.rows("read-failures", row -> Map.entry(row.getString(1), row.getString(2)), name(), limit)
                .forEach(failure -> failures.put(failure.getKey(), failure.getValue()));
        return Collections.unmodifiableMap(failures);
    }

    /** Loads all documents again, appends those that differ, and deletes those that the query no longer returns. */
    public void refresh() {
        request(null, false);
    }

    /**
     * Loads some documents again.
     *
     * @param ids their {@linkplain Documents#id ids}
     */
    public void refresh(Collection<?> ids) {
        request(texts(ids), false);
    }

    /**
     * Loads the documents again whose row meets a condition.
     *
     * <p>The condition runs during the call, read-only and with the caller's privileges. If those do not suffice, the
     * SQL function {@code refresh_documents} warns and refreshes all documents. The condition can be stored unchecked
     * if the caller lacks {@code TEMPORARY}, if neither its role nor the node's covers the other, or if no node has run
     * the query yet. A node then runs it if the caller has the node's privileges, and otherwise refreshes all
     * documents.
     *
     * @param condition SQL over the columns of the view or query, such as {@code id < 1000}. It runs as written, so never
     *     build it from untrusted input
     * @throws IllegalArgumentException if the condition is not valid SQL, fails on a row or writes
     */
    public void refreshWhere(String condition) {
        Objects.requireNonNull(condition, "condition");
        AnalyzedDefinition plan = context.plan();
        context.call(tx -> {
            new RefreshConditions(context, plan, tx).request(condition);
            return true;
        });
    }

    /** Appends all documents again, changed or not. The new versions repair a store that rejects a version it has seen. */
    public void republish() {
        request(null, true);
    }

    /**
     * Appends some documents again, changed or not.
     *
     * @param ids their {@linkplain Documents#id ids}
     */
    public void republish(Collection<?> ids) {
        request(texts(ids), true);
    }

    /**
     * Lets the refreshes continue that exceeded the {@linkplain Documents#deletionLimit deletion limit}. Each document is
     * loaded once more before it is deleted.
     *
     * @return the number of deletions that were held
     */
    public long confirmDeletions() {
        return context.rows("confirm-deletions", row -> row.getLong(1), name()).getFirst();
    }

    /**
     * Waits until a child has applied the effects of all changes that were committed before this call, of the
     * backfill, and of every refresh that was requested before this call. Also waits until a new self-gated child has
     * received the earlier documents.
     *
     * @param child a child of the documents' stream, of a stream that includes it, or of a stream below either
     * @param timeout the maximum time to wait, while the database responds
     * @return {@code APPLIED}, {@code TIMED_OUT} or {@code REBUILDING}; or {@code PARKED} if the child has caught up but any
     *     document is failing or parked, or a refresh is held or failing. {@code PARKED} is returned at once while the
     *     triggers are not in order or the definition does not fit the database
     * @throws IllegalArgumentException if the child does not read these documents
     * @throws StoreUnavailableException if the database is unreachable
     */
    public Applied awaitApplied(String child, Duration timeout) {
        return await(child, timeout, ChangeWaiter::all);
    }

    /**
     * Waits until a child has one document as it results from the changes that were committed before this call.
     * Also waits for earlier refreshes, but for the backfill only if the document does not exist yet.
     *
     * @param child a declared child of the documents' stream, of a stream that includes it, or of a stream below either
     * @param id the document's {@linkplain Documents#id id}
     * @param timeout the maximum time to wait, while the database responds
     * @return the result; {@code PARKED} also if the document or a refresh is failing, a refresh is held, or the
     *     triggers or the definition are not in order; {@code FILTERED} also if the document never existed. A
     *     document that has left the child's filter is {@code APPLIED} once the child has applied its deletion
     * @throws IllegalArgumentException if the child does not read these documents
     * @throws StoreUnavailableException if the database is unreachable
     */
    public Applied awaitApplied(String child, Object id, Duration timeout) {
        return await(child, timeout, waiter -> waiter.one(id.toString()));
    }

    @Override
    public String toString() {
        return "documents " + name();
    }

    private Optional<Long> readSweep(int column) {
        return context
                .rows("sweep/read-results", row -> Optional.ofNullable(row.getObject(column, Long.class)), name())
                .stream()
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** A refused wait MUST NOT query, because the caller's thread would block on the pool that it helps to exhaust. */
    private Applied await(String child, Duration timeout, Function<ChangeWaiter, Applied> wait) {
        Objects.requireNonNull(child, "child");
        Objects.requireNonNull(timeout, "timeout");
        return context.engine()
                .beforeWait()
                .awaitDelivery(() -> wait.apply(new ChangeWaiter(context, child, timeout)), () -> Applied.TIMED_OUT);
    }

    private void request(@Nullable List<String> ids, boolean force) {
        context.call(tx -> {
            new RefreshQueue(context, tx).request(ids, force);
            return true;
        });
    }

    private static List<String> texts(Collection<?> ids) {
        return ids.stream().map(Object::toString).distinct().toList();
    }
}
