// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.internal.Parts.Call;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes every method of a store interface through a connection that can fail. It is a dynamic proxy, so a new method
 * gets fault injection without a change here.
 */
record UnreliableCalls(Object target, Connection connection) implements Parts.Interceptor {

    /** The methods that do not reach the database. */
    private static final Set<String> LOCAL = Set.of("isLockConflict", "share", "surveyedStamp");

    /** The frequent queries. Any other method counts as a write, whose response can be lost or late. */
    private static final Set<String> READS = Set.of(
            "all",
            "backlogs",
            "behind",
            "changes",
            "contents",
            "count",
            "crashes",
            "cursor",
            "depths",
            "earlier",
            "event",
            "events",
            "exist",
            "frontier",
            "functions",
            "gate",
            "gateBound",
            "gates",
            "holdings",
            "horizon",
            "latestChanges",
            "list",
            "now",
            "of",
            "parked",
            "paused",
            "poll",
            "read",
            "readTenant",
            "requests",
            "search",
            "survey",
            "undecided",
            "waiting");

    /** Further queries, whose names count as writes in other parts. */
    private static final Map<Class<?>, Set<String>> READS_OF_PART = Map.of(
            Claims.class,
            Set.of("dead", "instanceQueue", "nonEmptyInstanceQueues", "statistics", "tenants"),
            History.class,
            Set.of("ahead", "entities", "readEntity", "routed", "unpublished"),
            Pruning.class,
            Set.of("prunable", "pruned"),
            RebuildRecords.class,
            Set.of("beginning", "isOwned", "latest", "parkedBefore", "place", "rebuild"));

    static <I> I route(Class<I> type, Object target, Connection connection) {
        return Parts.proxy(type, target, new UnreliableCalls(target, connection));
    }

    @Override
    @SuppressWarnings("unchecked") // every simulated transaction is a MemoryTransaction
    public @Nullable Object intercept(Call call) throws Exception {
        Supplier<Optional<Object>> proceed = () -> proceed(call);
        int count = call.method().getParameterCount();
        if (count > 0 && call.argument(count - 1) instanceof Cursors.Delivery<?>) {
            return connection.deliver((Cursors<MemoryTransaction>) target, call.argument(0), call.argument(count - 1));
        }
        boolean inCallersTransaction = count > 0 && call.argument(0) instanceof MemoryTransaction;
        if (inCallersTransaction || LOCAL.contains(call.name())) {
            return proceed.get().orElse(null);
        }
        return (isRead(call) ? connection.read(proceed) : connection.write(proceed)).orElse(null);
    }

    private static boolean isRead(Call call) {
        return READS.contains(call.name())
                || READS_OF_PART
                        .getOrDefault(call.method().getDeclaringClass(), Set.of())
                        .contains(call.name());
    }

    private Optional<Object> proceed(Call call) {
        Object result = call.proceed();
        connection.returned(call.name());
        return Optional.ofNullable(result);
    }
}
