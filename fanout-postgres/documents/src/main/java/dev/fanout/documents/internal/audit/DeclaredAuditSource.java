// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.audit;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.await.ChangeWaiter;
import dev.fanout.documents.internal.load.DocumentReader;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives the audits of a documents stream their expected values. They come from the tables and not from the stream, so an audit
 * also finds the changes that no trigger has recorded.
 */
public final class DeclaredAuditSource implements AuditSource {

    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    private final OpenDefinition context;
    private final LoadHistory history;
    private final ExpectedRows expected;

    /** The {@link System#nanoTime()} before which all committed changes are known to be resolved. */
    private volatile @Nullable Long resolvedUpTo;

    private volatile long nextBarrierAt = System.nanoTime();

    public DeclaredAuditSource(OpenDefinition context) {
        this.context = context;
        this.history = new LoadHistory(context);
        this.expected = new ExpectedRows(context.name());
    }

    @Override
    public Audit.Page<Row> rows(@Nullable String position, int limit) {
        AnalyzedDefinition plan = position == null ? currentPlan() : context.plan();
        return context.call(tx -> expected.page(documents(plan, tx), plan.source(), position, limit));
    }

    @Override
    public List<Row> read(List<EntityRef> entities) {
        AnalyzedDefinition plan = context.plan();
        return context.call(tx -> expected.read(documents(plan, tx), entities));
    }

    @Override
    public boolean isPayload() {
        return true;
    }

    /** A change has no ids until it is resolved. It has then become events, a refresh or a failing document. */
    @Override
    public Set<EntityRef> pending(List<EntityRef> entities, Duration age) {
        AnalyzedDefinition plan = currentPlan();
        if (!isResolved(age)) {
            return Set.copyOf(entities);
        }
        List<String> ids = entities.stream().map(EntityRef::id).toList();
        Set<String> pending = new HashSet<>(context.column("read-pending", context.name(), plan.fingerprint(), ids));
        return entities.stream().filter(entity -> pending.contains(entity.id())).collect(Collectors.toSet());
    }

    /** A refresh appends no tombstone for a document that the stream does not have, although a store may. */
    @Override
    public boolean republish(List<EntityRef> entities) {
        List<EntityRef> own = entities.stream()
                .filter(entity -> entity.type().equals(context.name()))
                .toList();
        if (own.isEmpty()) {
            return false;
        }
        List<String> ids = own.stream().map(EntityRef::id).distinct().toList();
        AnalyzedDefinition plan = context.plan();
        return context.call(tx -> {
            context.lock(tx, plan);
            Set<EntityRef> existing = new HashSet<>();
            expected.read(documents(plan, tx), own).forEach(row -> existing.add(row.entity()));
            Set<Map.Entry<String, String>> published = new HashSet<>(context.sql()
                    .rows(
                            tx,
                            "read-states",
                            row -> Map.entry(row.getString(1), Objects.toString(row.getString(2), "")),
                            context.name(),
                            ids));
            List<Append> tombstones = own.stream()
                    .filter(entity ->
                            !existing.contains(entity) && !published.contains(Map.entry(entity.id(), entity.tenant())))
                    .map(entity -> Append.to(entity).deleted())
                    .toList();
            if (!tombstones.isEmpty()) {
                context.fanout().append(tx, tombstones);
                context.access().markDeleting(tx);
            }
            new RefreshQueue(context, tx).request(ids, true);
            return true;
        });
    }

    private boolean isResolved(Duration age) {
        long start = System.nanoTime();
        Long known = resolvedUpTo;
        if (known != null && start - known < age.toNanos()) {
            return true;
        }
        // While the resolver is paused or far behind, each barrier would only add to its backlog.
        if (start - nextBarrierAt < 0) {
            return false;
        }
        boolean behind = context.rows(
                        "read-status",
                        row -> row.getLong(2) > 0 && row.getLong(3) > LONGEST_WAIT.toMillis(),
                        context.name())
                .contains(true);
        if (behind) {
            return false;
        }
        boolean resolved = new ChangeWaiter(context, LONGEST_WAIT).awaitResolved();
        if (resolved) {
            resolvedUpTo = start;
        } else {
            nextBarrierAt = System.nanoTime() + LONGEST_WAIT.toNanos();
        }
        return resolved;
    }

    /** Another node may be the only one that has noticed an altered view. */
    private AnalyzedDefinition currentPlan() {
        context.replan().ifPresent(fault -> {
            throw new FanoutException(fault);
        });
        return context.plan();
    }

    private DocumentReader documents(AnalyzedDefinition plan, Connection tx) {
        return new DocumentReader(context, plan, history, tx);
    }
}
