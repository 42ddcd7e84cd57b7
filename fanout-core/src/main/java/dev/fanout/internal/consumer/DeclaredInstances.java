// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cluster.NodeCapabilities;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Storage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Holds the instances that this process declares, and reconciles their stored filters five times per lease. Thread-safe. */
public final class DeclaredInstances implements Worker {

    private final Storage<?> store;
    private final Settings settings;
    private final NodeCapabilities capabilities;
    private final BooleanSupplier isNode;
    private final Supplier<List<Node>> nodes;
    private final WorkerRunner runner;
    /** By queue, tenant and id. */
    private final Map<List<String>, DeclaredInstance> all = new ConcurrentHashMap<>();

    private volatile boolean paused;

    /**
     * Creates an empty registry, which starts its worker with the first declaration.
     *
     * @param alive supplies the live nodes while this process is a node
     */
    public DeclaredInstances(
            Storage<?> store,
            Settings settings,
            NodeCapabilities capabilities,
            BooleanSupplier isNode,
            Supplier<List<Node>> alive,
            DatabaseOutageTracker databaseOutageTracker) {
        this.store = store;
        this.settings = settings;
        this.capabilities = capabilities;
        this.isNode = isNode;
        this.nodes = () ->
                isNode.getAsBoolean() ? alive.get() : store.leases().survey().nodes();
        this.runner = new WorkerRunner(store.platform(), this, databaseOutageTracker);
    }

    /**
     * Declares an instance. Returns false if the queue is not attached. If the database is unreachable, the declaration stays in
     * this process, so that no tenant's events are passed before the caller's retry.
     *
     * @param currentName supplies the queue's stored name
     */
    public boolean declare(
            String queue, Supplier<String> currentName, Registration registration, DeclaredTenants tenants) {
        List<String> key =
                List.of(queue, registration.spec().tenant(), registration.spec().id());
        // After a change, a step costs one query per instance, so further declarations wait for the periodic step.
        boolean stepsAtOnce = all.size() < 10;
        boolean keep = false;
        try {
            DeclaredInstance instance = put(key, queue, registration, tenants);
            String current = currentName.get();
            keep = (current.equals(queue) ? instance : put(key, current, registration, tenants)).declare();
            return keep;
        } catch (StoreUnavailableException down) {
            keep = true;
            throw down;
        } finally {
            if (!keep) {
                all.remove(key);
            }
            advertise();
            if (stepsAtOnce) {
                runner.signal();
            }
        }
    }

    private DeclaredInstance put(List<String> key, String queue, Registration registration, DeclaredTenants tenants) {
        DeclaredInstance instance = new DeclaredInstance(queue, registration, tenants, store, settings, nodes);
        all.put(key, instance);
        return instance;
    }

    private synchronized void advertise() {
        capabilities.declaredInstances(
                all.values().stream().map(DeclaredInstance::capability).collect(Collectors.toSet()));
    }

    /** Wraps a consumer's handler, so that it leaves the items of other releases to them. */
    public ConsumerSpec consumer(String queue, Supplier<String> currentName, ConsumerSpec spec) {
        ConsumerSpec.Handler handler = item -> {
            for (Map.Entry<List<String>, DeclaredInstance> declared : all.entrySet()) {
                if (declared.getKey().getFirst().equals(queue)
                        && declared.getValue().serves(item)) {
                    return declared.getValue().handle(item, spec, currentName);
                }
            }
            return spec.handler().handle(item);
        };
        return new ConsumerSpec(
                handler, spec.concurrency(), spec.lease(), spec.tenant(), spec.instance(), spec.timeout());
    }

    /** Registers the instances that the tenants of some records lack. */
    public void beforeEnqueue(String queue, List<LogRecord> records) {
        all.values()
                .forEach(instance -> instance.prepare(
                        queue,
                        () -> records.stream()
                                .filter(record -> !record.event().erased())
                                .map(record -> record.event().entity().tenant())
                                .distinct()
                                .toList()));
    }

    /** Discards the cached instances. */
    public void invalidate() {
        all.values().forEach(DeclaredInstance::invalidate);
    }

    /** Stores the declarations again, after the schema was emptied. */
    public void declareAgain() {
        invalidate();
        all.values().forEach(DeclaredInstance::declare);
    }

    /** Pauses or resumes the worker. A stopped engine must not poll. */
    public void setPaused(boolean pause) {
        paused = pause;
        if (!pause && !all.isEmpty()) {
            runner.signal();
        }
    }

    /** Ends the worker. */
    public void close() {
        var _ = runner.stop();
    }

    @Override
    public NextStep step() {
        if (paused || all.isEmpty()) {
            return NextStep.ON_SIGNAL;
        }
        List<DeclaredInstance> instances = List.copyOf(all.values());
        List<Long> changes = instances.size() > 1
                ? store.claims()
                        .latestChanges(
                                instances.stream().map(DeclaredInstance::queue).toList())
                : List.of(-1L);
        Map<String, List<?>> firstRejected = new HashMap<>();
        for (int i = 0; i < instances.size(); i++) {
            instances.get(i).reconcile(isNode.getAsBoolean(), changes.get(i), firstRejected);
        }
        return NextStep.idleFor(settings.leaseLength().dividedBy(5));
    }

    @Override
    public String name() {
        return "declared-instances";
    }
}
