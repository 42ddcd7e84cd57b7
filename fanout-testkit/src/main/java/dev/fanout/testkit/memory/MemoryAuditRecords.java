// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.AuditedStore;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Implements {@link AuditRecords} on a {@link MemoryDatabase}. */
final class MemoryAuditRecords implements AuditRecords {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryAuditRecords(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public List<EntityState> entities(Scope scope, long after, int limit) {
        return nodeConnection.read(() -> database.entities.numbered(after + 1, Long.MAX_VALUE, limit).stream()
                .flatMap(numbered -> state(scope, numbered.entity(), true).stream())
                .toList());
    }

    @Override
    public List<EntityState> entities(Scope scope, List<EntityRef> entities, boolean withEvents) {
        return nodeConnection.read(() -> entities.stream()
                .flatMap(entity -> state(scope, entity, withEvents).stream())
                .toList());
    }

    /** Only checks the version: appends never wait in memory. */
    @Override
    public boolean whileUnchanged(EntityState entity, Duration timeout, Callable<Boolean> work) throws Exception {
        return nodeConnection.read(() -> database.entities
                        .row(entity.entity())
                        .filter(row -> row.version() == entity.version())
                        .isPresent())
                && work.call();
    }

    private Optional<EntityState> state(Scope scope, EntityRef entity, boolean withEvent) {
        return database.entities.row(entity).map(row -> {
            long gate = database.cursors.gate(scope.attachment(), row.no()).orElse(0);
            Optional<EventRow> newest =
                    database.entities.event(entity, row.version()).filter(event -> withEvent);
            boolean routed = newest.filter(event -> database.inclusions.has(scope.stream(), event))
                    .isPresent();
            boolean parked = withEvent
                    && database.layout.layout().attachments().stream()
                            .filter(child -> child.no() == scope.attachment()
                                    || scope.upstream().contains(child.no()))
                            .anyMatch(child -> database.parked.isParked(child, row.no()));
            Event event = newest.filter(any -> routed || gate > 0)
                    .map(stored -> stored.event(storeConfig.codec()))
                    .orElse(null);
            boolean expired = withEvent
                    && gate == 0
                    && database.inclusions.spread(database.rebuilds.pruned()).containsKey(scope.stream())
                    && database.entities.event(entity, 1).isEmpty();
            return new EntityState(
                    row.no(),
                    entity,
                    row.version(),
                    row.deleted(),
                    gate,
                    parked,
                    routed,
                    withEvent && newest.isEmpty(),
                    expired,
                    event);
        });
    }

    @Override
    public List<Event> events(Map<EntityRef, Long> versions) {
        return nodeConnection.read(() -> versions.entrySet().stream()
                .flatMap(wanted -> database.entities.event(wanted.getKey(), wanted.getValue()).stream())
                .map(stored -> stored.event(storeConfig.codec()))
                .toList());
    }

    @Override
    public Optional<Control> control(String audit) {
        return nodeConnection.read(() -> database.audits
                .find(audit)
                .map(row -> new Control(
                        database.clock.instant(),
                        row.checkpoint(),
                        row.requestedPass(),
                        row.requestedCap(),
                        database.audits.findings(audit).size())));
    }

    @Override
    public void create(String audit, boolean shadow, Duration maxAge) {
        nodeConnection.writeAsync(() -> {
            if (database.audits.find(audit).isEmpty()) {
                Instant now = database.clock.instant();
                Checkpoint first = new Checkpoint(
                        shadow, true, State.IDLE, Progress.NONE, null, Counts.NONE, 0, maxAge, null, null, null);
                database.audits.put(audit, new AuditTable.AuditRow(first, now, now, 0, 0));
            }
            return true;
        });
    }

    @Override
    public void save(
            Lease lease, String audit, Checkpoint checkpoint, Collection<Confirmed> found, Collection<String> cleared) {
        nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            database.audits.find(audit).ifPresent(row -> {
                Instant now = database.clock.instant();
                database.audits.put(
                        audit,
                        new AuditTable.AuditRow(
                                checkpoint, row.createdAt(), now, row.requestedPass(), row.requestedCap()));
                Map<String, AuditTable.FindingRow> findings = database.audits.findings(audit);
                cleared.forEach(key -> database.undoLog.remove(findings, key));
                for (Confirmed one : found) {
                    AuditTable.FindingRow before = findings.get(one.key().id());
                    if (checkpoint.shadow() || !isErasedSince(one)) {
                        database.undoLog.put(
                                findings,
                                one.key().id(),
                                new AuditTable.FindingRow(one, before == null ? now : before.foundAt()));
                    }
                }
            });
            return true;
        });
    }

    private boolean isErasedSince(Confirmed finding) {
        return Optional.ofNullable(finding.key().entity())
                .flatMap(database.entities::row)
                .filter(row -> database.erasures.version(row.no()) > finding.version())
                .isPresent();
    }

    @Override
    public Set<String> storedAmong(String audit, List<String> keys) {
        return nodeConnection.read(() -> keys.stream()
                .filter(database.audits.findings(audit)::containsKey)
                .collect(Collectors.toSet()));
    }

    @Override
    public List<AuditedStore.Key> findingKeys(String audit, @Nullable String after, int limit) {
        return nodeConnection.read(() ->
                database.audits.findings(audit).tailMap(after == null ? "" : after, after == null).values().stream()
                        .limit(limit)
                        .map(row -> row.finding().key())
                        .toList());
    }

    @Override
    public List<Summary> summaries() {
        return nodeConnection.read(() -> database.audits.summaries(database.clock.instant()));
    }

    @Override
    public List<Finding> findings(String audit, int limit) {
        return nodeConnection.read(() -> database.audits.findings(audit).values().stream()
                .sorted(Comparator.comparing(AuditTable.FindingRow::foundAt))
                .limit(limit)
                .map(row -> new Finding(
                        row.finding().kind(),
                        Causes.storable(row.finding().key().id()),
                        Optional.ofNullable(row.finding().key().entity()),
                        row.finding().fields(),
                        row.foundAt()))
                .toList());
    }

    @Override
    public long request(String audit, int cap) {
        return nodeConnection.write(() -> database.audits
                .find(audit)
                .map(row -> {
                    Pass last = row.checkpoint().lastPass();
                    int open = row.requestedPass() > (last == null ? 0 : last.number()) ? row.requestedCap() : 0;
                    Progress progress = row.checkpoint().progress();
                    if (row.requestedPass() <= progress.pass()) {
                        open = (int) Math.max(0, open - progress.repaired());
                    }
                    long pass = Math.max(progress.pass(), row.requestedPass()) + 1;
                    database.audits.put(
                            audit,
                            new AuditTable.AuditRow(
                                    row.checkpoint(), row.createdAt(), row.seenAt(), pass, cap > 0 ? cap : open));
                    return pass;
                })
                .orElse(0L));
    }

    @Override
    public boolean remove(String audit) {
        return nodeConnection.write(() -> database.audits.remove(audit));
    }

    /** This store has no rows whose revision could tell. */
    @Override
    public boolean isWrittenByDelivery(int attachment, EntityState entity, String revision) {
        return false;
    }

    @Override
    public void extendDelivery(int attachment, EntityState entity) {}
}
