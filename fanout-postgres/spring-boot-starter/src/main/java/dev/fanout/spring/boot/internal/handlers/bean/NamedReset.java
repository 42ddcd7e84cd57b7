// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** An {@link OnReset} method that names a handler. */
public record NamedReset(DeclaredBean bean, Method method, String name) {

    public static Stream<NamedReset> of(DeclaredBean bean) {
        return EventRoutes.annotated(bean, OnReset.class).stream()
                .filter(method -> !isUnnamed(method))
                .map(method -> new NamedReset(bean, method, bean.text("value", value(method))));
    }

    public static boolean isUnnamed(Method reset) {
        return value(reset).isEmpty();
    }

    private static String value(Method reset) {
        return Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(reset, OnReset.class))
                .value();
    }

    /** Obtains the bean and checks the method. */
    public InvocableMethod invocable(boolean transactional) {
        return InvocableMethod.onReset(bean, bean.type(), method, transactional ? Role.TRANSACTIONAL : Role.PROJECTION)
                .invocableOn(bean, bean.instance());
    }
}
