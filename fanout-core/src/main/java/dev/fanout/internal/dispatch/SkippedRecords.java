// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which records the reader has passed without admitting them to the {@link Window}: a range of positions for
 * each entity or tenant. A record is <em>covered</em> if the range of its entity or its tenant starts at or before it.
 *
 * <p>Invariant: each record that the reader has passed is in the window, settled or covered. A covered record MUST NOT be
 * admitted: an earlier event of its entity may be missing, and the gate would then drop that one. Not thread-safe.
 */
public final class SkippedRecords {

    /**
     * The first and last position that may hold a skipped record.
     *
     * @param entityNo the entity; null for all of the tenant's entities
     */
    public record Range(@Nullable Long entityNo, String tenant, long first, long last) {
        private Object key() {
            return entityNo == null ? tenant : entityNo;
        }
    }

    private final Map<Object, Range> ranges = new HashMap<>();
    private final NavigableSet<Range> byFirst = new TreeSet<>(Comparator.comparingLong(Range::first)
            .thenComparing(Range::entityNo, Comparator.nullsFirst(Comparator.naturalOrder()))
            .thenComparing(Range::tenant));

    public void skipEntity(LogRecord record) {
        add(new Range(record.entityNo(), tenantOf(record), record.position(), record.position()));
    }

    public void skipTenant(LogRecord record) {
        add(new Range(null, tenantOf(record), record.position(), record.position()));
    }

    /** Returns whether a record is covered, and if so counts it as skipped. */
    public boolean skipIfCovered(LogRecord record) {
        if (ranges.isEmpty()) {
            return false;
        }
        boolean byEntity = extend(ranges.get(record.entityNo()), record.position());
        boolean byTenant = extend(ranges.get(tenantOf(record)), record.position());
        return byEntity || byTenant;
    }

    private boolean extend(@Nullable Range range, long position) {
        boolean covers = range != null && range.first <= position;
        if (covers && range != null && range.last < position) {
            add(new Range(range.entityNo, range.tenant, position, position));
        }
        return covers;
    }

    private void add(Range range) {
        byFirst.add(ranges.merge(range.key(), range, (old, same) -> {
            byFirst.remove(old);
            return new Range(
                    old.entityNo, old.tenant, Math.min(old.first, range.first), Math.max(old.last, range.last));
        }));
    }

    /** Returns an entity's range, or null if it has none or its tenant's range must be read first. */
    public @Nullable Range of(long entityNo) {
        Range range = ranges.get(entityNo);
        return range == null || waitsForTenant(range) ? null : range;
    }

    private boolean waitsForTenant(Range range) {
        Range tenant = ranges.get(range.tenant);
        return range.entityNo != null && tenant != null && tenant.first <= range.first;
    }

    /** Returns the first wanted range that starts before {@code end}, and the wanted ones within a page of it. */
    public List<Range> firstPage(Predicate<Range> wanted, long end, int pageSize) {
        List<Range> page = new ArrayList<>();
        for (Range range : byFirst) {
            if (range.first >= end || (!page.isEmpty() && range.first - page.getFirst().first >= pageSize)) {
                break;
            }
            if (!waitsForTenant(range) && wanted.test(range)) {
                page.add(range);
            }
        }
        return page;
    }

    /** Returns where the first wanted range of each tenant starts. */
    public Map<String, Long> firstByTenant(Predicate<Range> wanted) {
        Map<String, Long> first = new HashMap<>();
        byFirst.forEach(range -> first.computeIfAbsent(range.tenant, any -> wanted.test(range) ? range.first : null));
        return first;
    }

    /** Returns the last wanted range that starts before {@code end}, or null. */
    public @Nullable Range last(Predicate<Range> wanted, long end) {
        return byFirst.descendingSet().stream()
                .filter(range -> range.first < end && !waitsForTenant(range) && wanted.test(range))
                .findFirst()
                .orElse(null);
    }

    /** Removes a range, so that its records can be admitted. The caller MUST {@linkplain #restore restore} the rest. */
    public void remove(Range range) {
        ranges.remove(range.key());
        byFirst.remove(range);
    }

    /** Adds the part of a removed range from a position on. */
    public void restore(Range range, long from) {
        if (range.last >= from) {
            add(new Range(range.entityNo, range.tenant, Math.max(range.first, from), range.last));
        }
    }

    public int size() {
        return ranges.size();
    }

    public void clear() {
        ranges.clear();
        byFirst.clear();
    }

    public static String tenantOf(LogRecord record) {
        return record.event().entity().tenant();
    }
}
