// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Lets callers share a commit: those that come while another's is under way wait, and the first of them writes what all of them
 * brought. Nobody waits for company: who finds nobody at work writes at once. Where they could not be written together, it is
 * not known who was at fault, and each is to write for itself, beside those that come next: one that is stuck holds up nobody.
 *
 * <p>Two pieces of the same kind never share one, and what shares one is bounded by weight. Safe for use by many threads.
 *
 * @param <P> a piece of work
 */
final class GroupCommit<P> {

    private static final int MOST_WEIGHT = 4096;

    /** What becomes of a piece. */
    private enum Turn {
        /** Its thread is to write next, for all that wait. */
        LEADS,
        WRITTEN,
        /** Nothing of it was written, and its thread is to write it by itself. */
        ALONE
    }

    /** A piece that waits. */
    private final class Waiting {
        private final P piece;
        private final CompletableFuture<Turn> turn = new CompletableFuture<>();

        Waiting(P piece) {
            this.piece = piece;
        }
    }

    private final Function<P, String> kind;
    private final ToIntFunction<P> weight;
    private final Predicate<List<P>> writing;
    private final Set<Waiting> waiting = new LinkedHashSet<>();
    private boolean atWork;

    /**
     * Makes them.
     *
     * @param kind what two pieces that share a commit must not have in common
     * @param weight what a piece weighs
     * @param writing writes pieces in one commit, leaves with each what became of it, and waits long for nothing; false if
     *     nothing of them was written
     */
    GroupCommit(Function<P, String> kind, ToIntFunction<P> weight, Predicate<List<P>> writing) {
        this.kind = kind;
        this.weight = weight;
        this.writing = writing;
    }

    /**
     * Returns once it is decided what becomes of the piece.
     *
     * @return false if the caller is to write it alone; otherwise it has been written, by this thread or another
     */
    boolean write(P piece) {
        Waiting mine = new Waiting(piece);
        Turn turn = isFirst(mine) ? Turn.LEADS : mine.turn.join();
        return (turn == Turn.LEADS ? lead() : turn) == Turn.WRITTEN;
    }

    private synchronized boolean isFirst(Waiting mine) {
        waiting.add(mine);
        boolean first = !atWork;
        atWork = true;
        return first;
    }

    /** The leader's own piece is the first of those that wait. */
    private Turn lead() {
        List<Waiting> group = take();
        Turn turn = Turn.ALONE;
        try {
            turn = writing.test(group.stream().map(one -> one.piece).toList()) ? Turn.WRITTEN : Turn.ALONE;
        } finally {
            handOver();
            for (Waiting other : group.subList(1, group.size())) {
                other.turn.complete(turn);
            }
        }
        return turn;
    }

    private synchronized List<Waiting> take() {
        List<Waiting> group = new ArrayList<>();
        Set<String> kinds = new HashSet<>();
        int sum = 0;
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting one = each.next();
            sum += weight.applyAsInt(one.piece);
            if (sum > MOST_WEIGHT && !group.isEmpty()) {
                break;
            }
            if (kinds.add(kind.apply(one.piece))) {
                group.add(one);
                each.remove();
            }
        }
        return group;
    }

    private synchronized void handOver() {
        atWork = !waiting.isEmpty();
        if (atWork) {
            waiting.iterator().next().turn.complete(Turn.LEADS);
        }
    }
}
