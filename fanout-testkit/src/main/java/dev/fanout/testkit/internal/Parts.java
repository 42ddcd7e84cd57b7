// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.internal.store.PoolUsage;
import dev.fanout.internal.store.Storage;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Replaces parts of a {@link Storage}, or single methods of a part, so that a wrapper need not forward the others. */
public final class Parts {

    private Parts() {}

    /** Runs in place of a method. */
    public interface Interceptor {
        @Nullable
        Object intercept(Call call) throws Exception;
    }

    /** An intercepted call. */
    public static final class Call {

        private final Object target;
        private final Method method;
        private final @Nullable Object[] arguments;

        private Call(Object target, Method method, @Nullable Object @Nullable [] arguments) {
            this.target = target;
            this.method = method;
            this.arguments = arguments == null ? new Object[0] : arguments;
        }

        public Method method() {
            return method;
        }

        public String name() {
            return method.getName();
        }

        /** Returns an argument, as the type that the caller expects. */
        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals", "NullAway"}) // the caller knows the signature
        public <A> A argument(int index) {
            return (A) arguments[index];
        }

        /** Calls the part's own method, and returns its result as the type that the caller expects. */
        @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the caller knows the signature
        public <R> R proceed() {
            try {
                return (R) method.invoke(target, arguments);
            } catch (InvocationTargetException thrown) {
                throw Parts.<RuntimeException>rethrow(thrown.getTargetException());
            } catch (IllegalAccessException e) {
                throw new IllegalStateException(method + " is not public", e);
            }
        }
    }

    /** Returns a copy with another part of a type. */
    public static <T, P> Storage<T> with(Storage<T> storage, Class<P> type, P part) {
        if (Arrays.stream(Storage.class.getRecordComponents()).noneMatch(each -> each.getType() == type)) {
            throw new IllegalArgumentException("Storage has no required part " + type.getName());
        }
        return map(storage, (each, own) -> each == type ? part : own);
    }

    /** Returns a copy that reports the usage of a pool. */
    public static <T> Storage<T> withPoolUsage(Storage<T> storage, PoolUsage usage) {
        return copy(storage, (component, own) -> component.getName().equals("poolUsage") ? Optional.of(usage) : own);
    }

    /** Returns a copy in which a function, which gets each part and its declared type, has replaced the parts. */
    public static <T> Storage<T> map(Storage<T> storage, BiFunction<Class<?>, Object, Object> replace) {
        return copy(storage, (component, own) -> replace.apply(component.getType(), own));
    }

    @SuppressWarnings("unchecked") // a class literal has no type argument
    private static <T> Storage<T> copy(Storage<T> storage, BiFunction<RecordComponent, Object, Object> replace) {
        RecordComponent[] components = Storage.class.getRecordComponents();
        Object[] parts = new Object[components.length];
        try {
            for (int i = 0; i < parts.length; i++) {
                parts[i] =
                        replace.apply(components[i], components[i].getAccessor().invoke(storage));
            }
            return (Storage<T>) Storage.class.getConstructors()[0].newInstance(parts);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot copy a Storage", e);
        }
    }

    /** Returns a copy in which an interceptor runs in place of a part's methods of one name. */
    public static <T> Storage<T> intercept(Storage<T> storage, Class<?> type, String name, Interceptor interceptor) {
        if (Arrays.stream(type.getMethods()).noneMatch(each -> each.getName().equals(name))) {
            throw new IllegalArgumentException(type.getName() + " has no method " + name);
        }
        return intercept(
                storage,
                type,
                call -> call.method().getName().equals(name) ? interceptor.intercept(call) : call.proceed());
    }

    /** Returns a copy in which an interceptor runs in place of all methods of a part. */
    public static <T> Storage<T> intercept(Storage<T> storage, Class<?> type, Interceptor interceptor) {
        if (Arrays.stream(Storage.class.getRecordComponents()).noneMatch(each -> each.getType() == type)) {
            throw new IllegalArgumentException("Storage has no required part " + type.getName());
        }
        return map(storage, (each, own) -> each == type ? proxy(type, own, interceptor) : own);
    }

    /** Returns an implementation of an interface that passes each call to an interceptor. */
    public static <P> P proxy(Class<P> type, Object target, Interceptor interceptor) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Call call = new Call(target, method, arguments);
                    return method.getDeclaringClass() == Object.class ? call.proceed() : interceptor.intercept(call);
                }));
    }

    /** Passes on a checked exception that the intercepted method declares. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // the proxy checks it against the declaration
    private static <X extends Throwable> X rethrow(Throwable thrown) throws X {
        throw (X) thrown;
    }
}
