// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Filter;
import dev.fanout.Inspector;
import dev.fanout.internal.problem.MisspelledTypes;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.append.EventMapping;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ReflectionUtils;

/**
 * Warns at the start about a handler that contradicts its payload class. It refuses nothing, because an append can name
 * other streams and types than the class's {@link FanoutEvent} does.
 */
public final class UnreachableHandlers {

    private static final Logger LOG = LoggerFactory.getLogger(UnreachableHandlers.class);

    private UnreachableHandlers() {}

    /** Checks the methods and the filter of a bean. The stream is null if its queue is declared elsewhere. */
    public static void check(
            DeclaredBean bean, EventRoutes methods, String child, @Nullable String stream, @Nullable Filter filter) {
        List<InvocableMethod> handlers = methods.handlers();
        handlers.forEach(handler ->
                check(bean, handler, type -> methods.payloadOf(type) == handler.payloadClass(), child, stream));
        if (filter != null && !handlers.isEmpty()) {
            for (Filter.Condition condition : filter.conditions()) {
                checkCondition(
                        bean,
                        condition,
                        handlers.stream().map(InvocableMethod::payloadClass).toList());
            }
        }
    }

    public static void check(
            DeclaredBean bean,
            InvocableMethod handler,
            Predicate<String> receives,
            String child,
            @Nullable String stream) {
        Class<?> payload = handler.payloadClass();
        FanoutEvent event = EventMapping.annotationOf(payload);
        if (event == null) {
            return;
        }
        String start = bean.origin(handler.method()) + " receives no published " + payload.getSimpleName();
        if (!receives.test(event.type())) {
            // The subclasses of an annotated class may have types of their own.
            if (!Modifier.isAbstract(payload.getModifiers())
                    && payload.getDeclaredAnnotation(FanoutEvent.class) != null) {
                LOG.warn(
                        "{}: its @FanoutEvent has the type '{}', which the method does not name. Correct the type, or omit it from the method's annotation",
                        start,
                        event.type());
            }
            return;
        }
        FanoutProperties.Stream declared =
                bean.factory().getBean(FanoutProperties.class).streams().get(stream == null ? "" : stream);
        if (declared == null || !declared.entities().contains(EventMapping.entityType(event))) {
            origin(bean, child, stream)
                    .filter(origin -> !origin.entityTypes().isEmpty()
                            && !origin.entityTypes().contains(EventMapping.entityType(event)))
                    .ifPresent(origin -> LOG.warn(
                            "{}: its @FanoutEvent has the entity '{}', but stream '{}' carries only {}. Omit the attribute stream, or read a stream of that entity under a new name",
                            start,
                            EventMapping.entityType(event),
                            origin.name(),
                            origin.entityTypes()));
        }
    }

    /** Finds the stream that the events are appended to. Asks the database, because other services can add entity types. */
    private static Optional<Inspector.Stream> origin(DeclaredBean bean, String child, @Nullable String stream) {
        Inspector.Topology topology;
        try {
            Fanout<?> fanout = bean.factory().getBeanProvider(Fanout.class).getIfUnique();
            if (fanout == null) {
                return Optional.empty();
            }
            topology = fanout.inspect().topology();
        } catch (FanoutException unavailable) {
            LOG.debug("{}: its stream cannot be checked", bean, unavailable);
            return Optional.empty();
        }
        String name = stream != null
                ? stream
                : source(topology, one -> one.stored().name().equals(child)).orElse("");
        return root(topology, name);
    }

    private static Optional<Inspector.Stream> root(Inspector.Topology topology, String stream) {
        Optional<String> parent = source(
                topology,
                one -> one.target().equals(Optional.of(stream)) && one.stored().state() != Children.State.DETACHED);
        return parent.isPresent()
                ? root(topology, parent.get())
                : topology.streams().stream()
                        .filter(one -> one.name().equals(stream))
                        .findFirst();
    }

    private static Optional<String> source(Inspector.Topology topology, Predicate<Inspector.Child> child) {
        return topology.children().stream()
                .filter(child)
                .map(one -> one.stored().stream())
                .findFirst();
    }

    /** A class without {@link FanoutEvent} may show only a part of the payload, so there only a similar name counts. */
    private static void checkCondition(DeclaredBean bean, Filter.Condition condition, List<Class<?>> payloads) {
        String key = condition.path().replaceFirst("^payload\\.([^.\\[]+).*", "$1");
        List<String> names = new ArrayList<>();
        List<AnnotatedElement> members = new ArrayList<>();
        for (Class<?> payload : payloads) {
            ReflectionUtils.doWithFields(payload, field -> {
                names.add(field.getName());
                members.add(field);
            });
            ReflectionUtils.doWithMethods(
                    payload,
                    method -> {
                        names.add(method.getName().replaceFirst("^(get|is)", ""));
                        members.add(method);
                    },
                    ReflectionUtils.USER_DECLARED_METHODS);
        }
        boolean renamed = members.stream()
                .flatMap(member -> Arrays.stream(member.getAnnotations()))
                .anyMatch(annotation -> annotation.annotationType().getName().contains(".jackson."));
        boolean complete = payloads.stream()
                .allMatch(payload -> payload.isRecord()
                        && payload.getInterfaces().length == 0
                        && payload.isAnnotationPresent(FanoutEvent.class));
        if (!renamed
                && !key.equals(condition.path())
                && names.stream().noneMatch(key.replaceAll("[_-]", "")::equalsIgnoreCase)
                && !names.contains(key)
                && (complete || names.stream().anyMatch(name -> MisspelledTypes.resemble(name, key)))) {
            LOG.warn(
                    "{} may receive no events: its filter tests {}, but none of its payload classes has the property '{}'. Correct the attribute filter",
                    bean,
                    condition.path(),
                    key);
        }
    }
}
