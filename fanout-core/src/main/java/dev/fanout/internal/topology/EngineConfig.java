// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Codec;
import dev.fanout.Event;
import dev.fanout.FanoutListener;
import dev.fanout.LagLimits;
import dev.fanout.Payload;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.append.Interceptors;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.WarningThrottle;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What an engine is made of, checked and complete.
 *
 * @param streams the declared streams
 * @param children the declared children
 * @param filters the registered filter functions, by name
 * @param instanceFilters what makes the filter functions of queues' instances, by name
 * @param settings the numbers
 * @param memoryBudget how the memory is divided
 * @param lagLimits what is late, and what is stuck
 * @param codec what encodes and decodes documents
 * @param listener who hears of everything
 * @param nodeName this node's name, for people
 * @param warnings limits warnings that can occur once per entity
 * @param interceptors runs around appends and calls of user code
 * @param <T> the transaction handle of the store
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
        FanoutListener listener,
        String nodeName,
        WarningThrottle warnings,
        Interceptors interceptors) {

    /** Copies the collections. */
    public EngineConfig {
        streams = List.copyOf(streams);
        children = List.copyOf(children);
        filters = Map.copyOf(filters);
        instanceFilters = Map.copyOf(instanceFilters);
    }

    /**
     * Returns what lets events through to a child.
     *
     * @param child the child
     * @return its filters
     * @throws StartRefusedException if it filters by a function that is not registered
     */
    public ChildFilter childFilter(ChildSpec<T> child) {
        String function = child.filterFunction();
        if (function != null && !filters.containsKey(function)) {
            throw new StartRefusedException("child '" + child.name() + "' filters by the function '" + function
                    + "', which is not registered; registered functions: " + new TreeSet<>(filters.keySet())
                    + ": register it with filter(\"" + function + "\", ..)");
        }
        return new ChildFilter(child.filter(), function == null ? null : filters.get(function));
    }
}
