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
 * Lets concurrent callers share a commit. The first caller writes immediately. Callers that arrive meanwhile wait, and
 * the first of them writes the next group. If a group fails, the cause is unknown, so each caller writes alone,
 * concurrently with later groups. A blocked write therefore delays no other.
 *
 * <p>A group never has two items of the same kind, and its total weight is limited. Thread-safe.
 *
 * @param <P> the type of the items to write
 */
final class GroupCommit<P> {

    private static final int MOST_WEIGHT = 4096;

    /** The outcome for a waiting caller. */
    private enum Turn {
        /** The caller writes the next group. */
        LEADS,
        WRITTEN,
        /** Nothing was written, and the caller must write its item alone. */
        ALONE
    }

    /** A queued item. */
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
     * Creates a group commit.
     *
     * @param kind returns a key that must be unique within a group
     * @param weight returns an item's weight
     * @param writing writes items in one commit without blocking for long, and records each item's outcome; returns
     *     false if nothing was written
     */
    GroupCommit(Function<P, String> kind, ToIntFunction<P> weight, Predicate<List<P>> writing) {
        this.kind = kind;
        this.weight = weight;
        this.writing = writing;
    }

    /**
     * Submits an item and waits for the outcome.
     *
     * @return true if this or another thread has written it, false if the caller must write it alone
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

    /** Writes the next group. The leader's own item is first in the queue. */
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
