// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.append.Routes;
import dev.fanout.internal.cluster.LeaseResources;
import dev.fanout.internal.cursor.ChildRuntime;
import dev.fanout.internal.cursor.StreamForwarding;
import dev.fanout.internal.delivery.ChildHealth;
import dev.fanout.internal.queue.QueueContext;
import dev.fanout.internal.queue.Subscriptions;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.DeliveryPath;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.ProjectionGeneration;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches one {@link ChildRuntime} per child, shared by its partitions until the child's declaration, attachment or
 * incarnation changes.
 */
final class ChildRuntimes<T> {

    private final Store<T> store;
    private final EngineConfig<T> engineConfig;
    private final ChildRegistry<T> childRegistry;
    private final Supplier<Layout> layout;
    private final Consumer<WakeSource> appended;
    private final Runnable strange;
    private final Map<String, Driven<T>> drives = new ConcurrentHashMap<>();

    private record Driven<T>(LeaseResources.Child<T> child, ChildRuntime<T> childRuntime) {

        /** Ignores the partition, because all partitions share the runtime. */
        boolean drives(LeaseResources.Child<T> other) {
            return child.spec() == other.spec()
                    && child.attachment().equals(other.attachment())
                    && child.incarnation() == other.incarnation();
        }
    }

    /**
     * Creates an empty cache.
     *
     * @param layout supplies the latest layout
     * @param appended called when a child has written rows to the outbox
     * @param strange called when an instance uses a filter function that is not registered in this process
     */
    ChildRuntimes(
            Store<T> store,
            EngineConfig<T> engineConfig,
            ChildRegistry<T> childRegistry,
            Supplier<Layout> layout,
            Consumer<WakeSource> appended,
            Runnable strange) {
        this.store = store;
        this.engineConfig = engineConfig;
        this.childRegistry = childRegistry;
        this.layout = layout;
        this.appended = appended;
        this.strange = strange;
    }

    ChildRuntime<T> of(LeaseResources.Child<T> child) {
        return drives.compute(
                        child.attachment().child(),
                        (name, known) ->
                                known != null && known.drives(child) ? known : new Driven<>(child, make(child)))
                .childRuntime();
    }

    /** Drops all runtimes and the queue subscriptions that they have cached. */
    void clear() {
        drives.clear();
    }

    private ChildRuntime<T> make(LeaseResources.Child<T> child) {
        ChildSpec<T> spec = child.spec();
        QueueContext queueContext = spec.kind() == ChildSpec.Kind.QUEUE ? queueContext(child.attachment()) : null;
        ChildSpec<T> copy = ProjectionGeneration.of(spec, child.attachment().generation());
        Supplier<ChildFilter> way = () -> DeliveryPath.whole(spec, engineConfig, childRegistry, layout.get())
                .childFilter();
        return new ChildRuntime<>(
                copy,
                engineConfig.childFilter(spec),
                way,
                new ChildHealth(),
                streamForwarding(spec),
                queueContext,
                child.incarnation(),
                InterceptedCalls.child(engineConfig.interceptors(), copy, false),
                InterceptedCalls.child(engineConfig.interceptors(), copy, true));
    }

    /** Forwarded events reach the outbox with the checkpoint, so the local relay is woken without a notification. */
    private @Nullable StreamForwarding streamForwarding(ChildSpec<T> spec) {
        String target = spec.target();
        return target == null
                ? null
                : new StreamForwarding(
                        Routes.to(layout.get().stream(target).orElseThrow()), () -> appended.accept(WakeSource.LOCAL));
    }

    private QueueContext queueContext(Layout.Attachment queue) {
        int partitions = layout.get().stream(queue.stream()).orElseThrow().partitions();
        Subscriptions subscriptions =
                new Subscriptions(queue.child(), store.queues(), engineConfig.instanceFilters(), engineConfig.codec());
        return new QueueContext(
                queue,
                partitions,
                subscriptions,
                engineConfig.settings(),
                engineConfig.memoryBudget(),
                engineConfig.listener(),
                strange,
                engineConfig.warnings());
    }
}
