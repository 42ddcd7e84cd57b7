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
 * Applies a child's filter to records. Anything that the filter throws is a failure of that event. A filter function is
 * user code, so it has the same timeout as a projection call ({@link CallWatchdog#test}).
 */
public final class ChildFilterRunner {

    private final ChildFilter childFilter;
    private final Supplier<ChildFilter> pathFilter;
    private final ProjectionInvoker projectionInvoker;
    private final boolean isBackfill;

    /**
     * Creates the filter runner of a partition.
     *
     * @param pathFilter supplies all filters on the delivery path, for records that a rebuild parked and that did not pass the
     *     parents
     * @param isBackfill whether the records come from a rebuild
     */
    public ChildFilterRunner(
            ChildFilter childFilter,
            Supplier<ChildFilter> pathFilter,
            ProjectionInvoker projectionInvoker,
            boolean isBackfill) {
        this.childFilter = childFilter;
        this.pathFilter = pathFilter;
        this.projectionInvoker = projectionInvoker;
        this.isBackfill = isBackfill;
    }

    /** A record for which the filter failed, with its index in the input. */
    public record FilterFailure(int index, LogRecord record, Outcome outcome) {}

    /**
     * The result of filtering.
     *
     * @param examined the examined prefix of the input. It ends at a record on which the filter timed out: the next may
     *     take as long, and shutdown or a lost lease must not wait for them all
     * @param failures the filter's failures, at most one per entity
     */
    public record FilterResult(List<LogRecord> examined, List<FilterFailure> failures) {}

    /**
     * Returns whether events behind a parked one are filtered only on requeue. False for a history, which contains
     * events that would never have reached the child.
     */
    public boolean defersParked() {
        return !childFilter.acceptsAll() && !isBackfill;
    }

    /**
     * Filters records.
     *
     * @param records records with consecutive positions
     * @param settled the settled records to skip, by position; this method adds the rejected ones
     * @param deferred the entities whose records to skip
     */
    public FilterResult filter(List<LogRecord> records, Map<Long, Disposition> settled, Set<Long> deferred) {
        if (childFilter.acceptsAll() && records.stream().noneMatch(ChildFilterRunner::isLeftByRebuild)) {
            return new FilterResult(records, List.of());
        }
        Set<Long> skipped = new HashSet<>(deferred);
        List<FilterFailure> failures = new ArrayList<>();
        try (CallWatchdog callWatchdog = projectionInvoker.callWatchdog()) {
            for (int i = 0; i < records.size(); i++) {
                LogRecord record = records.get(i);
                if (settled.containsKey(record.position()) || skipped.contains(record.entityNo())) {
                    continue;
                }
                try {
                    ChildFilter filter = isLeftByRebuild(record) ? pathFilter.get() : childFilter;
                    if (!filter.test(record.event(), callWatchdog)) {
                        settled.put(record.position(), Disposition.FILTERED);
                    }
                } catch (Throwable failure) {
                    skipped.add(record.entityNo());
                    failures.add(new FilterFailure(i, record, Outcome.failed(failure)));
                    if (failure instanceof HandlerTimeoutException) {
                        return new FilterResult(records.subList(0, i + 1), failures);
                    }
                }
            }
        }
        return new FilterResult(records, failures);
    }

    private static boolean isLeftByRebuild(LogRecord record) {
        return record.position() >= Aside.OF_HISTORY;
    }
}
