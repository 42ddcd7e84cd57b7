// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** A simulated process with a real engine and hooks for fault injection. */
final class Node {

    private final SimulationContext context;
    private final VirtualProcess process;
    private final MemoryStore raw;
    private final RecordingStore recordingStore;
    private final Storage<MemoryTransaction> engineStore;
    private final Connection connection;
    private final UnreliableNotifications wakes;
    private final List<Child> children;
    private final Fanout<MemoryTransaction> fanout;
    private boolean closing;

    Node(
            SimulationContext context,
            String name,
            Duration lease,
            List<Child> children,
            UnaryOperator<Storage<MemoryTransaction>> storeDecorator) {
        this.context = context;
        this.children = children;
        this.process = context.newProcess(name);
        this.raw = context.database().connect(process);
        Storage<MemoryTransaction> observed = storeDecorator.apply(Storage.of(raw));
        for (FeatureWorkload workload : context.workloads()) {
            observed = workload.observe(observed);
        }
        this.recordingStore = new RecordingStore(observed, context.model(), context::now);
        this.connection = new Connection(context, process);
        this.wakes = new UnreliableNotifications(context, process, raw);
        this.engineStore = UnreliableStore.around(recordingStore, connection, wakes, context.queueChecker());
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(engineStore.asStore())
                .nodeName(name)
                .codec(new IntegerCodec())
                .settings(settings(lease));
        declare(builder);
        this.fanout = builder.build();
    }

    private void declare(FanoutBuilder<MemoryTransaction> builder) {
        builder.stream(Child.ASSETS, s -> stream(s, 0).entities("asset"));
        if (context.options().twoStreams()) {
            builder.stream(Child.ORDERS, s -> stream(s, 1).entities("order"));
        }
        if (context.options().children().contains(Child.COPIER)) {
            builder.stream(Child.COPIES, s -> stream(s, 1));
        }
        SimulatedChild queueChild = new SimulatedChild(context, process, recordingStore, Child.QUEUE, 0);
        builder.filter(QueueWorkload.FLAKY_FILTER, event -> queueChild.passes(event, 0.05))
                .instanceFilter(QueueWorkload.FLAKY_FILTER, config -> event -> queueChild.passes(event, 0.3));
        children.forEach(child -> builder.child(child.name(), spec -> spec(child, spec)));
        context.workloads().forEach(workload -> workload.declare(this, builder));
    }

    private StreamSpec stream(StreamSpec spec, int lane) {
        StreamSpec sized = spec.partitions(context.options().partitions())
                .lane(lane % context.options().lanes());
        for (FeatureWorkload workload : context.workloads()) {
            sized = workload.stream(this, sized);
        }
        return context.options().has(Fault.RETENTION) ? sized.retention(Duration.ofSeconds(4)) : sized;
    }

    private ChildSpec<MemoryTransaction> spec(Child child, ChildSpec<MemoryTransaction> named) {
        SimulatedChild simulated = new SimulatedChild(context, process, recordingStore, child, 0);
        for (FeatureWorkload workload : context.workloads()) {
            simulated = workload.projection(this, child, simulated);
        }
        ChildSpec<MemoryTransaction> spec = named.of(child.stream()).delay(child.delay());
        // the rollup and the subclasses of workloads need more than the methods for one event
        boolean oneEvent = context.options().has(Use.ONE_EVENT_HANDLERS)
                && simulated.getClass() == SimulatedChild.class
                && !child.equals(Child.TOTALS);
        spec = switch (child.kind()) {
            case PLAIN -> spec.projection(oneEvent ? new OneEventChild(simulated) : simulated);
            case SELF_GATED -> spec.selfGated(oneEvent ? new OneEventChild(simulated) : simulated);
            case TRANSACTIONAL -> spec.transactional(oneEvent ? new OneEventChild(simulated) : simulated);
            case STREAM -> spec.stream(Child.COPIES);
            case QUEUE -> spec.queue().filter(QueueWorkload.FLAKY_FILTER);
        };
        spec = child.fromBeginning() ? spec.fromBeginning() : spec;
        spec = child.evenOnly() && !child.equals(Child.REFILTERED) ? spec.filter(Filter.type(Child.EVEN)) : spec;
        spec = child.equals(Child.QUEUE) && context.options().backsOffByInstance() ? spec.backOffByInstance() : spec;
        spec = context.options().dropsBehind(child) ? spec.dropBehind() : spec;
        spec = child.latestOnly() ? spec.latestOnly() : spec;
        spec = child.hasTransactionPerEvent() ? spec.transactionPerEvent() : spec;
        for (FeatureWorkload workload : context.workloads()) {
            spec = workload.child(this, child, spec);
        }
        return child.concurrency() > 1 ? spec.concurrency(child.concurrency()) : spec;
    }

    private Settings settings(Duration lease) {
        Options options = context.options();
        boolean shortRetention = options.has(Fault.RETENTION);
        Settings settings = Settings.defaults()
                .retentionFloor(Duration.ofSeconds(1))
                .reconcileInterval(shortRetention ? Duration.ofMillis(100) : Duration.ofSeconds(1))
                .pollInterval(options.patient() ? Duration.ofHours(1) : Duration.ofSeconds(1))
                .leaseLength(Duration.ofDays(1)) // otherwise a long heartbeat interval is rejected
                .heartbeatInterval(lease.dividedBy(4))
                .leaseLength(lease)
                .slabRecords(options.slab())
                .checkpointInterval(options.checkpointInterval())
                .awakeFor(Duration.ofMillis(10))
                .relayLinger(options.relayLinger())
                .wakeMode(options.wakeMode())
                .retryBackoff(Duration.ofMillis(100))
                .retryBackoffCap(Duration.ofSeconds(2))
                .handlerTimeout(SimulatedChild.TIMEOUT)
                .attempts(3)
                .undecidedFor(Duration.ofSeconds(10));
        for (FeatureWorkload workload : context.workloads()) {
            settings = workload.settings(settings);
        }
        return settings;
    }

    /** Returns the store without fault injection. */
    Storage<MemoryTransaction> store() {
        return Storage.of(raw);
    }

    /** Returns the store that the engine uses, with fault injection. */
    Storage<MemoryTransaction> engineStore() {
        return engineStore;
    }

    /** Sets what to run when the store has accepted this node's declaration. */
    void onOpened(Runnable action) {
        recordingStore.onOpened = action;
    }

    RecordingStore recordingStore() {
        return recordingStore;
    }

    VirtualProcess process() {
        return process;
    }

    Connection connection() {
        return connection;
    }

    UnreliableNotifications notifications() {
        return wakes;
    }

    Fanout<MemoryTransaction> fanout() {
        return Objects.requireNonNull(fanout);
    }

    /** Returns the children that this node declares. */
    List<Child> children() {
        return children;
    }

    boolean isAlive() {
        return !process.isTerminated();
    }

    /** Returns whether the node accepts calls. A closing node rejects them. */
    boolean isServing() {
        return isAlive() && !closing;
    }

    /** Closes the node gracefully. Returns whether it finished within the timeout. */
    boolean close(Duration timeout) {
        closing = true;
        return fanout().close(timeout);
    }

    boolean declaresAllChildren() {
        return children.size() == context.options().children().size();
    }

    /** Kills the process, like SIGKILL. The database detects the lost connections after {@code noticed}. */
    void kill(Duration detectionDelay) {
        process.kill();
        context.schedule(detectionDelay, raw::close);
    }

    @Override
    public String toString() {
        return process.toString();
    }
}
