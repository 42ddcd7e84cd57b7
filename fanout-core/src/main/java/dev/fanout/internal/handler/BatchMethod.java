// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a projection takes batches or single events. The answer only decides how many events a call gets,
 * so every unclear case counts as taking batches. That includes mocks and proxies that override all methods.
 */
public final class BatchMethod {

    private static final ClassValue<Boolean> PLAIN = overrides(Projection.class, List.class);
    private static final ClassValue<Boolean> TRANSACTIONAL =
            overrides(TransactionalProjection.class, List.class, Object.class);

    /** A wrapper whose class does not show what its target takes. */
    public interface Forwarding {

        /**
         * Returns whether the target takes batches.
         *
         * @throws Exception if the target cannot be created
         */
        boolean takesBatches() throws Exception;
    }

    private BatchMethod() {}

    /**
     * Returns whether a projection takes batches.
     *
     * @throws Exception if the projection is a wrapper that cannot create its target
     */
    public static boolean takesBatches(Object projection, boolean transactional) throws Exception {
        if (projection instanceof Forwarding wrapper) {
            return wrapper.takesBatches();
        }
        Class<?> type = classBehind(projection);
        return type == null || Modifier.isAbstract(type.getModifiers()) || isOverridden(type, transactional);
    }

    /** Returns whether a class overrides the batch method of {@link Projection} or {@link TransactionalProjection}. */
    public static boolean isOverridden(Class<?> type, boolean transactional) {
        return (transactional ? TRANSACTIONAL : PLAIN).get(type);
    }

    /** Looks behind a Spring AOP proxy, without depending on Spring. */
    private static @Nullable Class<?> classBehind(Object projection) {
        for (Class<?> one : projection.getClass().getInterfaces()) {
            if (one.getName().equals("org.springframework.aop.framework.Advised")) {
                try {
                    return (Class<?>) one.getMethod("getTargetClass").invoke(projection);
                } catch (ReflectiveOperationException | LinkageError unknown) {
                    return null;
                }
            }
        }
        return projection.getClass();
    }

    private static ClassValue<Boolean> overrides(Class<?> declarer, Class<?>... parameters) {
        return new ClassValue<>() {
            @Override
            protected Boolean computeValue(Class<?> type) {
                try {
                    return type.getMethod("apply", parameters).getDeclaringClass() != declarer && hasBody(type);
                } catch (NoSuchMethodException | LinkageError unknown) {
                    return true;
                }
            }

            // Ignores bridge methods, which the Kotlin compiler can generate for an inherited default method.
            private boolean hasBody(@Nullable Class<?> type) {
                if (type == null) {
                    return false;
                }
                return Arrays.stream(type.getMethods())
                                .anyMatch(method -> method.getName().equals("apply")
                                        && method.getDeclaringClass() != declarer
                                        && !method.isBridge()
                                        && method.getParameterCount() == parameters.length
                                        && method.getParameterTypes()[0] == List.class)
                        || hasBody(type.getSuperclass())
                        || Arrays.stream(type.getInterfaces()).anyMatch(this::hasBody);
            }
        };
    }
}
