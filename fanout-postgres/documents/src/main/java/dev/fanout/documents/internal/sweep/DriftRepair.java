// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import dev.fanout.documents.internal.analysis.ClockCheck;
import dev.fanout.documents.internal.load.Difference;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Publishes the suspects that remain after a check, unless they are unstable or absent. Used for one transaction. */
final class DriftRepair {

    /** A document that has differed in so many consecutive passes may be unstable, although it was the same within each. */
    private static final int UNSTABLE_PASSES = 3;

    private final SweepTransaction tx;
    private final long pass;
    private final List<String> stale = new ArrayList<>();
    private final List<String> absent = new ArrayList<>();
    private final List<String> unstable = new ArrayList<>();

    /** The documents that differed in one load and not in another, as under two plans of an unordered aggregate. */
    private final Set<String> inconsistent = new HashSet<>();

    private final Map<String, String> remembered = new LinkedHashMap<>();

    DriftRepair(SweepTransaction tx, long pass) {
        this.tx = tx;
        this.pass = pass;
    }

    /** Returns false if a migration or a deploy has invalidated the check. */
    boolean run(SuspectCheck check) throws Exception {
        if (check.remaining(tx).isEmpty()) {
            return true;
        }
        ClockCheck clock = ClockCheck.of(tx.definition(), tx.context().sql(), tx.connection());
        boolean expected = clock.readsClock() || hasKnownGap();
        if (!tx.lock()) {
            return false;
        }
        List<SuspectCheck.Suspect> suspects = check.remaining(tx);
        Map<String, String> stored = tx.lockDocuments(
                suspects.stream().map(suspect -> suspect.found().id()).toList());
        boolean mayVary = clock.readsClock() || clock.isVolatile() || tx.definition().loader != null;
        for (SuspectCheck.Suspect suspect : suspects) {
            if (!SweepTransaction.ERASED.equals(stored.get(suspect.found().id()))) {
                classify(suspect, mayVary, clock.isVolatile());
            }
        }
        compareWithEarlierPasses(clock.isVolatile() && !(unstable.isEmpty() && inconsistent.isEmpty()));
        List<String> repaired = tx.publish(stale, false);
        String drifted = first(repaired.isEmpty() ? absent : repaired);
        tx.run("record-results", repaired.size(), expected ? null : drifted, first(unstable), tx.name());
        return true;
    }

    private void classify(SuspectCheck.Suspect suspect, boolean mayVary, boolean isVolatile) {
        Difference found = suspect.found();
        Difference first = suspect.first();
        Difference second = suspect.second();
        String id = found.id();
        if (first == null || second == null) {
            if (found.stored() != null && found.loaded() != null) {
                inconsistent.add(id);
                remembered.put(id, found.loaded());
            }
        } else if (found.stored() == null) {
            stale.add(id);
        } else if (second.loaded() == null) {
            absent.add(id);
            remembered.put(id, "");
        } else if (Stream.of(found, first, second).distinct().count() > (isVolatile ? 1 : 2)) {
            // Without a volatile function, a second value is more likely another unrecorded write.
            unstable.add(id);
        } else if (mayVary) {
            remembered.put(id, second.loaded());
        } else {
            stale.add(id);
        }
    }

    /**
     * Recognizes content that changes more slowly than a check runs, such as the time in seconds.
     *
     * @param random whether other documents have random content, so that equal loads may be a coincidence
     */
    private void compareWithEarlierPasses(boolean random) throws SQLException {
        record Streak(String id, int passes, boolean sameContent) {}
        Set<String> deletions = Set.copyOf(absent);
        List<Streak> streaks = tx.query(
                "remember",
                row -> new Streak(row.getString(1), row.getInt(2), row.getBoolean(3)),
                tx.name(),
                pass,
                remembered.keySet(),
                remembered.values());
        for (Streak streak : streaks) {
            boolean persistent = streak.passes() >= UNSTABLE_PASSES;
            if (inconsistent.contains(streak.id())) {
                if (persistent) {
                    unstable.add(streak.id());
                }
            } else if (!deletions.contains(streak.id())) {
                boolean stable = random ? persistent && streak.sameContent() : !persistent || streak.sameContent();
                (stable ? stale : unstable).add(streak.id());
            }
        }
    }

    private boolean hasKnownGap() throws SQLException {
        Sql sql = tx.context().sql();
        List<String> children = tx.definition().resolvingChildren();
        return sql.call(tx.connection(), "sweep/has-known-gap")
                .set("definition", tx.name())
                .set("children", children)
                .query(row -> row.getBoolean(1))
                .getFirst();
    }

    private static @Nullable String first(List<String> ids) {
        return ids.isEmpty() ? null : ids.getFirst();
    }
}
