// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.spi.Cursors.Aside;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.LogRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * What is to be done with a slab, and what has become of each of its records so far.
 *
 * <p>The gate is here: a record whose version is not above what has been applied of its entity is not delivered, and one
 * whose entity is parked queues up behind the parked ones. The cursor may stand behind the last record that is settled, with
 * none before it that is not; what is settled further on is remembered by its gate.
 */
public final class SlabPlan {

    /** A record that is to be delivered, with its place in the slab. */
    public record Due(int index, LogRecord record) {

        public Event event() {
            return record.event();
        }

        public long entityNo() {
            return record.entityNo();
        }
    }

    private final List<LogRecord> records;
    private final int slab;
    private final Map<Long, Long> planned = new HashMap<>();
    private final Map<Integer, List<Integer>> superseded = new HashMap<>();
    private final List<Due> due = new ArrayList<>();
    private Disposition[] fates = {};
    private Disposition[] written = {};

    /**
     * Plans a slab.
     *
     * @param records dense records
     * @param settled what has become of them before the cursor could pass them, by position
     * @param gates where the entities stand; those of records that did not pass the filter need not be there
     * @param held which records are not to be tried now
     * @param latestOnly whether an event that a newer one of the slab supersedes need not be delivered
     */
    public SlabPlan(
            List<LogRecord> records,
            Map<Long, Disposition> settled,
            Map<Long, Gate> gates,
            Predicate<LogRecord> held,
            boolean latestOnly) {
        this(records, records.size(), settled, gates, held, latestOnly);
    }

    /**
     * Plans a slab, and what overtakes it.
     *
     * @param records the slab's records, and behind them others from further on
     * @param slab how many of the first are the slab's: they are dense
     * @param settled what has become of them before the cursor could pass them, by position
     * @param gates where the entities stand; those of records that did not pass the filter need not be there
     * @param held which records are not to be tried now
     * @param latestOnly whether an event that a newer one of the slab supersedes need not be delivered
     */
    public SlabPlan(
            List<LogRecord> records,
            int slab,
            Map<Long, Disposition> settled,
            Map<Long, Gate> gates,
            Predicate<LogRecord> held,
            boolean latestOnly) {
        this.records = new ArrayList<>(records.size());
        this.slab = Math.min(slab, records.size());
        add(records, settled, gates, held);
        if (latestOnly) {
            supersede();
        }
    }

    /**
     * Plans more that overtakes the slab. None of it is superseded, nor supersedes what is planned already.
     *
     * @param more records from behind all others
     * @param settled what has become of them already, by position
     * @param gates where their entities stand; those of records that did not pass the filter need not be there
     * @param held which records are not to be tried now
     */
    public void add(
            List<LogRecord> more, Map<Long, Disposition> settled, Map<Long, Gate> gates, Predicate<LogRecord> held) {
        int first = records.size();
        records.addAll(more);
        fates = Arrays.copyOf(fates, records.size());
        written = Arrays.copyOf(written, records.size());
        Arrays.fill(fates, first, fates.length, Disposition.PENDING);
        Arrays.fill(written, first, fates.length, Disposition.PENDING);
        for (int i = first; i < fates.length; i++) {
            LogRecord record = records.get(i);
            long entity = record.entityNo();
            Disposition known = settled.get(record.position());
            Gate gate = gates.getOrDefault(entity, Gate.OPEN);
            long version = record.event().version();
            if (known != null) {
                fates[i] = known;
                written[i] = known;
            } else if (version <= planned.getOrDefault(entity, gate.version())) {
                fates[i] = Disposition.GATED;
            } else if (gate.parked()) {
                fates[i] = Disposition.PARKED;
            } else if (!held.test(record)) {
                planned.put(entity, version);
                due.add(new Due(i, record));
            }
        }
    }

    /** An event is as good as delivered once a newer one of its entity is. */
    private void supersede() {
        Map<Long, Integer> newer = new HashMap<>();
        for (int n = due.size() - 1; n >= 0; n--) {
            Due one = due.get(n);
            Integer by = newer.putIfAbsent(one.entityNo(), one.index());
            if (by != null) {
                superseded.computeIfAbsent(by, b -> new ArrayList<>()).add(one.index());
                due.remove(n);
            }
        }
    }

    /** Where the slab begins: behind the cursor, if records before it are gone. */
    public long first() {
        return records.get(0).position();
    }

    Optional<LogRecord> recordAt(long position) {
        return records.stream().filter(one -> one.position() == position).findFirst();
    }

    /** What is to be delivered, in log order. */
    public List<Due> due() {
        return due;
    }

    /** What of it is not settled, in log order. */
    public List<Due> left() {
        return due.stream().filter(one -> !isSettled(one)).toList();
    }

    /** The same by entity, in the order of their first events. */
    public static Collection<List<Due>> byEntity(Collection<Due> some) {
        Map<Long, List<Due>> entities = new LinkedHashMap<>();
        some.forEach(one ->
                entities.computeIfAbsent(one.entityNo(), e -> new ArrayList<>()).add(one));
        return entities.values();
    }

    /** Whether all of them are of the same entity. */
    public static boolean isOneEntity(List<Due> some) {
        return some.stream().allMatch(one -> one.entityNo() == some.get(0).entityNo());
    }

    /** Takes in what the projection said of events that it was handed in this order, up to the first that it refused. */
    public void settle(List<Due> handed, List<Outcome> outcomes) {
        for (int n = 0; n < Math.min(handed.size(), outcomes.size()); n++) {
            Outcome outcome = outcomes.get(n);
            if (!outcome.acknowledged()) {
                return;
            }
            settle(handed.get(n).index(), outcome instanceof Outcome.Skip ? Disposition.SKIPPED : Disposition.APPLIED);
        }
    }

    private void settle(int index, Disposition disposition) {
        fates[index] = disposition;
        superseded.getOrDefault(index, List.of()).forEach(older -> fates[older] = Disposition.GATED);
    }

    /** Takes it back: the transaction that did it was rolled back. */
    void unsettle(List<Due> handed) {
        for (Due one : handed) {
            fates[one.index()] = Disposition.PENDING;
            superseded.getOrDefault(one.index(), List.of()).forEach(older -> fates[older] = Disposition.PENDING);
        }
    }

    /** Sets aside all that is not settled of an entity. */
    public void park(long entity) {
        for (int i = 0; i < fates.length; i++) {
            if (fates[i] == Disposition.PENDING && records.get(i).entityNo() == entity) {
                fates[i] = Disposition.PARKED;
            }
        }
    }

    public boolean isSettled(Due one) {
        return fates[one.index()] != Disposition.PENDING;
    }

    /** What has become of the nth record. */
    public Disposition disposition(int n) {
        return fates[n];
    }

    /** How many records from the first are settled, with none between that is not. */
    public int settledFromStart() {
        int settled = 0;
        while (settled < slab && fates[settled] != Disposition.PENDING) {
            settled++;
        }
        return settled;
    }

    /** Where the cursor may stand: behind what is settled from the start, and behind a hole before it in any case. */
    public long to() {
        int settled = settledFromStart();
        return settled == 0
                ? records.get(0).position()
                : records.get(settled - 1).position() + 1;
    }

    /** What became of the records from a position up to {@link #to()}. */
    public Counts counts(long since) {
        Counts counts = Counts.NONE;
        int settled = settledFromStart();
        for (int i = 0; i < settled; i++) {
            if (records.get(i).position() >= since) {
                counts = counts.plus(fates[i].asCounts());
            }
        }
        return counts.plus(new Counts(0, 0, 0, 0, 0, 0, to() - since - counts.sum()));
    }

    /** The highest versions acknowledged and not written yet, by entity. */
    public Map<Long, Long> gates() {
        Map<Long, Long> newer = new HashMap<>();
        for (int i = 0; i < fates.length; i++) {
            if (fates[i] != written[i] && (fates[i] == Disposition.APPLIED || fates[i] == Disposition.SKIPPED)) {
                newer.put(records.get(i).entityNo(), records.get(i).event().version());
            }
        }
        return newer;
    }

    /** The records set aside and not written yet. */
    public List<Aside> aside() {
        List<Aside> aside = new ArrayList<>();
        for (int i = 0; i < fates.length; i++) {
            if (fates[i] == Disposition.PARKED && written[i] != Disposition.PARKED) {
                aside.add(Aside.of(records.get(i)));
            }
        }
        return aside;
    }

    /** The records acknowledged and not written yet. */
    public List<LogRecord> acknowledged() {
        List<LogRecord> acknowledged = new ArrayList<>();
        for (int i = 0; i < fates.length; i++) {
            if (fates[i] != written[i] && (fates[i] == Disposition.APPLIED || fates[i] == Disposition.SKIPPED)) {
                acknowledged.add(records.get(i));
            }
        }
        return acknowledged;
    }

    /**
     * The last record that is settled and not written yet, or that the cursor passes. MUST be one of those too of which nothing
     * is written but that it was passed, filtered ones for example: a crash may have undone their publication, and other records
     * take their positions.
     */
    public Optional<LogRecord> last() {
        int passed = settledFromStart();
        for (int i = fates.length - 1; i >= 0; i--) {
            if (i < passed || fates[i] != written[i]) {
                return Optional.of(records.get(i));
            }
        }
        return Optional.empty();
    }

    /** Returns whether a step would write anything: the cursor moves, or something is settled ahead of it. */
    public boolean hasNews(long position) {
        return to() > position || !Arrays.equals(fates, written);
    }

    /** Tells that all of it is written. */
    public void wrote() {
        System.arraycopy(fates, 0, written, 0, fates.length);
    }

    /** What is settled ahead of where the cursor may stand, by position. */
    public Map<Long, Disposition> ahead() {
        long to = to();
        Map<Long, Disposition> ahead = new HashMap<>();
        for (int i = 0; i < fates.length; i++) {
            if (records.get(i).position() >= to && fates[i] != Disposition.PENDING) {
                ahead.put(records.get(i).position(), fates[i]);
            }
        }
        return ahead;
    }
}
