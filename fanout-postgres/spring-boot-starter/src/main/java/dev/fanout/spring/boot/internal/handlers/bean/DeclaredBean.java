// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.AmbiguousValues;
import dev.fanout.spring.boot.internal.sinks.ConfiguredSink;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.PropertyResolver;
import org.springframework.util.ClassUtils;

/**
 * A bean as its definition describes it. Only {@link #instance()} creates the bean: the engine is built from definitions alone, so
 * that a handler can inject the engine without a cycle.
 *
 * @param name the name of the bean definition
 * @param type the bean's class, or the return type of its {@code @Bean} method
 * @param sink the sink from the properties that takes the place of a bean definition, if any
 */
public record DeclaredBean(
        String name,
        Class<?> type,
        ConfigurableListableBeanFactory factory,
        PropertyResolver properties,
        @Nullable ConfiguredSink sink) {

    /** Lists every bean whose type is known without creating it. A scoped proxy is listed once, as its target. */
    public static List<DeclaredBean> all(ConfigurableListableBeanFactory factory, PropertyResolver properties) {
        List<DeclaredBean> beans = new ArrayList<>();
        for (String name : factory.getBeanDefinitionNames()) {
            if (factory.getBeanDefinition(name).isAbstract()
                    || factory.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name))) {
                continue;
            }
            Object singleton = factory.containsSingleton(name) ? factory.getSingleton(name) : null;
            Class<?> type = singleton == null || singleton instanceof FactoryBean
                    ? factory.getType(name, false)
                    : targetClass(singleton);
            if (type != null) {
                beans.add(new DeclaredBean(name, ClassUtils.getUserClass(type), factory, properties, null));
            }
        }
        return beans;
    }

    /** Returns the class behind any proxies. */
    public static Class<?> targetClass(Object bean) {
        return ClassUtils.getUserClass(AopProxyUtils.ultimateTargetClass(bean));
    }

    /** Finds an annotation on the bean's class or on its {@code @Bean} method. */
    public <A extends Annotation> @Nullable A annotation(Class<A> annotation) {
        if (sink != null) {
            return annotation == FanoutProjection.class ? annotation.cast(sink.annotation()) : null;
        }
        return factory.findAnnotationOnBean(name, annotation, false);
    }

    /** Returns the {@code @Bean} method or other factory method that creates the bean, if any. */
    public @Nullable Method factoryMethod() {
        return sink == null && factory.getMergedBeanDefinition(name) instanceof RootBeanDefinition root
                ? root.getResolvedFactoryMethod()
                : null;
    }

    public Object instance() {
        if (sink != null) {
            return sink.instance();
        }
        return factory.getBean(
                ScopedProxyUtils.isScopedTarget(name) ? ScopedProxyUtils.getOriginalBeanName(name) : name);
    }

    /** Resolves the placeholders of an annotation attribute and converts it. */
    public <V> V attribute(String attribute, String text, Function<String, V> convert) {
        try {
            return convert.apply(properties.resolveRequiredPlaceholders(text));
        } catch (IllegalArgumentException invalid) {
            throw refused(String.valueOf(invalid.getMessage()), "correct the attribute " + attribute);
        }
    }

    public String text(String attribute, String text) {
        return attribute(attribute, text, resolved -> resolved);
    }

    public static int number(String text) {
        try {
            return Integer.parseInt(text.strip());
        } catch (NumberFormatException invalid) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number", invalid);
        }
    }

    public static Duration duration(String subject, String attribute, String text) {
        AmbiguousValues.checkUnit(subject + ", attribute " + attribute, text);
        try {
            return DurationStyle.detectAndParse(text.strip());
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException("'" + text + "' is not a duration such as 30s or PT15M", invalid);
        }
    }

    public StartRefusedException refused(Method method, String problem) {
        return new StartRefusedException(origin(method) + ": " + problem);
    }

    public StartRefusedException refused(String problem, String remedy) {
        return StartRefusedException.of(this + ": " + problem, remedy);
    }

    public StartRefusedException refused(Method method, String problem, String remedy) {
        return StartRefusedException.of(origin(method) + ": " + problem, remedy);
    }

    /** Refuses a method that the bean's class has, but the type in its definition lacks. */
    public StartRefusedException undeclared(Method method) {
        return refused(
                method,
                "the bean's declared type lacks this method",
                "declare its class as the return type of the @Bean method");
    }

    /** Returns the words that name a method of this bean in a message. */
    public String origin(Method method) {
        return this + ", method " + signature(method);
    }

    public static String signature(Method method) {
        return Arrays.stream(method.getParameterTypes())
                .map(Class::getSimpleName)
                .collect(Collectors.joining(", ", method.getName() + "(", ")"));
    }

    @Override
    public String toString() {
        return sink != null ? name : "bean '" + name + "' (" + type.getName() + ")";
    }
}
