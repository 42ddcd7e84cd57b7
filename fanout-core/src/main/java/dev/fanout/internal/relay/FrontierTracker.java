// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Frontier.Range;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Outbox.Publication;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks the outbox ids below the high-water mark that may still appear.
 *
 * <p>Ids are allocated in order but commit in any order, so a poll may publish id 9 before id 7 is visible. The tracker
 * keeps such gaps as ranges, and every poll reads them again. The transaction that allocated 7 already had its
 * transaction id. The poll that published 9 obtained its own transaction id ({@code next}) after it saw 9, and so after
 * 7 was allocated. The gap's owner is therefore below {@code next}. Once a poll's snapshot shows that all those
 * transactions have ended ({@code running >= since}) and still shows no row, the owner has rolled back and the gap is
 * closed.
 *
 * <p>A range MUST be dropped only by a snapshot that shows it empty. A batch cut off by its limit may leave visible
 * rows in the range: of 5,000 rows of one transaction, 4,096 would be published and the rest lost. {@code
 * docs/models/relay.py} checks every interleaving; this class implements its {@code read}.
 */
final class FrontierTracker {

    /** Above this count, neighbouring ranges are merged. A wider range only costs a wider scan. */
    static final int MAX_RANGES = 1_000;

    /**
     * Marks a stored range, whose transactions are unknown. It takes its bound from the first publication after
     * loading.
     */
    private static final long UNKNOWN = -1;

    /** A range of ids that may still appear, with the lowest transaction id that cannot own any of them. */
    private record Gap(long from, long to, long since) {}

    private final int maxRanges;
    private long mark;
    private List<Gap> gaps = new ArrayList<>();

    FrontierTracker(Frontier stored) {
        this(stored, MAX_RANGES);
    }

    FrontierTracker(Frontier stored, int maxRanges) {
        this.maxRanges = maxRanges;
        mark = stored.mark();
        for (Range range : stored.missing()) {
            gaps.add(new Gap(range.from(), range.to(), UNKNOWN));
        }
    }

    Frontier frontier() {
        return new Frontier(
                mark, gaps.stream().map(gap -> new Range(gap.from, gap.to)).toList());
    }

    /**
     * Updates the frontier with one poll's rows, in ascending id order. {@code full} is true if the batch reached its
     * limit.
     */
    void update(Publication publication, boolean full) {
        List<Placed> placed = publication.placed();
        List<Gap> open = new ArrayList<>(gaps);
        if (!placed.isEmpty()) {
            long top = placed.getLast().id();
            if (top > mark) {
                open.add(new Gap(mark + 1, top, UNKNOWN));
                mark = top;
            }
            open = without(open, placed);
        }
        long visibleUpTo = full ? placed.getLast().id() : Long.MAX_VALUE;
        gaps = merged(stillOpen(open, publication, visibleUpTo));
    }

    private static List<Gap> stillOpen(List<Gap> open, Publication publication, long visibleUpTo) {
        List<Gap> remaining = new ArrayList<>(open.size());
        for (Gap gap : open) {
            long since = gap.since == UNKNOWN && !publication.placed().isEmpty() ? publication.next() : gap.since;
            boolean ended = since != UNKNOWN && since <= publication.running();
            if (!ended || gap.to > visibleUpTo) {
                remaining.add(new Gap(gap.from, gap.to, since));
            }
        }
        return remaining;
    }

    /** Cuts published ids out of ranges; both are ascending, so one pass is enough. */
    private static List<Gap> without(List<Gap> open, List<Placed> placed) {
        List<Gap> rest = new ArrayList<>(open.size());
        int next = 0;
        for (Gap gap : open) {
            long from = gap.from;
            while (next < placed.size() && placed.get(next).id() < from) {
                next++;
            }
            while (next < placed.size() && placed.get(next).id() <= gap.to) {
                long id = placed.get(next++).id();
                if (id > from) {
                    rest.add(new Gap(from, id - 1, gap.since));
                }
                from = id + 1;
            }
            if (from <= gap.to) {
                rest.add(new Gap(from, gap.to, gap.since));
            }
        }
        return rest;
    }

    private List<Gap> merged(List<Gap> gaps) {
        List<Gap> reduced = gaps;
        while (reduced.size() > maxRanges) {
            List<Gap> half = new ArrayList<>(reduced.size() / 2 + 1);
            for (int i = 0; i < reduced.size(); i += 2) {
                Gap left = reduced.get(i);
                Gap right = reduced.get(Math.min(i + 1, reduced.size() - 1));
                half.add(new Gap(left.from, right.to, Math.max(left.since, right.since)));
            }
            reduced = half;
        }
        return reduced;
    }

    /** Describes the mark, the gaps and the transaction bound of each gap. */
    @Override
    public String toString() {
        return "mark " + mark + ", may still appear " + gaps;
    }
}
