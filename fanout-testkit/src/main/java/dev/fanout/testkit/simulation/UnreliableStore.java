// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.spi.Appends;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Claims;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Declaration;
import dev.fanout.spi.Distances;
import dev.fanout.spi.Frontier;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.Parked;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Repartitioning;
import dev.fanout.spi.Retention;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.Wakes;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.spi.ForwardingStore;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Routes a node's store calls through a connection that can fail. Appends use the application's own connections. */
final class UnreliableStore extends ForwardingStore<MemoryTransaction> {

    private final RecordingStore store;
    private final Connection connection;
    private final UnreliableWakes wakes;
    private final QueueChecker queueChecker;

    UnreliableStore(RecordingStore store, Connection connection, UnreliableWakes wakes, QueueChecker queueChecker) {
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
    public Appends<MemoryTransaction> appends() {
        return store.appends();
    }

    @Override
    public Wakes wakes() {
        return wakes;
    }

    @Override
    public Repartitioning repartitioning() {
        Repartitioning repartitioning = store.repartitioning();
        return new Repartitioning() {
            @Override
            public boolean repartition(String stream, int partitions) {
                return connection.write(() -> repartitioning.repartition(stream, partitions));
            }

            @Override
            public boolean pass(Layout.Attachment attachment, int set) {
                return connection.write(() -> repartitioning.pass(attachment, set));
            }
        };
    }

    @Override
    public Outbox outbox() {
        Outbox outbox = store.outbox();
        return new Outbox() {
            @Override
            public Publication publish(Outbox.Request request) {
                return connection.write(() -> outbox.publish(request));
            }

            @Override
            public Frontier frontier(int lane) {
                return connection.read(() -> outbox.frontier(lane));
            }

            @Override
            public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
                connection.write(() -> outbox.keep(lease, lane, frontier, tails));
            }

            @Override
            public long waiting(int lane) {
                return connection.read(() -> outbox.waiting(lane));
            }
        };
    }

    @Override
    public Log log() {
        Log log = store.log();
        return new Log() {
            @Override
            public Slab read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
                return connection.read(() -> log.read(partition, from, limit, bytes, delay));
            }

            @Override
            public Optional<Event> event(EntityRef entity, long version) {
                return connection.read(() -> log.event(entity, version));
            }
        };
    }

    @Override
    public Cursors<MemoryTransaction> cursors() {
        Cursors<MemoryTransaction> cursors = store.cursors();
        return new Cursors<>() {
            @Override
            public Cursor cursor(Layout.Attachment attachment, int partition) {
                return connection.read(() -> cursors.cursor(attachment, partition));
            }

            @Override
            public long gateBound(Layout.Attachment attachment) {
                return connection.read(() -> cursors.gateBound(attachment));
            }

            @Override
            public Map<Long, Gate> gates(Layout.Attachment attachment, Collection<Long> entities) {
                return connection.read(() -> cursors.gates(attachment, entities));
            }

            @Override
            public Earlier earlier(Layout.Attachment attachment, int partition, Collection<Long> entities) {
                return connection.read(() -> cursors.earlier(attachment, partition, entities));
            }

            @Override
            public void delivered(Layout.Attachment attachment, Map<Long, Long> versions) {
                connection.write(() -> cursors.delivered(attachment, versions));
            }

            @Override
            public void advance(Advance advance) {
                connection.write(() -> cursors.advance(advance));
            }

            @Override
            public boolean advance(String child, Delivery<MemoryTransaction> delivery) throws Exception {
                return connection.deliver(cursors, child, delivery);
            }

            @Override
            public Gate gate(Layout.Attachment attachment, EntityRef entity) {
                return connection.read(() -> cursors.gate(attachment, entity));
            }
        };
    }

    @Override
    public Parked parked() {
        Parked parked = store.parked();
        return new Parked() {
            @Override
            public List<Parked.Request> requests(Layout.Attachment attachment, int partition, int limit) {
                return connection.read(() -> parked.requests(attachment, partition, limit));
            }

            @Override
            public List<LogRecord> events(Layout.Attachment attachment, long entityNo, int limit, long bytes) {
                return connection.read(() -> parked.events(attachment, entityNo, limit, bytes));
            }

            @Override
            public long count(Layout.Attachment attachment, int partition, long from, long to) {
                return connection.read(() -> parked.count(attachment, partition, from, to));
            }

            @Override
            public long request(Layout.Attachment attachment, Optional<EntityRef> entity, Wish wish) {
                return connection.write(() -> parked.request(attachment, entity, wish));
            }

            @Override
            public List<ParkedEntity> list(Layout.Attachment attachment, int limit) {
                return connection.read(() -> parked.list(attachment, limit));
            }
        };
    }

    @Override
    public Queues queues() {
        return new UnreliableQueues(store.queues(), connection);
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
    public Attachments attachments() {
        Attachments attachments = store.attachments();
        return new Attachments() {
            @Override
            public List<Stored> all() {
                return connection.read(attachments::all);
            }

            @Override
            public List<Holding> holdings(Layout.Attachment attachment, long after, int limit) {
                return connection.read(() -> attachments.holdings(attachment, after, limit));
            }

            @Override
            public boolean attach(Declaration.Child child) {
                return connection.write(() -> attachments.attach(child));
            }

            @Override
            public boolean rename(String child, String newName) {
                return connection.write(() -> attachments.rename(child, newName));
            }

            @Override
            public boolean detach(String child) {
                return connection.write(() -> attachments.detach(child));
            }

            @Override
            public boolean pause(String child, boolean paused) {
                return connection.write(() -> attachments.pause(child, paused));
            }

            @Override
            public boolean delay(String child, Duration delay) {
                return connection.write(() -> attachments.delay(child, delay));
            }

            @Override
            public boolean restored(String cause, boolean certain) {
                return connection.write(() -> attachments.restored(cause, certain));
            }

            @Override
            public Deletion delete(String stream, int limit) {
                return connection.write(() -> attachments.delete(stream, limit));
            }

            @Override
            public Swept sweep(int limit) {
                return connection.write(() -> attachments.sweep(limit));
            }
        };
    }

    @Override
    public Retention retention() {
        Retention retention = store.retention();
        return new Retention() {
            @Override
            public Instant now() {
                return connection.read(retention::now);
            }

            @Override
            public Batch remove(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
                return connection.write(() -> retention.remove(lease, partition, from, before, limit));
            }
        };
    }

    @Override
    public Distances distances() {
        Distances distances = store.distances();
        return new Distances() {
            @Override
            public Reading read() {
                return connection.read(distances::read);
            }

            @Override
            public void failed(List<Failed> failures) {
                connection.write(() -> distances.failed(failures));
            }

            @Override
            public void report(Status.Problem problem, Duration validFor) {
                connection.write(() -> distances.report(problem, validFor));
            }

            @Override
            public void resolve(String kind, String subject) {
                connection.write(() -> distances.resolve(kind, subject));
            }
        };
    }

    @Override
    public Leases leases() {
        Leases leases = store.leases();
        return new Leases() {
            @Override
            public long join(String name, Duration leaseLength, Set<String> children) {
                return connection.write(() -> leases.join(name, leaseLength, children));
            }

            @Override
            public boolean beat(long node) {
                return connection.write(() -> leases.beat(node));
            }

            @Override
            public void knows(long node, Set<String> children) {
                connection.write(() -> leases.knows(node, children));
            }

            @Override
            public Survey survey() {
                return connection.read(leases::survey);
            }

            @Override
            public Optional<Lease> take(String resource, long seen, long node) {
                return connection.write(() -> leases.take(resource, seen, node));
            }

            @Override
            public void release(Lease lease) {
                connection.write(() -> leases.release(lease));
            }

            @Override
            public void remove(long node) {
                connection.write(() -> leases.remove(node));
            }
        };
    }
}
