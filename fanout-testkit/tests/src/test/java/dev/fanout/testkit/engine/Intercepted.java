// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;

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
    static Storage<MemoryTransaction> store(Storage<MemoryTransaction> store, Class<?> part, Interceptor interceptor) {
        if (Arrays.stream(Storage.class.getRecordComponents()).noneMatch(each -> each.getType() == part)) {
            throw new AssertionError("Storage has no required part " + part);
        }
        return Parts.map(store, (type, own) -> type == part ? proxy(part, own, interceptor) : own);
    }

    static Object proxy(Class<?> type, Object target, Interceptor interceptor) {
        return Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> interceptor.answer(new Call(target, method, arguments)));
    }
}
