// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Wrapper;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.BaseConnection;

/**
 * Suspends the calling thread's JTA transaction while fanout borrows or uses a connection of its own. Thread-safe.
 *
 * <p>Agroal, the pool of Quarkus, enlists every connection that a thread borrows during a transaction, and refuses that
 * thread's calls on any other connection. So borrowing on another thread is not enough.
 *
 * <p>Each suspension lasts for one JDBC call. Application code between two calls, such as the work of {@code
 * inTransaction}, must keep its transaction: otherwise its writes through other connections would commit at once.
 *
 * <p>JTA has no portable way to find the transaction manager. This class finds Narayana by reflection, and does nothing
 * without it.
 */
public final class JtaSuspension {

    private static final @Nullable Narayana NARAYANA = findNarayana();

    private JtaSuspension() {}

    /** {@code current} only reads a thread-local value, so fanout never initialises the manager before the application. */
    private record Narayana(Method current, Method manager, Method suspend, Method resume) {}

    @FunctionalInterface
    interface Source {

        Connection connect() throws SQLException;
    }

    /** Resumes the transaction when closed. */
    private interface Suspended extends AutoCloseable {

        @Override
        void close() throws SQLException;
    }

    private static @Nullable Narayana findNarayana() {
        try {
            Method current = Class.forName("com.arjuna.ats.internal.arjuna.thread.ThreadActionData")
                    .getMethod("currentAction");
            Method manager =
                    Class.forName("com.arjuna.ats.jta.TransactionManager").getMethod("transactionManager");
            Class<?> api = Class.forName("jakarta.transaction.TransactionManager");
            Method resume = api.getMethod("resume", Class.forName("jakarta.transaction.Transaction"));
            return manager.getReturnType() == api
                    ? new Narayana(current, manager, api.getMethod("suspend"), resume)
                    : null;
        } catch (ReflectiveOperationException | LinkageError absent) {
            return null;
        }
    }

    /** Returns whether the calling thread has a JTA transaction, in any state. */
    static boolean inTransaction() throws SQLException {
        return NARAYANA != null && call(NARAYANA.current(), null) != null;
    }

    /** Borrows a connection without enlisting it. Stays on the calling thread, for routing data sources. */
    static Connection borrow(Source source) throws SQLException {
        Suspended suspended = suspend();
        try (suspended) {
            return wrap(source.connect());
        }
    }

    /** Makes a connection that is not enlisted usable on a thread that has a JTA transaction. */
    public static Connection wrap(Connection connection) {
        return NARAYANA == null || connection instanceof BaseConnection
                ? connection
                : proxy(Connection.class, connection, null);
    }

    private static <T> T proxy(Class<T> type, Object target, @Nullable Object connection) {
        return type.cast(Proxy.newProxyInstance(
                JtaSuspension.class.getClassLoader(), new Class<?>[] {type}, new Handler(target, connection)));
    }

    /** Handles a connection, or a statement, result set or metadata object that belongs to {@code connection}. */
    private record Handler(Object target, @Nullable Object connection) implements InvocationHandler {

        @Override
        @SuppressWarnings("ReferenceEquality") // identity is meant
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] args) throws Throwable {
            if (args != null && method.getName().equals("equals")) {
                return proxy == args[0];
            }
            if (args != null && method.getName().equals("unwrap") && ((Class<?>) args[0]).isInstance(proxy)) {
                return proxy;
            }
            Object owner = connection == null ? proxy : connection;
            Class<?> type = method.getReturnType();
            if (type == Connection.class) {
                return owner;
            }
            Suspended suspended = suspend();
            try (suspended) {
                Object result = method.invoke(target, args);
                return result != null && Wrapper.class.isAssignableFrom(type) ? proxy(type, result, owner) : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }

    private static Suspended suspend() throws SQLException {
        Narayana narayana = NARAYANA;
        if (narayana == null || !inTransaction()) {
            return () -> {};
        }
        Object manager = call(narayana.manager(), null);
        Object transaction = call(narayana.suspend(), manager);
        return transaction == null ? () -> {} : () -> call(narayana.resume(), manager, transaction);
    }

    private static @Nullable Object call(Method method, @Nullable Object target, Object... args) throws SQLException {
        try {
            return method.invoke(target, args);
        } catch (ReflectiveOperationException e) {
            throw new SQLException(
                    "the JTA transaction manager failed in " + method.getName()
                            + "(): roll back, and make this call outside the transaction",
                    e);
        }
    }
}
