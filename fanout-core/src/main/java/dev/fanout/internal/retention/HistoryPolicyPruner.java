// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.Status;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Batch;
import dev.fanout.internal.store.Pruning.Progress;
import dev.fanout.internal.store.Pruning.Routes;
import dev.fanout.internal.store.Pruning.Rule;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the streams' history policies, in steps of one batch per {@linkplain Pruning#routes route}.
 *
 * <p>One scan runs to the end of the history and finds the routes. Each route then has a scan of its own, which waits at
 * its first event that is too young or still in a log. A route with a long retention therefore delays no other.
 *
 * <p>A scan can pass an event that commits late. It therefore returns to its {@linkplain Pruning#resume stored
 * position} when the horizon has moved, and by the {@link ScanSchedule}.
 */
final class HistoryPolicyPruner {

    private static final int BATCH_SIZE = 5_000;

    /** A rebuild holds the history routinely, so only a lasting hold is a problem. */
    private static final int PAUSES_BEFORE_REPORT = 60;

    private final Storage<?> store;
    private final Duration reportAfter;
    private final ScanSchedule schedule;
    private final Map<List<Integer>, Long> positions = new LinkedHashMap<>();
    private final Set<List<Integer>> waiting = new HashSet<>();
    private final Set<String> holders = new HashSet<>();
    private final Map<String, Long> heldSince = new HashMap<>();

    private HistoryRules rules = HistoryRules.NONE;
    private long searched;
    private long horizon;
    private boolean inPass;
    private @Nullable Lease adoptedUnder;

    HistoryPolicyPruner(Storage<?> store, Duration pause) {
        this.store = store;
        this.reportAfter = pause.multipliedBy(PAUSES_BEFORE_REPORT);
        this.schedule = new ScanSchedule(store.platform(), pause);
    }

    /** Takes one step, and returns whether the pass continues. */
    boolean step(Lease lease, Instant now) {
        HistoryRules current = HistoryRules.read(store);
        boolean changed = !current.equals(rules);
        rules = current;
        if (rules.prunes() && (changed || !inPass)) {
            Progress stored = store.pruning().resume();
            if (changed || stored.horizon() != horizon || schedule.isRestartDue()) {
                restart(stored, now);
            }
        }
        inPass = rules.prunes() && (store.pruning().summarizeLogs() || scan(lease, now));
        if (!inPass) {
            waiting.clear();
            reportHolders();
        }
        return inPass;
    }

    private void restart(Progress stored, Instant now) {
        positions.clear();
        waiting.clear();
        stored.scans().forEach((route, scan) -> {
            Set<Integer> latest = rules.rule(route, now).map(Rule::latest).orElse(Set.of());
            positions.put(route, latest.containsAll(scan.latest()) ? scan.position() : 0);
        });
        searched = positions.getOrDefault(List.<Integer>of(), 0L);
        horizon = stored.horizon();
        schedule.restart();
    }

    private boolean scan(Lease lease, Instant now) {
        boolean searching = findRoutes();
        return prune(lease, now) || searching;
    }

    private boolean findRoutes() {
        Routes found = store.pruning().routes(searched, BATCH_SIZE);
        found.first().forEach((route, first) -> positions.putIfAbsent(route, first - 1));
        searched = found.last();
        if (found.more()) {
            schedule.countFullBatch();
        }
        return found.more();
    }

    private boolean prune(Lease lease, Instant now) {
        boolean more = false;
        for (Map.Entry<List<Integer>, Long> scan : positions.entrySet()) {
            Optional<Rule> rule = rules.rule(scan.getKey(), now);
            if (rule.isPresent() && !waiting.contains(scan.getKey())) {
                Batch batch = store.pruning().prune(lease, rule.get(), now, scan.getValue(), BATCH_SIZE);
                scan.setValue(batch.last());
                holders.addAll(batch.heldBy());
                more |= batch.more();
                if (!batch.more()) {
                    waiting.add(scan.getKey());
                }
            }
        }
        return more;
    }

    /** Takes over the reports of the lease's previous owner, which would otherwise outlast their holds. */
    void adoptReports(Lease lease) {
        if (lease.equals(adoptedUnder)) {
            return;
        }
        for (Status.Problem problem : store.lag().read().problems()) {
            if (ProblemKind.HISTORY_HELD.is(problem)) {
                heldSince.put(problem.subject(), reportedIfHeldSince());
            }
        }
        adoptedUnder = lease;
        rules = HistoryRules.NONE; // the next step resumes where the previous owner stopped
    }

    /** Returns whether a hold shows in the status. */
    boolean hasReported() {
        return heldSince.values().stream().anyMatch(since -> since - reportedIfHeldSince() <= 0);
    }

    private long reportedIfHeldSince() {
        return store.platform().nanoTime() - reportAfter.toNanos();
    }

    private void reportHolders() {
        long now = store.platform().nanoTime();
        for (String child : Set.copyOf(heldSince.keySet())) {
            if (!holders.contains(child)) {
                store.lag().resolve(ProblemKind.HISTORY_HELD.id(), child);
                heldSince.remove(child);
            }
        }
        for (String child : holders) {
            Duration held = Duration.ofNanos(now - heldSince.computeIfAbsent(child, first -> now));
            if (held.compareTo(reportAfter) >= 0) {
                store.lag().report(held(child), reportAfter);
            }
        }
        holders.clear();
    }

    private static Status.Problem held(String child) {
        return ProblemKind.HISTORY_HELD.problem(
                child,
                "the history policy removes no events that reach this handler or queue, because it is being rebuilt or far behind",
                "Let it catch up or finish its rebuild.");
    }
}
