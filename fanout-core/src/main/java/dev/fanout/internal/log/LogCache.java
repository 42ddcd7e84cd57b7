// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Settings;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Supplier;

/**
 * The records that this node has in memory, for all its cursors: what its relay has just published and what one of the
 * cursors has read from the log. A cursor at the tail costs no query, and many at one place cost one.
 *
 * <p>All of it together is bounded in bytes (its part of the {@link MemoryBudget}); what was used least recently is dropped first. A
 * cursor that does not find its position here reads the log; nothing depends on a record being here.
 *
 * <p>Of each partition it also knows the end, as of the last time that it heard of growth. MUST take the count of growths
 * before the log is read and keep it with the end that was found: whoever hears of more meanwhile reads again.
 *
 * <p>Safe for use by many threads.
 */
public final class LogCache {

    /** A cursor of this node that may want records from memory. */
    public interface Reader {

        /**
         * Returns what it reads.
         *
         * @return the partition
         */
        StreamPartition partition();

        /**
         * Returns how far it is.
         *
         * @return the next position it will examine
         */
        long position();

        /** Is told that its partition has grown, or may have. */
        void grown();
    }

    private record Place(StreamPartition partition, long position) {}

    private record Slab(List<LogRecord> records, long bytes) {

        long first() {
            return records.get(0).position();
        }

        long end() {
            return records.get(records.size() - 1).position() + 1;
        }
    }

    private static final class Partition {
        private final TreeMap<Long, Slab> slabs = new TreeMap<>();
        private long growths;
        private long tail = -1;
        private long tailAsOf = -1;
        /** Whether somebody has read up to the end since something was published, wherever its cursor stands. */
        private boolean awaited;
    }

    private final int slabRecords;
    private final long maxBytes;
    private final Map<StreamPartition, Partition> partitions = new HashMap<>();
    private final LinkedHashMap<Place, Slab> byUse = new LinkedHashMap<>(64, 0.75f, true);
    private final ReadCoalescer reading = new ReadCoalescer();
    private final Set<Reader> readers = new CopyOnWriteArraySet<>();
    private long bytes;
    private long clearings;

    /**
     * Makes an empty memory.
     *
     * @param settings its size
     */
    public LogCache(Settings settings) {
        this.slabRecords = settings.slabRecords();
        this.maxBytes = MemoryBudget.shared(settings);
    }

    /**
     * Adds a reader.
     *
     * @param reader who reads
     */
    public void add(Reader reader) {
        readers.add(reader);
    }

    /**
     * Removes a reader.
     *
     * @param reader who no longer reads
     */
    public void remove(Reader reader) {
        readers.remove(reader);
    }

    /**
     * Returns whether it is worth while to hand in what is published: somebody has read up to there, or is close enough to reach it
     * before it is dropped.
     *
     * @param tails where each partition ends, as far as known
     * @return whether anybody would read it
     */
    public boolean isWanted(Map<StreamPartition, Long> tails) {
        for (Reader reader : readers) {
            Long tail = tails.get(reader.partition());
            if (tail == null || tail - reader.position() < slabRecords) {
                return true;
            }
        }
        return isAwaited(tails.keySet());
    }

    private synchronized boolean isAwaited(Set<StreamPartition> some) {
        return some.stream().anyMatch(at -> partition(at).awaited);
    }

    /**
     * Takes in what this node's relay published, and tells the readers.
     *
     * @param at where
     * @param tail the position behind the last record
     * @param records the records; empty if only their number is known
     */
    public void published(StreamPartition at, long tail, List<LogRecord> records) {
        synchronized (this) {
            Partition partition = partition(at);
            partition.growths++;
            partition.tail = tail;
            partition.tailAsOf = partition.growths;
            partition.awaited = false;
            keep(at, records);
        }
        tell(at);
    }

    /**
     * Tells the readers that are behind that the log has grown, as seen from afar.
     *
     * @param at which partition
     * @param head the position behind its last record
     */
    public void grown(StreamPartition at, long head) {
        synchronized (this) {
            Partition partition = partition(at);
            if (partition.tail < head) {
                partition.growths++;
            }
        }
        for (Reader reader : readers) {
            if (reader.partition().equals(at) && reader.position() < head) {
                reader.grown();
            }
        }
    }

    /** Tells all readers that the log may have grown. */
    public void allGrown() {
        synchronized (this) {
            readers.forEach(reader -> partition(reader.partition()).growths++);
        }
        readers.forEach(Reader::grown);
    }

    /**
     * Reads records: from memory, or from the log through one reader for all that want the same at the same time.
     *
     * @param at of which partition
     * @param from the first position
     * @param limit how many at the most
     * @param log reads them from the log
     * @return the records from that position on, or from the first kept one behind it; empty at the end
     */
    public List<LogRecord> read(StreamPartition at, long from, int limit, Supplier<List<LogRecord>> log) {
        return read(at, from, limit, false, log);
    }

    /**
     * Reads records for a reader that is going to want them, and keeps them; whoever asks for them meanwhile waits for the same
     * answer. Does nothing where there is no {@link Reader}: a history that is read as a log must be read in order.
     *
     * @param at of which partition
     * @param from the first position
     * @param log reads them from the log; not asked if the first is here
     * @return some of them
     */
    List<LogRecord> readAhead(StreamPartition at, long from, Supplier<List<LogRecord>> log) {
        return readersOf(at) == 0 ? List.of() : read(at, from, 1, true, log);
    }

    private List<LogRecord> read(
            StreamPartition at, long from, int limit, boolean ahead, Supplier<List<LogRecord>> log) {
        while (true) {
            List<LogRecord> known = known(at, from, limit);
            if (!known.isEmpty() || awaits(at, from)) {
                return known;
            }
            Supplier<Log.Slab> slab = () -> new Log.Slab(log.get(), Optional.empty());
            Optional<Log.Slab> answer =
                    reading.read(at, from, limit, Duration.ZERO, growths(at), () -> readLog(at, from, ahead, slab));
            if (answer.isPresent()) {
                return answer.get().records();
            }
        }
    }

    /** Reads from the log what is due, through one reader for all of the same delay, and keeps it for all others. */
    Log.Slab readDue(StreamPartition at, long from, int limit, Duration delay, Supplier<Log.Slab> log) {
        return reading.read(at, from, limit, delay, growths(at), () -> readLog(at, from, false, log))
                .orElseGet(log);
    }

    private synchronized long growths(StreamPartition at) {
        return partition(at).growths;
    }

    private Log.Slab readLog(StreamPartition at, long from, boolean ahead, Supplier<Log.Slab> log) {
        long growths;
        long asOf;
        synchronized (this) {
            growths = partition(at).growths;
            asOf = clearings;
        }
        Log.Slab read = log.get();
        synchronized (this) {
            if (asOf != clearings) {
                // maybe that is what was to be forgotten
                return read;
            }
            Partition partition = partition(at);
            if (read.records().isEmpty()) {
                if (partition.growths == growths && read.dueIn().isEmpty()) {
                    partition.tail = from;
                    partition.tailAsOf = growths;
                }
            } else if (ahead || readersOf(at) > 1) {
                // what only one cursor reads it reads once
                keep(at, read.records());
            }
        }
        return read;
    }

    /** How many cursors read here. */
    public int cursors() {
        return readers.size();
    }

    private long readersOf(StreamPartition at) {
        return readers.stream().filter(reader -> reader.partition().equals(at)).count();
    }

    /** Whether nothing is there yet: then whoever asked wants what comes. */
    private synchronized boolean awaits(StreamPartition at, long position) {
        Partition partition = partition(at);
        boolean tail = partition.tail == position && partition.tailAsOf == partition.growths;
        partition.awaited |= tail;
        return tail;
    }

    /**
     * Returns how often all was forgotten.
     *
     * @return a number for {@link #clearOnce}
     */
    synchronized long clearings() {
        return clearings;
    }

    /**
     * Forgets all records, unless that was done since. What gives one cursor reason to doubt gives it to all of them, and if each
     * forgot what those before it have just read anew, each would read the log for itself.
     *
     * @param asOf what {@link #clearings} said when there was reason to
     */
    synchronized void clearOnce(long asOf) {
        if (asOf == clearings) {
            clear();
        }
    }

    /** Forgets all records. */
    public synchronized void clear() {
        clearings++;
        partitions.values().forEach(partition -> {
            partition.slabs.clear();
            partition.tail = -1;
        });
        byUse.clear();
        bytes = 0;
    }

    /** The records up to the first hole: only what is dense may stand in one slab. */
    public static List<LogRecord> dense(List<LogRecord> records) {
        for (int i = 1; i < records.size(); i++) {
            if (records.get(i).position() != records.get(i - 1).position() + 1) {
                return records.subList(0, i);
            }
        }
        return records;
    }

    /** What is here from a position on. Joins slabs that follow each other: what is published comes in small ones. */
    synchronized List<LogRecord> known(StreamPartition at, long from, int limit) {
        Partition partition = partition(at);
        List<LogRecord> found = new ArrayList<>();
        long next = from;
        while (found.size() < limit) {
            Map.Entry<Long, Slab> entry = partition.slabs.floorEntry(next);
            if (entry == null || entry.getValue().end() <= next) {
                return found;
            }
            Slab slab = entry.getValue();
            byUse.get(new Place(at, slab.first()));
            int begin = (int) (next - slab.first());
            int end = Math.min(slab.records().size(), begin + limit - found.size());
            found.addAll(slab.records().subList(begin, end));
            next = slab.first() + end;
        }
        return found;
    }

    /** Keeps what is not kept yet. */
    private void keep(StreamPartition at, List<LogRecord> records) {
        TreeMap<Long, Slab> slabs = partition(at).slabs;
        List<LogRecord> rest = dense(records);
        while (!rest.isEmpty()) {
            long first = rest.get(0).position();
            Map.Entry<Long, Slab> before = slabs.floorEntry(first);
            long covered =
                    before == null ? first : Math.max(first, before.getValue().end());
            Long after = slabs.ceilingKey(covered);
            int begin = (int) Math.min(rest.size(), covered - first);
            int end = after == null ? rest.size() : (int) Math.min(rest.size(), after - first);
            if (begin < end) {
                add(at, new Slab(List.copyOf(rest.subList(begin, end)), bytesOf(rest.subList(begin, end))));
            }
            rest = rest.subList(Math.max(begin, end), rest.size());
        }
        dropOldest();
    }

    private void add(StreamPartition at, Slab slab) {
        partition(at).slabs.put(slab.first(), slab);
        byUse.put(new Place(at, slab.first()), slab);
        bytes += slab.bytes();
    }

    private void dropOldest() {
        var oldest = byUse.entrySet().iterator();
        while (bytes > maxBytes && oldest.hasNext()) {
            Map.Entry<Place, Slab> entry = oldest.next();
            oldest.remove();
            partition(entry.getKey().partition()).slabs.remove(entry.getKey().position());
            bytes -= entry.getValue().bytes();
        }
    }

    private static long bytesOf(List<LogRecord> records) {
        long sum = 0;
        for (LogRecord record : records) {
            sum += MemoryBudget.weight(record);
        }
        return sum;
    }

    private Partition partition(StreamPartition at) {
        return partitions.computeIfAbsent(at, p -> new Partition());
    }

    private void tell(StreamPartition at) {
        for (Reader reader : readers) {
            if (reader.partition().equals(at)) {
                reader.grown();
            }
        }
    }
}
