// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Work;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Layout;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Implements {@link Appends} in memory. */
final class MemoryAppends implements Appends<MemoryTransaction> {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;

    MemoryAppends(MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
    }

    @Override
    public List<Result> append(MemoryTransaction tx, List<EntityAppend> batch) {
        Objects.requireNonNull(tx, "tx");
        return nodeConnection.read(() -> {
            tx.requireLive();
            List<Result> results = new AppendPlan(tx, database.clock.instant()).append(batch);
            // MUST come last: a held lane guarantees a later relay poll only to a transaction that already has its id
            wake(tx, batch, results);
            return results;
        });
    }

    @Override
    public void countIgnored(MemoryTransaction tx, Layout.Attachment attachment, int appends) {
        nodeConnection.read(() -> {
            tx.requireLive();
            boolean isAttached = database.layout.layout().attachments().stream()
                    .anyMatch(one -> one.no() == attachment.no() && one.epoch().equals(attachment.epoch()));
            return isAttached && tx.problemWrites.add(() -> database.rebuilds.countIgnored(attachment.no(), appends));
        });
    }

    private void wake(MemoryTransaction tx, List<EntityAppend> batch, List<Result> results) {
        for (int i = 0; i < batch.size(); i++) {
            if (results.get(i) instanceof Result.Written) {
                batch.get(i).events().stream()
                        .flatMap(event -> event.routes().stream())
                        .map(Route::lane)
                        .filter(this::needsWake)
                        .forEach(tx.notifications::add);
            }
        }
    }

    private boolean needsWake(int lane) {
        return database.wakes.needsWake(lane, storeConfig.settings().wakeMode());
    }

    @Override
    public Optional<Entity> find(MemoryTransaction tx, EntityRef entity) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            return Optional.ofNullable(tx.entities.rows.get(entity))
                    .or(() -> database.entities.row(entity))
                    .map(entityRow -> entityRow.entity(entity, storeConfig.codec()));
        });
    }

    @Override
    public Map<String, Set<String>> inDefaultTenant(MemoryTransaction tx, List<EntityRef> entities) {
        Map<String, Set<String>> found = new HashMap<>();
        for (EntityRef entity : entities) {
            EntityRef other = EntityRef.of(entity.type(), entity.id());
            // Reports every type as present, which only costs the caller further calls.
            Set<String> ids = found.computeIfAbsent(entity.type(), _ -> new HashSet<>());
            find(tx, other).filter(stored -> !isErased(stored)).ifPresent(_ -> ids.add(entity.id()));
        }
        return found;
    }

    private boolean isErased(Entity entity) {
        return nodeConnection.read(() -> database.entities
                .row(entity.ref())
                .filter(row -> database.erasures.version(row.no()) == entity.version())
                .isPresent());
    }

    @Override
    public Optional<Layout> layout(MemoryTransaction tx) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            return database.layout.read();
        });
    }

    @Override
    public <R> R inTransaction(Work<MemoryTransaction, R> work) throws Exception {
        try (MemoryTransaction tx = nodeConnection.read(database::begin)) {
            R result = work.in(tx);
            return nodeConnection.read(() -> {
                tx.commit();
                return result;
            });
        }
    }

    @Override
    public <R> R inIndependentTransaction(Work<MemoryTransaction, R> work) throws Exception {
        return inTransaction(work);
    }

    @Override
    public void refuseSelfDeadlock(MemoryTransaction tx, List<EntityRef> entities) {
        // Only the Spring starter takes other locks before it appends, and it runs on PostgreSQL.
    }
}
