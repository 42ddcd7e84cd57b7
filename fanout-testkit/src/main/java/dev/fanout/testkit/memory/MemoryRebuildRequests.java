// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RebuildRequests;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Implements {@link RebuildRequests} in memory. */
final class MemoryRebuildRequests implements RebuildRequests {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final MemoryRebuildRecords rebuilds;

    MemoryRebuildRequests(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.rebuilds = new MemoryRebuildRecords(database, nodeConnection);
    }

    @Override
    public void submit(Request request, Duration timeout) {
        nodeConnection.write(() -> {
            database.rebuildRequests.add(request, database.clock.instant(), timeout);
            database.wakes.changed();
            return true;
        });
    }

    @Override
    public List<Request> pending() {
        return nodeConnection.read(() -> database.rebuildRequests.pending(database.clock));
    }

    @Override
    public boolean begin(UUID id, Order order) {
        return nodeConnection.write(() -> {
            if (database.rebuildRequests.pending(database.clock).stream()
                    .noneMatch(request -> request.id().equals(id))) {
                return false;
            }
            rebuilds.start(order);
            return database.rebuildRequests.close(id, new Answer(Optional.empty()));
        });
    }

    @Override
    public void refuse(UUID id, String reason) {
        nodeConnection.write(
                () -> database.rebuildRequests.close(id, new Answer(Optional.of(Causes.storable(reason)))));
    }

    @Override
    public Optional<Answer> answer(UUID id) {
        return nodeConnection.read(() -> database.rebuildRequests.answer(id));
    }
}
