// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Event;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the repeated work, the transactions and the interrupts of a {@link SlowHandlerPhase}. {@link LateCallChecker}
 * decides whether a call may start at all.
 */
final class CallModel {

    /** The finished work that one handler thread may repeat after a fault, and the age up to which a transaction starts calls. */
    private static final long MAX_UNSAVED_NANOS = Duration.ofSeconds(2).toNanos();

    /** A fault that can keep a node from saving its progress. */
    record Incident(SlowHandlerNode node, SlowHandlerFault fault, long from, long until) {}

    /** A call of the handler, with one event or a batch. */
    record Call(
            SlowHandlerNode node,
            int partition,
            long begun,
            @Nullable MemoryTransaction tx) {}

    /** The handling of one event, which took {@code nanos} of the handler's time. */
    private record Work(int no, Call call, long nanos) {
        String row() {
            return "work " + no;
        }
    }

    private record Delivery(UUID event, boolean replayed) {
        static Delivery of(Event event) {
            return new Delivery(event.id(), event.replayed());
        }
    }

    /** Progress that is lost together. A lease can also expire after the incident, before the next heartbeat. */
    private record Loss(Incident incident, int partition, boolean afterIncident) {}

    private final SlowHandlerSetup setup;
    private final LongSupplier now;
    private final ViolationReporter violations;
    private final List<Incident> incidents = new ArrayList<>();
    private final Map<Delivery, List<Work>> finished = new LinkedHashMap<>();
    private final Set<Work> repeated = new HashSet<>();
    private final Map<Loss, List<Long>> losses = new HashMap<>();
    private final Map<MemoryTransaction, Long> transactionStarts = new HashMap<>();
    private final Set<MemoryTransaction> failedTransactions = new HashSet<>();
    private int works;

    CallModel(SlowHandlerSetup setup, LongSupplier now, ViolationReporter violations) {
        this.setup = setup;
        this.now = now;
        this.violations = violations;
    }

    void add(Incident incident) {
        incidents.add(incident);
    }

    /** Returns the first incident that can have cost a node the work that it began at a time. */
    @Nullable
    Incident incidentSince(SlowHandlerNode node, long time) {
        return incidents.stream()
                .filter(incident ->
                        incident.node() == node && time - setup.lease().toNanos() <= incident.until())
                .findFirst()
                .orElse(null);
    }

    /** Checks the start of the work on an event. */
    void starting(Call call, Event event) {
        if (call.tx() != null && !setup.takesBatches()) {
            long age = now.getAsLong() - transactionStarts.computeIfAbsent(call.tx(), tx -> now.getAsLong());
            if (age > MAX_UNSAVED_NANOS) {
                violations.violated(
                        Invariant.REPEATS, call.node() + " starts a call in a transaction of " + Duration.ofNanos(age));
            }
        }
        if (setup.takesBatches()
                && now.getAsLong() > call.begun()
                && incidentSince(call.node(), call.begun()) != null) {
            // The running batch finishes, even if the next owner has overtaken it.
            return;
        }
        for (Work earlier : finished.getOrDefault(Delivery.of(event), List.of())) {
            if (repeated.add(earlier)
                    && !failedTransactions.contains(earlier.call().tx())) {
                checkRepeat(earlier, event);
            }
        }
    }

    private void checkRepeat(Work earlier, Event event) {
        Call call = earlier.call();
        Incident incident = incidentSince(call.node(), call.begun());
        if (incident == null) {
            violations.violated(
                    Invariant.REPEATS,
                    "v" + event.version() + " of " + event.entity() + " is repeated, although " + call.node()
                            + " handled it at " + Duration.ofNanos(call.begun()) + " and had no fault since");
            return;
        }
        // A consumer works through its claimed items without the database, and acknowledges them afterwards.
        if (setup.takesBatches() || (setup.isQueue() && incident.fault() == SlowHandlerFault.DISCONNECT)) {
            return;
        }
        List<Long> lost = losses.computeIfAbsent(
                new Loss(incident, call.partition(), call.begun() > incident.until()), loss -> new ArrayList<>());
        lost.add(earlier.nanos());
        // Each thread's last call may have finished unsaved, unless the only thread was killed in it.
        boolean killedInOnlyCall = incident.fault() == SlowHandlerFault.KILL && setup.concurrency() == 1;
        long nanos = lost.stream()
                .sorted(Comparator.reverseOrder())
                .skip(killedInOnlyCall ? 0 : setup.concurrency())
                .mapToLong(Long::longValue)
                .sum();
        if (nanos > MAX_UNSAVED_NANOS * setup.concurrency()) {
            violations.violated(
                    Invariant.REPEATS,
                    lost.size() + " calls are repeated after " + incident + ", with " + Duration.ofNanos(nanos)
                            + " of work beside the running calls");
        }
    }

    /** Records the work on an event. A transactional handler writes a row of its own, so it never waits for a lock. */
    void finished(Call call, Event event, long nanos) {
        Work work = new Work(works++, call, nanos);
        finished.computeIfAbsent(Delivery.of(event), delivery -> new ArrayList<>())
                .add(work);
        if (call.tx() != null) {
            call.tx().put(work.row(), "done");
        }
    }

    /** Records a failure, which rolls back the earlier work in its transaction. */
    void failed(Call call) {
        if (call.tx() != null) {
            failedTransactions.add(call.tx());
        }
    }

    /** Records that the engine cannot tell which of a call's events have succeeded, and so repeats them. */
    @SuppressWarnings("ReferenceEquality") // two calls can start at the same virtual time
    void failedAsWhole(Call call) {
        finished.values().stream()
                .flatMap(List::stream)
                .filter(work -> work.call() == call)
                .forEach(repeated::add);
    }

    /** Checks the end of a call, whether the engine has interrupted it or not. */
    void ended(Call call, boolean interrupted) {
        Duration took = Duration.ofNanos(now.getAsLong() - call.begun());
        int excess = took.compareTo(setup.settings().handlerTimeout());
        // The timeout does not apply to consumers, and a stopped process cannot enforce it.
        boolean enforced = !setup.isQueue() && incidentSince(call.node(), call.begun()) == null;
        if (interrupted ? excess < 0 : excess > 0 && enforced) {
            violations.violated(
                    Invariant.HANDLER_TIMEOUT,
                    call.node() + (interrupted ? " interrupted" : " did not interrupt") + " a call of " + took);
        }
    }

    /** Returns the number of events that the handler has finished. A rebuild's replay of an event counts again. */
    int handled() {
        return finished.size();
    }

    /** Checks that exactly one transaction per event has committed. */
    void checkEffects(MemoryDatabase database) {
        finished.forEach((delivery, all) -> {
            long committed = all.stream()
                    .filter(work -> database.row(work.row()).isPresent())
                    .count();
            if (all.get(0).call().tx() != null && committed != 1) {
                violations.violated(Invariant.EXACTLY_ONCE, delivery + " was committed " + committed + " times");
            }
        });
    }
}
