// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Checks what one client receives, across all the subscriptions that it resumes. */
final class SubscriberModel {
    private final SimulationContext context;
    private final String stream;
    private final @Nullable String tenant;
    private final Map<UUID, Commit> expected = new LinkedHashMap<>();
    private final Map<EntityRef, Long> versions = new HashMap<>();
    private int subscriptions;

    /** The latest time before which the subscription has claimed to have every commit. */
    private long claimed = Long.MIN_VALUE;

    private record Commit(long at, int subscriptions, int crashes) {}

    SubscriberModel(SimulationContext context, String stream, @Nullable String tenant) {
        this.context = context;
        this.stream = stream;
        this.tenant = tenant;
    }

    void subscribed() {
        subscriptions++;
    }

    void committed(Appended appended) {
        if (subscriptions > 0 && appended.streams().contains(Child.ASSETS) && wants(appended.entity())) {
            Commit commit = new Commit(context.now(), subscriptions, context.occurrences(Fault.CRASHES));
            appended.events().forEach(event -> expected.put(event.event(), commit));
        }
    }

    void reported(Duration staleness) {
        claimed = Math.max(claimed, context.now() - staleness.toNanos());
    }

    void received(Event event) {
        Commit commit = expected.remove(event.id());
        String name = "v" + event.version() + " of " + event.entity();
        if (!wants(event.entity())) {
            violated("received " + name + ", which belongs to another tenant");
        }
        // A child may forward an event again, so only first deliveries from its stream are ordered.
        if (commit != null || stream.equals(Child.ASSETS)) {
            Long previous = versions.put(event.entity(), event.version());
            if (previous != null && previous >= event.version() && detectsLostRecords()) {
                violated("received " + name + " after v" + previous + " without a gap");
            }
        }
        // The store measures waits by its clock, and a crash can move an event back to an earlier stage.
        if (commit != null
                && commit.at() < claimed
                && commit.subscriptions() == subscriptions
                && commit.crashes() == context.occurrences(Fault.CRASHES)
                && context.occurrences(Fault.CLOCK_JUMPS) == 0) {
            violated("had a staleness that was " + Duration.ofNanos(claimed - commit.at()) + " too low for " + name);
        }
    }

    /** A gap covers the events that are published, and no later ones. */
    void receivedGap() {
        expected.keySet().removeIf(this::isPublished);
        versions.clear();
    }

    /** Describes a published event that the client has received neither itself nor as a gap. */
    Optional<String> missing() {
        return expected.keySet().stream()
                .filter(id -> isPublished(id) && detectsLostRecords())
                .findFirst()
                .map(id -> "a subscriber of " + stream + " lacks event " + id);
    }

    /** A reader recognizes reused positions by their later publication times, which needs a steady clock. */
    private boolean detectsLostRecords() {
        return context.occurrences(Fault.CRASHES) == 0 || context.occurrences(Fault.CLOCK_JUMPS) == 0;
    }

    private boolean isPublished(UUID id) {
        LogModel logs = context.model().logModel;
        return !logs.anyLog(logs.streamNo(stream)).occurrencesOf(id).isEmpty();
    }

    private boolean wants(EntityRef entity) {
        return tenant == null || tenant.equals(entity.tenant());
    }

    private void violated(String observation) {
        context.violated(Invariant.SUBSCRIPTIONS, "a subscriber of " + stream + " " + observation);
    }
}
