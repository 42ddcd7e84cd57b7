// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.engine.EngineBuilder;
import dev.fanout.spi.Store;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Collects the declarations of an engine. Not safe for use by many threads.
 *
 * @param <T> the store's transaction handle
 */
public final class FanoutBuilder<T> {

    private final EngineBuilder<T> parts;

    FanoutBuilder(Store<T> store) {
        this.parts = new EngineBuilder<>(store);
    }

    /**
     * Declares a stream.
     *
     * @param name the stream's name
     * @param spec says what it carries and in how many partitions
     * @return this builder
     * @throws IllegalArgumentException if a name or number is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> stream(String name, UnaryOperator<StreamSpec> spec) {
        Objects.requireNonNull(spec, "spec");
        parts.add(Objects.requireNonNull(
                spec.apply(StreamSpec.named(name)), () -> "the spec of stream " + name + " returned null"));
        return this;
    }

    /**
     * Declares a child.
     *
     * @param name the child's name
     * @param spec says what it hangs on and what it drives
     * @return this builder
     * @throws IllegalArgumentException if a name is invalid
     * @throws StartRefusedException if the name is taken, or its stream or projection is missing
     */
    public FanoutBuilder<T> child(String name, UnaryOperator<ChildSpec<T>> spec) {
        Objects.requireNonNull(spec, "spec");
        parts.add(Objects.requireNonNull(
                spec.apply(ChildSpec.named(name)), () -> "the spec of child " + name + " returned null"));
        return this;
    }

    /**
     * Registers a function that children can filter by ({@link ChildSpec#filter(String)}). Its name is what is stored
     * and shown; it must decide alike in every process that runs the child, and fast: it is called for every event
     * of the stream, on the thread that delivers. One that throws has failed for that event, like a projection would.
     *
     * @param name the function's name
     * @param passes decides whether an event passes; safe for use by many threads
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> filter(String name, Predicate<Event> passes) {
        parts.filter(Names.check("filter", name), Objects.requireNonNull(passes, "passes"));
        return this;
    }

    /**
     * Registers a function that instances of queues can filter by ({@link InstanceSpec#filter(String)}). It is made anew for
     * each instance from its config, and must decide alike in every process that runs the queue, and fast. One that throws
     * has failed for that instance alone: it gets nothing more until the function has been tried again with success. A
     * process that lacks a function which an instance of a queue uses is not given that queue.
     *
     * @param name the function's name
     * @param made makes the function from an instance's config; both are called by many threads
     * @return this builder
     * @throws IllegalArgumentException if the name is invalid
     * @throws StartRefusedException if the name is taken
     */
    public FanoutBuilder<T> instanceFilter(String name, Function<Payload, Predicate<Event>> made) {
        parts.instanceFilter(Names.check("filter", name), Objects.requireNonNull(made, "made"));
        return this;
    }

    /**
     * Sets the engine's numbers.
     *
     * @param settings the numbers; {@link Settings#defaults()} if never called
     * @return this builder
     */
    public FanoutBuilder<T> settings(Settings settings) {
        parts.settings(Objects.requireNonNull(settings, "settings"));
        return this;
    }

    /**
     * Sets when a lag is a burst, and when it is stuck.
     *
     * @param limits the limits; {@link LagLimits#defaults()} if never called
     * @return this builder
     */
    public FanoutBuilder<T> lagLimits(LagLimits limits) {
        parts.lagLimits(Objects.requireNonNull(limits, "limits"));
        return this;
    }

    /**
     * Sets what encodes and decodes documents.
     *
     * @param codec the codec; Jackson 3 or 2, as found on the class path, if never called
     * @return this builder
     */
    public FanoutBuilder<T> codec(Codec codec) {
        parts.codec(Objects.requireNonNull(codec, "codec"));
        return this;
    }

    /**
     * Sets a listener, replacing the one from an earlier call of this method. Listeners from {@link #addListener} are kept.
     *
     * @param listener the listener; none by default
     * @return this builder
     */
    public FanoutBuilder<T> listener(FanoutListener listener) {
        parts.listener(Objects.requireNonNull(listener, "listener"));
        return this;
    }

    /**
     * Adds a listener. The engine calls the one from {@link #listener} first, then the added ones in order. A listener that throws does
     * not affect the others, and an instance that is registered twice is called once.
     *
     * @param listener the listener
     * @return this builder
     */
    public FanoutBuilder<T> addListener(FanoutListener listener) {
        parts.addListener(Objects.requireNonNull(listener, "listener"));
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
        parts.interceptor(Objects.requireNonNull(interceptor, "interceptor"));
        return this;
    }

    /**
     * Names this node, for people.
     *
     * @param name the name; random if never called
     * @return this builder
     */
    public FanoutBuilder<T> nodeName(String name) {
        parts.nodeName(Names.check("node", name));
        return this;
    }

    /**
     * Builds the engine. If the database is there, the schema is brought up and the declarations are checked now;
     * if it isn't, that happens in the background as soon as it is, and the application goes on. Waits ten seconds for a
     * database that can't be reached, and half a minute for one that answers slowly.
     *
     * @return the engine, appending but not running
     * @throws StartRefusedException if the declarations contradict each other, or what is stored
     */
    public Fanout<T> build() {
        return new Fanout<>(parts.build());
    }
}
