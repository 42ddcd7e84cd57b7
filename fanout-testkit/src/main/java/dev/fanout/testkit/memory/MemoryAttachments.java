// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.DeclarationChanges;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.Upstream;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Attachments} in memory. */
final class MemoryAttachments implements Attachments, FilterHistories {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final MemoryRebuildRecords history;

    MemoryAttachments(MemoryDatabase database, NodeConnection nodeConnection, MemoryRebuildRecords history) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.history = history;
    }

    @Override
    public List<Stored> all() {
        return nodeConnection.read(() -> database.layout.children());
    }

    @Override
    public void storeSettings(Map<Integer, Map<String, String>> declared) {
        nodeConnection.write(() -> {
            declared.forEach(database.layout::storeSettings);
            return true;
        });
    }

    @Override
    public Map<String, String> settings(String child) {
        return nodeConnection.read(() -> database.layout
                .child(child)
                .filter(stored -> stored.state() != State.DETACHED)
                .map(stored -> database.layout.settings(stored.attachment().no()))
                .orElse(Map.of()));
    }

    @Override
    public Map<String, FilterHistory> filterHistories(Collection<String> children) {
        return nodeConnection.read(() -> database.layout.filters.changed(children.stream()
                .filter(child -> database.layout
                        .child(child)
                        .filter(stored -> stored.state() != State.DETACHED)
                        .isPresent())
                .toList()));
    }

    @Override
    public Current currentFilter(String child) {
        FilterHistory history = nodeConnection.read(() -> database.layout.filters.of(child));
        return new Current(history.current(), history.notes());
    }

    @Override
    public void updateFilterHistory(
            String child, Set<String> added, Set<String> removed, String replaced, String replacement) {
        nodeConnection.write(() -> {
            database.layout.filters.update(child, added, removed, replaced, replacement);
            return true;
        });
    }

    @Override
    public void updateAwaited(String child, String filter, Set<String> addedTypes, Set<String> removedTypes) {
        write(() -> database.layout.filters.updateAwaited(child, filter, addedTypes, removedTypes));
    }

    @Override
    public void forgetAwaited(String child) {
        write(() -> database.layout.filters.forgetAwaited(child, instances(child, null, null)));
    }

    @Override
    public Rejections rejections(Attachment attachment) {
        return nodeConnection.read(() -> database.parked.rejections(attachment));
    }

    @Override
    public void requeueRejected(Attachment attachment, String except) {
        write(() -> database.parked.requeueRejected(attachment, except));
    }

    @Override
    public void declareInstanceFilter(String queue, InstanceSpec instance, Filter found, boolean widens) {
        write(() -> {
            boolean hasRejected =
                    rejected(queue, null, instance.id(), "").findAny().isPresent();
            instances(queue, instance.tenant(), instance.id())
                    .forEach(no -> database.layout.filters.declareForInstance(
                            no, instance.filter(), found, widens, hasRejected));
        });
    }

    @Override
    public List<Filter> awaitedFilters(String queue, InstanceSpec instance) {
        return nodeConnection.read(() -> instances(queue, instance.tenant(), instance.id()).stream()
                .flatMap(no -> database.layout.filters.awaited(no).stream())
                .toList());
    }

    @Override
    public void rejectItem(Claim item, String fingerprint) {
        write(() -> database.claims.reject(item, fingerprint));
    }

    @Override
    public List<Claim> rejectedItems(
            String queue, @Nullable String tenant, @Nullable String id, String except, int limit) {
        return nodeConnection.read(
                () -> rejected(queue, tenant, id, except).limit(limit).toList());
    }

    private Stream<Claim> rejected(String queue, @Nullable String tenant, @Nullable String id, String except) {
        return instances(queue, tenant, id).stream().flatMap(no -> database.claims.rejected(no, except));
    }

    private List<Long> instances(String queue, @Nullable String tenant, @Nullable String id) {
        return database.queues
                .instances(queue)
                .filter(row -> !row.removed())
                .filter(row -> tenant == null || tenant.equals(row.spec().tenant()))
                .filter(row -> id == null || id.equals(row.spec().id()))
                .map(row -> row.no())
                .toList();
    }

    private void write(Runnable change) {
        nodeConnection.write(() -> {
            change.run();
            return true;
        });
    }

    @Override
    public void markIncomplete(int attachment) {
        nodeConnection.write(() -> {
            database.layout.layout().attachments().stream()
                    .filter(one -> one.no() == attachment)
                    .forEach(database.layout::markLoss);
            return true;
        });
    }

    @Override
    public List<Holding> holdings(Attachment attachment, long after, int limit) {
        return nodeConnection.read(() -> database.cursors.gates(attachment, after).entrySet().stream()
                .limit(limit)
                .map(gate -> holding(gate.getKey(), gate.getValue()))
                .toList());
    }

    private Holding holding(long entityNo, long version) {
        EntityRef entity = database.entities.name(entityNo).orElseThrow();
        boolean deleted = database.entities.history(entity).stream()
                .anyMatch(event -> event.version() == version && event.facts().deleted());
        return new Holding(entityNo, entity, version, deleted);
    }

    @Override
    public Map<EntityRef, EntityVersions> versions(Attachment attachment, List<EntityRef> entities) {
        return nodeConnection.read(() -> {
            Map<EntityRef, EntityVersions> versions = new HashMap<>();
            for (EntityRef entity : entities) {
                database.entities.row(entity).ifPresent(row -> {
                    long applied = database.layout.attached(attachment)
                            ? database.cursors.gate(attachment, row.no()).orElse(0)
                            : 0;
                    versions.put(
                            entity,
                            new EntityVersions(
                                    row.version(),
                                    applied,
                                    holding(row.no(), applied).deleted()));
                });
            }
            return versions;
        });
    }

    @Override
    public boolean attach(Declaration.Child child) {
        return nodeConnection.write(() -> {
            renameIfDue(child);
            Stored before = database.layout.child(child.name()).orElse(null);
            boolean wasDetached = before != null;
            if (before != null && before.state() == State.DETACHED) {
                database.gains.beforeFilter(child);
            }
            Optional<Attachment> attachment = database.layout.attach(child);
            database.layout.reserveFormerName(child);
            MemoryInclusions.rules(database).check();
            attachment.ifPresent(added -> begin(added, child.fromBeginning()));
            attachment.ifPresent(added -> database.gains.attached(added, child, before));
            attachment.filter(added -> wasDetached).ifPresent(this::revokeLeases);
            attachment.ifPresent(added -> database.wakes.changed());
            return attachment.isPresent();
        });
    }

    @Override
    public boolean rename(String child, String newName) {
        return nodeConnection.write(() -> {
            boolean stored = database.layout.child(child).isPresent();
            if (stored) {
                renameStored(child, newName);
            }
            return stored;
        });
    }

    /** Applies a declared rename in the caller's transaction. */
    void renameIfDue(Declaration.Child declared) {
        String from = declared.renamedFrom();
        if (from != null && DeclarationChanges.isRenameDue(declared, database.layout.children())) {
            Layout layout = database.layout.layout();
            layout.attachment(from).ifPresent(known -> DeclarationChanges.checkChild(declared, known, layout));
            renameStored(from, declared.name());
        }
    }

    private void renameStored(String child, String newName) {
        boolean hasWork = isRebuilding(newName)
                || database.queues.instances(newName).findAny().isPresent();
        DeclarationChanges.checkNewName(child, newName, database.layout.children(), hasWork);
        database.layout.generations(child).forEach(one -> revokeLeases(one.attachment()));
        if (isRebuilding(child)) {
            database.leases.revoke("rebuild/" + child);
        }
        database.layout.rename(child, newName);
        database.gains.rename(child, newName);
        database.rebuilds.rename(child, newName);
        database.queues.rename(child, newName);
        database.rateLimits.rename(child, newName);
    }

    private boolean isRebuilding(String child) {
        return database.rebuilds.running().stream()
                .anyMatch(rebuild -> rebuild.child().equals(child));
    }

    /** Creates the cursors of a new attachment. */
    void begin(Attachment attachment, boolean fromBeginning) {
        database.rebuilds.began(
                attachment.no(), new RebuildRecords.Beginning(database.clock.instant(), database.entities.last()));
        Layout.Stream stream = database.layout.stream(attachment.stream()).orElseThrow();
        int firstUnended = database.log.firstUnended(stream);
        for (StreamPartition at : partitions(attachment.stream())) {
            long start =
                    fromBeginning && at.partition() >= firstUnended ? database.log.first(at) : database.log.head(at);
            database.cursors.attach(attachment, at.partition(), start);
        }
        if (stream.isRepartitioned()) {
            MemoryRepartitioning.enter(
                    database,
                    attachment,
                    fromBeginning ? 0 : stream.currentSet().index());
        }
    }

    private List<StreamPartition> partitions(int stream) {
        Layout.Stream known = database.layout.stream(stream).orElseThrow();
        return IntStream.range(0, known.partitions())
                .mapToObj(partition -> new StreamPartition(stream, partition))
                .toList();
    }

    private void revokeLeases(Attachment attachment) {
        for (StreamPartition at : partitions(attachment.stream())) {
            database.leases.revoke("child/" + attachment.child() + "/" + at.partition());
        }
        database.wakes.changed();
    }

    @Override
    public boolean detach(String child) {
        return nodeConnection.write(() -> {
            boolean detached = database.layout.detach(child);
            if (detached) {
                history.cancelRebuild(child);
                Upstream.below(child, database.layout.children()).forEach(history::cancelRebuild);
                revokeLeases(database.layout.child(child).orElseThrow().attachment());
            }
            return detached;
        });
    }

    @Override
    public boolean pause(String child, boolean paused) {
        return nodeConnection.write(() -> {
            boolean changed = database.layout.pause(child, paused);
            if (changed) {
                database.wakes.changed();
            }
            return changed;
        });
    }

    @Override
    public boolean delay(String child, Duration delay) {
        return nodeConnection.write(() -> {
            boolean changed = database.layout.delay(child, delay);
            if (changed) {
                revokeLeases(database.layout.child(child).orElseThrow().attachment());
            }
            return changed;
        });
    }

    @Override
    public Optional<StoredDelay> storedDelay(String child) {
        return nodeConnection.read(() -> database.layout.storedDelay(child));
    }

    @Override
    public boolean adoptDelay(String child, Duration expected, Duration declared) {
        return nodeConnection.write(() -> {
            boolean unchanged = database.layout
                    .storedDelay(child)
                    .filter(stored -> stored.delay().equals(expected))
                    .isPresent();
            if (unchanged) {
                database.layout.adoptDelay(child, declared);
                revokeLeases(database.layout.child(child).orElseThrow().attachment());
            }
            return unchanged;
        });
    }

    @Override
    public boolean restored(String cause, boolean certain) {
        return nodeConnection.write(() -> {
            boolean begun = database.layout.beginIncarnation(certain || !ahead().isEmpty());
            if (begun) {
                database.leases.revokeAll();
                ahead().forEach(database.cursors::rewind);
                database.wakes.changed();
            }
            return begun;
        });
    }

    /** Returns the cursors that are beyond the head of their log, each with that head. */
    private Map<CursorTable.CursorKey, Long> ahead() {
        Map<CursorTable.CursorKey, Long> found = new HashMap<>();
        for (Attachment child : database.layout.layout().attachments()) {
            for (StreamPartition at : partitions(child.stream())) {
                long end = database.log.head(at);
                if (database.cursors.cursor(child, at.partition()).position() > end) {
                    found.put(new CursorTable.CursorKey(child.no(), at.partition()), end);
                }
            }
        }
        return found;
    }

    @Override
    public Deletion delete(String stream, int limit) {
        return nodeConnection.write(() -> database.layout.stream(stream)
                .map(known -> delete(known, limit))
                .orElseGet(Deletion.Unknown::new));
    }

    private Deletion delete(Layout.Stream stream, int limit) {
        MemoryInclusions.rules(database).checkDeletion(stream.no());
        List<Attachment> dependents = database.layout.layout().attachments().stream()
                .filter(child -> child.stream() == stream.no() || child.target().equals(OptionalInt.of(stream.no())))
                .toList();
        List<String> streams = dependents.stream()
                .filter(child -> child.stream() == stream.no() && child.target().isPresent())
                .map(Attachment::child)
                .toList();
        if (!streams.isEmpty()) {
            return new Deletion.HasStreams(streams);
        }
        long awaited = database.outbox.count(stream.no());
        if (awaited > 0) {
            return new Deletion.Awaited(Math.min(awaited, 1000));
        }
        database.layout.keepDetachedHandlers(stream);
        database.inclusions.remove(stream.no());
        if (!dependents.isEmpty()) {
            dependents.forEach(child -> detach(child.child()));
            return new Deletion.Going(0);
        }
        long records = database.log.remove(stream.no(), limit);
        long removed = records > 0 ? records : removeInstanceQueues(stream, limit);
        if (removed > 0) {
            return new Deletion.Going(removed);
        }
        database.layout.remove(stream);
        database.rateLimits.removeChildren(child -> database.layout.children().stream()
                .noneMatch(stored -> stored.attachment().child().equals(child)));
        database.wakes.changed();
        return new Deletion.Gone();
    }

    /** Deletes the instance queues of a stream whose children are already detached. */
    private long removeInstanceQueues(Layout.Stream stream, int limit) {
        Set<String> queues = database.layout.children().stream()
                .map(Stored::attachment)
                .filter(child -> child.stream() == stream.no())
                .map(Attachment::child)
                .collect(Collectors.toSet());
        Set<Long> instanceNos = database.queues
                .instances()
                .filter(instanceRow -> queues.contains(instanceRow.queue()))
                .map(QueueTable.InstanceRow::no)
                .collect(Collectors.toCollection(TreeSet::new));
        long held = database.claims.remove(instanceNos, limit);
        return held > 0 ? held : database.queues.remove(instanceNos, limit);
    }

    @Override
    public Swept sweep(int limit) {
        return nodeConnection.writeAsync(() -> {
            Layout layout = database.layout.layout();
            long rows = database.predecessors.sweep();
            IntPredicate ended = no -> database.layout.hasEnded(no) && !database.predecessors.isNeeded(no);
            rows += database.cursors.sweep(ended) + database.parked.sweep(ended);
            database.progress.sweep(ended);
            rows += database.queues.sweep(ended) + database.claims.sweep();
            rows += database.leases.sweep(resource -> isOrphaned(resource, layout));
            long records = database.log.removeStreams(no -> layout.stream(no).isEmpty(), limit);
            return new Swept(rows, records);
        });
    }

    private static boolean isOrphaned(String resource, Layout layout) {
        if (!resource.startsWith("child/")) {
            return false;
        }
        String[] parts = resource.split("/", -1);
        return layout.attachment(parts[1])
                .flatMap(attachment -> layout.stream(attachment.stream()))
                .filter(stream -> Integer.parseInt(parts[2]) < stream.partitions())
                .isEmpty();
    }
}
