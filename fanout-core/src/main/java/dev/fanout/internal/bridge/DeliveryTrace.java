// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.EventOutcomes;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Parked;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * A {@link Delivery} with the details that the command line and the console show.
 *
 * @param queue whether the child is a queue, which has applied an event once it has passed it to its instances
 * @param nextVersion the lowest version that the child takes, and has neither applied nor given up; 0 if there is none.
 *     Only event types are compared, and a pruned event counts as taken
 * @param outcomes what the child has given up, and then the states of its items, each by version
 * @param takes whether the child may take an event type
 * @param obstacle why an event waits, such as "waits because the handler is failing"; empty if it only waits for its turn
 */
public record DeliveryTrace(
        Delivery delivery,
        boolean queue,
        long nextVersion,
        List<EventOutcome> outcomes,
        Predicate<String> takes,
        String obstacle) {

    private static final Comparator<EventOutcome> MOST_URGENT = Comparator.comparing(EventOutcome::state);

    /** A page of a child's fallbacks, and their number up to a limit. */
    public record Fallbacks(long count, List<EventOutcomes.Fallback> page) {}

    /** An inspector that knows the details. */
    public interface Source {
        List<DeliveryTrace> traces(EntityRef entity);

        /** Returns {@link FailureFacts#read} for a child; empty if it is not attached. */
        List<FailureFacts.Failure> failures(String child);

        /** Returns {@link EventOutcomes#fallbacks} for a child; none if it is not attached. */
        Fallbacks fallbacks(String child, Parked.Position before, int limit, int countLimit);
    }

    /** Reads one trace for each of {@link Inspector#deliveries}. */
    public static List<DeliveryTrace> read(Inspector inspector, EntityRef entity) {
        return inspector instanceof Source source
                ? source.traces(entity)
                : inspector.deliveries(entity).stream()
                        .map(one -> new DeliveryTrace(one, false, one.appliedVersion() + 1, List.of(), _ -> true, ""))
                        .toList();
    }

    /** Returns the cause with which an event of the entity has failed last, if the child still retries that event. */
    public Optional<String> failure(Inspector inspector, EntityRef entity) {
        if (!(inspector instanceof Source source) || !(isWaiting() || delivery.state() == State.REBUILDING)) {
            return Optional.empty();
        }
        return source.failures(delivery.child()).stream()
                .filter(failure -> failure.event() != null
                        && failure.event().entity().equals(entity)
                        && failure.event().version() > delivery.appliedVersion()
                        && !versions(EventOutcome.State.DISCARDED)
                                .contains(failure.event().version()))
                .map(failure -> failure.failed().cause())
                .findFirst();
    }

    /** Returns whether the child has applied or given up the latest event that it takes. */
    public boolean isCaughtUp() {
        return delivery.state() == State.APPLIED
                || delivery.state() == State.FELL_BACK
                || (delivery.state() == State.EXCLUDED && nextVersion == 0);
    }

    /** Returns the versions to which the child itself has given an outcome, ascending. */
    public List<Long> versions(EventOutcome.State state) {
        return outcomes.stream()
                .filter(one -> one.instance() == null && one.state() == state)
                .map(EventOutcome::version)
                .toList();
    }

    /** Returns one outcome for the child and for each instance: the most urgent open one, or else the newest. */
    public List<EventOutcome> current() {
        Map<String, EventOutcome> current = new TreeMap<>();
        outcomes.forEach(one -> current.merge(
                Objects.requireNonNullElse(one.instance(), ""),
                one,
                (older, newer) -> older.state().isOpen() && MOST_URGENT.compare(older, newer) <= 0 ? older : newer));
        return List.copyOf(current.values());
    }

    /** Returns the outcome that describes a child which has caught up: that of its latest event, or of an open item. */
    public Optional<EventOutcome> summary() {
        return current().stream()
                .filter(one -> isCaughtUp()
                        && (one.state().isOpen() || one.version() == 0 || one.version() >= delivery.appliedVersion()))
                .min(MOST_URGENT);
    }

    /** Returns whether a queue has passed its latest event, and no instance has a record of it. */
    public boolean hasNoItem() {
        return queue
                && isCaughtUp()
                && delivery.appliedVersion() > 0
                && summary().isEmpty();
    }

    /** Returns whether {@link #nextVersion} is on its way to the child, which includes being retried. */
    public boolean isWaiting() {
        return nextVersion > 0 && (delivery.state() == State.PENDING || delivery.state() == State.PAUSED);
    }
}
