// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.internal.store.FailureFacts;
import java.util.List;
import java.util.Optional;

/**
 * A {@link Delivery} with the details that the command line and the console show.
 *
 * @param nextVersion the lowest version that the child takes, and has neither applied nor given up; 0 if there is none.
 *     Only event types are compared, and a pruned event counts as taken
 * @param discardedVersions the versions that an operator has given up singly, ascending
 */
public record DeliveryTrace(Delivery delivery, long nextVersion, List<Long> discardedVersions) {

    /** An inspector that knows the details. */
    public interface Source {
        List<DeliveryTrace> traces(EntityRef entity);

        /** Returns {@link FailureFacts#read} for a child; empty if it is not attached. */
        List<FailureFacts.Failure> failures(String child);
    }

    /** Reads one trace for each of {@link Inspector#deliveries}. */
    public static List<DeliveryTrace> read(Inspector inspector, EntityRef entity) {
        return inspector instanceof Source source
                ? source.traces(entity)
                : inspector.deliveries(entity).stream()
                        .map(delivery -> new DeliveryTrace(delivery, delivery.appliedVersion() + 1, List.of()))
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
                        && !discardedVersions.contains(failure.event().version()))
                .map(failure -> failure.failed().cause())
                .findFirst();
    }

    /** Returns whether the child has applied or given up the latest event that it takes. */
    public boolean isCaughtUp() {
        return delivery.state() == State.APPLIED || (delivery.state() == State.EXCLUDED && nextVersion == 0);
    }

    /** Returns whether the latest event that the child takes was given up. */
    public boolean isDiscarded() {
        return isCaughtUp() && discardedVersions.stream().anyMatch(version -> version >= delivery.appliedVersion());
    }

    /** Returns whether {@link #nextVersion} is on its way to the child, which includes being retried. */
    public boolean isWaiting() {
        return nextVersion > 0 && (delivery.state() == State.PENDING || delivery.state() == State.PAUSED);
    }
}
