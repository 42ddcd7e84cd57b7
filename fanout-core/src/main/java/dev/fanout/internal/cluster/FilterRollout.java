// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.AwaitedEventException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.AttachmentKeys.Notes;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.FilterHistories.FilterHistory;
import dev.fanout.internal.store.FilterHistories.Rejections;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.RejectionGuard;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps events from being lost while nodes declare different filters for one child. Thread-safe.
 *
 * <p>A process stores its filter when it is built, and so before it can append. A cursor reads the stored filters after it has read
 * a batch, and before it passes a rejected event. If another filter accepts the event, one of these happens:
 *
 * <ol>
 *   <li>A live node has that filter and takes precedence. This node leaves the child to it for as long as it lives.
 *   <li>The filter was declared last, and no node has it. The partition waits for one lease, which covers a process that is starting.
 *       If the filter has never run, as when appending processes are deployed first, it waits for {@code undecidedFor}.
 *   <li>That wait is over, or the filter is {@linkplain FilterHistories awaited}: its release was rolled back. The cursor parks the
 *       event. A node with any other filter requeues it, and so does {@link #resolve}.
 *   <li>Otherwise the handler was removed. The cursor passes the event, and leaves a note. A node that later wants the event finds the
 *       note, and marks the child as needing a rebuild.
 * </ol>
 *
 * <p>A removal lasts until no node has had the old filter for one lease. An old node that starts meanwhile is not awaited.
 * One that starts later is, because it looks the same as the canary of a release that adds the handler again.
 *
 * <p>A filter takes precedence over one that it covers. If neither covers the other, the newer one does.
 * If two services use one name for different event types, the first takes precedence, and the second never passes its events.
 */
public final class FilterRollout {

    private static final SanitizingLogger LOG = SanitizingLogger.of(FilterRollout.class);

    private static final int MAX_NOTES = 256;
    private static final int PAGE = 5_000;

    private final Storage<?> store;
    private final FilterHistories histories;
    private final ChildRegistry<?> children;
    private final NodeCapabilities capabilities;
    private final Settings settings;
    private final Platform platform;
    private final Map<String, DeclaredFilter> parsed = new ConcurrentHashMap<>();
    /** The filter to whose nodes this node has left a child. */
    private final Map<String, DeclaredFilter> leftTo = new ConcurrentHashMap<>();
    /** Since when a child has waited for a node with a filter. */
    private final Map<Awaited, Long> waitingSince = new ConcurrentHashMap<>();

    /** Since when no node has had an outgoing filter. */
    private final Map<Absent, Long> absentSince = new ConcurrentHashMap<>();

    private final Map<String, Set<String>> originNotes = new ConcurrentHashMap<>();

    private volatile Map<String, String> taken = Map.of();
    private volatile Layout layout = new Layout(List.of(), List.of());
    private volatile List<Node> alive = List.of();
    private volatile Set<Set<String>> reviewed = Set.of();
    private volatile Set<String> contested = Set.of();
    private volatile Runnable onChange = () -> {};

    /** A filter that starts to run is awaited anew, because its node has yet to join. */
    private record Awaited(String child, DeclaredFilter filter, boolean notDeployedYet) {}

    /** A filter that is declared again gets another lease, because its node has yet to join. */
    private record Absent(String child, DeclaredFilter filter, boolean isCurrent) {}

    public FilterRollout(
            Storage<?> store, ChildRegistry<?> children, NodeCapabilities capabilities, Settings settings) {
        this.store = store;
        this.histories = store.filterHistories();
        this.children = children;
        this.capabilities = capabilities;
        this.settings = settings;
        this.platform = store.platform();
    }

    /** Sets the action to run when this node leaves a child to others, or takes part again. */
    public void onChange(Runnable action) {
        onChange = action;
    }

    /** Returns the live nodes as of the last survey. */
    public List<Node> alive() {
        return alive;
    }

    /** Adds a {@link HandlerLineage} note to store at the start. */
    void origin(String child, String note) {
        originNotes.computeIfAbsent(child, _ -> new HashSet<>()).add(note);
    }

    /** Returns, by child, the other application that used the child's name first, whether or not it is running. */
    Map<String, String> taken() {
        return taken;
    }

    /** Notes that this process's filters have run. MUST precede joining, so that a node that ends at once is not awaited for long. */
    public void starting() {
        waitingSince.clear();
        absentSince.clear();
        reviewed = Set.of();
        originNotes.forEach((child, notes) -> histories.updateFilterHistory(child, notes, Set.of(), "", ""));
        for (Rollout rollout : read(children.all())) {
            if (!rollout.hasNote(Notes.RAN, rollout.own)) {
                rollout.noteFirstRun();
            }
            rollout.awaitIfAddedAgain();
        }
    }

    /** Takes part again in the children whose preferred nodes are gone, and reviews the histories if the nodes have changed. */
    public void onSurvey(Survey survey, List<Node> nodes, boolean stopping) {
        layout = survey.layout();
        alive = nodes;
        waitingSince.keySet().removeIf(awaited -> isLive(awaited.child(), awaited.filter()));
        absentSince.keySet().removeIf(absent -> isLive(absent.child(), absent.filter()));
        if (leftTo.entrySet().removeIf(entry -> !isLive(entry.getKey(), entry.getValue()))) {
            publish();
        }
        Set<Set<String>> advertised = nodes.stream().map(Node::children).collect(Collectors.toSet());
        if (!stopping && !advertised.equals(reviewed)) {
            List<Rollout> rollouts = read(children.all());
            rollouts.forEach(Rollout::review);
            rollouts.forEach(Rollout::endRemovals);
            contested = rollouts.stream()
                    .filter(Rollout::isContested)
                    .map(rollout -> rollout.child)
                    .collect(Collectors.toSet());
            taken = rollouts.stream()
                    .filter(Rollout::isTaken)
                    .collect(Collectors.toMap(rollout -> rollout.child, Rollout::firstApplication));
            reviewed = rollouts.stream().anyMatch(rollout -> rollout.reviewsAgain) ? Set.of() : advertised;
        }
    }

    /** Returns the children for which this node and another live node have no event type in common, even after upcasting. */
    Set<String> contested() {
        return contested;
    }

    /** Makes the next survey review the histories, to find a note that was written while this node joined. */
    public void sweep() {
        reviewed = Set.of();
    }

    /** Forgets a child's awaited filters, and drops the events that were parked for them. The caller may repeat it after a failure. */
    public static void resolve(Storage<?> store, String child) {
        FilterHistories histories = store.filterHistories();
        histories.forgetAwaited(child);
        generations(store.leases().survey().layout(), child).forEach(one -> histories.requeueRejected(one, ""));
        List<Claim> items;
        do {
            items = histories.rejectedItems(child, null, null, "", PAGE);
        } while (!items.isEmpty() && store.claims().discard(items) > 0);
    }

    private static List<Layout.Attachment> generations(Layout layout, String child) {
        return layout.attachments().stream()
                .filter(attachment -> attachment.declared().equals(child))
                .toList();
    }

    /** Returns the guard for a child's cursors. */
    public RejectionGuard guard(ChildSpec<?> child) {
        return () -> {
            List<Rollout> found = read(List.of(child));
            return found.isEmpty() ? RejectionGuard.NONE.begin() : found.getFirst();
        };
    }

    private List<Rollout> read(List<? extends ChildSpec<?>> specs) {
        if (specs.isEmpty()) {
            return List.of();
        }
        Map<String, FilterHistory> stored =
                histories.filterHistories(specs.stream().map(ChildSpec::name).toList());
        return specs.stream()
                .flatMap(spec -> Stream.ofNullable(stored.get(spec.name())).map(history -> new Rollout(spec, history)))
                .toList();
    }

    private synchronized void publish() {
        capabilities.superseded(Set.copyOf(leftTo.keySet()));
        onChange.run();
    }

    /** Returns whether a live node can run a child and declares the filter. */
    private boolean isLive(String child, DeclaredFilter filter) {
        Layout now = layout;
        return now.attachment(child).stream()
                .map(attachment -> NodeCapabilities.requiredToRun(attachment, now))
                .anyMatch(needs -> alive.stream()
                        .anyMatch(node ->
                                Announcements.hasAll(node, needs) && Announcements.declares(node, child, filter)));
    }

    /** One reading of a child's history. Not thread-safe. */
    private final class Rollout implements RejectionGuard.Check {

        private final String child;
        private final DeclaredFilter own;
        private final List<String> order;
        private final List<DeclaredFilter> others;
        private final Set<String> notes;
        private final HandlerLineage lineage;
        private final Set<String> awaited;
        private final Set<String> awaitedTypes;
        private String current;
        /** Whether the review has to be repeated once the parked events are delivered, or a removal has ended. */
        private boolean reviewsAgain;

        Rollout(ChildSpec<?> spec, FilterHistory history) {
            this.child = spec.name();
            this.own = DeclaredFilter.of(spec);
            this.order = history.filters();
            this.others = order.stream()
                    .filter(text -> !text.equals(own.text()))
                    .map(text -> parsed.computeIfAbsent(text, DeclaredFilter::parse))
                    .toList();
            this.notes = new HashSet<>(history.notes());
            this.lineage = new HandlerLineage(own, notes);
            this.awaited = new HashSet<>(history.awaited());
            this.awaitedTypes = new HashSet<>(history.awaitedTypes());
            this.current = history.current();
        }

        @Override
        public boolean allows(String type, @Nullable Event event) {
            List<DeclaredFilter> accepting = others.stream()
                    .filter(other -> other.mayAccept(type, event, own))
                    .toList();
            for (DeclaredFilter other : accepting) {
                if (takesPrecedence(other) && isLive(child, other)) {
                    leaveTo(other, type);
                    return false;
                }
            }
            if (accepting.stream()
                    .anyMatch(other -> isOfFirstService(other)
                            || (isExpected(other) && (isOutgoing(other) || waitsFor(other, type))))) {
                return false;
            }
            for (DeclaredFilter other : accepting) {
                if (!isOfOtherService(other)
                        && (isExpected(other) || awaited.contains(other.text()) || awaitedTypes.contains(type))) {
                    noteParked(other, type);
                    throw new AwaitedEventException(type, own.fingerprint());
                }
            }
            accepting.forEach(other -> noteMissed(other, type));
            return true;
        }

        boolean isContested() {
            return others.stream()
                    .anyMatch(other -> rejectsAllTypesOf(own, other)
                            && rejectsAllTypesOf(other, own)
                            && isLive(child, other)
                            && !isRenamed(own, other)
                            && !isRenamed(other, own));
        }

        private boolean isRenamed(DeclaredFilter from, DeclaredFilter to) {
            return alive.stream().anyMatch(node -> Announcements.renames(node, from.declarative(), to.declarative()));
        }

        boolean isTaken() {
            return others.stream().anyMatch(this::isOfFirstService);
        }

        String firstApplication() {
            return lineage.application(
                    others.stream().filter(this::isOfFirstService).findFirst().orElseThrow());
        }

        private boolean isOfOtherService(DeclaredFilter other) {
            return lineage.excludes(other) && rejectsAllTypesOf(own, other) && rejectsAllTypesOf(other, own);
        }

        private boolean isOfFirstService(DeclaredFilter other) {
            return isOfOtherService(other)
                    && others.stream()
                            .takeWhile(one -> !isNewer(one) && !lineage.includes(one))
                            .anyMatch(lineage::excludes);
        }

        private static boolean rejectsAllTypesOf(DeclaredFilter filter, DeclaredFilter other) {
            Set<String> types = other.declarative().types();
            return !types.isEmpty() && types.stream().noneMatch(filter.declarative()::passesType);
        }

        private boolean isNewer(DeclaredFilter other) {
            return order.indexOf(other.text()) > order.indexOf(own.text());
        }

        private boolean takesPrecedence(DeclaredFilter other) {
            return isOfOtherService(other)
                    ? isOfFirstService(other)
                    : !own.covers(other) && (other.covers(own) || isNewer(other));
        }

        private boolean isExpected(DeclaredFilter other) {
            return takesPrecedence(other) && current.equals(other.text());
        }

        private boolean isOlderAndWider(DeclaredFilter other) {
            return !isNewer(other) && takesPrecedence(other);
        }

        private boolean isOutgoing(DeclaredFilter other) {
            return hasNote(Notes.OUTGOING, other) && isOlderAndWider(other);
        }

        void noteFirstRun() {
            Set<String> added = new HashSet<>(Set.of(Notes.RAN + own.fingerprint()));
            others.stream().filter(this::isOlderAndWider).forEach(one -> added.add(Notes.OUTGOING + one.fingerprint()));
            update(added, Set.of(), own);
        }

        /** Awaits a filter that returns after its removal has ended, because its rollout can be stopped halfway. */
        void awaitIfAddedAgain() {
            if (!awaited.contains(own.text())
                    && !hasNote(Notes.OUTGOING, own)
                    && others.stream().anyMatch(one -> isNewer(one) && own.covers(one) && hasNote(Notes.RAN, one))) {
                histories.updateAwaited(child, own.text(), Set.of(), Set.of());
            }
        }

        /** Gives up each outgoing filter that no node has had for one lease. It ceases to be the current one. */
        void endRemovals() {
            long now = platform.nanoTime();
            for (DeclaredFilter other : others) {
                if (isOutgoing(other) && !isLive(child, other)) {
                    Absent absent = new Absent(child, other, current.equals(other.text()));
                    if (now - absentSince.computeIfAbsent(absent, any -> now)
                            < settings.leaseLength().toNanos()) {
                        reviewsAgain = true;
                    } else {
                        update(
                                Set.of(),
                                Set.of(Notes.OUTGOING + other.fingerprint()),
                                absent.isCurrent() ? other : own);
                    }
                }
            }
        }

        private boolean hasNote(String prefix, DeclaredFilter filter) {
            return notes.contains(prefix + filter.fingerprint());
        }

        private void leaveTo(DeclaredFilter other, String type) {
            if (leftTo.put(child, other) == null) {
                LOG.info("child={} is left to the nodes whose filter accepts type={}", child, type);
                publish();
            }
        }

        private boolean waitsFor(DeclaredFilter other, String type) {
            // The first filter ran before there was a history to note that in.
            boolean notDeployedYet =
                    current.equals(other.text()) && !hasNote(Notes.RAN, other) && order.indexOf(current) > 0;
            Duration limit = notDeployedYet ? settings.undecidedFor() : settings.leaseLength();
            long now = platform.nanoTime();
            Long since = waitingSince.putIfAbsent(new Awaited(child, other, notDeployedYet), now);
            if (since == null) {
                LOG.info("child={} waits up to {} for a node whose filter accepts type={}", child, limit, type);
            }
            return since == null || now - since < limit.toNanos();
        }

        /** MUST precede the checkpoint that parks the event. */
        private void noteParked(DeclaredFilter other, String type) {
            boolean isNew = awaitedTypes.size() < MAX_NOTES && awaitedTypes.add(type);
            if (isNew || isExpected(other)) {
                histories.updateAwaited(child, other.text(), isNew ? Set.of(type) : Set.of(), Set.of());
            }
            if (isExpected(other)) {
                // The other filter ceases to be the current one, so that the partition waits again for its next
                // process.
                awaited.add(other.text());
                update(Set.of(), Set.of(Notes.RAN + other.fingerprint()), other);
            }
            waitingSince
                    .keySet()
                    .removeIf(one -> one.child().equals(child) && one.filter().equals(other));
        }

        /** MUST precede the checkpoint that passes the event. */
        private void noteMissed(DeclaredFilter other, String type) {
            Set<String> added = new HashSet<>(Set.of(Notes.MISSED + other.fingerprint()));
            if (!own.declarative().passesType(type) && notes.size() < MAX_NOTES) {
                added.add(Notes.MISSED_TYPE + type);
            }
            if (notes.containsAll(added)) {
                return;
            }
            if (isOfOtherService(other)) {
                Problem problem = ProblemKind.FILTER_ROLLOUT.problem(
                        child,
                        "a second service used this name for events of type '" + type
                                + "', and its handler has missed some",
                        "Rename the handler in that service. Only if losing the missed events is acceptable, run"
                                + " `fanout resolve filter_rollout " + RemedyTemplate.CHILD + "`.");
                store.lag().report(problem, ProblemKind.UNTIL_RESOLVED);
            }
            update(added, Set.of(), own);
        }

        private void reviewAwaited() {
            List<Layout.Attachment> generations = generations(layout, child);
            generations.forEach(one -> histories.requeueRejected(one, own.fingerprint()));
            // A type stays awaited while events are parked, because this filter may reject them by a condition.
            Set<String> accepted =
                    awaitedTypes.stream().filter(own.declarative()::passesType).collect(Collectors.toSet());
            List<Rejections> parked = accepted.isEmpty()
                    ? List.of()
                    : generations.stream().map(histories::rejections).toList();
            reviewsAgain = parked.stream().anyMatch(one -> one.requested() > 0);
            if (!accepted.isEmpty() && !reviewsAgain && parked.stream().allMatch(one -> one.waiting() == 0)) {
                histories.updateAwaited(child, own.text(), Set.of(), accepted);
            } else if (hasReturned()) {
                histories.updateAwaited(child, own.text(), Set.of(), Set.of());
            }
        }

        /**
         * Returns whether an earlier filter has replaced the others for good, as when a removed handler is added again. That release
         * can be rolled back too. Neither an old node that restarts during a rollout nor the target of a rollback counts.
         */
        private boolean hasReturned() {
            return current.equals(own.text())
                    && !awaited.contains(own.text())
                    && others.stream()
                            .noneMatch(other ->
                                    isLive(child, other) || (awaited.contains(other.text()) && !own.covers(other)));
        }

        /** If this node is to run the child, requeues what other filters have parked, and marks the child if it has missed events. */
        void review() {
            if (!isLive(child, own)
                    || isTaken()
                    || others.stream().anyMatch(one -> takesPrecedence(one) && isLive(child, one))) {
                return;
            }
            reviewAwaited();
            Set<String> wanted = notes.stream().filter(this::isWanted).collect(Collectors.toSet());
            if (!wanted.isEmpty()) {
                // The notes MUST be taken before the attachments are read. A rebuild that starts later is not
                // marked here, but leaves new notes if it misses events.
                Set<String> due = Set.of(Notes.MARK_DUE + Long.toHexString(platform.random()));
                update(due, wanted, own);
                Survey survey = store.leases().survey();
                generations(survey.layout(), child).stream()
                        .filter(attachment -> !attachment.isCopy() || hasHadOwner(attachment, survey))
                        .forEach(attachment -> histories.markIncomplete(attachment.no()));
                update(Set.of(), due, own);
                store.lag().resolve(ProblemKind.FILTER_ROLLOUT.id(), child);
                LOG.warn(
                        "child={} is marked as in need of a rebuild: nodes with another filter have passed events that this"
                                + " node's filter accepts",
                        child);
            }
        }

        /** A new generation may have missed the events too, and its switch would clear the child's mark. */
        private static boolean hasHadOwner(Layout.Attachment generation, Survey survey) {
            return survey.leases().stream()
                    .anyMatch(held -> Resource.PartitionResource.isOf(generation.child(), held.resource()));
        }

        private boolean isWanted(String note) {
            return note.startsWith(Notes.MISSED_TYPE)
                    ? own.declarative().passesType(note.substring(Notes.MISSED_TYPE.length()))
                    : note.startsWith(Notes.MARK_DUE)
                            || note.equals(Notes.MISSED + own.fingerprint())
                            || others.stream()
                                    .anyMatch(other ->
                                            note.equals(Notes.MISSED + other.fingerprint()) && own.covers(other));
        }

        private void update(Set<String> added, Set<String> removed, DeclaredFilter replaced) {
            histories.updateFilterHistory(child, added, removed, replaced.text(), own.text());
            notes.removeAll(removed);
            notes.addAll(added);
            current = current.equals(replaced.text()) ? own.text() : current;
        }
    }
}
