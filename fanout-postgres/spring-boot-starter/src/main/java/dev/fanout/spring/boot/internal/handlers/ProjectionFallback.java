// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.handlers.InvocableMethod.Role;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The overloads that {@link FanoutProjection#fallback()} names. Immutable.
 *
 * @param apply the single-event method of the interface that the bean implements; null if it has annotated methods
 * @param overloads the fallback of each method that receives events; empty if none is declared
 */
record ProjectionFallback(
        DeclaredBean bean, EventRoutes routes, @Nullable InvocableMethod apply, Map<Method, FallbackMethod> overloads) {

    static ProjectionFallback of(DeclaredBean bean, Role role, EventRoutes routes, String name) {
        Class<?> implemented = ProjectionTarget.interfaceOf(bean.type(), role);
        InvocableMethod apply = Stream.of(
                        implemented == null || name.isEmpty() ? new Method[0] : implemented.getMethods())
                .filter(method -> method.getName().equals("apply") && method.getParameterTypes()[0] == Event.class)
                .map(method -> InvocableMethod.onEvent(bean, bean.type(), method, role))
                .findFirst()
                .orElse(null);
        Map<Method, FallbackMethod> overloads = new HashMap<>();
        if (!name.isEmpty()) {
            Stream.concat(Stream.ofNullable(apply), routes.handlers().stream())
                    .forEach(handler -> overloads.put(
                            handler.method(), FallbackMethod.of(bean, handler, name, role == Role.TRANSACTIONAL)));
        }
        return new ProjectionFallback(bean, routes, apply, overloads);
    }

    Stream<MethodTransaction> transactions() {
        return overloads.values().stream().flatMap(one -> Stream.ofNullable(one.transaction()));
    }

    /** Refuses an overload that the bean's proxy cannot forward. */
    void check(Object instance) {
        overloads.values().forEach(one -> one.invocableOn(bean, instance));
    }

    /** Skips an event without a method, as the projection does. */
    void call(Object instance, Event event, String cause, @Nullable Connection tx) throws Exception {
        InvocableMethod handler = apply != null ? apply : routes.handlerOf(event.type());
        if (handler != null) {
            Objects.requireNonNull(overloads.get(handler.method()))
                    .invocableOn(bean, instance)
                    .decodingTo(handler.payloadClass())
                    .call(instance, event, cause, tx);
            SpringDeliveryInterceptor.flushAfter(event, Outcome.applied());
        }
    }
}
