// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Leases;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Makes an engine place partitions like a release before 0.9, which neither writes nor reads the entry for even placement. */
record EarlierPlacement(Object target) implements InvocationHandler {

    private static final String ENTRY = "#placement(even)";

    @SuppressWarnings("unchecked") // the proxy forwards to a store of this type
    static Store<MemoryTransaction> of(Store<MemoryTransaction> store) {
        return (Store<MemoryTransaction>) proxy(Store.class, store);
    }

    private static Object proxy(Class<?> type, Object target) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new EarlierPlacement(target));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (target instanceof Leases
                && arguments != null
                && arguments[arguments.length - 1] instanceof Set<?> entries) {
            arguments[arguments.length - 1] = withoutEntry(entries);
        }
        try {
            Object result = method.invoke(target, arguments);
            if (result instanceof Leases.Survey survey) {
                return withoutEntry(survey);
            }
            return method.getReturnType() == Leases.class ? proxy(Leases.class, result) : result;
        } catch (InvocationTargetException thrown) {
            throw thrown.getTargetException();
        }
    }

    private static Leases.Survey withoutEntry(Leases.Survey survey) {
        return new Leases.Survey(
                survey.nodes().stream()
                        .map(node -> new Leases.Node(
                                node.no(),
                                node.name(),
                                node.heartbeat(),
                                node.leaseLength(),
                                withoutEntry(node.children())))
                        .toList(),
                survey.leases(),
                survey.ended(),
                survey.heads(),
                survey.layout(),
                survey.asked(),
                survey.incarnation(),
                survey.requestedRebuilds());
    }

    private static <E> Set<E> withoutEntry(Set<E> entries) {
        return entries.stream().filter(entry -> !entry.equals(ENTRY)).collect(Collectors.toSet());
    }
}
