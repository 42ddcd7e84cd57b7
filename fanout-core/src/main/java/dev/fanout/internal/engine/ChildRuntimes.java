// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.append.Routes;
import dev.fanout.internal.cluster.Resource;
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
    private final Runnable unknownFilterHandler;
    private final Map<String, CachedRuntime<T>> runtimes = new ConcurrentHashMap<>();

    private record CachedRuntime<T>(Resource.PartitionResource<T> child, ChildRuntime<T> childRuntime) {

        /** Ignores the partition, because all partitions share the runtime. */
        boolean matches(Resource.PartitionResource<T> other) {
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
     * @param unknownFilterHandler called when an instance uses a filter function that is not registered in this process
     */
    ChildRuntimes(
            Store<T> store,
            EngineConfig<T> engineConfig,
            ChildRegistry<T> childRegistry,
            Supplier<Layout> layout,
            Consumer<WakeSource> appended,
            Runnable unknownFilterHandler) {
        this.store = store;
        this.engineConfig = engineConfig;
        this.childRegistry = childRegistry;
        this.layout = layout;
        this.appended = appended;
        this.unknownFilterHandler = unknownFilterHandler;
    }

    ChildRuntime<T> of(Resource.PartitionResource<T> child) {
        return runtimes.compute(
                        child.attachment().child(),
                        (name, known) -> known != null && known.matches(child)
                                ? known
                                : new CachedRuntime<>(child, create(child)))
                .childRuntime();
    }

    /** Drops all runtimes and the queue subscriptions that they have cached. */
    void clear() {
        runtimes.clear();
    }

    private ChildRuntime<T> create(Resource.PartitionResource<T> child) {
        ChildSpec<T> spec = child.spec();
        QueueContext queueContext = spec.kind() == ChildSpec.Kind.QUEUE ? queueContext(child.attachment()) : null;
        ChildSpec<T> generationSpec =
                ProjectionGeneration.of(spec, child.attachment().generation());
        Supplier<ChildFilter> pathFilter =
                () -> DeliveryPath.requireComplete(spec, engineConfig, childRegistry, layout.get())
                        .childFilter();
        return new ChildRuntime<>(
                generationSpec,
                engineConfig.childFilter(spec),
                pathFilter,
                new ChildHealth(),
                streamForwarding(spec),
                queueContext,
                child.incarnation(),
                DeliveryInterceptorChain.child(engineConfig.appendInterceptorChain(), generationSpec, false),
                DeliveryInterceptorChain.child(engineConfig.appendInterceptorChain(), generationSpec, true));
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
                unknownFilterHandler,
                engineConfig.warnings());
    }
}
