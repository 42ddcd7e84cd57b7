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

    private static final int MAX_WEIGHT = 4096;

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
        private final P item;
        private final CompletableFuture<Turn> turn = new CompletableFuture<>();

        Waiting(P item) {
            this.item = item;
        }
    }

    private final Function<P, String> kind;
    private final ToIntFunction<P> weight;
    private final Predicate<List<P>> writer;
    private final Set<Waiting> waiting = new LinkedHashSet<>();
    private boolean hasLeader;

    /**
     * Creates a group commit.
     *
     * @param kind returns a key that must be unique within a group
     * @param weight returns an item's weight
     * @param writer writes items in one commit without blocking for long, and records each item's outcome; returns
     *     false if nothing was written
     */
    GroupCommit(Function<P, String> kind, ToIntFunction<P> weight, Predicate<List<P>> writer) {
        this.kind = kind;
        this.weight = weight;
        this.writer = writer;
    }

    /**
     * Submits an item and waits for the outcome.
     *
     * @return true if this or another thread has written it, false if the caller must write it alone
     */
    boolean write(P item) {
        Waiting ownEntry = new Waiting(item);
        Turn turn = isFirst(ownEntry) ? Turn.LEADS : ownEntry.turn.join();
        return (turn == Turn.LEADS ? lead() : turn) == Turn.WRITTEN;
    }

    private synchronized boolean isFirst(Waiting ownEntry) {
        waiting.add(ownEntry);
        boolean first = !hasLeader;
        hasLeader = true;
        return first;
    }

    /** Writes the next group. The leader's own item is first in the queue. */
    private Turn lead() {
        List<Waiting> group = takeGroup();
        Turn turn = Turn.ALONE;
        try {
            turn = writer.test(group.stream().map(one -> one.item).toList()) ? Turn.WRITTEN : Turn.ALONE;
        } finally {
            promoteNextLeader();
            for (Waiting other : group.subList(1, group.size())) {
                other.turn.complete(turn);
            }
        }
        return turn;
    }

    private synchronized List<Waiting> takeGroup() {
        List<Waiting> group = new ArrayList<>();
        Set<String> kinds = new HashSet<>();
        int sum = 0;
        for (Iterator<Waiting> each = waiting.iterator(); each.hasNext(); ) {
            Waiting one = each.next();
            sum += weight.applyAsInt(one.item);
            if (sum > MAX_WEIGHT && !group.isEmpty()) {
                break;
            }
            if (kinds.add(kind.apply(one.item))) {
                group.add(one);
                each.remove();
            }
        }
        return group;
    }

    private synchronized void promoteNextLeader() {
        hasLeader = !waiting.isEmpty();
        if (hasLeader) {
            waiting.iterator().next().turn.complete(Turn.LEADS);
        }
    }
}
