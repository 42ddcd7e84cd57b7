// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Implements {@link Leases} in memory. */
final class MemoryLeases implements Leases {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final MemoryNotifications self;
    private final StoreConfig storeConfig;
    private final Platform platform;
    private final Set<Integer> sharedPolls = ConcurrentHashMap.newKeySet();

    /** For each shared poll, the time of the last survey that found no work. */
    private final Map<Integer, Long> idleAt = new ConcurrentHashMap<>();

    MemoryLeases(
            MemoryDatabase database,
            NodeConnection nodeConnection,
            MemoryNotifications self,
            StoreConfig storeConfig,
            Platform platform) {
        this.storeConfig = storeConfig;
        this.platform = platform;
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
        return nodeConnection.read(() -> {
            Set.copyOf(sharedPolls).stream().filter(sharedPolls::remove).forEach(this::poll);
            return readSurvey();
        });
    }

    private void poll(int poll) {
        long begun = platform.nanoTime();
        Instant now = database.clock.instant();
        if (poll == TIMERS) {
            Instant nextPoll = now.plus(storeConfig.settings().pollInterval());
            if (database.timers.all().allMatch(row -> row.fireAt().isAfter(nextPoll))) {
                idleAt.put(poll, begun);
            }
        } else if (database.outbox.rows(poll).isEmpty()) {
            idleAt.put(poll, begun);
            database.progress.polled(poll, now);
        }
    }

    @Override
    public Duration share(int poll) {
        sharedPolls.add(poll);
        Long at = idleAt.get(poll);
        return at == null
                ? Duration.ZERO
                : storeConfig.settings().pollInterval().minusNanos(platform.nanoTime() - at);
    }

    private Survey readSurvey() {
        return new Survey(
                database.leases.nodes(),
                database.leases.leases(),
                database.leases.revoked(),
                database.log.heads(no -> database.layout.stream(no).isPresent()),
                layout(),
                Stream.of(
                                database.parked.partitionsWithRequests().stream(),
                                database.queues.partitionsToCatchUp(),
                                MemoryEventRequests.asked(database))
                        .flatMap(asked -> asked)
                        .collect(Collectors.toSet()),
                new Incarnation(database.layout.incarnation(), database.layout.isRestored(), database.erasures.count()),
                database.rebuildRequests.pendingChildren(database.clock));
    }

    private Layout layout() {
        Layout known = database.layout.layout();
        return new Layout(
                known.streams(), known.attachments(), database.rebuilds.running(), known.barriers(), known.sources());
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
    public Crashes crashes(Lease lease) {
        return nodeConnection.read(() -> database.leases.crashes(lease.resource()));
    }

    @Override
    public void openNote(Lease lease, String event) {
        nodeConnection.write(() -> {
            database.leases.openNote(lease, event);
            return true;
        });
    }

    @Override
    public void closeNote(Lease lease, String event, int crashes) {
        nodeConnection.write(() -> {
            database.leases.closeNote(lease, event, crashes);
            return true;
        });
    }

    @Override
    public void resetDeaths(Lease lease) {
        nodeConnection.write(() -> {
            database.leases.resetDeaths(lease);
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

    @Override
    public Map<Long, Integer> schemaVersions() {
        return Map.of();
    }
}
