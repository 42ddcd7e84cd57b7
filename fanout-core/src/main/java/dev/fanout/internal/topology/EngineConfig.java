// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.ChildSpec;
import dev.fanout.Codec;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.FanoutListener;
import dev.fanout.LagLimits;
import dev.fanout.Payload;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.append.FanoutInterceptorChain;
import dev.fanout.internal.append.TenantGuard;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.bridge.WaitHook;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The validated, complete configuration of an engine.
 *
 * @param filters the registered filter functions, by name
 * @param instanceFilters the factories of queue instances' filter functions, by name
 * @param nodeName this node's display name
 * @param warnings limits warnings that can occur once per entity
 * @param fanoutInterceptorChain run around appends and calls of user code
 * @param serialChildren the transactional children that run one call at a time across all partitions and processes
 * @param impliedHistory the children to which {@link ImpliedHistory} applies
 * @param beforeWait runs on the caller's thread at the start of each wait of the API, before its first query
 * @param <T> the store's transaction handle
 */
public record EngineConfig<T>(
        List<StreamSpec> streams,
        List<ChildSpec<T>> children,
        Map<String, Predicate<Event>> filters,
        Map<String, Function<Payload, Predicate<Event>>> instanceFilters,
        Settings settings,
        MemoryBudget memoryBudget,
        LagLimits lagLimits,
        Codec codec,
        Upcasters upcasters,
        FanoutListener listener,
        String nodeName,
        WarningThrottle warnings,
        FanoutInterceptorChain fanoutInterceptorChain,
        @Nullable DeliveryContext deliveryContext,
        Map<String, Audit> shadowAudits,
        Map<String, AuditSource> auditSources,
        Map<String, PeriodicWork> periodicWork,
        Set<String> serialChildren,
        Set<String> impliedHistory,
        WaitHook beforeWait,
        TenantGuard<T> tenantGuard,
        PropertySets propertySets,
        HandlerDeclarations handlers) {

    /** Copies the collections. */
    public EngineConfig {
        streams = List.copyOf(streams);
        children = List.copyOf(children);
        filters = Map.copyOf(filters);
        shadowAudits = Map.copyOf(shadowAudits);
        auditSources = Map.copyOf(auditSources);
        periodicWork = Map.copyOf(periodicWork);
        serialChildren = Set.copyOf(serialChildren);
        impliedHistory = Set.copyOf(impliedHistory);
        instanceFilters = Map.copyOf(instanceFilters);
    }

    /** Returns a child as the builder declared it. */
    public Optional<ChildSpec<T>> child(String name) {
        return children.stream().filter(child -> child.name().equals(name)).findAny();
    }

    /** Returns the longest of the process's handler timeout and the timeouts of these children. */
    public Duration longestTimeout(Stream<? extends ChildSpec<?>> of) {
        return of.flatMap(child -> Stream.ofNullable(child.timeout()))
                .reduce(settings.handlerTimeout(), BinaryOperator.maxBy(Duration::compareTo));
    }

    /** Returns the context for the calls of a child, or null if it has none. A schedule belongs to no tenant. */
    public @Nullable DeliveryContext deliveryContext(String child) {
        return deliveryContext != null && !child.equals(Schedules.QUEUE) && deliveryContext.appliesTo(child)
                ? deliveryContext
                : null;
    }

    /**
     * Returns a child's filter.
     *
     * @throws StartRefusedException if the child uses a function that is not registered, or a type that was renamed
     */
    public ChildFilter childFilter(ChildSpec<T> child) {
        String function = child.filterFunction();
        if (function != null && !filters.containsKey(function)) {
            throw StartRefusedException.of(
                    "child '" + child.name() + "' filters by the function '" + function
                            + "', which is not registered; registered functions: " + new TreeSet<>(filters.keySet())
                            + ":",
                    "register it with filter(\"" + function + "\", ..), or select an event type with"
                            + " filter(Filter.type(\"" + function + "\"))");
        }
        upcasters.checkFilter(child.name(), child.filter());
        return new ChildFilter(child.filter(), function == null ? null : filters.get(function));
    }
}
