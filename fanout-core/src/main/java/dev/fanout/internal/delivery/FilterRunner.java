// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Cursors.Aside;
import dev.fanout.spi.LogRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Shows records to a child's filter. A filter that fails has failed for that event, whatever it threw. A function is user
 * code: it has as long as a call of a projection ({@link CallWatchdog#test}).
 */
public final class FilterRunner {

    private final ChildFilter childFilter;
    private final Supplier<ChildFilter> way;
    private final ProjectionInvoker projectionInvoker;
    private final boolean ofHistory;

    /**
     * Makes the sieve of a child's partition.
     *
     * @param childFilter the filter
     * @param way all filters on the way to the child, for what a rebuild has set aside: it has not come by the parents
     * @param projectionInvoker watches over the function
     * @param ofHistory whether the records are a rebuild's
     */
    public FilterRunner(
            ChildFilter childFilter,
            Supplier<ChildFilter> way,
            ProjectionInvoker projectionInvoker,
            boolean ofHistory) {
        this.childFilter = childFilter;
        this.way = way;
        this.projectionInvoker = projectionInvoker;
        this.ofHistory = ofHistory;
    }

    /**
     * A record that the filter failed for.
     *
     * @param index which of those shown
     * @param record the record
     * @param refusal what it failed with
     */
    public record Failed(int index, LogRecord record, Outcome refusal) {}

    /**
     * What became of some records.
     *
     * @param examined the first so many of them. One at which the filter hung is the last: the next may hang as long, and a
     *     close or a lost lease must not wait for all of them
     * @param failures those that the filter failed for, at most one of an entity
     */
    public record Sifted(List<LogRecord> examined, List<Failed> failures) {}

    /**
     * Whether what queues up behind a parked event is left to be shown when it is requeued. Not so in a history, which
     * has events that would never have reached the child.
     */
    public boolean defersParked() {
        return !childFilter.isAll() && !ofHistory;
    }

    /**
     * Shows records.
     *
     * @param records dense records
     * @param settled what is settled and not shown, by position; what is kept out is added
     * @param still entities whose records are not shown
     * @return how far it came
     */
    public Sifted sift(List<LogRecord> records, Map<Long, Disposition> settled, Set<Long> still) {
        if (childFilter.isAll() && records.stream().noneMatch(FilterRunner::isLeftByRebuild)) {
            return new Sifted(records, List.of());
        }
        Set<Long> leftAlone = new HashSet<>(still);
        List<Failed> failures = new ArrayList<>();
        try (CallWatchdog callWatchdog = projectionInvoker.callWatchdog()) {
            for (int i = 0; i < records.size(); i++) {
                LogRecord record = records.get(i);
                if (settled.containsKey(record.position()) || leftAlone.contains(record.entityNo())) {
                    continue;
                }
                try {
                    ChildFilter filter = isLeftByRebuild(record) ? way.get() : childFilter;
                    if (!filter.test(record.event(), callWatchdog)) {
                        settled.put(record.position(), Disposition.FILTERED);
                    }
                } catch (Throwable failure) {
                    leftAlone.add(record.entityNo());
                    failures.add(new Failed(i, record, Outcome.failed(failure)));
                    if (failure instanceof HandlerTimeoutException) {
                        return new Sifted(records.subList(0, i + 1), failures);
                    }
                }
            }
        }
        return new Sifted(records, failures);
    }

    private static boolean isLeftByRebuild(LogRecord record) {
        return record.position() >= Aside.OF_HISTORY;
    }
}
