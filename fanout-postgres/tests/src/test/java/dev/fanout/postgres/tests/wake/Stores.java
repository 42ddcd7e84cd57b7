// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.wake;

import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Wraps stores so that they tell the engine less. */
final class Stores {

    private Stores() {}

    /** Returns a store whose surveys wake no cursor. */
    static Storage<Connection> withoutSurveyedHeads(Storage<Connection> store) {
        Leases leases = proxy(Leases.class, (self, method, arguments) -> {
            Object result = call(store.leases(), method, arguments);
            return result instanceof Survey survey
                    ? new Survey(
                            survey.nodes(),
                            survey.leases(),
                            survey.ended(),
                            Map.of(),
                            survey.layout(),
                            survey.asked(),
                            survey.incarnation(),
                            survey.requestedRebuilds())
                    : result;
        });
        return Parts.with(store, Leases.class, leases);
    }

    /** Returns a store that wraps its receiver of notifications as one that was written for 0.10 would. */
    static Storage<Connection> withoutStreamNumbers(Storage<Connection> store) {
        Notifications wakes = proxy(
                Notifications.class,
                (self, method, arguments) -> method.getName().equals("listen")
                        ? call(store.notifications(), method, new Object[] {
                            withoutStreamNumbers((Notifications.Listener) arguments[0])
                        })
                        : call(store.notifications(), method, arguments));
        return Parts.with(store, Notifications.class, wakes);
    }

    private static Notifications.Listener withoutStreamNumbers(Notifications.Listener receiver) {
        return proxy(
                Notifications.Listener.class,
                (self, method, arguments) -> method.getName().equals("published") && method.isDefault()
                        ? InvocationHandler.invokeDefault(self, method, arguments)
                        : call(receiver, method, arguments));
    }

    private static <I> I proxy(Class<I> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static @Nullable Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        }
    }
}
