// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The checkpoints of consecutive batches of an external projection, merged into one that is not yet written. Only the
 * last of them may park records, or settle records ahead of the cursor.
 */
public final class PendingCheckpoint {

    private final Cursor from;
    private final Map<Long, Long> gates = new HashMap<>();
    private final Map<Long, Long> passed = new HashMap<>();
    private final List<LogRecord> acknowledged = new ArrayList<>();

    /** The last record of each batch, in log order. */
    private final List<LogRecord> batchEnds = new ArrayList<>();

    private Advance latest;
    private long bytes;

    /** Creates an empty checkpoint that starts where {@code first} does. The caller then adds {@code first}. */
    public PendingCheckpoint(Advance first) {
        this.from = first.from();
        this.latest = first;
    }

    /** Adds the checkpoint of the next batch, and the records that it acknowledges. */
    public void add(Advance step, List<LogRecord> records) {
        step.passed().forEach((entity, version) -> {
            // The store has no row for a version that is only pending.
            if (!gates.containsKey(entity)) {
                passed.put(entity, version);
            }
        });
        gates.putAll(step.gates());
        acknowledged.addAll(records);
        records.forEach(record -> bytes += record.size());
        step.last().ifPresent(record -> {
            batchEnds.add(record);
            bytes += record.size();
        });
        latest = step;
    }

    /** Returns the cursor that the store will hold after the write. */
    Cursor to() {
        return new Cursor(from.step() + 1, latest.to().position(), latest.to().counts());
    }

    /** Returns the highest acknowledged version of each entity. */
    Map<Long, Long> gates() {
        return gates;
    }

    public List<LogRecord> acknowledged() {
        return acknowledged;
    }

    /** Returns whether this checkpoint covers as many records, or retains as many bytes, as a batch may have. */
    public boolean isFull(BatchSizer batchSizer) {
        return latest.to().position() - from.position() >= batchSizer.records() || bytes >= batchSizer.bytes();
    }

    /** Builds the merged checkpoint. May query the log if it covers several batches. */
    public Advance build(CursorStoreAccess<?> store, LogCache cache, StreamPartition partition) {
        return new Advance(
                latest.lease(),
                latest.attachment(),
                latest.partition(),
                from,
                to(),
                gates,
                passed,
                latest.parking(),
                List.of(),
                recordToVerify(store, cache, partition));
    }

    /**
     * Selects the record that the store verifies: the last one, unless the log no longer holds the end of an earlier
     * batch. MUST check every batch: if a server crash undid a publication between two batches, the last record is
     * valid, but undelivered events may hold the positions of the earlier batch.
     */
    private Optional<LogRecord> recordToVerify(CursorStoreAccess<?> store, LogCache cache, StreamPartition partition) {
        if (batchEnds.size() < 2) {
            return batchEnds.stream().findFirst();
        }
        int last = batchEnds.size() - 1;
        if (cache.isOneRun(partition, batchEnds)
                || store.logProbes()
                        .filter(probes -> probes.containsAll(partition, batchEnds.subList(0, last)))
                        .isPresent()) {
            return Optional.of(batchEnds.get(last));
        }
        long first = batchEnds.get(0).position();
        int count = (int) (batchEnds.get(last - 1).position() - first + 1);
        NavigableMap<Long, LogRecord> stored = new TreeMap<>();
        store.log()
                .read(partition, first, count, Integer.MAX_VALUE, Duration.ZERO)
                .records()
                .forEach(record -> stored.put(record.position(), record));
        for (int i = last - 1; i >= 0 && !stored.isEmpty(); i--) {
            LogRecord end = batchEnds.get(i);
            LogRecord now = stored.get(end.position());
            // A record that is missing before a stored one was removed by retention.
            if (now == null ? end.position() > stored.lastKey() : !LogCache.isSame(end, now)) {
                return Optional.of(end);
            }
        }
        return Optional.of(batchEnds.get(last));
    }
}
