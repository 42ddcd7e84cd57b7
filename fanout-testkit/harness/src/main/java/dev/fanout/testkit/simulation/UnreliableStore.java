// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.AddedRoutes;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.InstanceProbes;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.Repartitioning;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.SelectiveClaims;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.Tenants;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Routes a node's store calls through a connection that can fail. Appends use the application's own connections. */
final class UnreliableStore extends ForwardingStore<MemoryTransaction> {

    private final RecordingStore store;
    private final Connection connection;
    private final UnreliableNotifications wakes;
    private final QueueChecker queueChecker;

    UnreliableStore(
            RecordingStore store, Connection connection, UnreliableNotifications wakes, QueueChecker queueChecker) {
        super(store);
        this.store = store;
        this.connection = connection;
        this.wakes = wakes;
        this.queueChecker = queueChecker;
    }

    @Override
    public Layout open(Declaration declaration) {
        return connection.write(() -> store.open(declaration));
    }

    @Override
    public void resetProjection(Appends.Work<MemoryTransaction, ?> reset) throws Exception {
        store.resetProjection(reset);
    }

    @Override
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Notifications notifications() {
        return wakes;
    }

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        if (type == PendingChanges.class && !connection.context().options().has(Use.DOCUMENT_CHANGES)) {
            // Retention's calls would consume random numbers, and so change the runs of pinned seeds.
            return Optional.empty();
        }
        if (type == Inclusions.class || type == AddedRoutes.class) {
            // They have a phase of their own, and their calls would likewise change the runs of pinned seeds.
            return Optional.empty();
        }
        if (type == InstanceProbes.class) {
            return store.extension(InstanceProbes.class)
                    .map(probes -> type.cast(route(InstanceProbes.class, checked(probes))));
        }
        if (type == FailureFacts.class) {
            return store.extension(FailureFacts.class).map(facts -> type.cast(withReliableReads(facts)));
        }
        return store.extension(type)
                .map(extension -> route(
                        type,
                        type == SelectiveClaims.class ? type.cast(checked((SelectiveClaims) extension)) : extension));
    }

    /** The reads change no delivery, and would consume random numbers and so change the runs of pinned seeds. */
    private FailureFacts withReliableReads(FailureFacts facts) {
        return new FailureFacts() {
            @Override
            public void failed(List<Failure> failures) {
                route(FailureFacts.class, facts).failed(failures);
            }

            @Override
            public List<Failure> read(Layout.Attachment attachment) {
                return facts.read(attachment);
            }
        };
    }

    private InstanceProbes checked(InstanceProbes probes) {
        return new InstanceProbes() {
            @Override
            public List<Contents> contents(List<Target> targets) {
                return probes.contents(targets);
            }

            @Override
            public List<Long> latestChanges(List<String> queues) {
                return probes.latestChanges(queues);
            }

            @Override
            public BulkClaim claimInBulk(List<Long> instances, int most, Duration lease) {
                BulkClaim claimed = probes.claimInBulk(instances, most, lease);
                queueChecker.claimed(instances, claimed.claims(), lease, store.claims());
                return claimed;
            }

            @Override
            public NextClaim claimNext(
                    List<Claims.Claim> done, String queue, Claims.InstanceQueue instance, int most, Duration lease) {
                NextClaim next = probes.claimNext(done, queue, instance, most, lease);
                queueChecker.acknowledged(done, next.unacknowledged());
                queueChecker.claimed(List.of(instance.no()), next.claims(), lease, store.claims());
                return next;
            }
        };
    }

    private SelectiveClaims checked(SelectiveClaims selective) {
        return (instances, most, lease, attempts, kind, age) -> {
            SelectiveClaims.Claimed claimed = selective.claim(instances, most, lease, attempts, kind, age);
            queueChecker.claimed(instances, claimed.claims(), lease, store.claims());
            return claimed;
        };
    }

    @Override
    @SuppressWarnings("unchecked") // a class literal has no type argument
    public Cursors<MemoryTransaction> cursors() {
        return route(Cursors.class, store.cursors());
    }

    @Override
    public Claims claims() {
        return new UnreliableClaims(store.claims(), connection, queueChecker);
    }

    @Override
    public History history() {
        return new UnreliableHistory(store.history(), connection, store::changed, store::storeReset);
    }

    @Override
    public Repartitioning repartitioning() {
        return route(Repartitioning.class, store.repartitioning());
    }

    @Override
    public Outbox outbox() {
        return route(Outbox.class, store.outbox());
    }

    @Override
    public Log log() {
        return route(Log.class, store.log());
    }

    @Override
    public Tenants tenants() {
        return route(Tenants.class, store.tenants());
    }

    @Override
    public Parked parked() {
        return route(Parked.class, store.parked());
    }

    @Override
    public Queues queues() {
        return route(Queues.class, store.queues());
    }

    @Override
    public Attachments attachments() {
        return route(Attachments.class, store.attachments());
    }

    @Override
    public Retention retention() {
        Retention reliable = store.retention();
        Retention unreliable = route(Retention.class, reliable);
        return new Retention() {
            @Override
            public Instant now() {
                return unreliable.now();
            }

            @Override
            public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
                return unreliable.remove(lease, partition, from, before, limit);
            }

            /** Every node calls this. Without a short retention it would only change the runs of pinned seeds. */
            @Override
            public void storeDropBehind(Map<Integer, Boolean> declared) {
                if (connection.context().options().has(Fault.RETENTION)) {
                    unreliable.storeDropBehind(declared);
                }
            }

            @Override
            public Set<Integer> dropping() {
                return reliable.dropping();
            }

            @Override
            public List<Holder> holders(int stream, Instant before) {
                return reliable.holders(stream, before);
            }
        };
    }

    @Override
    public Lag lag() {
        return route(Lag.class, store.lag());
    }

    @Override
    public Leases leases() {
        return route(Leases.class, store.leases());
    }

    @Override
    public Erasures erasures() {
        return route(Erasures.class, new RecordingErasures(store, connection.context()));
    }

    @Override
    public RebuildRequests rebuildRequests() {
        return route(RebuildRequests.class, store.rebuildRequests());
    }

    private <I> I route(Class<I> type, I part) {
        return UnreliableCalls.route(type, part, connection);
    }
}
