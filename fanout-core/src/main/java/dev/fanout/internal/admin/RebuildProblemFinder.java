// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;
import static dev.fanout.internal.runtime.FailureText.firstLine;
import static dev.fanout.internal.text.Units.duration;

import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.internal.rebuild.RebuildCoordinator;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Promotions;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the children whose rebuild fails or cannot switch, and those that need one. */
final class RebuildProblemFinder {

    private final Storage<?> store;
    private final Survey survey;
    private final List<Node> live;
    private final HeldLogFinder heldLogs;
    private @Nullable List<String> unconfirmed;

    RebuildProblemFinder(Storage<?> store, Survey survey, List<Node> live, HeldLogFinder heldLogs) {
        this.heldLogs = heldLogs;
        this.store = store;
        this.survey = survey;
        this.live = live;
    }

    Optional<Problem> rebuildFailure(ChildStatus child) {
        boolean inPlace = child.isRebuiltInPlace();
        boolean backfilling = inPlace || child.attachment().isCopy();
        Optional<String> stalled = child.rebuild().flatMap(RebuildCoordinator::failure);
        if (inPlace && stalled.isPresent()) {
            return Optional.of(RebuildProblems.resetFailing(child.name(), firstLine(stalled.get())));
        }
        String name = child.attachment().declared();
        Optional<FailedEvent> held = backfilling && stalled.isEmpty() ? heldAt(child) : Optional.empty();
        String discard = held.filter(event -> child.isStrict()
                        || event.holds()
                        || (event.suspect() && child.failing().size() == 1))
                .map(event -> " Only if losing this event is acceptable, continue without it: `"
                        + ProblemText.discardCommand(child.name(), event) + "`.")
                .orElse("");
        return stalled.or(() -> backfilling && !child.attachment().paused() ? child.currentFailure() : Optional.empty())
                .map(cause -> ProblemKind.REBUILD_FAILING.problem(
                        backfilling
                                && (stalled.isPresent()
                                        || child.isStuck()
                                        || held.filter(FailedEvent::needsOperator)
                                                .isPresent()),
                        child.name(),
                        "the rebuild of " + name + " is failing"
                                + held.map(ProblemText::naming).orElse(""),
                        firstLine(cause),
                        "Fix the cause, or follow its advice; the rebuild retries by itself. To end it, run `fanout rebuild --cancel "
                                + name + "`." + discard));
    }

    /** Returns the event that holds a rebuild, or has failed last. */
    private Optional<FailedEvent> heldAt(ChildStatus child) {
        return ChildStatus.mostUrgent(store.failureFacts().read(child.attachment()), child.failing())
                .map(Failure::event);
    }

    /** A generation keeps the delay that it started with, and so trails a child whose delay was shortened. */
    Optional<Problem> postponedSwitch(ChildStatus child) {
        if (child.rebuild()
                .filter(rebuild -> rebuild.form() == Rebuild.Form.BESIDE && rebuild.state() == Rebuild.State.FILLING)
                .isEmpty()) {
            return Optional.empty();
        }
        String name = child.name();
        Duration delay = child.attachment().delay();
        return survey.layout().attachments().stream()
                .filter(other -> other.declared().equals(name) && other.delay().compareTo(delay) > 0)
                .findFirst()
                .map(generation -> ProblemKind.REBUILD_STALLED.problem(
                        name,
                        "the rebuild of " + name + " cannot switch while events keep arriving",
                        "the handler's delay was shortened to " + duration(delay) + ", but " + generation.child()
                                + " keeps " + duration(generation.delay()),
                        "Run `fanout rebuild --cancel " + name + "`, and start the rebuild again."));
    }

    /**
     * Reads the mark again, because the status may show that of a rebuild that has ended since. The next rebuild sets the mark
     * too, so it counts only if the latest one is the same before and after the read.
     */
    private boolean isStillIncomplete(String child, Rebuild latest) {
        return latest.state().isOver()
                && store.attachments().all().stream()
                        .anyMatch(stored -> stored.attachment().child().equals(child) && stored.needsRebuild())
                && store.rebuilds().latest(child).flatMap(Rebuild::ended).equals(latest.ended());
    }

    Optional<Problem> incomplete(ChildStatus child) {
        if (child.partitions().stream().noneMatch(Status.Child::needsRebuild)
                || child.attachment().isCopy()) {
            return Optional.empty();
        }
        String name = child.name();
        if (child.rebuild().isPresent()) {
            return Optional.of(ProblemKind.REBUILDING.problem(
                    name,
                    name + " is being rebuilt",
                    firstLine(child.rebuild().get().toString()),
                    "Wait until the rebuild ends: see `fanout rebuild --follow " + name + "`."));
        }
        Optional<Rebuild> latest = store.rebuilds().latest(name);
        if (latest.filter(rebuild -> !isStillIncomplete(name, rebuild)).isPresent()) {
            return Optional.empty();
        }
        long lost = child.sum(Status.Child::lost);
        Optional<String> drillDifference = child.partitions().stream()
                .flatMap(partition -> partition.drill().flatMap(Status.Drill::difference).stream())
                .findFirst();
        String cause = lost > 0
                ? "retention removed " + count(lost, "event") + " before it read them"
                : drillDifference
                        .map(difference -> "a drill found a difference: " + firstLine(difference))
                        .orElse(
                                "the database was restored, its data was emptied, a rebuild was cancelled or forced, or another filter skipped events");
        boolean isExpected = lost > 0 && heldLogs.dropsBehind(child.attachment()) && drillDifference.isEmpty();
        if (latest.filter(last -> last.form() == Rebuild.Form.IN_PLACE && last.state() == Rebuild.State.CANCELLED)
                .isPresent()) {
            isExpected = false;
            Rebuild last = latest.orElseThrow();
            String reached = String.format(Locale.ROOT, "%,d of %s", last.examined(), count(last.total(), "event"));
            // Without any progress, the reset may not have run.
            cause = (lost > 0 ? cause + "; " : "") + "its rebuild was cancelled after " + reached
                    + (last.examined() > 0
                            ? ProblemKind.LEFT_INCOMPLETE
                            : ": its data may be empty, lack parked events, or hold some twice");
        }
        ProblemKind kind = lost > 0 ? ProblemKind.LOST_RECORDS : ProblemKind.NEEDS_REBUILD;
        String resolve = "`fanout resolve " + kind.id();
        String accept = " Only if losing the events is acceptable, run " + resolve + " " + name + "`";
        String remedy = PendingLossFinder.canRebuild(child.attachment(), live)
                ? "Run `fanout rebuild " + name + "`." + accept + " instead."
                : "It has no reset(): check its effects." + accept + " or " + resolve + " --all`.";
        if (unconfirmed == null) {
            unconfirmed = store.promotions().map(Promotions::unconfirmed).orElse(List.of());
        }
        if (unconfirmed.contains(name)) {
            isExpected = false;
            cause = "the database was restored or moved, and fanout cannot know whether commits were lost";
            remedy = "After a planned move that lost nothing, run `fanout upgraded` once. Otherwise: " + remedy;
        }
        return Optional.of(kind.problem(!isExpected, name, name + " needs a rebuild", cause, remedy));
    }
}
