// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static dev.fanout.internal.cursor.Records.record;

import dev.fanout.EntityRef;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.EventRequests;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Log.Batch;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoreParts;
import dev.fanout.internal.store.StreamPartition;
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
public final class ListedStore {

    public final ListedLog log;
    final ListedCursors cursors = new ListedCursors();
    private final Platform platform;

    public ListedStore(Platform platform) {
        this.platform = platform;
        this.log = new ListedLog(platform);
    }

    /** Its clock is the platform's, counted from the epoch. */
    public static final class ListedLog {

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

        Batch read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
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
        public long gateBound(Attachment attachment) {
            return Long.MAX_VALUE;
        }

        @Override
        public List<Long> appliedVersions(Attachment attachment, List<EntityRef> entities) {
            return entities.stream()
                    .map(entity -> gate(attachment, entity).version())
                    .toList();
        }

        @Override
        public Gate gate(Attachment attachment, EntityRef entity) {
            throw new UnsupportedOperationException();
        }
    }

    /** Returns the parts that a cursor calls. Nobody asks for anything, and nothing has crashed or is erased. */
    Storage<Object> storage() {
        return StoreParts.storage(
                platform,
                cursors,
                StoreParts.part(
                        Log.class,
                        Map.of(
                                "read",
                                args -> log.read(
                                        (StreamPartition) args[0],
                                        (long) args[1],
                                        (int) args[2],
                                        (long) args[3],
                                        (Duration) args[4]),
                                "containsAll",
                                args -> log.records.containsAll((List<?>) args[1]),
                                "firstReadable",
                                args -> args[1])),
                StoreParts.part(
                        Parked.class,
                        Map.of(
                                "count",
                                args -> 0L,
                                "requests",
                                args -> List.of(),
                                "events",
                                args -> List.of(),
                                "search",
                                args -> List.of())),
                StoreParts.part(Leases.class, Map.of("crashes", args -> Leases.Crashes.NONE)),
                StoreParts.part(EventAttempts.class, Map.of("storeLimit", args -> null)),
                StoreParts.part(EventRequests.class, Map.of("requests", args -> List.of())),
                StoreParts.part(
                        Erasures.class, Map.of("erasedVersions", args -> Map.of(), "ofChild", args -> Map.of())));
    }
}
