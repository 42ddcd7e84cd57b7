// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;

/**
 * Wraps statements so that they report their execution to the {@link IdleTimer} and return the guarded connection from
 * {@code getConnection}. Uses proxies, because only about nine of some 250 methods need interception.
 */
final class GuardedStatements {

    private final Connection guarded;
    private final IdleTimer idleTimer;

    GuardedStatements(Connection guarded, IdleTimer idleTimer) {
        this.guarded = guarded;
        this.idleTimer = idleTimer;
    }

    <S extends Statement> S of(Class<S> type, S statement) {
        return type.cast(Proxy.newProxyInstance(
                GuardedStatements.class.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> intercept(proxy, statement, method, arguments)));
    }

    private Object intercept(Object proxy, Statement statement, Method method, Object[] arguments) throws Throwable {
        String name = method.getName();
        if (name.equals("getConnection")) {
            return guarded;
        }
        if (name.equals("equals")) {
            return proxy == arguments[0];
        }
        if (!name.startsWith("execute")) {
            return invoke(statement, method, arguments);
        }
        idleTimer.statementStarted();
        try {
            return invoke(statement, method, arguments);
        } finally {
            idleTimer.statementFinished();
        }
    }

    private static Object invoke(Statement statement, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(statement, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
