// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.backlog;
import static dev.fanout.internal.runtime.FailureText.statusLine;
import static dev.fanout.internal.text.Units.duration;

import dev.fanout.EntityRef;
import dev.fanout.RateLimits;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.State;
import dev.fanout.internal.cluster.NodeCapabilities;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.ratelimit.ThrottledChildren;
import dev.fanout.internal.rebuild.BlockedRebuilds;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.FailureFacts.FailedEvent;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.FailureFacts.Kind;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explains why a child is paused, failing or late, and warns before it loses events under {@code dropBehind}. */
final class DeliveryProblemFinder {

    /** Twice the default of the longest backoff, so an event that keeps failing has failed within this time. */
    private static final Duration RECENT = Duration.ofMinutes(2);

    /** Precedes the remedy for a late child of which a delivery has failed recently. */
    static final String FIX_FAILURES = "Fix recurring failures first. ";

    static final String FIND_CRASH =
            "Restart the processes, and look in their logs for an OutOfMemoryError or an exit.";

    private final Storage<?> store;
    private final Survey survey;
    private final List<Node> live;
    private final HeldLogFinder heldLogs;
    private @Nullable ThrottledChildren throttled;

    DeliveryProblemFinder(Storage<?> store, Survey survey, List<Node> live, HeldLogFinder heldLogs) {
        this.store = store;
        this.survey = survey;
        this.live = live;
        this.heldLogs = heldLogs;
    }

    Optional<Problem> delivery(ChildStatus child) {
        String name = child.name();
        if (child.attachment().paused()) {
            // A paused child cannot catch up, so the verdict needs no trend, and every process reaches the same one.
            return Optional.of(ProblemKind.PAUSED.problem(
                    child.lag().state() != State.OK,
                    name,
                    name + " is paused" + backlog(child.lag()),
                    "it receives no events until it is resumed",
                    "Run `fanout resume " + name + "`."));
        }
        Set<String> required = NodeCapabilities.requiredToRun(child.attachment(), survey.layout());
        if (live.stream().noneMatch(node -> Announcements.hasAll(node, required))) {
            return Optional.of(new UnownedChildProblems(live).unowned(child, required));
        }
        List<Status.Child> failing = child.failing().isEmpty()
                ? child.partitions().stream()
                        .filter(partition -> hangsOrHolds(child, partition))
                        .toList()
                : child.failing();
        if (!failing.isEmpty()) {
            return child.attachment().isCopy() ? Optional.empty() : Optional.of(failing(child, failing));
        }

        Optional<RateLimits.Limit> limit =
                child.lag().state() == State.BURST ? throttlingLimit(child) : Optional.empty();
        if (limit.isPresent()) {
            RateLimits.Target target = limit.get().target();
            return Optional.of(child.delayed(
                    ProblemKind.THROTTLED,
                    "is throttled to " + limit.get().rate(),
                    "events wait for the rate limit of " + target,
                    "No action is needed while the lag is acceptable. To double the limit, run `"
                            + ProblemText.raiseCommand(limit.get()) + "`."));
        }
        // The generation that a rebuild fills starts behind, and serves nobody yet.
        boolean isFilling = child.attachment().isCopy() && recentFailure(child).isEmpty();
        return switch (isFilling && !child.isStuck() ? State.OK : child.lag().state()) {
            case OK -> Optional.empty();
            case BURST ->
                Optional.of(lagging(
                        child,
                        ProblemKind.LATE,
                        "is catching up, or is blocked",
                        "No action is needed while the lag falls: see `fanout watch`."));
            case STUCK ->
                Optional.of(lagging(
                        child,
                        ProblemKind.STUCK,
                        "may be slow, blocked or dead",
                        "Look for a hanging call in the node's thread dump, and run `fanout doctor`."));
        };
    }

    /** Finds a hanging call or a held tenant beside which other entities are delivered, so that its failure is not current. */
    private boolean hangsOrHolds(ChildStatus child, Status.Child partition) {
        Attachment attachment = child.attachment();
        return partition.pending() > 0
                && partition
                        .failure()
                        .map(this::age)
                        .filter(age -> age.compareTo(partition.lag().age()) < 0)
                        .isPresent()
                && store.failureFacts().read(attachment).stream()
                        .filter(failure -> failure.failed().partition() == partition.partition())
                        .filter(failure -> failure.kind() == Kind.HANGING
                                ? partition.lag().state() != State.OK
                                : failure.event() != null && failure.event().holds())
                        .flatMap(failure -> Stream.ofNullable(failure.event()))
                        .anyMatch(event -> FailureFacts.isPending(store, attachment, event));
    }

    private Duration age(Status.Failure failure) {
        return Duration.between(failure.at(), store.parked().now());
    }

    /** Takes the cause from the row that has the facts, because another failure may have replaced that of the status. */
    private Problem failing(ChildStatus child, List<Status.Child> partitions) {
        Optional<Failure> facts = ChildStatus.mostUrgent(store.failureFacts().read(child.attachment()), partitions);
        String cause = statusLine(facts.map(failure -> failure.failed().cause())
                .orElseGet(() -> partitions.getFirst().failure().orElseThrow().cause()));
        Kind kind = facts.map(Failure::kind).orElse(Kind.OTHER);
        FailedEvent event = facts.map(Failure::event).orElse(null);
        String summary = child.name() + " is failing" + backlog(child.lag());
        String remedy = kind == Kind.HANGING
                ? "Find the call in the node's thread dump, and restart that process if the call never returns."
                : "Fix the handler" + (kind == Kind.HANDLER ? ". " : ", or the system that it calls. ")
                        + meanwhile(child, event);
        if (event != null) {
            summary += ProblemText.naming(event)
                    + (kind == Kind.HANGING
                            ? " hangs"
                            : ", next retry " + (event.retryIn().isZero() ? "now" : "in " + duration(event.retryIn())));
            if (kind != Kind.HANGING && BlockedRebuilds.isAdvised(store, survey.layout(), child.attachment())) {
                remedy =
                        "Fix the cause. If the event needs the earlier events that the handler lacks, run `fanout rebuild "
                                + child.name() + "`.";
            } else if (child.isStrict()
                    || event.holds()
                    || (event.suspect()
                            && partitions.size() == 1
                            && child.attachment().isProjection())) {
                remedy += (kind == Kind.HANGING
                                ? ""
                                : " Then `" + ProblemText.retryCommand(child.name(), event) + "` retries at once.")
                        + " Only if losing this event is acceptable, " + (kind == Kind.HANGING ? "first " : "")
                        + "give it up with `" + ProblemText.discardCommand(child.name(), event) + "`.";
            }
        }
        boolean isError = child.isStuck() || (event != null && event.needsOperator());
        return (kind == Kind.HANDLER ? ProblemKind.HANDLER_FAILING : ProblemKind.STORE_DOWN)
                .problem(isError, child.name(), summary, cause, remedy);
    }

    private static String meanwhile(ChildStatus child, @Nullable FailedEvent event) {
        if (child.isStrict()) {
            return "fanout retries, and the strict order holds later events.";
        }
        return event == null || !event.holds()
                ? "fanout retries" + (child.attachment().isQueue() ? "." : ", and may park the event.")
                : "It joins entities, so "
                        + (event.entity().tenant().equals(EntityRef.DEFAULT_TENANT) ? "all" : "that tenant's")
                        + " later events wait.";
    }

    /** In a partial outage the cursor advances between the failures, so none of them is current. */
    private Problem lagging(ChildStatus child, ProblemKind kind, String condition, String remedy) {
        Optional<String> failure = recentFailure(child);
        if (isIsolated(child)) {
            String cause = "its owners keep dying at the same place, so its events run one at a time"
                    + failure.map(text -> "; " + text).orElse("");
            return child.delayed(kind, "is " + kind.id(), cause, FIND_CRASH);
        }
        String cause = failure.orElse("no delivery is failing") + "; " + suspect(child, condition);
        return child.delayed(kind, "is " + kind.id(), cause, failure.isPresent() ? FIX_FAILURES + remedy : remedy);
    }

    private boolean isIsolated(ChildStatus child) {
        Leases notes = store.leases();
        return child.attachment().isProjection()
                && survey.leases().stream()
                        .filter(held -> held.resource().startsWith("child/" + child.name() + "/"))
                        .map(held -> new Lease(held.resource(), held.node().orElse(0), held.token()))
                        .anyMatch(lease -> notes.crashes(lease).deaths() >= Leases.DEATHS_TO_ISOLATE);
    }

    /** Ignores a failure from before the backlog, unless an entity is parked, which can wait hours for its next attempt. */
    private Optional<String> recentFailure(ChildStatus child) {
        Duration recent = child.lag().age().compareTo(RECENT) < 0 ? child.lag().age() : RECENT;
        return child.lastFailure()
                .flatMap(failure -> Optional.of(age(failure))
                        .filter(age -> age.compareTo(recent) < 0 || child.sum(Status.Child::parked) > 0)
                        .map(age -> "a delivery failed " + duration(age.isNegative() ? Duration.ZERO : age) + " ago: "
                                + statusLine(failure.cause())));
    }

    private Optional<RateLimits.Limit> throttlingLimit(ChildStatus child) {
        ThrottledChildren known = throttled == null ? ThrottledChildren.read(store) : throttled;
        throttled = known;
        return known.limitOf(child.name(), child.isRebuiltInPlace());
    }

    private String suspect(ChildStatus child, String condition) {
        TreeSet<String> owners = new TreeSet<>(
                DefaultInspector.owners(child.name(), survey.layout(), DefaultInspector.leaseOwners(survey))
                        .values());
        return owners.isEmpty()
                ? "no node has taken it, so its nodes may be dead or frozen"
                : "node " + String.join(", ", owners) + " " + condition;
    }

    /** A delayed child is behind by its delay on purpose, so only the time after the delay counts. */
    Optional<Problem> retention(ChildStatus child, Optional<Problem> obstacle) {
        Duration late = child.late();
        Duration delay = child.attachment().delay();
        return survey.layout().stream(child.attachment().stream())
                .filter(stream -> heldLogs.nearsLoss(child.attachment(), late))
                .map(stream -> ProblemKind.RETENTION_NEAR.problem(
                        child.name(),
                        child.name() + " is about to lose events to retention",
                        "its oldest unread event is " + duration(late.plus(delay)) + " old, and stream " + stream.name()
                                + " keeps events for "
                                + duration(survey.layout().retention(stream.no()))
                                + obstacle.map(found -> "; " + found.cause()).orElse(""),
                        (child.attachment().paused()
                                        ? "Run `fanout resume " + child.name() + "`"
                                        : obstacle.filter(ProblemKind.THROTTLED::is)
                                                .flatMap(found -> throttlingLimit(child))
                                                .map(limit -> "Double the limit with `"
                                                        + ProblemText.raiseCommand(limit) + "`")
                                                .orElse("Let it catch up"))
                                + ", or deploy it without dropBehind."));
    }
}
