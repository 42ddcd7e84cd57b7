// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.backlog;
import static dev.fanout.internal.admin.ProblemText.count;
import static dev.fanout.internal.admin.ProblemText.duration;
import static dev.fanout.internal.runtime.FailureText.firstLine;
import static dev.fanout.internal.runtime.FailureText.statusLine;

import dev.fanout.ChildSpec;
import dev.fanout.ParkedEntity;
import dev.fanout.RateLimits;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.Status.Lag;
import dev.fanout.Status.Problem;
import dev.fanout.Status.State;
import dev.fanout.internal.cluster.NodeCapabilities;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.lag.HandlerOutageStatusStore;
import dev.fanout.internal.ratelimit.ThrottledChildren;
import dev.fanout.internal.rebuild.RebuildCoordinator;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.StrictOrderValidator;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Leases.Node;
import dev.fanout.spi.Leases.Survey;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.AttemptLimit;
import dev.fanout.spi.internal.CrashNotes;
import dev.fanout.spi.internal.EventAttempts;
import dev.fanout.spi.internal.EventDiscards;
import dev.fanout.spi.internal.FailureFacts;
import dev.fanout.spi.internal.FailureFacts.FailedEvent;
import dev.fanout.spi.internal.FailureFacts.Failure;
import dev.fanout.spi.internal.FailureFacts.Kind;
import dev.fanout.spi.internal.ParkedSelections;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.spi.internal.Promotions;
import dev.fanout.spi.internal.RebuildProblems;
import dev.fanout.spi.internal.ScheduledRetries;
import dev.fanout.spi.internal.ScheduledRetries.Waiting;
import dev.fanout.spi.internal.StoredCauses;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Explains the status of children. It queries the store only for a child that fails, is late, is incomplete or has parked events. */
final class ChildProblemFinder {

    /** The number of children for which the cause of a parked entity is read. Each costs a query. */
    private static final int MAX_CAUSE_QUERIES = 10;

    /** Twice the default of the longest backoff, so an event that keeps failing has failed within this time. */
    private static final Duration RECENT = Duration.ofMinutes(2);

    /**
     * Matches a failure whose root cause is one of the language's own exceptions. Clients also use the general ones for an
     * unreachable store. Only for a failure without facts, as earlier releases store it.
     */
    private static final Pattern BUG = Pattern.compile(
            "(?:" + StoredCauses.STARVED + "[^:]*: )?(?:java\\.(?:lang|util|time|time\\.format)|kotlin)\\."
                    + "(?!IllegalState|Runtime|Interrupted)[A-Z]\\w+(?:Exception|Error)\\b(?!.*(?:OutageException|"
                    + Pattern.quote(StoredCauses.TRANSIENT_TAG) + "))");

    /** Precedes the remedy for a late child of which a delivery has failed recently. */
    static final String FIX_FAILURES = "If deliveries keep failing, fix that first. Otherwise: ";

    static final String FIND_CRASH = "Restart the processes, and look in their logs for an OutOfMemoryError or an exit."
            + " If an event is the cause, fanout parks it within five deaths.";

    private final Store<?> store;
    private final Survey survey;
    private final List<Node> live;
    private final HeldLogFinder heldLogs;
    private int causeQueries;
    private @Nullable ThrottledChildren throttled;
    private @Nullable List<Waiting> waiting;
    private @Nullable Map<Integer, AttemptLimit> limits;
    private @Nullable List<String> unconfirmed;

    /** A child with its partitions and its running rebuild. */
    private record Subject(Attachment attachment, List<Status.Child> partitions, Optional<Rebuild> rebuild) {

        String name() {
            return attachment.child();
        }

        long sum(ToLongFunction<Status.Child> count) {
            return partitions.stream().mapToLong(count).sum();
        }

        /** Returns the total backlog, with the age and the state of the worst partition. */
        Lag lag() {
            List<Lag> lags = partitions.stream().map(Status.Child::lag).toList();
            return new Lag(
                    lags.stream().mapToLong(Lag::events).sum(),
                    lags.stream().map(Lag::age).max(Comparator.naturalOrder()).orElse(Duration.ZERO),
                    lags.stream().map(Lag::state).max(Comparator.naturalOrder()).orElse(State.OK));
        }

        boolean isStuck() {
            return lag().state() == State.STUCK;
        }

        /** Returns a problem that is an error once the child is stuck. */
        Problem delayed(ProblemKind kind, String condition, String cause, String remedy) {
            return kind.problem(isStuck(), name(), name() + " " + condition + backlog(lag()), cause, remedy);
        }

        /** Returns the cause of the newest failure that still holds up delivery. */
        Optional<String> currentFailure() {
            return failing().stream()
                    .findFirst()
                    .flatMap(Status.Child::failure)
                    .map(failure -> statusLine(failure.cause()));
        }

        /** Returns the partitions in which a failure still holds up delivery, the newest failure first. */
        List<Status.Child> failing() {
            return partitions.stream()
                    .filter(partition -> partition
                            .failure()
                            .filter(failure ->
                                    failure.current() || (isStuck() && HandlerOutageStatusStore.isReport(failure)))
                            .isPresent())
                    .sorted(Comparator.comparing(
                            partition -> partition.failure().orElseThrow().at(), Comparator.reverseOrder()))
                    .toList();
        }
    }

    ChildProblemFinder(Store<?> store, Survey survey, List<Node> live, HeldLogFinder heldLogs) {
        this.store = store;
        this.survey = survey;
        this.live = live;
        this.heldLogs = heldLogs;
    }

    List<Problem> find(Attachment attachment, List<Status.Child> partitions) {
        Optional<Rebuild> rebuild = survey.layout().rebuilds().stream()
                .filter(running -> running.child().equals(attachment.child()))
                .findFirst()
                .flatMap(store.history()::rebuild)
                .filter(running -> !running.state().isOver());
        Subject child = new Subject(attachment, partitions, rebuild);
        Optional<Problem> rebuildFailure = rebuildFailure(child);
        // A rebuild in place stops delivery, so its failure is the whole explanation of the lag.
        Optional<Problem> delivery = delivery(child)
                .filter(found -> rebuildFailure.isEmpty()
                        || !isRebuiltInPlace(child)
                        || !(ProblemKind.STUCK.is(found)
                                || ProblemKind.LATE.is(found)
                                || ProblemKind.isFailing(found)));
        List<Problem> problems = Stream.of(
                        rebuildFailure,
                        delivery,
                        retention(child, rebuildFailure.or(() -> delivery)),
                        incomplete(child),
                        postponedSwitch(child),
                        orderNotStrict(child),
                        parked(child))
                .flatMap(Optional::stream)
                .toList();
        return child.sum(Status.Child::parked) == 0
                ? problems
                : AwaitedEventProblems.ofChild(store, child.attachment(), problems);
    }

    private boolean isStrict(Subject child) {
        return live.stream()
                .anyMatch(node ->
                        Announcements.hasStrictOrder(node, child.attachment().declared()));
    }

    private Optional<Problem> orderNotStrict(Subject child) {
        if (!isStrict(child) || child.attachment().isCopy()) {
            return Optional.empty();
        }
        String name = child.name();
        String summary = name + " does not get the strict order that it declares";
        String rebuild = ". Then run `fanout rebuild " + name + "`.";
        return StrictOrderValidator.spreadStream(survey.layout(), child.attachment())
                .map(stream -> ProblemKind.ORDER_NOT_STRICT.problem(
                        name,
                        summary,
                        "stream " + stream.name() + " has "
                                + stream.currentSet().size() + " partitions by entity",
                        "Run `fanout repartition " + stream.name() + " 1`" + rebuild))
                .or(() -> child.sum(Status.Child::parked) == 0
                        ? Optional.empty()
                        : Optional.of(ProblemKind.ORDER_NOT_STRICT.problem(
                                name,
                                summary,
                                "other entities pass those that were parked without the option",
                                "Requeue or discard the events that `fanout parked list " + name + "` shows"
                                        + rebuild)));
    }

    /** Returns the event that holds a rebuild, or has failed last. */
    private Optional<FailedEvent> heldAt(Subject child) {
        return store.extension(FailureFacts.class).stream()
                .flatMap(facts -> facts.read(child.attachment()).stream())
                .filter(failure -> child.failing().stream()
                        .limit(1)
                        .anyMatch(one -> one.partition() == failure.failed().partition()))
                .flatMap(failure -> Stream.ofNullable(failure.event()))
                .findFirst();
    }

    private static String naming(FailedEvent event) {
        return ": " + event.entity() + " version " + event.version() + " (" + event.type() + ")";
    }

    private static boolean isRebuiltInPlace(Subject child) {
        return child.rebuild()
                .filter(rebuild -> rebuild.form() == Rebuild.Form.IN_PLACE)
                .isPresent();
    }

    private Optional<Problem> rebuildFailure(Subject child) {
        boolean inPlace = isRebuiltInPlace(child);
        boolean backfilling = inPlace || child.attachment().isCopy();
        Optional<String> stalled = child.rebuild().flatMap(RebuildCoordinator::failure);
        if (inPlace && stalled.isPresent()) {
            return Optional.of(RebuildProblems.resetFailing(child.name(), firstLine(stalled.get())));
        }
        String name = child.attachment().declared();
        Optional<FailedEvent> held = backfilling && stalled.isEmpty() ? heldAt(child) : Optional.empty();
        String discard = held.filter(event ->
                        isStrict(child) || (event.suspect() && child.failing().size() == 1))
                .map(event -> " Only if the event can never succeed, continue without it: `"
                        + ProblemText.discardCommand(child.name(), event) + "`.")
                .orElse("");
        return stalled.or(() -> backfilling && !child.attachment().paused() ? child.currentFailure() : Optional.empty())
                .map(cause -> ProblemKind.REBUILD_FAILING.problem(
                        backfilling && (stalled.isPresent() || child.isStuck()),
                        child.name(),
                        "the rebuild of " + name + " is failing"
                                + held.map(ChildProblemFinder::naming).orElse(""),
                        firstLine(cause),
                        "Fix the cause; the rebuild retries by itself. To give up, run `fanout rebuild --cancel " + name
                                + "`." + discard));
    }

    /** A generation keeps the delay that it started with, and so trails a child whose delay was shortened. */
    private Optional<Problem> postponedSwitch(Subject child) {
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
                        "the child's delay was shortened to " + duration(delay) + ", but " + generation.child()
                                + " keeps " + duration(generation.delay()),
                        "Run `fanout rebuild --cancel " + name + "`, and start the rebuild again."));
    }

    private Optional<Problem> delivery(Subject child) {
        String name = child.name();
        if (child.attachment().paused()) {
            return Optional.of(child.delayed(
                    ProblemKind.PAUSED,
                    "is paused",
                    "it receives no events until it is resumed",
                    "Run `fanout resume " + name + "`."));
        }
        Set<String> required = NodeCapabilities.requiredToRun(child.attachment(), survey.layout());
        if (live.stream().noneMatch(node -> Announcements.hasAll(node, required))) {
            return Optional.of(unowned(child, required));
        }
        Optional<String> failure = child.currentFailure();
        if (failure.isPresent()) {
            return child.attachment().isCopy()
                    ? Optional.empty()
                    : Optional.of(failing(child, child.failing(), failure.get()));
        }
        List<Status.Child> hanging = child.partitions().stream()
                .filter(partition -> hangs(child, partition))
                .toList();
        if (!hanging.isEmpty() && !child.attachment().isCopy()) {
            return Optional.of(failing(child, hanging, "a call does not return"));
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
        return switch (child.lag().state()) {
            case OK -> Optional.empty();
            case BURST ->
                Optional.of(lagging(
                        child,
                        ProblemKind.LATE,
                        "is working off a backlog, or is blocked",
                        "No action is needed while the lag falls: see `fanout watch`."));
            case STUCK ->
                Optional.of(lagging(
                        child,
                        ProblemKind.STUCK,
                        "may be slow, blocked or dead",
                        "Look for a hanging call in the owner's thread dump, and run `fanout doctor`."));
        };
    }

    private Problem unowned(Subject child, Set<String> required) {
        String declared = child.attachment().declared();
        // A backfill also requires the upstream children.
        Optional<String> givenUp = Stream.concat(Stream.of(declared), required.stream())
                .flatMap(name -> live.stream()
                        .flatMap(node -> Announcements.reasonsToGiveUp(node, name)
                                .map(reason -> "node " + node.name() + " has given " + name + " up: " + reason)))
                .findFirst();
        String cause;
        String remedy;
        if (givenUp.isPresent()) {
            cause = givenUp.get();
            remedy =
                    "Fix the cause, and deploy the application. The child keeps its backlog, and continues where it stopped.";
        } else if (live.stream().anyMatch(node -> Announcements.canRun(node, declared))) {
            cause = "the nodes that declare this child cannot run its rebuild or generation";
            remedy = "Start a node that also declares the upstream children. After a blue/green rebuild, the projection"
                    + " must implement Generations.";
        } else {
            cause = ProblemKind.UNDECLARED;
            remedy = live.isEmpty() ? "Start the application." : undeclaredRemedy(child);
        }
        return child.delayed(ProblemKind.UNOWNED, "has no node", cause, remedy);
    }

    /** Returns the advice for a rollback of a release that renamed the child; empty if it has had no other name. */
    private String renameBack(Attachment child) {
        List<String> running = child.formerNames().stream()
                .filter(name -> live.stream().anyMatch(node -> Announcements.canRun(node, name)))
                .toList();
        String calls = (running.isEmpty() ? child.formerNames() : running)
                .stream()
                        .sorted()
                        .map(name -> "children().rename(\"" + child.declared() + "\", \"" + name + "\")")
                        .collect(Collectors.joining(" or "));
        return calls.isEmpty()
                ? ""
                : "If the release that renamed it was rolled back, rename it back with " + calls
                        + ", and do not detach it, which deletes its position. ";
    }

    /** Only the operator knows whether the child was renamed. Its new name would be that of a later child of its stream. */
    private String undeclaredRemedy(Subject child) {
        Attachment old = child.attachment();
        String detachNew = survey.layout().attachments().stream()
                .filter(other -> other.stream() == old.stream() && other.no() > old.no())
                .map(Attachment::child)
                .filter(name -> live.stream().anyMatch(node -> Announcements.canRun(node, name)))
                .filter(name -> lastEntityAtStart(name) > lastEntityAtStart(old.child()))
                .map(name -> "`fanout detach " + name + "` if it is now called " + name)
                .collect(Collectors.joining(", or "));
        // A detached queue keeps its instances, and with them its name.
        String target = old.kind().equals(ChildSpec.Kind.QUEUE.name()) ? "a third, unused name" : "the new name";
        long parked = child.sum(Status.Child::parked);
        String rename = " If it was renamed, detach the new name"
                + (detachNew.isEmpty() ? "" : " (" + detachNew + ")")
                + ", and then deploy " + target + " with renamedFrom(\"" + old.declared() + "\"), or renamedFrom = \""
                + old.declared()
                + "\" in an annotation. The events that the new name has received then repeat, also in a transactional child, so"
                + " rebuild a read model afterwards.";
        // After a rollback, "the new name" would be read as this child's.
        return renameBack(old) + "Start a node that declares it."
                + (old.formerNames().isEmpty() || !detachNew.isEmpty() ? rename : "")
                + " Only if it is obsolete or was replaced, run `fanout detach "
                + old.declared() + "`, which drops " + count(child.sum(Status.Child::pending), "unread event")
                + (parked == 0 ? "" : " and " + count(parked, "parked event")) + ".";
    }

    /** Children of one release have the same value, and neither can be the other's new name. */
    private long lastEntityAtStart(String child) {
        return store.history()
                .beginning(child)
                .map(History.Beginning::lastEntity)
                .orElse(0L);
    }

    /** Finds a hanging call beside which other entities are delivered, so that its failure is not current. */
    private boolean hangs(Subject child, Status.Child partition) {
        Attachment attachment = child.attachment();
        return partition.lag().state() != State.OK
                && partition
                        .failure()
                        .flatMap(this::age)
                        .filter(age -> age.compareTo(partition.lag().age()) < 0)
                        .isPresent()
                && store.extension(FailureFacts.class).stream()
                        .flatMap(facts -> facts.read(attachment).stream())
                        .filter(failure -> failure.kind() == Kind.HANGING
                                && failure.failed().partition() == partition.partition())
                        .flatMap(failure -> Stream.ofNullable(failure.event()))
                        .anyMatch(event ->
                                store.cursors().gate(attachment, event.entity()).version() < event.version()
                                        && store.extension(EventDiscards.class).stream()
                                                .flatMap(discards -> discards.discards(attachment).stream())
                                                .noneMatch(discard -> discard.accepted()
                                                        && discard.entity().equals(event.entity())
                                                        && discard.version() == event.version()));
    }

    private Optional<Duration> age(Status.Failure failure) {
        return store.extension(ParkedSelections.class).map(clock -> Duration.between(failure.at(), clock.now()));
    }

    /** Takes the cause from the row that has the facts, because another failure may have replaced that of the status. */
    private Problem failing(Subject child, List<Status.Child> partitions, String statusCause) {
        Optional<Failure> facts = store.extension(FailureFacts.class).stream()
                .flatMap(stored -> stored.read(child.attachment()).stream())
                .filter(failure ->
                        failure.failed().partition() == partitions.get(0).partition())
                .findFirst();
        String cause =
                facts.map(failure -> statusLine(failure.failed().cause())).orElse(statusCause);
        Kind kind =
                facts.map(Failure::kind).orElseGet(() -> BUG.matcher(cause).lookingAt() ? Kind.HANDLER : Kind.OTHER);
        String summary = child.name() + " is failing" + backlog(child.lag());
        String remedy = kind == Kind.HANGING
                ? "Find the call in the owner's thread dump, and restart that process if the call never returns."
                : "Fix the cause, which can be in the handler"
                        + (kind == Kind.HANDLER ? " or an event" : ", an event or the store")
                        + (isStrict(child)
                                ? ". fanout retries, and the strict order holds all later events of the partition."
                                : ". fanout retries, and may park an event that keeps failing.");
        FailedEvent event = facts.map(Failure::event).orElse(null);
        if (event != null) {
            summary += naming(event)
                    + (kind == Kind.HANGING
                            ? " hangs"
                            : ", next retry " + (event.retryIn().isZero() ? "now" : "in " + duration(event.retryIn())));
            if (isStrict(child)
                    || (event.suspect()
                            && partitions.size() == 1
                            && !Set.of("STREAM", "QUEUE")
                                    .contains(child.attachment().kind()))) {
                remedy += " Only if this event can never succeed, " + (kind == Kind.HANGING ? "first " : "")
                        + "give it up with `" + ProblemText.discardCommand(child.name(), event) + "`.";
            }
        }
        return (kind == Kind.HANDLER ? ProblemKind.HANDLER_FAILING : ProblemKind.STORE_DOWN)
                .problem(child.isStuck(), child.name(), summary, cause, remedy);
    }

    /** In a partial outage the cursor advances between the failures, so none of them is current. */
    private Problem lagging(Subject child, ProblemKind kind, String condition, String remedy) {
        if (isIsolated(child)) {
            return child.delayed(
                    kind,
                    "is " + kind.id(),
                    "its owners keep dying at the same place, so its events run one at a time"
                            + recentFailure(child).map(text -> "; " + text).orElse(""),
                    FIND_CRASH);
        }
        Optional<String> failure = recentFailure(child);
        return child.delayed(
                kind,
                "is " + kind.id(),
                failure.orElse("no delivery is failing") + "; " + suspect(child, condition),
                failure.isPresent() ? FIX_FAILURES + remedy : remedy);
    }

    private boolean isIsolated(Subject child) {
        CrashNotes notes = store.extension(CrashNotes.class).orElse(null);
        return notes != null
                && !Set.of("STREAM", "QUEUE").contains(child.attachment().kind())
                && survey.leases().stream()
                        .filter(held -> held.resource().startsWith("child/" + child.name() + "/"))
                        .map(held -> new Lease(held.resource(), held.node().orElse(0), held.token()))
                        .anyMatch(lease -> notes.crashes(lease).deaths() >= CrashNotes.DEATHS_TO_ISOLATE);
    }

    /** Ignores a failure from before the backlog, unless an entity is parked, which can wait hours for its next attempt. */
    private Optional<String> recentFailure(Subject child) {
        Duration recent = child.lag().age().compareTo(RECENT) < 0 ? child.lag().age() : RECENT;
        return child.partitions().stream()
                .flatMap(partition -> partition.failure().stream())
                .max(Comparator.comparing(Status.Failure::at))
                .flatMap(failure -> age(failure)
                        .filter(age -> age.compareTo(recent) < 0 || child.sum(Status.Child::parked) > 0)
                        .map(age -> "a delivery failed " + duration(age.isNegative() ? Duration.ZERO : age) + " ago: "
                                + statusLine(failure.cause())));
    }

    private Optional<RateLimits.Limit> throttlingLimit(Subject child) {
        ThrottledChildren known = throttled == null ? ThrottledChildren.read(store) : throttled;
        throttled = known;
        return known.limitOf(child.name(), isRebuiltInPlace(child));
    }

    private String suspect(Subject child, String condition) {
        TreeSet<String> owners = new TreeSet<>(
                DefaultInspector.owners(child.name(), survey.layout(), DefaultInspector.leaseOwners(survey))
                        .values());
        return owners.isEmpty()
                ? "no node has taken the child, so the nodes that declare it may be dead or frozen"
                : "node " + String.join(", ", owners) + " " + condition;
    }

    /** A delayed child is behind by its delay on purpose, so only the time after the delay counts. */
    private Optional<Problem> retention(Subject child, Optional<Problem> obstacle) {
        Duration late = late(child.partitions());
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
                                                .orElse("Let the child catch up"))
                                + ", or deploy it without dropBehind."));
    }

    /** Returns how late a child's oldest unread event is. */
    static Duration late(List<Status.Child> partitions) {
        return partitions.stream()
                .filter(partition -> partition.pending() > 0)
                .map(partition -> partition.lag().age())
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    private Optional<Problem> incomplete(Subject child) {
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
                    "Its store is incomplete until the rebuild ends: see `fanout rebuild --follow " + name + "`."));
        }
        long lost = child.sum(Status.Child::lost);
        String cause = lost > 0
                ? "retention removed " + count(lost, "event") + " before the child read them"
                : child.partitions().stream()
                        .flatMap(partition -> partition.drill().flatMap(Status.Drill::difference).stream())
                        .findFirst()
                        .map(difference -> "a drill found a difference: " + firstLine(difference))
                        .orElse(
                                "it may lack events for one of these reasons: a release or service with another filter passed them, "
                                        + "its store was emptied, the database was restored, or a rebuild was cancelled or forced");
        if (store.history()
                .latest(name)
                .filter(last -> last.form() == Rebuild.Form.IN_PLACE && last.state() == Rebuild.State.CANCELLED)
                .isPresent()) {
            cause += ". Its last rebuild was cancelled: " + RebuildProblems.AFTER_CANCEL;
        }
        ProblemKind kind = lost > 0 ? ProblemKind.LOST_RECORDS : ProblemKind.NEEDS_REBUILD;
        String resolve = "`fanout resolve " + kind.id();
        String remedy = "Run `fanout rebuild " + name + "`, or accept the loss with " + resolve + " " + name + "`.";
        if (Set.of("STREAM", "QUEUE").contains(child.attachment().kind())
                || live.stream().anyMatch(node -> Announcements.lacksReset(node, name))) {
            remedy = "Check its effects, because it has no reset() for a rebuild. Then accept the loss with "
                    + resolve + " " + name + "`, or for every child with " + resolve
                    + " --all`. Resolving delivers no missed event.";
        }
        if (unconfirmed == null) {
            unconfirmed = store.extension(Promotions.class)
                    .map(Promotions::unconfirmed)
                    .orElse(List.of());
        }
        if (unconfirmed.contains(name)) {
            cause = "the database was restored, upgraded or moved, and fanout cannot know whether commits were lost";
            remedy =
                    "After a planned upgrade or switchover that lost nothing, run `fanout upgraded` once for all children."
                            + " After a restore or failover: " + remedy;
        }
        return Optional.of(kind.problem(name, name + " needs a rebuild", cause, remedy));
    }

    private Optional<Problem> parked(Subject child) {
        long parked = child.sum(Status.Child::parked);
        if (parked == 0) {
            return Optional.empty();
        }
        String name = child.name();
        String cause = "the causes are listed with the parked entities";
        String command = "parked list";
        boolean needsOperator = true;
        if (causeQueries++ < MAX_CAUSE_QUERIES) {
            List<ParkedEntity> oldest = store.parked().list(child.attachment(), 1);
            if (!oldest.isEmpty()) {
                cause = statusLine(oldest.get(0).cause());
            } else if (child.attachment().kind().equals(ChildSpec.Kind.QUEUE.name())) {
                cause = "the filter of an instance fails";
                command = "queue depths";
            } else {
                cause = "the events are being requeued or discarded";
                needsOperator = false;
            }
        }
        String summary = name + " has " + count(parked, "parked event");
        String remedy = "Run `fanout " + command + " " + name + "`. Fix the cause and requeue, or discard.";
        AttemptLimit limit = limitOf(child.attachment());
        if (limit != null && needsOperator && waitingForRetry(child.attachment()) == null) {
            needsOperator = staysParked(child.attachment());
        }
        Waiting retried = waitingForRetry(child.attachment());
        if (retried != null && retried.others() == 0) {
            needsOperator = false;
            summary += ", waiting for an automatic retry";
            remedy = "Restore what the handler depends on, or deploy a fix."
                    + (limit == null ? " The retries are automatic for three days, so no requeue is needed." : "");
        } else if (retried != null) {
            remedy += " The retry is automatic for only " + retried.automatic() + " of "
                    + (retried.automatic() + retried.others()) + " entities.";
        }
        if (limit != null) {
            remedy += " After " + count(limit.calls(), "failed call") + " (maxAttempts), "
                    + (limit.hasFallback()
                            ? "an event goes to the fallback, and a retry or requeue then runs only the fallback."
                            : "an event stays parked, and each requeue allows one more call.");
        }
        return Optional.of(ProblemKind.PARKED_EVENTS.problem(needsOperator, name, summary, cause, remedy));
    }

    /**
     * Counts the waiting entities again, and returns whether one entity was parked both before and after that. A fallback
     * can release an entity within milliseconds, so the first count may lack it only because it had left.
     */
    private boolean staysParked(Attachment attachment) {
        List<ParkedEntity> oldest = store.parked().list(attachment, 1);
        waiting = null;
        return waitingForRetry(attachment) != null
                || oldest.stream()
                        .anyMatch(before -> store.parked()
                                .find(attachment, before.entity())
                                .filter(after -> after.version() == before.version())
                                .isPresent());
    }

    /** Reads the stored limit, because this process may not declare the child. */
    private @Nullable AttemptLimit limitOf(Attachment attachment) {
        if (limits == null) {
            limits = store.extension(EventAttempts.class)
                    .map(EventAttempts::limits)
                    .orElse(Map.of());
        }
        return limits.get(attachment.no());
    }

    private @Nullable Waiting waitingForRetry(Attachment attachment) {
        if (waiting == null) {
            waiting = store.extension(ScheduledRetries.class)
                    .map(retries -> retries.waiting(FailurePolicy.TRANSIENT_SCHEDULE.size(), FailurePolicy.STALE_AFTER))
                    .orElse(List.of());
        }
        return waiting.stream()
                .filter(one -> one.attachment() == attachment.no())
                .findAny()
                .orElse(null);
    }
}
