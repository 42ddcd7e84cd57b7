// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds the event that a requeue delivers to a latest-only child: the entity's newest parked event that the filter does
 * not reject. The search runs backwards, one page per step, so neither an upcaster nor the filter sees an older event.
 * It covers the events that were parked when it read its first page.
 */
final class NewestParkedEventSearch {

    private final Request request;
    private final PageAdmission admission;

    private long before = Long.MAX_VALUE;
    private long upTo;

    /** The event that was found, until its page is released. After a restart it counts as skipped. */
    private @Nullable Slot delivered;

    NewestParkedEventSearch(Request request, PageAdmission admission) {
        this.request = request;
        this.admission = admission;
    }

    /** Returns whether this search belongs to a request, and covers an event. */
    boolean covers(Request other, LogRecord record) {
        return request.equals(other) && record.event().version() <= upTo;
    }

    /**
     * Continues the search. Once it has ended, returns the newest event, which settles the first page.
     *
     * @param older reads a page of the events below a version, newest first
     */
    List<Slot> next(List<LogRecord> firstPage, long gate, LongFunction<List<LogRecord>> older) {
        long lowest = Math.max(gate + 1, firstPage.getFirst().event().version());
        Slot newest = before <= lowest ? null : examine(older.apply(before), gate);
        if (newest == null && before > lowest) {
            return new ArrayList<>();
        }
        // The newest event supersedes the unsettled ones, which are neither upcast nor filtered.
        long found = newest == null ? 0 : newest.version();
        var discarded = admission.discarded().among(firstPage, _ -> true);
        List<Slot> page = new ArrayList<>();
        for (LogRecord one : firstPage) {
            long version = one.event().version();
            if (version <= upTo && version != found) {
                page.add(Slot.parked(one, discarded.getOrDefault(one.position(), disposition(version, gate)), null));
            }
        }
        if (newest == null) {
            return page;
        }
        page.forEach(newest::settles);
        if (found > firstPage.getLast().event().version()) {
            newest.keepParked();
        }
        return new ArrayList<>(List.of(newest));
    }

    /** Examines a page down to the applied version, and returns the event to deliver if the page has it. */
    private @Nullable Slot examine(List<LogRecord> page, long gate) {
        if (page.isEmpty()) {
            before = 0;
        }
        for (LogRecord record : page) {
            long version = record.event().version();
            upTo = Math.max(upTo, version);
            before = version + 1;
            if (version <= gate) {
                return null;
            }
            List<Slot> passed = admission.filterParked(List.of(record));
            if (passed.isEmpty()) {
                return null;
            }
            if (passed.getFirst().disposition() == Disposition.PENDING) {
                delivered = passed.getFirst();
                return delivered;
            }
            before = version;
        }
        return null;
    }

    /** Returns the disposition of a covered event other than the one that is about to be delivered. */
    private Disposition disposition(long version, long gate) {
        Slot slot = delivered;
        if (slot != null && version == slot.version() && slot.disposition() != Disposition.PENDING) {
            return slot.disposition();
        }
        return version > gate && version >= before ? Disposition.FILTERED : Disposition.SKIPPED;
    }
}
