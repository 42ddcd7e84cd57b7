// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** A pool whose connections change the text of each statement on its way to the server. */
public final class ChangedStatements {

    private ChangedStatements() {}

    public static DataSource of(DataSource pool, UnaryOperator<String> change) {
        return proxy(DataSource.class, (proxy, method, arguments) -> {
            Object answer = invoke(method, pool, arguments);
            return answer instanceof Connection connection ? changing(connection, change) : answer;
        });
    }

    private static Connection changing(Connection connection, UnaryOperator<String> change) {
        return proxy(Connection.class, (proxy, method, arguments) -> {
            if (method.getName().equals("prepareStatement")) {
                arguments[0] = change.apply((String) arguments[0]);
            }
            return invoke(method, connection, arguments);
        });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static @Nullable Object invoke(Method method, Object on, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(on, arguments);
        } catch (InvocationTargetException failure) {
            throw failure.getCause();
        }
    }
}
