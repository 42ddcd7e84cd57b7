// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;
import static dev.fanout.internal.text.Units.duration;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Retention.Holder;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the children and queue instances that keep a log beyond its retention. Queries the store only once a reader's lag
 * nears the retention.
 */
final class HeldLogFinder {

    private final Retention retention;
    private final Layout layout;
    private final double retentionUsed;
    private final Map<Integer, List<Holder>> holders = new HashMap<>();
    private @Nullable Set<Integer> dropping;

    HeldLogFinder(Retention retention, Layout layout, double retentionUsed) {
        this.retention = retention;
        this.layout = layout;
        this.retentionUsed = retentionUsed;
    }

    /** Returns whether a reader declares {@code dropBehind}, and is about to lose events. Its delay does not count as late. */
    boolean nearsLoss(Attachment child, Duration late) {
        return !late.isZero() && seconds(late) >= retentionUsed * seconds(slack(child)) && dropsBehind(child);
    }

    /** Returns whether a reader declares {@code dropBehind}. Its losses are then expected, and only a warning. */
    boolean dropsBehind(Attachment child) {
        if (dropping == null) {
            dropping = retention.dropping();
        }
        return dropping.contains(child.no());
    }

    /** A retention can be too long for a count of milliseconds. */
    private static double seconds(Duration duration) {
        return duration.toSeconds() + duration.toNanosPart() / 1e9;
    }

    private Duration slack(Attachment child) {
        return layout.retention(child.stream()).minus(child.delay());
    }

    /** Returns the warning for a child whose cursor or furthest instance is this late. */
    Optional<Problem> find(Attachment child, Duration late) {
        if (late.compareTo(slack(child)) <= 0) {
            return Optional.empty();
        }
        return holders
                .computeIfAbsent(
                        child.stream(),
                        stream -> retention.holders(stream, retention.now().minus(layout.retention(stream))))
                .stream()
                .filter(holder -> holder.attachment() == child.no())
                .findFirst()
                .map(holder -> problem(child, holder));
    }

    private Problem problem(Attachment child, Holder holder) {
        String name = child.declared();
        String reader = child.child();
        String remedy = layout.rebuilds().stream()
                        .filter(rebuild -> rebuild.isFilling(child) || feeds(child, rebuild))
                        .findFirst()
                        .map(rebuild ->
                                "Let the rebuild end, or run `fanout rebuild --cancel " + rebuild.child() + "`. ")
                        .orElse("")
                + (child.paused() ? "Run `fanout resume " + name + "`" : "Let it catch up")
                + ". Only if losing these events is acceptable, run `fanout detach " + name
                + "` or declare dropBehind.";
        if (holder.tenant() != null && holder.instance() != null) {
            reader = QueueProblems.describe(holder.tenant(), holder.instance()) + " of " + name;
            remedy = "Run `fanout queue depths " + name
                    + "`, and let the instance catch up. Only if losing these events is acceptable, remove it or declare dropBehind.";
        }
        return ProblemKind.LOG_HELD.problem(
                child.child(),
                reader + " keeps " + count(holder.records(), "unread record") + " of stream "
                        + layout.stream(child.stream()).orElseThrow().name() + " beyond the retention",
                "they are older than " + duration(layout.retention(child.stream()))
                        + ", and the database grows until they are read",
                remedy);
    }

    private boolean feeds(Attachment parent, Layout.Rebuilding rebuild) {
        return layout.target(parent).stream()
                .anyMatch(target -> layout.attachment(rebuild.child())
                        .filter(child -> layout.receivesFrom(child, target))
                        .isPresent());
    }
}
