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
    private final Link link;
    private final MemoryWakes self;

    MemoryLeases(MemoryDatabase database, Link link, MemoryWakes self) {
        this.database = database;
        this.link = link;
        this.self = self;
    }

    @Override
    public long join(String name, Duration leaseLength, Set<String> children) {
        return link.write(() -> database.leases.join(name, leaseLength, children));
    }

    @Override
    public boolean beat(long node) {
        return link.write(() -> database.leases.beat(node));
    }

    @Override
    public void knows(long node, Set<String> children) {
        link.write(() -> {
            database.leases.knows(node, children);
            database.wakes.released(self);
            return true;
        });
    }

    @Override
    public Survey survey() {
        return link.read(() -> new Survey(
                database.leases.nodes(),
                database.leases.leases(),
                database.leases.ended(),
                database.log.heads(no -> database.layout.stream(no).isPresent()),
                layout(),
                Stream.concat(database.parked.asked().stream(), database.queues.asked())
                        .collect(Collectors.toSet()),
                new Incarnation(database.layout.incarnation(), database.layout.isRestored())));
    }

    private Layout layout() {
        Layout known = database.layout.layout();
        return new Layout(known.streams(), known.attachments(), database.rebuilds.running());
    }

    @Override
    public Optional<Lease> take(String resource, long seen, long node) {
        return link.writeBehind(() -> database.leases.take(resource, seen, node));
    }

    @Override
    public void release(Lease lease) {
        link.write(() -> {
            if (database.leases.release(lease)) {
                database.wakes.released(self);
            }
            return true;
        });
    }

    @Override
    public void remove(long node) {
        link.write(() -> {
            database.leases.remove(node);
            database.wakes.released(self);
            return true;
        });
    }
}
