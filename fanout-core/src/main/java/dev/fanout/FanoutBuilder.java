// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.admin.DefaultRebuilds;
import dev.fanout.internal.admin.EngineInternals;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.FilterSet;
import dev.fanout.internal.engine.EngineBuilder;
import dev.fanout.internal.store.Storage;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Builds a {@link Fanout} engine from stream and child declarations. Not thread-safe.
 *
 * @param <T> the store's transaction handle
 */
public final class FanoutBuilder<T> {

    static {
        EngineAccess.install(new EngineAccess.Bridge() {
            @Override
            public EngineAccess.Declarations declarations(FanoutBuilder<?> builder) {
                return builder.delegate;
            }

            @Override
            public <H> Optional<EngineAccess.Internals<H>> internals(Fanout<H> fanout) {
                // A mock that delegates to a real Fanout has null fields, and forwards only public methods.
                return fanout.rebuilds() instanceof DefaultRebuilds<H> real
                        ? Optional.of(new EngineInternals<>(real.engine()))
                        : Optional.empty();
            }

            @Override
            public boolean isTyped(ChildSpec<?> child) {
                return child.isTyped();
            }

            @Override
            public <H> ChildSpec<H> moved(ChildSpec<H> child, String stream) {
                return child.movedTo(stream);
            }

            @Override
            public boolean omitsTenant(Append append) {
                return append.tenantSource() == Append.TenantSource.OMITTED;
            }

            @Override
            public boolean hasContextTenant(Append append) {
                return append.tenantSource() == Append.TenantSource.CONTEXT;
            }

            @Override
            public Append withContextTenant(Append append) {
                return append.with(Append.TenantSource.CONTEXT);
            }

            @Override
            public Payload nullPayload(Payload other) {
                return other.asNull();
            }

            @Override
            public <V> FilterSet<V> newFilterSet() {
                return new FilterIndex<>();
            }
        });
    }

    private final EngineBuilder<T> delegate;
    private final AtomicReference<Fanout<T>> built = new AtomicReference<>();

    FanoutBuilder(Storage<T> store) {
        this.delegate = new EngineBuilder<>(store);
    }

    /**
     * Declares a stream.
     *
     * @param name the stream's name
     * @param spec configures the stream's entity types and partitions
     * @return this builder
     * @throws IllegalArgumentException if a name or number is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> stream(String name, UnaryOperator<StreamSpec> spec) {
        Objects.requireNonNull(spec, "spec");
        delegate.add(Objects.requireNonNull(
                spec.apply(StreamSpec.named(name)), () -> "the spec of stream " + name + " returned null"));
        return this;
    }

    /**
     * Declares a child.
     *
     * @param name the child's name
     * @param spec configures the stream that the child reads and where it delivers
     * @return this builder
     * @throws IllegalArgumentException if a name is invalid
     * @throws StartRefusedException if the name is taken, or its stream or projection is missing
     */
    public FanoutBuilder<T> child(String name, UnaryOperator<ChildSpec<T>> spec) {
        Objects.requireNonNull(spec, "spec");
        ChildSpec<T> child = Objects.requireNonNull(
                spec.apply(ChildSpec.named(name)), () -> "the spec of child " + name + " returned null");
        delegate.add(Fanout.reporting(child, () -> Objects.requireNonNull(built.get())));
        return this;
    }

    /**
     * Declares an audit in shadow mode: of a store that fanout does not feed. It needs no stream and no child.
     *
     * @param name the audit's name, which no child may have
     * @param settings the settings, with a source and a store
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> audit(String name, Audit settings) {
        delegate.audit(Names.check("audit", name), Objects.requireNonNull(settings, "settings"));
        return this;
    }

    /**
     * Sets the default source for the audits of a stream's children, and of the children of its child streams. A
     * documents definition does this for its stream.
     *
     * @param stream the stream's name
     * @param source the expected values of the stream's entities
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     */
    public FanoutBuilder<T> auditSource(String stream, AuditSource source) {
        delegate.auditSource(Names.check("stream", stream), Objects.requireNonNull(source, "source"));
        return this;
    }

    /**
     * Registers a filter function for use with {@link ChildSpec#filter(String)}. Only its name is stored and displayed,
     * so it must give the same result in every process that runs the child. It must be fast: the delivery thread calls
     * it for every event of the stream. An exception fails that event, as an exception from a projection does.
     *
     * @param name the function's name
     * @param passes returns whether an event is delivered; must be thread-safe
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> filter(String name, Predicate<Event> passes) {
        delegate.filter(Names.check("filter", name), Objects.requireNonNull(passes, "passes"));
        return this;
    }

    /**
     * Registers a filter function for use with {@link InstanceSpec#filter(String)}. fanout creates one predicate for
     * each instance from that instance's config. The predicate must be fast and give the same result in every process
     * that runs the queue. An exception affects only that instance, whose delivery is suspended until a retry succeeds.
     * A process runs a queue only if it has every function that the queue's instances use.
     *
     * <p>A failure blocks only its entity at first. After 16 consecutive failures, a second of failures, or 10,000 blocked
     * entities in a partition, the whole instance waits until the function recovers.
     *
     * <p>If a call takes more than 250 ms, the partition continues without that instance, which catches up afterwards.
     * {@link Settings#handlerTimeout()} still applies. Once about 256 calls of one function hang on a node, all instances
     * that use it wait.
     *
     * @param name the function's name
     * @param made creates the predicate from an instance's config; both must be thread-safe
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> instanceFilter(String name, Function<Payload, Predicate<Event>> made) {
        delegate.instanceFilter(Names.check("filter", name), Objects.requireNonNull(made, "made"));
        return this;
    }

    /**
     * Registers an upcaster, which converts stored events of an older revision when they are read. The order of
     * registration does not matter. {@link #build()} refuses duplicates, cycles, and chains with a missing link.
     *
     * @param upcaster the upcaster; there are none by default
     * @return this builder
     */
    public FanoutBuilder<T> upcaster(Upcaster upcaster) {
        delegate.upcaster(Objects.requireNonNull(upcaster, "upcaster"));
        return this;
    }

    /**
     * Sets the engine's timeouts, intervals and size limits.
     *
     * @param settings the settings; {@link Settings#defaults()} by default
     * @return this builder
     */
    public FanoutBuilder<T> settings(Settings settings) {
        delegate.settings(Objects.requireNonNull(settings, "settings"));
        return this;
    }

    /**
     * Sets the thresholds at which lag counts as a burst or as stuck.
     *
     * @param limits the thresholds; {@link LagLimits#defaults()} by default
     * @return this builder
     */
    public FanoutBuilder<T> lagLimits(LagLimits limits) {
        delegate.lagLimits(Objects.requireNonNull(limits, "limits"));
        return this;
    }

    /**
     * Sets the codec that converts objects to and from JSON.
     *
     * @param codec the codec; {@link Codec#defaultCodec()} by default
     * @return this builder
     */
    public FanoutBuilder<T> codec(Codec codec) {
        delegate.codec(Objects.requireNonNull(codec, "codec"));
        return this;
    }

    /**
     * Sets a listener, replacing the one from an earlier call of this method. Listeners from {@link #addListener} are
     * kept.
     *
     * @param listener the listener; none by default
     * @return this builder
     */
    public FanoutBuilder<T> listener(FanoutListener listener) {
        delegate.listener(Objects.requireNonNull(listener, "listener"));
        return this;
    }

    /**
     * Adds a listener. The engine calls the one from {@link #listener} first, then the added ones in order. A listener
     * that throws does not affect the others, and an instance that is registered twice is called once.
     *
     * @param listener the listener
     * @return this builder
     */
    public FanoutBuilder<T> addListener(FanoutListener listener) {
        delegate.addListener(Objects.requireNonNull(listener, "listener"));
        return this;
    }

    /**
     * Adds an interceptor around appends and around calls of projections and queue handlers. The first one added is the
     * outermost.
     *
     * @param interceptor the interceptor; there are none by default
     * @return this builder
     */
    public FanoutBuilder<T> interceptor(FanoutInterceptor interceptor) {
        delegate.interceptor(Objects.requireNonNull(interceptor, "interceptor"));
        return this;
    }

    /**
     * Sets the hook that provides the application's context, such as the current tenant, to projections and queue handlers.
     * It runs outside the interceptors.
     *
     * @param context the hook; there is none by default
     * @return this builder
     */
    public FanoutBuilder<T> deliveryContext(DeliveryContext context) {
        delegate.deliveryContext(Objects.requireNonNull(context, "context"));
        return this;
    }

    /**
     * Sets the display name of this node.
     *
     * @param name the name; random by default
     * @return this builder
     */
    public FanoutBuilder<T> nodeName(String name) {
        delegate.nodeName(Names.check("node", name));
        return this;
    }

    /**
     * Builds the engine, migrates the schema, and checks the declarations against the stored ones. If the database is
     * unavailable, this method returns anyway, and those steps run in the background when it becomes available. Waits
     * up to 10 seconds for an unreachable database and up to 30 seconds for a slow one.
     *
     * <p>The engine's threads, and so its handlers, get the {@link InheritableThreadLocal} values that the calling
     * thread has now, unless that thread later calls {@link Fanout#start()} with others. Do not call this method in a
     * request, whose user or tenant every handler would then see. A {@link DeliveryContext} sets such values for each
     * delivery.
     *
     * @return the engine, which can append but is not yet started
     * @throws StartRefusedException if the declarations conflict with each other or with the stored ones
     */
    public Fanout<T> build() {
        Fanout<T> fanout =
                new Fanout<>(delegate.build((child, config) -> child.check(config.codec(), config.streams())));
        built.set(fanout);
        return fanout;
    }
}
