// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;

/** A simulated process with a real engine and hooks for fault injection. */
final class Node {

    private final World world;
    private final VirtualProcess process;
    private final MemoryStore raw;
    private final Witness witness;
    private final Connection connection;
    private final UnreliableWakes wakes;
    private final List<Child> children;
    private final Fanout<MemoryTransaction> fanout;
    private boolean closing;

    Node(
            World world,
            String name,
            Duration lease,
            List<Child> children,
            UnaryOperator<Store<MemoryTransaction>> change) {
        this.world = world;
        this.children = children;
        this.process = world.newProcess(name);
        this.raw = world.database().connect(process);
        this.witness = new Witness(change.apply(raw), world.model(), world::now);
        this.connection = new Connection(world, process);
        this.wakes = new UnreliableWakes(world, process, raw);
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(
                        new UnreliableStore(witness, connection, wakes, world.lines()))
                .nodeName(name)
                .codec(new Numbers())
                .settings(settings(lease));
        declare(builder);
        this.fanout = builder.build();
    }

    private void declare(FanoutBuilder<MemoryTransaction> builder) {
        builder.stream(Child.ASSETS, s -> stream(s, 0).entities("asset"));
        if (world.options().twoStreams()) {
            builder.stream(Child.ORDERS, s -> stream(s, 1).entities("order"));
        }
        if (world.options().children().contains(Child.COPIER)) {
            builder.stream(Child.COPIES, s -> stream(s, 1));
        }
        SimulatedChild lines = new SimulatedChild(world, process, witness, Child.LINES, 0);
        builder.filter(Lines.FICKLE, event -> lines.passes(event, 0.05))
                .instanceFilter(Lines.FICKLE, config -> event -> lines.passes(event, 0.3));
        children.forEach(child -> builder.child(child.name(), spec -> spec(child, spec)));
    }

    private StreamSpec stream(StreamSpec spec, int lane) {
        StreamSpec sized = spec.partitions(world.options().partitions())
                .lane(lane % world.options().lanes());
        return world.options().has(Fault.RETENTION) ? sized.retention(Duration.ofSeconds(4)) : sized;
    }

    private ChildSpec<MemoryTransaction> spec(Child child, ChildSpec<MemoryTransaction> named) {
        SimulatedChild simulated = new SimulatedChild(world, process, witness, child, 0);
        ChildSpec<MemoryTransaction> spec = named.of(child.stream()).delay(child.delay());
        spec = switch (child.kind()) {
            case PLAIN -> spec.projection(simulated);
            case SELF_GATED -> spec.selfGated(simulated);
            case TRANSACTIONAL -> spec.transactional(simulated);
            case STREAM -> spec.stream(Child.COPIES);
            case QUEUE -> spec.queue().filter(Lines.FICKLE);
        };
        spec = child.fromBeginning() ? spec.fromBeginning() : spec;
        spec = child.evenOnly() ? spec.filter(Filter.type(Child.EVEN)) : spec;
        spec = child.latestOnly() ? spec.latestOnly() : spec;
        return child.concurrency() > 1 ? spec.concurrency(child.concurrency()) : spec;
    }

    private Settings settings(Duration lease) {
        Options options = world.options();
        boolean forgetful = options.has(Fault.RETENTION);
        return Settings.defaults()
                .retentionFloor(Duration.ofSeconds(1))
                .reconcileInterval(forgetful ? Duration.ofMillis(100) : Duration.ofSeconds(1))
                .pollInterval(options.patient() ? Duration.ofHours(1) : Duration.ofSeconds(1))
                .leaseLength(Duration.ofDays(1)) // otherwise a long heartbeat interval is rejected
                .heartbeatInterval(lease.dividedBy(4))
                .leaseLength(lease)
                .slabRecords(options.slab())
                .awakeFor(Duration.ofMillis(10))
                .wakeMode(options.wakeMode())
                .retryBackoff(Duration.ofMillis(100))
                .retryBackoffCap(Duration.ofSeconds(2))
                .handlerTimeout(Duration.ofSeconds(5))
                .attempts(3)
                .undecidedFor(Duration.ofSeconds(10));
    }

    /** Returns the store without fault injection. */
    Store<MemoryTransaction> store() {
        return raw;
    }

    VirtualProcess process() {
        return process;
    }

    Connection connection() {
        return connection;
    }

    UnreliableWakes wakes() {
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
        return !process.isOver();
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

    boolean knowsAll() {
        return children.size() == world.options().children().size();
    }

    /** Kills the process, like SIGKILL. The database detects the lost connections after {@code noticed}. */
    void kill(Duration noticed) {
        process.kill();
        world.later(noticed, raw::close);
    }

    @Override
    public String toString() {
        return process.toString();
    }
}
