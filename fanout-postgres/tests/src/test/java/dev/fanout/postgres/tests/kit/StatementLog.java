// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/** Records which of the store's named statements run on each connection that is borrowed from a pool. */
public final class StatementLog {

    private static final Pattern NAME = Pattern.compile("/\\* fanout (\\S+) \\*/");

    /** The statements between borrowing a connection and closing it, and the round trips in that time. */
    public record Step(List<String> statements, long roundTrips) {}

    private final Queue<Step> steps = new ConcurrentLinkedQueue<>();
    private final LongSupplier roundTrips;

    public StatementLog() {
        this(() -> 0);
    }

    /** Also reads a counter of round trips. It is exact if it counts only a pool of one connection. */
    public StatementLog(LongSupplier roundTrips) {
        this.roundTrips = roundTrips;
    }

    public DataSource watch(DataSource pool) {
        return proxy(DataSource.class, (_, method, arguments) -> {
            Object result = invoke(pool, method, arguments);
            return result instanceof Connection connection ? watch(connection) : result;
        });
    }

    private Connection watch(Connection connection) {
        List<String> names = new ArrayList<>();
        long before = roundTrips.getAsLong();
        return proxy(Connection.class, (_, method, arguments) -> {
            if (method.getName().equals("prepareStatement")) {
                NAME.matcher((String) arguments[0]).results().forEach(name -> names.add(name.group(1)));
            } else if (method.getName().equals("close")) {
                steps.add(new Step(List.copyOf(names), roundTrips.getAsLong() - before));
            }
            return invoke(connection, method, arguments);
        });
    }

    public List<Step> steps() {
        return List.copyOf(steps);
    }

    public void clear() {
        steps.clear();
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(StatementLog.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
