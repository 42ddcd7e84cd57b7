// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Cursors;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Routes every method of a store interface through a connection that can fail. It is a dynamic proxy, so a new method
 * gets fault injection without a change here.
 */
record UnreliableCalls(Object target, Connection connection) implements InvocationHandler {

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
            "discards",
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
            "requests",
            "survey",
            "undecided",
            "waiting");

    static <I> I route(Class<I> type, I target, Connection connection) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, new UnreliableCalls(target, connection)));
    }

    @Override
    @SuppressWarnings("unchecked") // every simulated transaction is a MemoryTransaction
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Exception {
        Supplier<Optional<Object>> call = () -> call(method, arguments);
        if (method.getReturnType() == Blocks.class) {
            return route(Blocks.class, (Blocks) call.get().orElseThrow(), connection);
        }
        if (arguments != null && arguments[arguments.length - 1] instanceof Cursors.Delivery<?> delivery) {
            return connection.deliver(
                    (Cursors<MemoryTransaction>) target, (String) arguments[0], (Cursors.Delivery<MemoryTransaction>)
                            delivery);
        }
        boolean inCallersTransaction = arguments != null && arguments[0] instanceof MemoryTransaction;
        if (inCallersTransaction || method.getDeclaringClass() == Object.class || LOCAL.contains(method.getName())) {
            return call.get().orElse(null);
        }
        return (READS.contains(method.getName()) ? connection.read(call) : connection.write(call)).orElse(null);
    }

    private Optional<Object> call(Method method, Object @Nullable [] arguments) {
        try {
            Object result = method.invoke(target, arguments);
            connection.returned(method.getName());
            return Optional.ofNullable(result);
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof Error error) {
                throw error;
            }
            throw thrown.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(thrown);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(method + " is not public", e);
        }
    }
}
