// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPage;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Routes {@link History} calls through a connection that can fail.
 *
 * @param history the delegate
 * @param connection the connection
 * @param changed runs as soon as attachments may have been added, removed or renamed, even if the caller's response is
 *     lost
 */
record UnreliableHistory(History history, Connection connection, Runnable changed, Consumer<String> emptied)
        implements History {

    private boolean change(Supplier<Boolean> call) {
        return connection.write(() -> {
            boolean done = call.get();
            changed.run();
            return done;
        });
    }

    @Override
    public boolean begin(Order order) {
        return change(() -> history.begin(order));
    }

    @Override
    public boolean cancel(String child) {
        return change(() -> history.cancel(child));
    }

    @Override
    public boolean forceSwitch(String child) {
        return change(() -> history.forceSwitch(child));
    }

    @Override
    public boolean checkStoreId(Attachment attachment, String storeId) {
        return change(() -> history.checkStoreId(attachment, storeId));
    }

    @Override
    public boolean emptied(Lease lease, Rebuilding rebuild) {
        emptied.accept(rebuild.child());
        return change(() -> history.emptied(lease, rebuild));
    }

    @Override
    public boolean proceed(Lease lease, Rebuilding rebuild, State from) {
        return change(() -> history.proceed(lease, rebuild, from));
    }

    @Override
    public Optional<Rebuild> latest(String child) {
        return connection.read(() -> history.latest(child));
    }

    @Override
    public Optional<Rebuild> rebuild(Rebuilding rebuild) {
        return connection.read(() -> history.rebuild(rebuild));
    }

    @Override
    public Optional<Beginning> beginning(String child) {
        return connection.read(() -> history.beginning(child));
    }

    @Override
    public boolean isOwned(String child) {
        return connection.read(() -> history.isOwned(child));
    }

    @Override
    public void blame(Lease lease, Rebuilding rebuild, String cause) {
        connection.write(() -> history.blame(lease, rebuild, cause));
    }

    @Override
    public Map<Long, Versions> parkedBefore(Rebuilding rebuild, int partition) {
        return connection.read(() -> history.parkedBefore(rebuild, partition));
    }

    @Override
    public Place place(Rebuilding rebuild, int partition) {
        return connection.read(() -> history.place(rebuild, partition));
    }

    @Override
    public void move(Lease lease, Rebuilding rebuild, int partition, Cursor behind, Place to) {
        connection.write(() -> history.move(lease, rebuild, partition, behind, to));
    }

    @Override
    public List<Numbered> entities(long from, long to, int limit) {
        return connection.read(() -> history.entities(from, to, limit));
    }

    @Override
    public Page read(List<Long> entities, long after, int stream, int limit, long bytes) {
        return connection.read(() -> history.read(entities, after, stream, limit, bytes));
    }

    @Override
    public HistoryPage readEntity(EntityRef entity, long after, int limit, long bytes) {
        return connection.read(() -> history.readEntity(entity, after, limit, bytes));
    }

    @Override
    public Optional<Routed> routed(EntityRef entity) {
        return connection.read(() -> history.routed(entity));
    }

    @Override
    public Ahead ahead(StreamPartition partition, long from, int limit) {
        return connection.read(() -> history.ahead(partition, from, limit));
    }

    @Override
    public Map<Long, Long> unpublished(int stream) {
        return connection.read(() -> history.unpublished(stream));
    }

    @Override
    public Set<Integer> prunable(Set<Integer> streams, Instant before) {
        return connection.read(() -> history.prunable(streams, before));
    }

    @Override
    public Pruned prune(Instant before, long after, int limit) {
        return connection.write(() -> history.prune(before, after, limit));
    }

    @Override
    public Expired expire(Lease lease, Instant before, Set<Integer> needed, long after, int limit) {
        return connection.write(() -> history.expire(lease, before, needed, after, limit));
    }

    @Override
    public Map<Integer, Instant> pruned() {
        return connection.read(history::pruned);
    }
}
