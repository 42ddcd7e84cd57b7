// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.testkit.memory.ErasureTable.ErasureRow;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Implements {@link Erasures} in memory, with one entity per transaction. */
final class MemoryErasures implements Erasures {

    static final Pattern DRILL_FINDINGS = Pattern.compile(StoredCauses.DRILL_FINDINGS.replace("%,d", "[0-9,]+"));

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final MemoryAppends appends;
    private final Platform platform;

    MemoryErasures(MemoryDatabase database, NodeConnection nodeConnection, MemoryAppends appends, Platform platform) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.appends = appends;
        this.platform = platform;
    }

    @Override
    public Batch erase(List<EntityRef> entities) {
        try (MemoryTransaction tx = nodeConnection.read(database::begin)) {
            return nodeConnection.read(() -> new Batch(1, erase(tx, entities.getFirst()) ? 1 : 0));
        }
    }

    private boolean erase(MemoryTransaction tx, EntityRef entity) {
        if (database.entities.row(entity).isEmpty()) {
            return false;
        }
        database.transactions.lock(tx, entity);
        EntityTable.EntityRow row = database.entities.row(entity).orElseThrow();
        if (database.erasures.version(row.no()) < row.version()) {
            NewEvent tombstone = tombstone(new UUID(platform.random(), platform.random()), entity, routes(entity));
            OptionalLong any = OptionalLong.empty();
            appends.append(
                    tx,
                    List.of(new EntityAppend(
                            entity, any, any, Optional.empty(), List.of(tombstone), Optional.empty())));
            tx.commit(true, () -> {
                record(entity, row);
                database.audits.erase(entity);
                database.outcomes.removeCauses(row.no());
                database.timers.removeIf(timer -> timer.timer().entity().equals(entity));
                database.entities.rewrite(
                        entity,
                        event -> KeptDeletions.keep(event, entity)
                                .orElseGet(() -> tombstone(event.id(), entity, event.routes())));
            });
        }
        return true;
    }

    /** Records an erasure. MUST precede the rewriting of the events, which removes their types. */
    private void record(EntityRef entity, EntityTable.EntityRow row) {
        ErasureTable erasures = database.erasures;
        long before = erasures.version(row.no());
        List<String> types = database.entities.history(entity).stream()
                .filter(event -> event.version() > before && event.version() <= row.version())
                .map(event -> event.facts().type())
                .toList();
        boolean complete = types.size() == row.version() - before
                && erasures.find(row.no()).map(ErasureRow::typesRecorded).orElse(true);
        int lastAttachment = database.layout.layout().attachments().stream()
                .mapToInt(Attachment::no)
                .max()
                .orElse(0);
        erasures.addTypes(entity.type(), types);
        erasures.add(
                row.no(),
                new ErasureRow(entity.tenant(), row.version() + 1, database.clock.instant(), lastAttachment, complete));
    }

    @Override
    public SearchPage search(ValueSearch search, @Nullable SearchPosition after, int limit) {
        return nodeConnection.read(() -> new SearchPageReader(database, search).read(after, limit));
    }

    @Override
    public Map<Long, Long> erasedVersions(Collection<Long> entities) {
        return byEntity(entities, (entity, erasure) -> erasure.version());
    }

    @Override
    public Map<Long, OfChild> ofChild(Attachment child, Collection<Long> entities) {
        return byEntity(
                entities, (entity, erasure) -> new ErasureEvidenceReader(database).ofChild(child, entity, erasure));
    }

    @Override
    public Map<Long, OfQueue> ofQueue(String queue, Collection<Long> entities) {
        return byEntity(
                entities, (entity, erasure) -> new ErasureEvidenceReader(database).ofQueue(queue, entity, erasure));
    }

    private <R> Map<Long, R> byEntity(Collection<Long> entities, BiFunction<Long, ErasureRow, R> reader) {
        return nodeConnection.read(() -> {
            Map<Long, R> found = new HashMap<>();
            for (long entity : entities) {
                database.erasures.find(entity).ifPresent(erasure -> found.put(entity, reader.apply(entity, erasure)));
            }
            return found;
        });
    }

    private static NewEvent tombstone(UUID id, EntityRef entity, List<Route> routes) {
        return new NewEvent(id, entity.type() + ".deleted", "null", Map.of(HEADER, "true"), true, routes);
    }

    private List<Route> routes(EntityRef entity) {
        return database.entities.routes(entity).stream()
                .filter(route -> database.layout.stream(route.stream()).isPresent())
                .toList();
    }

    @Override
    public long clearCauses(Duration grace, int limit) {
        return nodeConnection.write(() -> {
            ErasureTable erasures = database.erasures;
            database.claims.requeueErased(erasures, grace, database.clock.instant());
            long changed = releaseBlocks(limit)
                    + database.parked.requeueErased(erasures, grace, limit)
                    + database.claims.clearErasedCauses(erasures, limit);
            Set<String> tenants = erasures.tenantsToClear(grace);
            if (!tenants.isEmpty()) {
                clearUnattributedCauses(tenants, database.clock.instant());
            }
            return changed;
        });
    }

    @Override
    public long clearCausesOf(EntityRef entity, Duration grace, int limit) {
        return clearCauses(grace, limit);
    }

    private long releaseBlocks(int limit) {
        BlockTable blocks = database.queues.blocks;
        List<BlockTable.BlockRow> stale = blocks.rows()
                .filter(row -> row.block().parked() || !row.block().cause().equals(CAUSE))
                .filter(row -> database.erasures.version(row.block().entityNo())
                        >= (row.events().isEmpty() ? 1 : row.events().firstKey()))
                .limit(limit)
                .toList();
        for (BlockTable.BlockRow row : stale) {
            Block was = row.block();
            blocks.put(
                    new Block(was.instance(), was.entityNo(), was.attempts(), false, CAUSE),
                    row.partition(),
                    row.triedAt());
            database.queues.unparked(was.instance(), 0);
        }
        return stale.size();
    }

    private void clearUnattributedCauses(Set<String> tenants, Instant now) {
        UnaryOperator<String> ofChild =
                cause -> cause.startsWith(StoredCauses.STARVED) ? StoredCauses.STARVED + CAUSE : CAUSE;
        database.progress.replaceCauses(ofChild);
        database.queues.replaceCauses(tenants, CAUSE);
        database.rebuilds.replaceCauses(cause -> DRILL_FINDINGS.matcher(cause).lookingAt() ? cause : CAUSE);
        database.erasures.cleared(now);
    }

    @Override
    public long count(String tenant) {
        return nodeConnection.read(() -> database.entities.ofTenant(tenant).count());
    }

    @Override
    public List<EntityRef> entities(String tenant, Optional<EntityRef> after, int limit) {
        return nodeConnection.read(() -> database.entities
                .ofTenant(tenant)
                .filter(entity -> after.isEmpty() || entity.compareTo(after.get()) > 0)
                .sorted()
                .limit(limit)
                .toList());
    }

    /** This store has no rollups. */
    @Override
    public void removeEmptyGroups(String tenant) {}
}
