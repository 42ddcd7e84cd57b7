// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static dev.fanout.internal.cursor.Records.record;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ParkedEntity;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.Tenants;
import dev.fanout.internal.store.UnreadableException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** As much of a store as one cursor needs: a log, a cursor with gates, and what is set aside. */
public final class ListedStore implements Store<Object> {

    public final ListedLog log;
    final ListedCursors cursors = new ListedCursors();
    private final Platform platform;

    public ListedStore(Platform platform) {
        this.platform = platform;
        this.log = new ListedLog(platform);
    }

    /** Its clock is the platform's, counted from the epoch. */
    public static final class ListedLog implements Log {

        public final List<LogRecord> records = new ArrayList<>();
        boolean down;
        long unreadable = -1;
        int reads;
        private final Platform platform;

        private ListedLog(Platform platform) {
            this.platform = platform;
        }

        void add(int count) {
            for (int i = 0; i < count; i++) {
                LogRecord next = record(records.size(), 1, records.size() + 1);
                records.add(new LogRecord(next.position(), now(), next.entityNo(), next.size(), next.event()));
            }
        }

        private Instant now() {
            return Instant.EPOCH.plusNanos(platform.nanoTime());
        }

        @Override
        public Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
            reads++;
            if (down) {
                throw new StoreUnavailableException("down", null);
            }
            if (from <= unreadable && unreadable < Math.min(from + limit, records.size())) {
                throw new UnreadableException("too much", new IllegalStateException());
            }
            Instant due = now().minus(delay);
            List<LogRecord> there =
                    records.stream().filter(record -> record.position() >= from).toList();
            List<LogRecord> ready = there.stream()
                    .takeWhile(record -> !record.committedAt().isAfter(due))
                    .limit(limit)
                    .toList();
            Optional<Duration> dueIn = there.stream()
                    .skip(ready.size())
                    .findFirst()
                    .map(next -> Duration.between(due, next.committedAt()))
                    .filter(wait -> !wait.isNegative() && !wait.isZero());
            return new Batch(ready, dueIn);
        }

        @Override
        public Optional<Event> event(EntityRef entity, long version) {
            throw new UnsupportedOperationException();
        }
    }

    static final class ListedCursors implements Cursors<Object> {

        final Map<Long, Long> gates = new HashMap<>();
        final Set<Long> parked = new HashSet<>();
        final List<Parking> parking = new ArrayList<>();
        final Map<Long, Long> deliveredLate = new HashMap<>();
        int failures;
        Cursor stored = Cursor.START;
        boolean fenced;
        boolean interrupted;

        @Override
        public Cursor cursor(Attachment attachment, int partition) {
            return stored;
        }

        @Override
        public Map<Long, Gate> gates(Attachment attachment, Collection<Long> entities) {
            Map<Long, Gate> found = new HashMap<>();
            for (long entity : entities) {
                if (gates.containsKey(entity) || parked.contains(entity)) {
                    found.put(entity, new Gate(gates.getOrDefault(entity, 0L), parked.contains(entity)));
                }
            }
            return found;
        }

        @Override
        public Earlier earlier(Attachment attachment, int partition, Collection<Long> entities) {
            return Earlier.NOTHING;
        }

        @Override
        public void delivered(Attachment attachment, Map<Long, Long> versions) {
            deliveredLate.putAll(versions);
        }

        @Override
        public void advance(Checkpoint advance) {
            interrupted |= Thread.currentThread().isInterrupted();
            if (failures > 0) {
                failures--;
                throw new StoreUnavailableException("down", null);
            }
            if (fenced) {
                throw new FencedException(advance.lease());
            }
            if (!stored.equals(advance.from())) {
                throw new StaleStateException("the ledger stands at " + stored);
            }
            stored = advance.to();
            gates.putAll(advance.gates());
            if (!advance.parking().isEmpty()) {
                parking.add(advance.parking());
                advance.parking().blocked().forEach(one -> parked.add(one.entityNo()));
            }
        }

        @Override
        public boolean advance(String child, Cursors.Delivery<Object> delivery) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Gate gate(Attachment attachment, EntityRef entity) {
            throw new UnsupportedOperationException();
        }
    }

    /** Nobody asks for anything. */
    private static final class NothingAsked implements Parked {
        @Override
        public long count(Layout.Attachment attachment, int partition, long from, long to) {
            return 0;
        }

        @Override
        public List<Request> requests(Attachment attachment, int partition, int limit) {
            return List.of();
        }

        @Override
        public List<LogRecord> events(Attachment attachment, long entityNo, int limit, long bytes) {
            return List.of();
        }

        @Override
        public long request(Attachment attachment, Optional<EntityRef> entity, Action wish) {
            return 0;
        }

        @Override
        public List<ParkedEntity> list(Attachment attachment, int limit) {
            return List.of();
        }
    }

    @Override
    public Platform platform() {
        return platform;
    }

    @Override
    public Log log() {
        return log;
    }

    @Override
    public Tenants tenants() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Cursors<Object> cursors() {
        return cursors;
    }

    @Override
    public Parked parked() {
        return new NothingAsked();
    }

    @Override
    public Layout open(Declaration declaration) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Appends<Object> appends() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Outbox outbox() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Attachments attachments() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Retention retention() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Lag lag() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Queues queues() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Claims claims() {
        throw new UnsupportedOperationException();
    }

    @Override
    public History history() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Leases leases() {
        throw new UnsupportedOperationException();
    }

    @Override
    public Notifications notifications() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void take() {}

    @Override
    public void checkMayRun() {}

    @Override
    public void close() {}
}
