// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.SlowHandlerSetup.CHILD;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks {@link Invariant#LATE_CALLS}. It learns about leases, claims and pauses from the nodes' store calls. */
final class LateCallChecker {

    private record Item(@Nullable Long entityNo, long version) {
        static Item of(Claims.Claim claim) {
            return new Item(claim.entityNo(), claim.version());
        }
    }

    /** The latest claim of an item, and when the store granted or last renewed it. */
    private record ItemLease(SlowHandlerNode node, long since) {}

    private final SlowHandlerSetup setup;
    private final LongSupplier now;
    private final ViolationReporter violations;
    private final Map<SlowHandlerNode, Long> heartbeats = new HashMap<>();
    private final Map<SlowHandlerNode, Layout> layouts = new HashMap<>();
    private final Map<String, SlowHandlerNode> owners = new HashMap<>();
    private final Map<Item, ItemLease> itemLeases = new HashMap<>();
    private final Map<EntityRef, Long> entityNos = new HashMap<>();

    LateCallChecker(SlowHandlerSetup setup, LongSupplier now, ViolationReporter violations) {
        this.setup = setup;
        this.now = now;
        this.violations = violations;
    }

    /** Records a successful call of a method of {@link Leases} or {@link Claims}. */
    void returned(SlowHandlerNode node, Parts.Call call, Object result) {
        switch (call.name()) {
            case "join", "beat" -> heartbeats.put(node, now.getAsLong());
            case "survey" -> layouts.put(node, ((Leases.Survey) result).layout());
            case "take" -> ((Optional<?>) result).ifPresent(lease -> owners.put(((Lease) lease).resource(), node));
            case "release" -> owners.remove(call.<Lease>argument(0).resource(), node);
            case "claim" ->
                leased(node, result instanceof Claims.Claimed claimed ? claimed.claims() : result, List.of());
            case "claimInBulk" -> leased(node, ((Claims.BulkClaim) result).claims(), List.of());
            case "claimNext" -> {
                Claims.NextClaim next = (Claims.NextClaim) result;
                leased(node, next.claims(), List.of());
                read(next.events());
            }
            case "hold" -> {
                if (call.<Claims.Holding>argument(1).inFlight()) {
                    leased(node, call.argument(0), (List<?>) result);
                }
            }
            case "events" -> read(result);
            default -> {}
        }
    }

    private void read(Object records) {
        elements(records, LogRecord.class)
                .forEach(record -> entityNos.put(record.event().entity(), record.entityNo()));
    }

    private void leased(SlowHandlerNode node, Object claims, List<?> lost) {
        elements(claims, Claims.Claim.class)
                .filter(claim -> !lost.contains(claim))
                .forEach(claim -> itemLeases.put(Item.of(claim), new ItemLease(node, now.getAsLong())));
    }

    private static <E> Stream<E> elements(Object list, Class<E> type) {
        return ((List<?>) list).stream().map(type::cast);
    }

    /** Checks the commit of a transactional call, which may have outlasted its lease. */
    void committed(SlowHandlerNode node, Lease lease) {
        if (owners.get(lease.resource()) != node) {
            violations.violated(Invariant.FENCE, node + " committed after it had lost " + lease);
        }
    }

    /** Returns the partition of an event. A consumer's items count as one partition. */
    int partition(SlowHandlerNode node, Event event) {
        if (setup.isQueue()) {
            return 0;
        }
        Layout.Stream stream = layout(node).stream(Child.ASSETS).orElseThrow();
        return stream.partition(event.entity(), stream.set(0));
    }

    private Layout layout(SlowHandlerNode node) {
        return Objects.requireNonNull(layouts.get(node));
    }

    /** Checks the start of a call. */
    void starting(SlowHandlerNode node, int generation, Event event) {
        reasonToStop(node, generation, event)
                .ifPresent(reason -> violations.violated(
                        Invariant.LATE_CALLS,
                        node + " starts a call for v" + event.version() + " of " + event.entity() + " " + reason));
    }

    private Optional<String> reasonToStop(SlowHandlerNode node, int generation, Event event) {
        if (node.isClosing()) {
            return Optional.of("after close() was called");
        }
        if (setup.isQueue()) {
            return reasonToSkipItem(node, event);
        }
        Duration silence = Duration.ofNanos(now.getAsLong() - Objects.requireNonNull(heartbeats.get(node)));
        if (silence.compareTo(setup.lease()) >= 0) {
            return Optional.of(silence + " after its last heartbeat");
        }
        int partition = partition(node, event);
        if (Stream.of(CHILD, Layout.Attachment.copyOf(CHILD, generation))
                .noneMatch(child -> owners.get(LeaseModel.resource(child, partition)) == node)) {
            return Optional.of("without the lease of its partition");
        }
        return layout(node).attachments().stream()
                .filter(attachment -> attachment.generation() == generation && attachment.paused())
                .findFirst()
                .map(paused -> "after it has read that the child is paused");
    }

    private Optional<String> reasonToSkipItem(SlowHandlerNode node, Event event) {
        ItemLease lease = itemLeases.get(new Item(entityNos.get(event.entity()), event.version()));
        if (lease == null || lease.node() != node) {
            return Optional.of("that " + (lease == null ? "no node" : lease.node()) + " has claimed");
        }
        Duration age = Duration.ofNanos(now.getAsLong() - lease.since());
        return age.compareTo(setup.lease()) < 0
                ? Optional.empty()
                : Optional.of(age + " after the item's lease was last renewed");
    }
}
