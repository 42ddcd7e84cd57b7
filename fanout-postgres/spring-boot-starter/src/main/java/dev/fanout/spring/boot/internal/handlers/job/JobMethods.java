// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.context.annotation.Bean;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.core.io.ResourceLoader;

/** Joins the {@link FanoutConsumer} methods with one name, which may belong to several beans, into one consumer. */
public final class JobMethods {

    private JobMethods() {}

    public static List<ConsumerDefinition> consumers(List<DeclaredBean> beans, ResourceLoader resources) {
        return beans.stream()
                .flatMap(bean -> EventRoutes.annotated(bean, FanoutConsumer.class).stream()
                        .filter(JobMethods::isJob)
                        .filter(method -> beans.stream().noneMatch(one -> method.equals(one.factoryMethod())))
                        .map(method -> FanoutHandlerMethod.of(
                                bean, method, annotationOf(method).getString("value"), resources)))
                .collect(Collectors.groupingBy(FanoutHandlerMethod::name, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(FanoutHandlerMethod::withoutOverlaps)
                .map(jobs -> ConsumerDefinition.of(jobs.getFirst().bean(), merge(jobs), jobs))
                .toList();
    }

    /** Returns whether the annotation makes a method receive items, instead of applying to the bean that it returns. */
    public static boolean isJob(Method method) {
        MergedAnnotation<FanoutConsumer> annotation = annotationOf(method);
        return annotation.isPresent()
                && annotation.hasNonDefaultValue("value")
                && !AnnotatedElementUtils.hasAnnotation(method, Bean.class);
    }

    private static MergedAnnotation<FanoutConsumer> annotationOf(Method method) {
        return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).get(FanoutConsumer.class);
    }

    /** Any of the methods may set an attribute. Their lists of exceptions add up. */
    private static FanoutConsumer merge(List<FanoutHandlerMethod> jobs) {
        Map<String, Object> merged = new HashMap<>();
        Map<String, FanoutHandlerMethod> sources = new HashMap<>();
        for (FanoutHandlerMethod job : jobs) {
            annotationOf(job.handler().method()).filterDefaultValues().asMap().forEach((attribute, raw) -> {
                Object value = raw instanceof String text ? job.bean().text(attribute, text) : raw;
                FanoutHandlerMethod source = value.equals("") ? null : sources.putIfAbsent(attribute, job);
                Object other = value.equals("") ? null : merged.put(attribute, value);
                if (value instanceof Class<?>[] own && other instanceof Class<?>[] earlier) {
                    merged.put(
                            attribute,
                            Stream.of(earlier, own).flatMap(Stream::of).toArray(Class<?>[]::new));
                } else if (source != null && !value.equals(other)) {
                    throw HandlerDefinition.conflict(job, source, "they differ in " + attribute);
                }
            });
        }
        return MergedAnnotation.of(FanoutConsumer.class, merged).synthesize();
    }

    /** Obtains and checks the beans, and returns a handler that calls the method for an item's type. */
    static ConsumerSpec.Handler handler(List<FanoutHandlerMethod> jobs) {
        Map<String, ConsumerSpec.Handler> byType = new HashMap<>();
        for (FanoutHandlerMethod job : jobs) {
            Object target = job.bean().instance();
            EventRoutes declared = HandlerDefinition.routesOf(List.of(job));
            EventRoutes routes = declared.invocableOn(job.bean(), target, declared);
            job.payloads()
                    .keySet()
                    .forEach(type -> byType.put(type, item -> routes.handle(target, item.event(), item)));
        }
        ConsumerSpec.Handler skip = _ -> Outcome.skip("no method handles the event's type");
        return item -> byType.getOrDefault(item.event().type(), skip).handle(item);
    }
}
