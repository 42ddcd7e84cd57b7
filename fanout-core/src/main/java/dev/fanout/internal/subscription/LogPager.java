// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.UnreadableException;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads and upcasts the records between two positions, one page at a time. Not thread-safe. */
final class LogPager {

    private static final SanitizingLogger LOG = SanitizingLogger.of(LogPager.class);

    private final Storage<?> store;
    private final EngineConfig<?> config;
    private final String stream;

    /** Rotates the first partition, so that large events in one partition do not starve the others. */
    private int rotation;

    /** Events in delivery order, or the reason why the next ones cannot be read. */
    record Page(List<BufferedEvent> events, @Nullable Gap gap) {}

    LogPager(Storage<?> store, EngineConfig<?> config, String stream) {
        this.store = store;
        this.config = config;
        this.stream = stream;
    }

    /** Reads the next page, and moves {@code from} past it. The page is empty once {@code from} has reached the end. */
    Page next(StreamPosition from, StreamPosition to, Snapshot snapshot) {
        int[] behind = behind(from, to, snapshot);
        while (behind.length == 0 && from.set().index() < to.set().index()) {
            from.enter(snapshot.set(from.set().index() + 1));
            behind = behind(from, to, snapshot);
        }
        Settings settings = config.settings();
        int records = EventBuffer.pageRecords(settings);
        long bytes = 0;
        List<BufferedEvent> events = new ArrayList<>();
        int first = behind.length == 0 ? 0 : Math.floorMod(rotation++, behind.length);
        for (int i = 0; i < behind.length && events.size() < records && bytes < settings.slabBytes(); i++) {
            int partition = behind[(first + i) % behind.length];
            int remaining = behind.length - i;
            int limit = (int) Math.min(
                    to.next(partition, snapshot) - from.next(partition),
                    Math.max(1, (records - events.size()) / remaining));
            Page part = read(from, partition, limit, (settings.slabBytes() - bytes) / remaining, snapshot);
            if (part.gap() != null) {
                return part;
            }
            events.addAll(part.events());
            bytes += part.events().stream().mapToLong(BufferedEvent::size).sum();
        }
        // The sort is stable, and publication times never decrease within a partition.
        events.sort(Comparator.comparingLong(BufferedEvent::publishedAt));
        events.forEach(from::pass);
        return new Page(events, null);
    }

    private static int[] behind(StreamPosition from, StreamPosition to, Snapshot snapshot) {
        return IntStream.range(from.set().first(), from.set().end())
                .filter(partition -> from.next(partition) < to.next(partition, snapshot))
                .toArray();
    }

    /** Also reads the previous record, in the same snapshot, to check that it is the one that was passed. */
    private Page read(StreamPosition from, int partition, int limit, long bytes, Snapshot snapshot) {
        StreamPartition at = new StreamPartition(snapshot.stream(), partition);
        long next = from.next(partition);
        List<LogRecord> records = next == 0 ? query(at, 0, limit, bytes) : query(at, next - 1, limit + 1, bytes);
        long previousAt = 0;
        if (records != null && !records.isEmpty() && records.getFirst().position() < next) {
            previousAt = StreamPosition.micros(records.getFirst().committedAt());
            if (previousAt > from.bound(partition)) {
                return new Page(List.of(), Gap.RESTORE);
            }
            records = records.size() > 1 ? records.subList(1, records.size()) : query(at, next, limit, bytes);
        }
        if (records == null) {
            records = query(at, next, 1, bytes);
        }
        if (records == null) {
            return new Page(List.of(unreadable(from.set(), partition, next, snapshot)), null);
        }
        List<BufferedEvent> events = new ArrayList<>();
        for (LogRecord record : records.subList(0, Math.min(limit, records.size()))) {
            if (record.position() != next + events.size()) {
                return new Page(List.of(), Gap.RETENTION);
            }
            BufferedEvent event = buffered(from.set(), partition, record, previousAt, snapshot);
            events.add(event);
            previousAt = event.publishedAt();
        }
        return new Page(events, events.isEmpty() ? Gap.RESTORE : null);
    }

    /** Returns null if the result is too large to read. */
    private @Nullable List<LogRecord> query(StreamPartition at, long from, int limit, long bytes) {
        try {
            return new WithdrawnEvents(store)
                    .ofStream(
                            at.stream(),
                            store.log()
                                    .read(at, from, limit, bytes, Duration.ZERO)
                                    .records());
        } catch (UnreadableException tooLarge) {
            return null;
        }
    }

    private BufferedEvent unreadable(PartitionSet set, int partition, long position, Snapshot snapshot) {
        config.warnings()
                .warn(
                        LOG,
                        "unreadable records for subscribers",
                        "stream={} partition={} position={} is too large to read; subscribers get a gap",
                        stream,
                        partition,
                        position);
        long bound = StreamPosition.micros(snapshot.heads().get(partition).publishedAt());
        return new BufferedEvent(
                set, partition, position, bound, 0, store.platform().nanoTime(), 0, 0, null, null);
    }

    private BufferedEvent buffered(
            PartitionSet set, int partition, LogRecord record, long previousAt, Snapshot snapshot) {
        Event stored = record.event().in(snapshot.incarnation());
        return new BufferedEvent(
                set,
                partition,
                record.position(),
                StreamPosition.micros(record.committedAt()),
                previousAt,
                store.platform().nanoTime(),
                record.entityNo(),
                record.size(),
                stored,
                upcast(stored));
    }

    private @Nullable Event upcast(Event stored) {
        try {
            return config.upcasters().upcast(stored);
        } catch (Throwable failure) {
            config.warnings()
                    .warn(
                            LOG,
                            "failed upcasts for subscribers",
                            "stream={} entity={} version={} cannot be upcast; its subscribers get a gap",
                            stream,
                            stored.entity(),
                            stored.version(),
                            failure);
            return null;
        }
    }
}
