// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.Queue;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import dev.fanout.spring.boot.internal.transaction.HibernateTenancy;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.sql.Connection;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ReflectionUtils.MethodFilter;

/**
 * Refuses the start if an annotated handler could not decode its payloads. Warns if it may use Hibernate without a tenant.
 *
 * @param beans the application's beans
 * @param codec the engine's codec
 * @param warnings receives the warnings
 * @param appendOnly whether this process runs no handler
 */
public record HandlerChecks(
        ConfigurableListableBeanFactory beans, Codec codec, StatusWarnings warnings, boolean appendOnly)
        implements SmartInitializingSingleton {

    private static final Set<Type> NOT_DECODED = Set.of(Event.class, Payload.class, Connection.class, Queue.Item.class);

    @Override
    public void afterSingletonsInstantiated() {
        if (!appendOnly) {
            Stream<String> annotated = Stream.of(FanoutProjection.class, FanoutConsumer.class)
                    .flatMap(annotation -> Arrays.stream(beans.getBeanNamesForAnnotation(annotation)));
            Stream.concat(
                            annotated,
                            beans.getBeanProvider(HandlerRegistry.class).stream()
                                    .flatMap(HandlerRegistry::handlerBeans))
                    .distinct()
                    .filter(beans::isSingleton)
                    .forEach(this::check);
        }
    }

    private void check(String name) {
        Class<?> type = DeclaredBean.targetClass(beans.getBean(name));
        String bean = "bean '" + name + "' (" + type.getName() + ")";
        MethodFilter handlers = method -> AnnotatedElementUtils.hasAnnotation(method, OnEvent.class);
        MethodIntrospector.selectMethods(type, handlers).forEach(method -> checkPayload(bean, type, method));
        if (HibernateTenancy.isUsedBy(beans, name)
                && beans.getBeanProvider(DeliveryContext.class).getIfAvailable() == null) {
            warnings.addAdvice(
                    "hibernate_tenant",
                    name,
                    bean + " is correct only if it sets the tenant itself: " + HibernateTenancy.NO_TENANT,
                    HibernateTenancy.DEFINE_CONTEXT);
        }
    }

    private void checkPayload(String bean, Class<?> owner, Method method) {
        OnEvent onEvent = AnnotatedElementUtils.findMergedAnnotation(method, OnEvent.class);
        for (Type parameter : method.getGenericParameterTypes()) {
            Type resolved = GenericTypeResolver.resolveType(parameter, owner);
            try {
                if (!NOT_DECODED.contains(resolved)) {
                    codec.checkDecodable(resolved);
                    if (onEvent != null && onEvent.value().length == 0) {
                        EventClasses.subclassesByType(resolved, beans).values().forEach(codec::checkDecodable);
                    }
                }
            } catch (CodecException undecodable) {
                throw new StartRefusedException(
                        bean + ", method " + method.getName() + ": " + undecodable.getMessage());
            }
        }
    }
}
