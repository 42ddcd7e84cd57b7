// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Inspector;
import dev.fanout.InstanceSpec;
import dev.fanout.Payload;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.StreamSpec;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.TableCopies;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives fanout's other modules the operations of a builder and of an engine that are not public API. Add such an
 * operation to {@link Declarations} or to a part of {@link Internals}.
 */
public final class EngineAccess {

    private static volatile @Nullable Bridge bridge;

    private EngineAccess() {}

    /** Reaches the engine's packages, on which this package must not depend. */
    public interface Bridge {

        /** Implements {@link EngineAccess#of(FanoutBuilder)}. */
        Declarations declarations(FanoutBuilder<?> builder);

        /** Implements {@link EngineAccess#find}. */
        <T> Optional<Internals<T>> internals(Fanout<T> fanout);

        /** Implements {@link EngineAccess#newFilterSet}. */
        <V> FilterSet<V> newFilterSet();

        /** Returns whether a child has the handlers of {@link ChildSpec#on}. */
        boolean isTyped(ChildSpec<?> child);

        /** Implements {@link EngineAccess#moved}. */
        <T> ChildSpec<T> moved(ChildSpec<T> child, String stream);

        boolean omitsTenant(Append append);

        boolean hasContextTenant(Append append);

        Append withContextTenant(Append append);

        /** Returns the payload {@code null} with the codec of another. */
        Payload nullPayload(Payload other);
    }

    /**
     * The internal side of an engine.
     *
     * @param <T> the store's transaction handle
     */
    public interface Internals<T> extends DirectAppends<T>, TestResets {

        /**
         * Starts a rebuild in place that does not empty the store. This process need not declare the child.
         *
         * @param attachment the number of the child's attachment. Nothing happens if that was replaced, so that concurrent
         *     callers start one rebuild
         * @throws dev.fanout.StartRefusedException if the child cannot be rebuilt now
         */
        void backfill(int attachment);

        /** Implements {@link EngineAccess#lag}. */
        Status lag();

        /** Implements {@link EngineAccess#withHealth}. */
        Status withHealth(Status lag);

        /** As {@code Inspector.problems}, and passes on the statistics that it reads if there is a queue. */
        List<Status.Problem> problems(Status status, Consumer<List<Queue.Statistics>> queues);

        /** Makes {@code close()} of the engine and of its consumers wait for the rest of a timeout that starts now. Stops nothing. */
        void startCloseTimeout(Duration timeout);

        /** As {@link Queue#declareForAllTenants}, but leaves each instance that was declared or registered for its own tenant. */
        void declareForRemainingTenants(String queue, InstanceSpec instance);

        /** Returns the context that the builder was given. */
        Optional<DeliveryContext> deliveryContext();

        /** Returns the store's copies of tables. Throws if the store is not open yet, or is not PostgreSQL. */
        TableCopies tableCopies();
    }

    /** The internal side of a builder. */
    public interface Declarations {

        /** Declares the periodic work of a child. */
        void periodicWork(String child, PeriodicWork work);

        /** Names a payload class of a child, so that the start refuses a later release that renames a property. */
        void payload(String child, String route, Predicate<String> types, Class<?> payload);

        /** Limits a transactional child to one call at a time across all partitions and processes. */
        void serial(String child);

        /** Lets a projection that declares no start receive the history when it is first attached. */
        void impliedHistory(String child);

        /** Overrides {@link #impliedHistory}, before or after that call, for a child that the application wants at the tail. */
        void declineHistory(String child);

        /** Refuses the start for a handler or consumer of this builder that breaks a rule. */
        void requireMethod(RequiredMethod rule);

        /** Names the event types that a consumer of a queue has methods for. */
        void consumerTypes(String queue, Predicate<String> handles);

        /** Sets a step that runs on the caller's thread at the start of each wait of the API, such as {@code awaitApplied}. */
        void beforeWait(WaitHook step);

        /** Adds a step that runs when the engine is built, before the declarations are validated. */
        void beforeBuild(Completion completion);

        /** Names the entity types that belong to the default tenant, whichever tenant is current. */
        void sharedEntities(Set<String> entityTypes);

        /** Tells which payload classes the application publishes. The engine asks only if it suspects a renamed property. */
        void publishes(Predicate<Class<?>> payloads);

        /** Adds a queue or a schedule that is not among the {@link #handlers}, so that no other service takes its name. */
        void named(String application, HandlerDeclarations.Handler handler);

        /** Sets the application's handlers. */
        void handlers(HandlerDeclarations handlers);
    }

    /**
     * The rule that a reader of a stream, or of one below it, with a method for the type {@code handled} also has one for {@code required}.
     *
     * @param exempt the names of the children that need no such method
     * @param explanation the end of the refusal, with the consequence and the remedy
     */
    public record RequiredMethod(
            String stream, String handled, String required, List<String> exempt, String explanation) {}

    /** Adds declarations that depend on all the others. */
    public interface Completion {

        /**
         * Completes the declarations. May also call the builder.
         *
         * @param streams the mutable streams, by name
         * @param stored reads the stored layout, which is empty before the schema exists; throws a {@code FanoutException}
         */
        void complete(Map<String, StreamSpec> streams, Supplier<Optional<Layout>> stored);
    }

    /** Sets the bridge. {@link FanoutBuilder} calls this when its class is initialized, so before any engine exists. */
    public static void install(Bridge value) {
        bridge = value;
    }

    /** Returns the internal side of a builder. */
    public static Declarations of(FanoutBuilder<?> builder) {
        return Objects.requireNonNull(bridge).declarations(builder);
    }

    /** Returns the internal side of {@link Fanout#children()}. */
    public static ParkedOperations of(Children<?> children) {
        return (ParkedOperations) children;
    }

    /** Returns the internal side of {@link Fanout#queue}. */
    public static DeadItemOperations of(Queue queue) {
        return (DeadItemOperations) queue;
    }

    /** Returns the internal side of {@link Fanout#inspect()}. */
    public static Diagnostics of(Inspector inspector) {
        return (Diagnostics) inspector;
    }

    /** Reads the status in one round trip, as a wait needs it. Its {@code isHealthy()} covers only stuck lags and reported errors. */
    public static Status lag(Fanout<?> fanout) {
        return find(fanout).map(Internals::lag).orElseGet(fanout::status);
    }

    /** Turns a result of {@link #lag} into that of {@link Fanout#status()}. */
    public static Status withHealth(Fanout<?> fanout, Status lag) {
        return find(fanout).map(engine -> engine.withHealth(lag)).orElse(lag);
    }

    /** Returns an empty set of filters. Its class shares the package-private JSON reader of {@code Filter}. */
    public static <V> FilterSet<V> newFilterSet() {
        return Objects.requireNonNull(bridge).newFilterSet();
    }

    /** Returns whether an append has the default tenant because its caller named none. */
    public static boolean omitsTenant(Append append) {
        return Objects.requireNonNull(bridge).omitsTenant(append);
    }

    public static boolean hasContextTenant(Append append) {
        return Objects.requireNonNull(bridge).hasContextTenant(append);
    }

    /** Marks an append whose tenant comes from the thread's context. Without an engine, nothing reads the mark. */
    public static Append withContextTenant(Append append) {
        Bridge installed = bridge;
        return installed == null ? append : installed.withContextTenant(append);
    }

    /** Returns the tombstone that a kept deletion would otherwise have become. */
    public static Event tombstone(Event kept) {
        return new Event(
                kept.id(),
                kept.entity(),
                kept.version(),
                kept.entity().type() + ".deleted",
                Objects.requireNonNull(bridge).nullPayload(kept.payload()),
                Map.of(Erasures.HEADER, "true"),
                kept.occurredAt(),
                true,
                kept.incarnation(),
                kept.tenantSequence(),
                kept.replayed());
    }

    /** Returns a child's declaration with another stream, which {@link ChildSpec#of} refuses. */
    public static <T> ChildSpec<T> moved(ChildSpec<T> child, String stream) {
        return Objects.requireNonNull(bridge).moved(child, stream);
    }

    /** Returns whether a child has typed handlers, or a projection that is a {@link TypeRouting}. */
    public static boolean routesByType(ChildSpec<?> child) {
        return routing(child).routesByType();
    }

    /** Returns how a child's projection routes events. Typed handlers always take the event. */
    public static TypeRouting routing(ChildSpec<?> child) {
        Bridge installed = bridge;
        Object projection = child.projection() != null ? child.projection() : child.transactional();
        return projection instanceof TypeRouting routing
                ? routing
                : new FixedRouting(installed != null && installed.isTyped(child));
    }

    private record FixedRouting(boolean routesByType) implements TypeRouting {}

    /** Returns the internal side of an engine. Use {@link #find} where a mock must be tolerated. */
    public static <T> Internals<T> of(Fanout<T> fanout) {
        return Objects.requireNonNull(find(fanout).orElse(null), "this Fanout is a mock without an engine; use a spy");
    }

    /** Returns the internal side of an engine, or empty for a mock that has no engine behind it. */
    public static <T> Optional<Internals<T>> find(Fanout<T> fanout) {
        return Optional.ofNullable(bridge).flatMap(installed -> installed.internals(fanout));
    }
}
