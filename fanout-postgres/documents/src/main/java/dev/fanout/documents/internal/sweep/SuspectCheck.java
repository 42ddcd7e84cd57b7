// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.load.Difference;
import dev.fanout.documents.internal.load.DocumentComparer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which differences of a page no recorded change explains.
 *
 * <p>The check stores the ids as suspects, and every publisher removes those that it loads. Digests alone would not show a
 * change from A to B and back. The check then loads the suspects, and waits until all earlier changes are processed. It does so
 * twice: a lookup can miss a document that a later change has moved, and two loads show whether the content is stable.
 */
final class SuspectCheck {

    /** The second round loads up to this many suspects one by one, with the plan of an ordinary change. */
    private static final int SINGLE_LOADS = 10;

    /** A difference, and the same document in both rounds, where null means that it did not differ. */
    record Suspect(
            Difference found,
            @Nullable Difference first,
            @Nullable Difference second) {}

    private final UUID key = UUID.randomUUID();
    private final List<Difference> found;
    private final Map<String, Difference> first = new HashMap<>();
    private final Map<String, Difference> second = new HashMap<>();
    private List<String> unread;
    private BacklogBarrier barrier = new BacklogBarrier();
    private int round;

    /** The transaction MUST commit before the first step, so that publishers see the suspects. */
    SuspectCheck(SweepTransaction tx, List<Difference> found) throws SQLException {
        this.found = found;
        this.unread = found.stream().map(Difference::id).toList();
        tx.run("store-suspects", unread, key, tx.name());
    }

    boolean isFinished() {
        return round == 2;
    }

    /** Returns false if the check waits for earlier changes. */
    boolean step(SweepTransaction tx) throws Exception {
        load(tx.comparer());
        if (!unread.isEmpty()) {
            return true;
        }
        if (!barrier.isPassed(tx)) {
            return false;
        }
        barrier = new BacklogBarrier();
        unread = remaining(tx).stream().map(suspect -> suspect.found().id()).toList();
        round = unread.isEmpty() ? 2 : round + 1;
        return true;
    }

    /** Returns the suspects that no publisher has loaded, and whose stored digest is still the same. */
    List<Suspect> remaining(SweepTransaction tx) throws SQLException {
        Map<String, Optional<String>> stored = new HashMap<>();
        tx.query(
                        "read-suspects",
                        row -> Map.entry(row.getString(1), Optional.ofNullable(row.getString(2))),
                        key,
                        tx.name())
                .forEach(row -> stored.put(row.getKey(), row.getValue()));
        return found.stream()
                .filter(each -> Optional.ofNullable(each.stored()).equals(stored.get(each.id())))
                .map(each -> new Suspect(each, first.get(each.id()), second.get(each.id())))
                .toList();
    }

    private void load(DocumentComparer comparer) throws Exception {
        if (round == 0 || unread.size() > SINGLE_LOADS) {
            unread = comparer.compare(unread, round == 0 ? first : second);
        } else if (!unread.isEmpty()
                && comparer.compare(unread.subList(0, 1), second).isEmpty()) {
            unread = unread.subList(1, unread.size());
        }
    }
}
