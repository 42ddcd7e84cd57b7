// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * The annotated methods of a class, and the routing of event types to them. Immutable.
 *
 * @param byClass the methods whose parameter selects their event types
 */
public record EventRoutes(List<Route> routes, @Nullable InvocableMethod reset, List<InvocableMethod> byClass) {

    private static final String ANY_TYPE = "*";

    /** Exact types first, then longer prefixes before shorter ones, then the catch-all. */
    private static final Comparator<Route> MOST_SPECIFIC_FIRST = Comparator.comparing(
                    (Route route) -> route.types().types().isEmpty())
            .thenComparingInt(route -> -route.pattern().length());

    record Route(
            String pattern,
            Filter types,
            InvocableMethod handler,
            @Nullable FallbackMethod fallback) {}

    /**
     * Finds and checks the methods of a class.
     *
     * @param implemented the handler interface that the class implements instead of having annotated methods, or null
     */
    public static EventRoutes of(DeclaredBean bean, Class<?> type, Role role, @Nullable Class<?> implemented) {
        List<Method> handlers = annotated(type, OnEvent.class);
        List<Method> resets = annotated(type, OnReset.class).stream()
                .filter(NamedReset::isUnnamed)
                .toList();
        if (implemented != null && !(handlers.isEmpty() && resets.isEmpty())) {
            throw bean.refused(
                    handlers.isEmpty() ? resets.getFirst() : handlers.getFirst(),
                    "the bean implements " + implemented.getSimpleName()
                            + ", so fanout would not call its annotated methods",
                    "use either the interface or the annotations");
        }
        if (implemented == null && handlers.isEmpty()) {
            throw bean.refused(
                    type.getSimpleName() + " has no handler",
                    "add an @OnEvent method or implement "
                            + (role == Role.CONSUMER ? "ConsumerSpec.Handler" : "Projection")
                            + ", and if a @Bean method creates the bean, declare that class as its return type");
        }
        if (resets.size() > 1) {
            throw bean.refused(
                    resets.get(1),
                    DeclaredBean.signature(resets.getFirst()) + " also has @OnReset",
                    "keep one such method");
        }
        List<InvocableMethod> byClass = new ArrayList<>();
        List<Route> routes = routes(bean, type, role, handlers, byClass);
        var reset = resets.isEmpty() ? null : InvocableMethod.onReset(bean, type, resets.getFirst(), role);
        return new EventRoutes(routes, reset, byClass);
    }

    /** Routes exact event types. */
    public static EventRoutes ofTypes(
            DeclaredBean bean, Map<String, InvocableMethod> byType, List<InvocableMethod> byClass) {
        List<Route> routes = new ArrayList<>();
        byType.forEach((type, handler) -> routes.add(route(bean, type.replace("*", "\\*"), handler)));
        return new EventRoutes(routes, null, byClass);
    }

    /** Lists the annotated methods of any bean, including those of libraries. */
    public static List<Method> annotated(DeclaredBean bean, Class<? extends Annotation> annotation) {
        try {
            return bean.type().getName().startsWith("org.springframework.")
                    ? List.of()
                    : annotated(bean.type(), annotation);
        } catch (IllegalStateException | LinkageError unreadable) {
            return List.of(); // a library's bean whose signatures name an absent optional dependency
        }
    }

    /** Lists the methods that have an annotation, inherited ones included, in a stable order. */
    public static List<Method> annotated(Class<?> type, Class<? extends Annotation> annotation) {
        MethodIntrospector.MetadataLookup<Annotation> lookup =
                method -> AnnotatedElementUtils.findMergedAnnotation(method, annotation);
        return MethodIntrospector.selectMethods(type, lookup).keySet().stream()
                .sorted(Comparator.comparing(DeclaredBean::signature))
                .toList();
    }

    private static List<Route> routes(
            DeclaredBean bean, Class<?> type, Role role, List<Method> methods, List<InvocableMethod> byClass) {
        Map<String, Route> routes = new TreeMap<>();
        for (Method method : methods) {
            InvocableMethod handler = InvocableMethod.onEvent(bean, type, method, role);
            OnEvent annotation = AnnotatedElementUtils.findMergedAnnotation(method, OnEvent.class);
            List<String> named = List.of(Objects.requireNonNull(annotation).value());
            if (named.isEmpty()) {
                byClass.add(handler);
            }
            for (String pattern : named.isEmpty() ? List.of(patternOf(bean, type, method)) : named) {
                Route route = route(bean, pattern, handler);
                Route other = routes.putIfAbsent(route.pattern(), route);
                if (other != null && !other.handler().method().equals(method)) {
                    throw bean.refused(
                            method,
                            DeclaredBean.signature(other.handler().method()) + " also handles '" + route.pattern()
                                    + "'",
                            "merge the methods, or move one to a bean of its own");
                }
            }
        }
        // A subclass without a method of its own goes to that of its closest base class.
        byClass.sort(Comparator.comparingInt(handler -> -depth(handler.payloadClass())));
        for (InvocableMethod handler : byClass) {
            EventClasses.subclassesByType(Objects.requireNonNull(handler.payloadType()), bean.factory())
                    .forEach((eventType, subclass) -> {
                        Route route = route(bean, eventType.replace("*", "\\*"), handler.decodingTo(subclass));
                        routes.putIfAbsent(route.pattern(), route);
                    });
        }
        return routes.values().stream().sorted(MOST_SPECIFIC_FIRST).toList();
    }

    private static int depth(@Nullable Class<?> type) {
        return type == null ? 0 : 1 + depth(type.getSuperclass());
    }

    private static String patternOf(DeclaredBean bean, Class<?> type, Method method) {
        for (int i = 0; i < method.getParameterCount(); i++) {
            String own = EventClasses.typeOf(
                    ResolvableType.forMethodParameter(method, i, type).toClass());
            if (own != null) {
                return own.replace("*", "\\*");
            }
        }
        throw bean.refused(
                method, "@OnEvent names no event type", "name one, or take a payload whose class has @FanoutEvent");
    }

    private static Route route(DeclaredBean bean, String text, InvocableMethod handler) {
        try {
            String pattern = bean.properties().resolveRequiredPlaceholders(text);
            return new Route(
                    pattern, pattern.equals(ANY_TYPE) ? Filter.anyType() : Filter.type(pattern), handler, null);
        } catch (IllegalArgumentException invalid) {
            throw bean.refused(handler.method(), String.valueOf(invalid.getMessage()), "correct the value of @OnEvent");
        }
    }

    /** Combines the handled types with the text of the {@code filter} attribute. */
    public Filter filter(String text) {
        Filter declared = text.isBlank() ? Filter.anyType() : Filter.parse(text);
        if (routes.isEmpty()) {
            return declared;
        }
        if (!declared.isAnyType()) {
            throw new IllegalArgumentException(
                    "the @OnEvent methods select the event types, so the filter cannot name any");
        }
        String[] patterns = patterns().toArray(String[]::new);
        Filter filter = patterns().contains(ANY_TYPE) ? Filter.anyType() : Filter.type(patterns[0], patterns);
        for (Filter.Condition condition : declared.conditions()) {
            filter = filter.and(condition);
        }
        return filter;
    }

    private Set<String> patterns() {
        return routes.stream().map(Route::pattern).collect(Collectors.toSet());
    }

    /**
     * Returns the methods in the form that goes through the instance's proxy.
     *
     * @param declared the methods that the filter was built from; a handler outside them would never receive an event
     */
    public EventRoutes invocableOn(DeclaredBean bean, Object instance, EventRoutes declared) {
        List<Route> invocable = new ArrayList<>();
        for (Route route : routes) {
            if (!declared.patterns().contains(route.pattern())) {
                throw bean.refused(
                        route.handler().method(),
                        "the bean's declared type has no handler for '" + route.pattern() + "'",
                        "declare the class that has this method as the return type of the @Bean method");
            }
            invocable.add(
                    new Route(route.pattern(), route.types(), route.handler().invocableOn(bean, instance), null));
        }
        return new EventRoutes(invocable, reset == null ? null : reset.invocableOn(bean, instance), byClass);
    }

    /** Calls the most specific handler. A queue can hold items of other types; these are skipped. */
    public Outcome handle(Object instance, Event event, @Nullable Object context) throws Exception {
        Route route = routeOf(event.type(), method -> method.takes(event));
        return route == null
                ? Outcome.skip("no @OnEvent method handles the type " + event.type())
                : route.handler().handle(instance, event, context);
    }

    /** Returns the class that events of a type are decoded to, or {@code Object} if no method takes a payload. */
    public Class<?> payloadOf(String type) {
        Route route = routeOf(type);
        return route == null ? Object.class : route.handler().payloadClass();
    }

    /** Lists the classes that the methods take, and those that they decode. */
    public Stream<Class<?>> payloadClasses() {
        return Stream.concat(byClass.stream(), handlers().stream()).map(InvocableMethod::payloadClass);
    }

    /** Returns whether a method's parameter selects an event class, whether or not the start has found that class. */
    public boolean selects(Class<?> event) {
        return byClass.stream()
                .anyMatch(one -> ResolvableType.forType(one.payloadType()).isAssignableFrom(event));
    }

    private @Nullable Route routeOf(String type) {
        return routeOf(type, _ -> true);
    }

    private @Nullable Route routeOf(String type, Predicate<InvocableMethod> takes) {
        for (Route route : routes) {
            if (route.types().passesType(type) && takes.test(route.handler())) {
                return route;
            }
        }
        return null;
    }

    /** Returns the interface through which a class receives events, or null if it needs annotated methods. */
    public static @Nullable Class<?> interfaceOf(Class<?> type, Role role) {
        if (role == Role.TRANSACTIONAL && TransactionalProjection.class.isAssignableFrom(type)) {
            return TransactionalProjection.class;
        }
        return Projection.class.isAssignableFrom(type) ? Projection.class : null;
    }

    /** Returns routes to the fallbacks with a name. A bean that implements an interface has one, for its method {@code apply}. */
    public EventRoutes toFallbacks(DeclaredBean bean, Role role, String name) {
        Stream<Route> apply = Stream.ofNullable(interfaceOf(bean.type(), role))
                .flatMap(implemented -> Stream.of(implemented.getMethods()))
                .filter(method -> method.getName().equals("apply") && method.getParameterTypes()[0] == Event.class)
                .map(method -> route(bean, ANY_TYPE, InvocableMethod.onEvent(bean, bean.type(), method, role)));
        Stream<Route> receivers = name.isEmpty() ? Stream.empty() : Stream.concat(apply, routes.stream());
        Stream<Route> withFallbacks = receivers.map(route -> {
            FallbackMethod fallback = FallbackMethod.of(bean, route.handler(), name, role == Role.TRANSACTIONAL);
            return new Route(route.pattern(), route.types(), route.handler(), fallback);
        });
        return new EventRoutes(withFallbacks.toList(), null, byClass);
    }

    public Stream<FallbackMethod> fallbacks() {
        return routes.stream().flatMap(route -> Stream.ofNullable(route.fallback()));
    }

    /** Calls the most specific fallback. Skips an event without one, as {@link #handle} does. */
    public void fallBack(DeclaredBean bean, Object instance, Event event, String cause, @Nullable Connection tx)
            throws Exception {
        Route route = routeOf(event.type(), method -> method.takes(event));
        if (route != null) {
            Objects.requireNonNull(route.fallback()).invocableOn(bean, instance).call(instance, event, cause, tx);
        }
    }

    public void declarePayloads(EngineAccess.Declarations engine, String child, String prefix) {
        for (Route route : routes) {
            Class<?> payload = route.handler().payloadClass();
            engine.payload(child, prefix + route.pattern(), route.types()::passesType, payload);
        }
    }

    public List<InvocableMethod> handlers() {
        return routes.stream().map(Route::handler).distinct().toList();
    }

    /** Returns whether a type's method takes this class, or names exactly that type and takes no other event class. */
    public boolean expects(String type, Class<?> payload) {
        Route route = routeOf(type);
        Class<?> taken = payloadOf(type);
        return (taken != Object.class && taken.isAssignableFrom(payload))
                || (route != null && !route.types().types().isEmpty() && EventClasses.typeOf(taken) == null);
    }

    public boolean handles(String type) {
        return routeOf(type) != null;
    }

    public boolean handles(Event event) {
        return routeOf(event.type(), method -> method.takes(event)) != null;
    }

    /** Returns whether an erasure's type has methods, but each of them needs a payload. */
    public boolean needsPayload(Event erasure) {
        return handles(erasure.type()) && !handles(erasure);
    }

    boolean handlesErasures(String entityType) {
        return routeOf(entityType + ".deleted", method -> method.takesErasures(entityType)) != null;
    }

    /** Returns whether a pattern could match the type of an erasure's tombstone. */
    boolean mayHandleTombstones() {
        return patterns().stream().anyMatch(pattern -> pattern.endsWith(".deleted") || pattern.endsWith("*"));
    }

    /** Returns whether the method for a tombstone's type does not take the event, and no other method gets the erasures. */
    public boolean hidesEvent(String type) {
        Route route = routeOf(type);
        if (route == null || !route.handler().hidesEvent()) {
            return false;
        }
        String entityType = type.substring(0, type.lastIndexOf('.'));
        Route erasing = routeOf(type, method -> method.takesErasures(entityType));
        return erasing == null || erasing.equals(route);
    }

    boolean uses(Class<? extends Annotation> annotation) {
        return handlers().stream().anyMatch(one -> AnnotatedElementUtils.hasAnnotation(one.method(), annotation));
    }

    public boolean canReset() {
        return reset != null;
    }

    public void reset(DeclaredBean bean, Object instance, @Nullable Connection tx) throws Exception {
        if (reset == null) {
            throw bean.refused("it cannot be emptied for a rebuild", "add an @OnReset method");
        }
        reset.reset(instance, tx);
    }
}
