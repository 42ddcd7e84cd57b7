// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.spi.Layout;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@link Leases} in memory. */
final class MemoryLeases implements Leases {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final MemoryWakes self;

    MemoryLeases(MemoryDatabase database, NodeConnection nodeConnection, MemoryWakes self) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.self = self;
    }

    @Override
    public long join(String name, Duration leaseLength, Set<String> children) {
        return nodeConnection.write(() -> database.leases.join(name, leaseLength, children));
    }

    @Override
    public boolean beat(long node) {
        return nodeConnection.write(() -> database.leases.heartbeat(node));
    }

    @Override
    public void knows(long node, Set<String> children) {
        nodeConnection.write(() -> {
            database.leases.knows(node, children);
            database.wakes.released(self);
            return true;
        });
    }

    @Override
    public Survey survey() {
        return nodeConnection.read(() -> new Survey(
                database.leases.nodes(),
                database.leases.leases(),
                database.leases.revoked(),
                database.log.heads(no -> database.layout.stream(no).isPresent()),
                layout(),
                Stream.concat(database.parked.partitionsWithRequests().stream(), database.queues.partitionsToCatchUp())
                        .collect(Collectors.toSet()),
                new Incarnation(database.layout.incarnation(), database.layout.isRestored(), database.erasures.count()),
                database.rebuildRequests.pendingChildren(database.clock)));
    }

    private Layout layout() {
        Layout known = database.layout.layout();
        return new Layout(known.streams(), known.attachments(), database.rebuilds.running(), known.barriers());
    }

    @Override
    public Optional<Lease> take(String resource, long seen, long node) {
        return nodeConnection.writeAsync(() -> database.leases.take(resource, seen, node));
    }

    @Override
    public void release(Lease lease) {
        nodeConnection.write(() -> {
            if (database.leases.release(lease)) {
                database.wakes.released(self);
            }
            return true;
        });
    }

    @Override
    public void remove(long node) {
        nodeConnection.write(() -> {
            database.leases.remove(node);
            database.wakes.released(self);
            return true;
        });
    }
}
