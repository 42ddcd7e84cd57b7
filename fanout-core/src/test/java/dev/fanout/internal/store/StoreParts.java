// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.lang.reflect.Proxy;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Builds as much of a store as a unit test needs. Any other call fails with an {@link AssertionError} that names it. */
public final class StoreParts {

    private StoreParts() {}

    /** Returns a part that answers some methods, by name. Each answer gets the call's arguments. */
    public static <P> P part(Class<P> type, Map<String, Function<Object[], Object>> answers) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            Function<Object[], Object> answer = answers.get(method.getName());
            if (answer == null) {
                throw new AssertionError("unexpected call of " + type.getSimpleName() + "." + method.getName());
            }
            return answer.apply(args);
        }));
    }

    /** Returns a table of changes that has nothing to collapse. */
    public static PendingChanges noPendingChanges() {
        return part(PendingChanges.class, Map.of("collapse", args -> false));
    }

    /** Returns a storage with the given parts, and without the optional ones. */
    @SuppressWarnings("unchecked") // the caller's parts decide the handle's type
    public static <T> Storage<T> storage(Object... parts) {
        Class<?>[] types = Arrays.stream(Storage.class.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        Object[] all = Arrays.stream(types).map(type -> find(type, parts)).toArray();
        try {
            return Storage.class.getConstructor(types).newInstance(all);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("cannot create a Storage", failure);
        }
    }

    private static Object find(Class<?> type, Object[] parts) {
        return type == Optional.class
                ? Optional.empty()
                : Arrays.stream(parts).filter(type::isInstance).findFirst().orElseGet(() -> part(type, Map.of()));
    }
}
