// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;

/** Turns each child into a list handler if the Spring starter allows its options, and checks that no failed list parks an event. */
record ListWorkload(SimulationContext context, ListCalls lists) implements FeatureWorkload {

    private static boolean mayTakeLists(Child child) {
        return child.concurrency() == 1
                && !child.hasTransactionPerEvent()
                && (child.isTransactional() || (child.kind() == Kind.PLAIN && !child.isStrict()));
    }

    @Override
    public SimulatedChild projection(Node node, Child child, SimulatedChild projection) {
        boolean isReplaced = projection.getClass() != SimulatedChild.class;
        return mayTakeLists(child) && !isReplaced ? new ListChild(this, node, child) : projection;
    }

    /** A permanent failure would park an event at once if the engine blamed it. */
    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        return mayTakeLists(child) && spec.noRetryOnTypes().isEmpty()
                ? spec.noRetryOn(ListCalls.RejectedListException.class)
                : spec;
    }

    @Override
    public Storage<MemoryTransaction> observe(Storage<MemoryTransaction> store) {
        return ParkingObserver.around(
                store,
                parked -> parked.stream()
                        .filter(failure -> failure.cause().contains(ListCalls.SEVERAL))
                        .forEach(failure -> context.violated(Invariant.LISTS, "a failed list parked " + failure)));
    }

    /** The first generation of a child. Later ones take batches, because the starter's handlers have none. */
    private static final class ListChild extends SimulatedChild implements CallGrouping {
        private final ListCalls lists;
        private final ViolationReporter violations;

        ListChild(ListWorkload workload, Node node, Child child) {
            super(workload.context(), node.process(), node.recordingStore(), child, 0);
            this.lists = workload.lists();
            this.violations = workload.context();
        }

        @Override
        public boolean mayJoin(Event first, int size, Event next) {
            return lists.mayJoin(first, size, next);
        }

        @Override
        public int eventsPerTransaction() {
            return lists.eventsPerTransaction();
        }

        @Override
        public List<Outcome> apply(List<Event> list) {
            Runnable permitRepeats = repeatPermit(list);
            try {
                return lists.call(list, violations, () -> super.apply(list));
            } catch (RuntimeException failure) {
                permitRepeats.run();
                throw failure;
            }
        }

        @Override
        public List<Outcome> apply(List<Event> list, MemoryTransaction tx) throws Exception {
            return lists.call(list, violations, () -> super.apply(list, tx));
        }
    }
}
