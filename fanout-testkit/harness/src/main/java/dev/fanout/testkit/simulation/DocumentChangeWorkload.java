// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.FanoutBuilder;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.testkit.internal.DocumentChangeRows;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The workload of {@link Use#DOCUMENT_CHANGES}. One child must resolve every committed change, and start no batch or sweep
 * after its lease has expired. Nodes learn of a pause asynchronously, so the workload checks pausing after the faults.
 */
final class DocumentChangeWorkload implements FeatureWorkload {
    static final String CHILD = "search";

    private static final String DEFINITION = "products";
    private static final int BATCH_SIZE = 2;
    private static final Duration SWEEP_INTERVAL = Duration.ofMillis(1500);

    private final SimulationContext context;
    private final Set<String> unresolved = new LinkedHashSet<>();
    private @Nullable Node writer;
    private int written;
    private int sweeps;

    DocumentChangeWorkload(SimulationContext context) {
        this.context = context;
    }

    @Override
    public SimulatedChild projection(Node node, Child child, SimulatedChild projection) {
        // The subclass keeps the node from wrapping it in a handler for single events, which the real resolver is not.
        return child.name().equals(CHILD)
                ? new SimulatedChild(context, node.process(), node.recordingStore(), child, 0) {}
                : projection;
    }

    @Override
    public void declare(Node node, FanoutBuilder<MemoryTransaction> builder) {
        EngineAccess.of(builder).periodicWork(CHILD, new ModelResolver(node));
    }

    @Override
    public void start(Cluster cluster) {
        writer = cluster.appendOnlyNode();
        context.schedule(context.randomDuration(Duration.ofSeconds(3)), () -> {
            if (context.isInjectingFaults()) {
                context.tryRequest(this::commitChanges);
                start(cluster);
            }
        });
    }

    private void commitChanges() {
        for (int left = context.random().nextInt(2 * BATCH_SIZE); left >= 0; left--) {
            String change = "change " + written++;
            rows(Objects.requireNonNull(writer)).insertChange(DEFINITION, change, Duration.ZERO);
            unresolved.add(change);
        }
    }

    private static DocumentChangeRows rows(Node node) {
        return (DocumentChangeRows) node.store().pendingChanges();
    }

    /** Nodes that poll hourly need a notification. The others must find the remaining changes without one. */
    @Override
    public void stop() {
        if (context.options().patient()) {
            commitChanges();
        }
    }

    @Override
    public Optional<String> unfinished() {
        return unresolved.stream().findFirst().map(change -> change + " of documents is unresolved");
    }

    @Override
    public void check() {
        var children = Objects.requireNonNull(writer).fanout().children();
        // A reconciler that still backs off from the last outage would notice the pause late.
        context.advance(Duration.ofSeconds(5));
        children.pause(CHILD);
        context.advance(Duration.ofSeconds(2));
        commitChanges();
        int committed = unresolved.size();
        int swept = sweeps;
        if (context.advanceUntil(() -> unresolved.size() < committed || sweeps > swept, Duration.ofSeconds(2))) {
            context.violated(Invariant.SILENCE, CHILD + " resolved or swept documents while paused");
        }
        children.resume(CHILD);
        context.advanceUntil(unresolved::isEmpty, Duration.ofMinutes(2));
        unfinished().ifPresent(work -> context.violated(Invariant.CONVERGENCE, "after a resume, " + work));
        if (!context.advanceUntil(() -> sweeps > swept + 1, Duration.ofMinutes(2))) {
            context.violated(Invariant.CONVERGENCE, "after a resume, " + CHILD + " does not keep sweeping");
        }
    }

    private final class ModelResolver implements PeriodicWork {
        private final Node node;

        ModelResolver(Node node) {
            this.node = node;
        }

        @Override
        public String topic() {
            return DEFINITION;
        }

        @Override
        public boolean limitsItsCalls() {
            return true;
        }

        @Override
        public Duration step() {
            requireLease("sweeps");
            sweeps++;
            return SWEEP_INTERVAL;
        }

        private void requireLease(String action) {
            if (!node.process().isKilled()
                    && node.recordingStore().takenLeases(CHILD).stream()
                            .noneMatch(lease -> context.model().leaseModel.isAlive(lease.node(), context.now() + 1))) {
                context.violated(Invariant.SILENCE, node + " " + action + " documents without a lease");
            }
        }

        @Override
        public Batch resolve(boolean muteWriters) {
            requireLease("resolves changes of");
            if (context.injects(Fault.STALLS, 0.05)) {
                node.process()
                        .stall(context.randomDuration(context.options().lease().multipliedBy(2)));
            }
            if (context.injects(Fault.FAILING_CHILDREN, 0.1)) {
                throw new IllegalStateException("simulated transient failure");
            }
            return node.connection().write(this::takeBatch);
        }

        private Batch takeBatch() {
            List<String> taken = rows(node).takeChanges(DEFINITION, BATCH_SIZE);
            taken.forEach(unresolved::remove);
            if (taken.isEmpty()) {
                return Batch.EMPTY;
            }
            return taken.size() == BATCH_SIZE ? Batch.FULL : Batch.LAST;
        }
    }
}
