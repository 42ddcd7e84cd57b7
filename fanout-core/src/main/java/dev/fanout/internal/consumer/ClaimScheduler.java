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
 * Whose turn it is: the lines of a queue in which something may wait, as far as this process knows. It only spares claims the lines in
 * which they would find nothing; what is not here is found by a search. Safe for use by many threads.
 *
 * <p>A line is plain until a claim of plain lines found nothing in it; then it is odd, and looked at by itself; if that finds nothing
 * either it is forgotten. One that gave something has its next turn, the last one, when the first of that is settled.
 *
 * <p>Most odd lines were only empty for a moment. So before they are looked at by themselves, which takes several statements for each,
 * they are claimed from like plain ones once more, all together.
 */
final class ClaimScheduler {

    /** How lines are looked at, in this order. */
    enum Look {
        /** Odd ones like plain ones. */
        ONCE_MORE,
        /** Odd ones each by itself. */
        ODD,
        PLAIN
    }

    /** How many odd lines are looked at in one call, each by several statements. */
    static final int ODD = 16;

    /** That takes some milliseconds if none of them has anything to give. */
    private static final int MANY = 1_000;

    private final Deque<Line> plain = new ArrayDeque<>();
    private final Deque<Line> odd = new ArrayDeque<>();
    private final Set<Long> listed = new HashSet<>();
    private final Map<Long, Integer> inHand = new HashMap<>();
    /** Where something has been seen or settled lately: who is asked out of turn. */
    private final Map<Long, Line> lately = new LinkedHashMap<>();

    private int perLine = 1;

    /** Takes the next lines that are to be looked at in some way, as many as are likely to have that many items. */
    synchronized List<Line> next(Look how, int items) {
        return how == Look.PLAIN ? take(plain, items / perLine + 1) : take(odd, ODD);
    }

    /** Takes as many as can be looked at in one call. */
    synchronized List<Line> many(Look how) {
        return take(how == Look.PLAIN ? plain : odd, MANY);
    }

    /** Returns those of some lines that are worth asking out of turn. They keep their turns. */
    synchronized List<Line> outOfTurn(Predicate<Line> wanted) {
        List<Line> others = lately.values().stream().filter(wanted).limit(MANY).toList();
        lately.clear();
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

    /** Notes what a claim found in the lines that it was given. */
    synchronized void claimed(List<Line> lines, List<Claim> claims, boolean enough, Look how) {
        Map<Long, Integer> counts = new HashMap<>();
        claims.forEach(claim -> counts.merge(claim.line(), 1, Integer::sum));
        boolean looked = !enough;
        for (int i = lines.size() - 1; i >= 0; i--) {
            Line line = lines.get(i);
            Integer count = counts.get(line.no());
            if (count != null) {
                looked = true;
                inHand.merge(line.no(), count, Integer::sum);
            } else if (!looked || how == Look.ONCE_MORE) {
                add(line, how == Look.PLAIN ? plain : odd, true);
                lately.put(line.no(), line);
            } else if (how == Look.PLAIN) {
                add(line, odd, false);
            }
        }
        if (how == Look.PLAIN) {
            // after a claim that found nothing the next one goes through many lines at once
            perLine = counts.isEmpty() ? 1 : Math.max(1, claims.size() / counts.size());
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

    /** Forgets all lines. The next search finds those that have items. */
    synchronized void clear() {
        plain.clear();
        odd.clear();
        listed.clear();
        inHand.clear();
        lately.clear();
    }

    /** Notes lines in which something is. Where this process has items in hand, others may be free. */
    synchronized void found(List<Line> lines) {
        lines.forEach(line -> add(line, inHand.containsKey(line.no()) ? odd : plain, false));
        seen(lines);
    }

    /** The same where that happens often: lines with items in hand are left to have their turn when those are settled. */
    synchronized void filled(List<Line> lines) {
        lines.stream().filter(line -> !inHand.containsKey(line.no())).forEach(line -> add(line, plain, false));
        seen(lines);
    }

    private void seen(List<Line> lines) {
        lately.clear();
        lines.forEach(line -> lately.put(line.no(), line));
    }

    /** Notes that an item is not in hand any more; returns whether none of its line is. */
    synchronized boolean settled(Line line) {
        Integer left = inHand.computeIfPresent(line.no(), (no, count) -> count > 1 ? count - 1 : null);
        // also if others are: they may take long, or be forgotten by whoever claimed them
        add(line, plain, false);
        lately.put(line.no(), line);
        return left == null;
    }
}
