// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Line;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Chooses, round-robin, the instance queues to claim from next. It is only a hint that spares claims the empty ones; a
 * scan finds any that are missing here. Thread-safe.
 * <p>An instance is claimed from in bulk until a bulk claim finds nothing in it. It is then claimed from singly, and
 * dropped if that finds nothing either. An instance that yielded items returns to the end of the list when the first of
 * them is settled.
 * <p>Most instances were only empty for a moment, and a single claim costs several statements each. They therefore get
 * one more bulk claim first.
 */
final class RoundRobinInstanceSelector {

    /** The claim modes, in the order in which they are tried. */
    enum ClaimMode {
        /** One more bulk claim for instances that are due for a single claim. */
        BULK_RETRY,
        /** A separate claim for each instance. */
        SINGLE,
        BULK
    }

    /** How many instances one call claims from singly, with several statements each. */
    static final int SINGLE = 16;

    /** The most instances per call. Takes a few milliseconds if all are empty. */
    private static final int MAX_PER_CALL = 1_000;

    private final Deque<Line> bulk = new ArrayDeque<>();
    private final Deque<Line> single = new ArrayDeque<>();
    private final Set<Long> listed = new HashSet<>();
    private final Map<Long, Integer> inFlight = new HashMap<>();
    /** The instances recently scanned or settled, which are the candidates for out-of-turn claims. */
    private final Map<Long, Line> recent = new LinkedHashMap<>();

    private int itemsPerInstance = 1;

    /** Removes and returns the next instances for a mode, as many as are likely to yield that many items. */
    synchronized List<Line> next(ClaimMode mode, int items) {
        return mode == ClaimMode.BULK ? take(bulk, items / itemsPerInstance + 1) : take(single, SINGLE);
    }

    /** Removes and returns as many instances as one call can check. */
    synchronized List<Line> nextPage(ClaimMode mode) {
        return take(mode == ClaimMode.BULK ? bulk : single, MAX_PER_CALL);
    }

    /** Returns the matching candidates for an out-of-turn claim. They keep their regular turns. */
    synchronized List<Line> outOfTurn(Predicate<Line> wanted) {
        List<Line> others =
                recent.values().stream().filter(wanted).limit(MAX_PER_CALL).toList();
        recent.clear();
        return others;
    }

    private List<Line> take(Deque<Line> from, int most) {
        List<Line> lines = new ArrayList<>();
        while (lines.size() < most && !from.isEmpty()) {
            Line line = from.removeFirst();
            listed.remove(line.no());
            lines.add(line);
        }
        return lines;
    }

    /** Records the result of a claim on the given instances. */
    synchronized void claimed(List<Line> lines, List<Claim> claims, boolean enough, ClaimMode mode) {
        Map<Long, Integer> counts = new HashMap<>();
        claims.forEach(claim -> counts.merge(claim.line(), 1, Integer::sum));
        boolean visited = !enough;
        for (int i = lines.size() - 1; i >= 0; i--) {
            Line line = lines.get(i);
            Integer count = counts.get(line.no());
            if (count != null) {
                visited = true;
                inFlight.merge(line.no(), count, Integer::sum);
            } else if (!visited || mode == ClaimMode.BULK_RETRY) {
                add(line, mode == ClaimMode.BULK ? bulk : single, true);
                recent.put(line.no(), line);
            } else if (mode == ClaimMode.BULK) {
                add(line, single, false);
            }
        }
        if (mode == ClaimMode.BULK) {
            // After an empty claim, the next one covers many instances at once.
            itemsPerInstance = counts.isEmpty() ? 1 : Math.max(1, claims.size() / counts.size());
        }
    }

    private void add(Line line, Deque<Line> to, boolean first) {
        if (!listed.add(line.no())) {
            return;
        }
        if (first) {
            to.addFirst(line);
        } else {
            to.addLast(line);
        }
    }

    /** Drops all instances. The next scan finds those that have items. */
    synchronized void clear() {
        bulk.clear();
        single.clear();
        listed.clear();
        inFlight.clear();
        recent.clear();
    }

    /**
     * Adds instances that have items. One with items in flight here is claimed from singly, since others may be
     * available.
     */
    synchronized void found(List<Line> lines) {
        lines.forEach(line -> add(line, inFlight.containsKey(line.no()) ? single : bulk, false));
        seen(lines);
    }

    /**
     * Like {@link #found}, for frequent scans: an instance with items in flight waits until one of them is settled.
     */
    synchronized void enqueued(List<Line> lines) {
        lines.stream().filter(line -> !inFlight.containsKey(line.no())).forEach(line -> add(line, bulk, false));
        seen(lines);
    }

    /** Adds an instance that its rate limit has held back. */
    synchronized void permitted(Line line) {
        add(line, bulk, false);
        recent.put(line.no(), line);
    }

    private void seen(List<Line> lines) {
        recent.clear();
        lines.forEach(line -> recent.put(line.no(), line));
    }

    /** Records that an item is settled. Returns whether its instance has no more items in flight. */
    synchronized boolean settled(Line line) {
        Integer left = inFlight.computeIfPresent(line.no(), (no, count) -> count > 1 ? count - 1 : null);
        // Even if other items are in flight: they may take long, or their caller may never settle them.
        add(line, bulk, false);
        recent.put(line.no(), line);
        return left == null;
    }
}
