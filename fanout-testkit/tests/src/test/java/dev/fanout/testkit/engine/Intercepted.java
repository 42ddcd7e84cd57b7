// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.internal.store.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/** Puts a test between the engine and one part of its store, to hold up, fail or add to a call. */
final class Intercepted {

    /** What happens instead of a call. */
    interface Interceptor {
        Object answer(Call call) throws Throwable;
    }

    /** A call that has not reached the store yet. */
    record Call(Object target, Method method, Object[] arguments) {

        /** Refuses a name that no method has, lest a test go on passing that has stopped to intercept. */
        boolean is(String name) {
            for (Method known : target.getClass().getMethods()) {
                if (known.getName().equals(name)) {
                    return method.getName().equals(name);
                }
            }
            throw new AssertionError(target.getClass() + " has no method " + name);
        }

        Object proceed() throws Throwable {
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        }
    }

    private Intercepted() {}

    /** The store, with every call of the part, such as its {@code Outbox}, going to the interceptor. */
    @SuppressWarnings("unchecked")
    static Store<MemoryTransaction> store(Store<MemoryTransaction> store, Class<?> part, Interceptor interceptor) {
        return (Store<MemoryTransaction>) proxy(Store.class, store, call -> {
            if (call.is("extension") && call.arguments()[0] == part) {
                return store.extension(part).map(extension -> proxy(part, extension, interceptor));
            }
            return call.method().getReturnType() == part ? proxy(part, call.proceed(), interceptor) : call.proceed();
        });
    }

    static Object proxy(Class<?> type, Object target, Interceptor interceptor) {
        return Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> interceptor.answer(new Call(target, method, arguments)));
    }
}
