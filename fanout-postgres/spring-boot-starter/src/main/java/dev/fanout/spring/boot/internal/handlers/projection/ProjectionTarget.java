// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.projection;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.BatchMethod;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import dev.fanout.spring.boot.internal.handlers.bean.ProxyEntry;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** Calls a projection bean, or one of its generations, through the interface that it implements or through its annotated methods. */
record ProjectionTarget(
        BeanProjection.Declared declared,
        Object instance,
        @Nullable Class<?> implemented,
        EventRoutes methods,
        boolean appliesBatches,
        boolean canReset) {

    static ProjectionTarget of(BeanProjection.Declared declared, Object instance) {
        DeclaredBean bean = declared.bean();
        Role role = declared.role();
        // A proxy overrides every method, so only the class behind it shows which defaults are in use.
        Class<?> type = DeclaredBean.targetClass(instance);
        Class<?> implemented = EventRoutes.interfaceOf(type, role);
        EventRoutes methods =
                EventRoutes.of(bean, type, role, implemented).invocableOn(bean, instance, declared.methods());
        boolean resets = implemented == null ? methods.canReset() : overridesReset(type, implemented);
        if (role == Role.TRANSACTIONAL) {
            receivers(type, role, methods).forEach(method -> InvocableMethod.warnOfRetryAdvice(bean, type, method));
        }
        return new ProjectionTarget(declared, instance, implemented, methods, overridesBatch(type, role), resets);
    }

    /** Lists the methods through which a class receives events. */
    static Stream<Method> receivers(Class<?> type, Role role, EventRoutes methods) {
        Class<?> implemented = EventRoutes.interfaceOf(type, role);
        return implemented == null
                ? methods.handlers().stream().map(InvocableMethod::method)
                : Stream.of(implemented.getMethods())
                        .filter(method -> method.getName().equals("apply")
                                && (overridesBatch(type, role) || !method.isDefault()));
    }

    static boolean overridesBatch(Class<?> type, Role role) {
        Class<?> implemented = EventRoutes.interfaceOf(type, role);
        return implemented != null && BatchMethod.isOverridden(type, implemented == TransactionalProjection.class);
    }

    private static boolean overridesReset(Class<?> type, Class<?> implemented) {
        Class<?>[] parameters =
                implemented == TransactionalProjection.class ? new Class<?>[] {Object.class} : new Class<?>[0];
        return ClassUtils.getMethod(type, "reset", parameters).getDeclaringClass() != implemented;
    }

    Outcome apply(Event event, @Nullable Connection tx) throws Exception {
        if (implemented == null) {
            declared.erasures().check(event);
            return methods.handle(instance, event, tx);
        }
        return ProxyEntry.call(
                instance,
                () -> implemented == Projection.class
                        ? ((Projection) instance).apply(event)
                        : transactional().apply(event, Objects.requireNonNull(tx)));
    }

    List<Outcome> apply(List<Event> slab, @Nullable Connection tx) throws Exception {
        return ProxyEntry.call(
                instance,
                () -> implemented == Projection.class
                        ? ((Projection) instance).apply(slab)
                        : transactional().apply(slab, Objects.requireNonNull(tx)));
    }

    void reset(@Nullable Connection tx) throws Exception {
        if (implemented == null) {
            methods.reset(declared.bean(), instance, tx);
        } else if (implemented == Projection.class) {
            ((Projection) instance).reset();
        } else {
            transactional().reset(Objects.requireNonNull(tx));
        }
    }

    @SuppressWarnings("unchecked") // ProjectionDefinition checks the type argument
    private TransactionalProjection<Connection> transactional() {
        return (TransactionalProjection<Connection>) instance;
    }
}
