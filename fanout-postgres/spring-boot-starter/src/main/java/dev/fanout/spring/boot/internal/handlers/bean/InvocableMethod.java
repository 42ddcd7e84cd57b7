// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Payload;
import dev.fanout.Queue;
import dev.fanout.Subscriber.Gap;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.internal.handler.TombstonePayloads;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.transaction.JoiningAttributeSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/** An annotated method, or a gap method, whose signature has been checked. */
public final class InvocableMethod {

    /** The parameter types that are not decoded from the payload. */
    public static final Set<Type> SUPPLIED = Set.of(Event.class, Payload.class, Connection.class, Queue.Item.class);

    private static final Logger LOG = LoggerFactory.getLogger(InvocableMethod.class);

    private static final List<String> RETRY_ADVICE = List.of(
            "org.springframework.retry.annotation.Retryable",
            "org.springframework.resilience.annotation.Retryable",
            "io.github.resilience4j.retry.annotation.Retry");

    /** How a bean receives events. It determines the extra parameter that a handler may take. */
    public enum Role {
        PROJECTION,
        TRANSACTIONAL,
        CONSUMER,
        SUBSCRIBER
    }

    private final Method method;
    private final List<Type> parameters;

    /** False if {@link OnEvent} also names other types, so that the method may recognize a tombstone by its null payload. */
    private final boolean takesOnlyTombstones;

    private InvocableMethod(Method method, List<Type> parameters) {
        this(
                method,
                parameters,
                Stream.ofNullable(AnnotatedElementUtils.findMergedAnnotation(method, OnEvent.class))
                        .flatMap(annotation -> Stream.of(annotation.value()))
                        .allMatch(type -> type.endsWith(".deleted")));
    }

    private InvocableMethod(Method method, List<Type> parameters, boolean takesOnlyTombstones) {
        this.takesOnlyTombstones = takesOnlyTombstones;
        this.method = method;
        this.parameters = parameters;
    }

    static InvocableMethod onEvent(DeclaredBean bean, Class<?> owner, Method method, Role role) {
        checkCallable(bean, owner, method);
        if (method.getReturnType() != void.class && !Outcome.class.isAssignableFrom(method.getReturnType())) {
            throw bean.refused(
                    method,
                    "it returns " + method.getReturnType().getSimpleName(),
                    "return void or Outcome, and call publishEvent to publish a result");
        }
        List<Type> parameters = new ArrayList<>();
        int payloads = 0;
        for (int i = 0; i < method.getParameterCount(); i++) {
            ResolvableType type = ResolvableType.forMethodParameter(method, i, owner);
            if (isEventList(type)) {
                throw bean.refused(
                        method,
                        "it takes a batch",
                        "take one event, or implement Projection in a @FanoutProjection without this method");
            }
            Class<?> raw = type.toClass();
            checkParameter(bean, method, raw, role);
            if (!SUPPLIED.contains(raw) && ++payloads > 1) {
                throw bean.refused(
                        method,
                        "it has more than one payload parameter",
                        "keep one, and inject other beans through the constructor");
            }
            parameters.add(GenericTypeResolver.resolveType(method.getGenericParameterTypes()[i], owner));
        }
        return new InvocableMethod(method, parameters);
    }

    /** Checks a method for {@link #handleAll}. Its lists count as their element types, so that the checks of payloads apply. */
    static InvocableMethod onList(DeclaredBean bean, Method method, Role role) {
        checkCallable(bean, bean.type(), method);
        if (method.getReturnType() != void.class) {
            throw bean.refused(
                    method, "one result cannot stand for a list of events", "return void, and throw to fail");
        }
        List<Type> parameters = new ArrayList<>();
        List<Type> payloads = new ArrayList<>();
        for (Type declared : method.getGenericParameterTypes()) {
            Type type = declared == Connection.class ? declared : elementOf(declared, bean.type());
            parameters.add(type);
            if (declared == Connection.class) {
                checkParameter(bean, method, Connection.class, role);
            } else if (type != Event.class) {
                payloads.add(type);
            }
        }
        if (payloads.size() != 1 || payloads.getFirst() == Object.class || SUPPLIED.contains(payloads.getFirst())) {
            throw bean.refused(
                    method,
                    "its parameters do not fit a list of events",
                    "take one event, or one List of a class that has"
                            + " @FanoutEvent. Beside that List, it may take only a List<Event> and a Connection");
        }
        return new InvocableMethod(method, parameters);
    }

    /** Returns the element type of a {@code List}, or {@code Object} for any other type. Kotlin compiles it to a wildcard. */
    public static Type elementOf(Type declared, Class<?> owner) {
        if (!(declared instanceof ParameterizedType list) || list.getRawType() != List.class) {
            return Object.class;
        }
        Type element = list.getActualTypeArguments()[0];
        return GenericTypeResolver.resolveType(
                element instanceof WildcardType wildcard ? wildcard.getUpperBounds()[0] : element, owner);
    }

    static InvocableMethod onReset(DeclaredBean bean, Class<?> owner, Method method, Role role) {
        checkCallable(bean, owner, method);
        if (role == Role.CONSUMER) {
            throw bean.refused(method, "a queue consumer cannot be rebuilt", "remove @OnReset");
        }
        List<Type> parameters = List.of(method.getGenericParameterTypes());
        if (method.getReturnType() != void.class
                || !(parameters.isEmpty() || parameters.equals(List.of(Connection.class)))) {
            throw bean.refused(
                    method, "an @OnReset method must return void and take no parameter other than a Connection");
        }
        if (!parameters.isEmpty()) {
            checkParameter(bean, method, Connection.class, role);
        }
        return new InvocableMethod(method, parameters);
    }

    public static InvocableMethod subscriber(DeclaredBean bean, Class<?> owner, Method method) {
        if (method.getReturnType() != void.class) {
            throw bean.refused(method, "a subscriber's events are not retried or parked", "return void");
        }
        return onEvent(bean, owner, method, Role.SUBSCRIBER);
    }

    public static InvocableMethod onGap(DeclaredBean bean, Class<?> owner, Method method) {
        checkCallable(bean, owner, method);
        List<Type> parameters = List.of(method.getGenericParameterTypes());
        if (method.getReturnType() != void.class || !(parameters.isEmpty() || parameters.equals(List.of(Gap.class)))) {
            throw bean.refused(
                    method, "a gap method must return void and take no parameter other than a Subscriber.Gap");
        }
        return new InvocableMethod(method, parameters);
    }

    public static InvocableMethod scheduled(DeclaredBean bean, Method method) {
        checkCallable(bean, bean.type(), method);
        List<Type> parameters = List.of(method.getGenericParameterTypes());
        if (method.getReturnType() != void.class
                || !(parameters.isEmpty() || parameters.equals(List.of(Instant.class)))) {
            throw bean.refused(
                    method, "fanout cannot call it on a schedule", "return void, and take only the due time's Instant");
        }
        return new InvocableMethod(method, parameters);
    }

    /** Returns the fallback of this handler, which takes the same parameters and then the cause. */
    InvocableMethod fallback(DeclaredBean bean, Method fallback) {
        checkCallable(bean, bean.type(), fallback);
        return new InvocableMethod(fallback, parameters);
    }

    private static void checkCallable(DeclaredBean bean, Class<?> owner, Method method) {
        if (Arrays.stream(method.getParameterTypes())
                .anyMatch(type -> type.getName().equals("kotlin.coroutines.Continuation"))) {
            throw bean.refused(
                    method,
                    "it is a Kotlin suspend function, and a delivery must stay on its thread until it has ended",
                    "remove suspend, and wrap the body in runBlocking");
        }
        if (Modifier.isPrivate(method.getModifiers()) || Modifier.isStatic(method.getModifiers())) {
            throw bean.refused(
                    method, "a Spring proxy cannot intercept a private or static method", "remove the modifier");
        }
        if (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                || AnnotatedElementUtils.hasAnnotation(owner, Async.class)) {
            throw bean.refused(
                    method,
                    "with @Async, fanout would acknowledge the call before it has run",
                    "remove @Async, and set concurrency to handle events in parallel");
        }
    }

    private static void checkParameter(DeclaredBean bean, Method method, Class<?> type, Role role) {
        if (type == Connection.class && role != Role.TRANSACTIONAL) {
            throw bean.refused(
                    method,
                    "only a transactional projection receives a Connection",
                    "remove the parameter"
                            + (role == Role.PROJECTION
                                    ? ", add @Transactional without readOnly to a @FanoutHandler,"
                                            + " or set transactional = true on a @FanoutProjection"
                                    : ""));
        }
        if (type == Queue.Item.class && role != Role.CONSUMER) {
            throw bean.refused(method, "only a @FanoutConsumer receives a Queue.Item", "take the Event instead");
        }
        if (type.isPrimitive()) {
            throw bean.refused(
                    method,
                    "a payload can be null, so it does not fit " + type,
                    "use the wrapper class, or in a @FanoutHandler a class that has @FanoutEvent");
        }
    }

    /** Warns if a method that runs in the delivery's transaction, or its class, has a retry annotation, and records the exceptions that it swallows. */
    public static void warnOfRetryAdvice(DeclaredBean bean, Class<?> owner, Method declared) {
        Method method = AopUtils.getMostSpecificMethod(declared, owner);
        Stream.of(method, owner)
                .map(element -> MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY))
                .flatMap(annotations -> RETRY_ADVICE.stream().filter(annotations::isPresent))
                .findFirst()
                .ifPresent(advice -> {
                    JoiningAttributeSource.install(bean.factory(), true);
                    LOG.warn(
                            "{}, method {}: @{} retries inside the delivery's transaction, so a failed attempt can roll back"
                                    + " the later attempts and the recovery. Remove it and let fanout retry, or call the method"
                                    + " from a handler without a transaction in another bean: see \"Move a listener that"
                                    + " retries\" in docs/recipes/from-modulith.md",
                            bean,
                            DeclaredBean.signature(method),
                            advice);
                });
    }

    private static boolean isEventList(ResolvableType type) {
        return Iterable.class.isAssignableFrom(type.toClass()) && type.resolveGeneric(0) == Event.class;
    }

    public Method method() {
        return method;
    }

    /** Returns whether the method takes neither the {@link Event} nor a list of them. */
    public boolean hidesEvent() {
        return !parameters.contains(Event.class);
    }

    /** Returns the type that the payload is decoded to, or null if the method takes no decoded payload. */
    public @Nullable Type payloadType() {
        return parameters.stream()
                .filter(type -> !SUPPLIED.contains(type))
                .findFirst()
                .orElse(null);
    }

    /** Returns the class of {@link #payloadType()}, or {@code Object} if there is none. */
    public Class<?> payloadClass() {
        return ResolvableType.forType(payloadType()).toClass();
    }

    /** Returns this method with its payload decoded to a subclass of the parameter's type. */
    public InvocableMethod decodingTo(Class<?> payload) {
        Type declared = payloadType();
        return payload == payloadClass()
                ? this
                : new InvocableMethod(
                        method,
                        parameters.stream()
                                .map(type -> type.equals(declared) ? payload : type)
                                .toList(),
                        takesOnlyTombstones);
    }

    /** Returns the form of this method that goes through the bean's proxy, if it has one. */
    public InvocableMethod invocableOn(DeclaredBean bean, Object instance) {
        Method invocable;
        try {
            invocable = AopUtils.selectInvocableMethod(method, instance.getClass());
        } catch (IllegalStateException notExposed) {
            throw bean.refused(
                    method,
                    "the bean is a JDK proxy, and none of its interfaces declares the method",
                    "declare it in an interface, or set spring.aop.proxy-target-class=true");
        }
        // A method that the subclass proxy does not override would run on the proxy itself, whose fields are null.
        if (AopUtils.isCglibProxy(instance) && !isOverriddenBy(instance.getClass())) {
            throw bean.refused(method, "the bean's proxy cannot override the method", "make it public and not final");
        }
        ReflectionUtils.makeAccessible(invocable);
        return new InvocableMethod(invocable, parameters, takesOnlyTombstones);
    }

    private boolean isOverriddenBy(Class<?> proxy) {
        int modifiers = method.getModifiers();
        return !Modifier.isFinal(modifiers)
                && (Modifier.isPublic(modifiers)
                        || Modifier.isProtected(modifiers)
                        || method.getDeclaringClass().getPackageName().equals(proxy.getPackageName()));
    }

    /** Returns false for an erasure of which the method would get only a null payload, which it cannot tell from a business event. */
    public boolean takes(Event event) {
        return !event.erased() || takesErasure(event.type(), event.entity());
    }

    /** As {@link #takes}, for an erasure of any entity whose id and tenant are numbers or UUIDs. A string field holds both. */
    boolean takesErasures(String entityType) {
        List<String> samples = List.of("1", new UUID(0, 0).toString());
        return samples.stream()
                .flatMap(tenant -> samples.stream().map(id -> new EntityRef(tenant, entityType, id)))
                .anyMatch(entity -> takesErasure(entityType + ".deleted", entity));
    }

    private boolean takesErasure(String type, EntityRef entity) {
        Type payload = payloadType();
        return parameters.contains(Event.class)
                || parameters.contains(Queue.Item.class)
                || (payload == null ? !parameters.contains(Payload.class) : ofTombstone(payload, type, entity) != null);
    }

    /**
     * Calls an {@code @OnEvent} method.
     *
     * @param context the connection or the queue item, depending on the role
     */
    public Outcome handle(Object instance, Event event, @Nullable Object context) throws Exception {
        return handle(instance, event, context, true);
    }

    /** Calls the method. Only a limit of attempts reads what {@link ProxyEntry} records, so other calls can omit it. */
    public Outcome handle(Object instance, Event event, @Nullable Object context, boolean countsAttempts)
            throws Exception {
        @Nullable Object[] arguments = HandlerEntry.before(() -> arguments(event, context));
        Object result = countsAttempts
                ? ProxyEntry.call(instance, () -> Optional.ofNullable(invoke(instance, arguments)))
                        .orElse(null)
                : invoke(instance, arguments);
        return method.getReturnType() == void.class
                ? Outcome.applied()
                : (Outcome) Objects.requireNonNull(
                        result, () -> DeclaredBean.signature(method) + " returned null instead of an Outcome");
    }

    /**
     * Calls a method that takes lists. Each list is new, so the method may change it. A tombstone's payload can be null.
     *
     * @param decoders returns the form of this method that decodes an event's type
     */
    public void handleAll(
            Object instance, List<Event> events, Function<Event, InvocableMethod> decoders, @Nullable Connection tx)
            throws Exception {
        @Nullable Object[] arguments = new Object[parameters.size()];
        for (int i = 0; i < arguments.length; i++) {
            int index = i;
            arguments[i] = parameters.get(i) == Connection.class
                    ? tx
                    : events.stream()
                            .map(event ->
                                    argument(decoders.apply(event).parameters.get(index), event, null))
                            .collect(Collectors.toCollection(ArrayList::new));
        }
        invoke(instance, arguments);
    }

    /** Calls a handler's fallback. */
    Outcome fallBack(Object instance, Event event, String cause, @Nullable Connection tx) throws Exception {
        @Nullable Object[] arguments = arguments(event, tx);
        arguments[parameters.size()] = cause;
        invoke(instance, arguments);
        return Outcome.applied();
    }

    /** Calls an {@code @OnReset} method. */
    public void reset(Object instance, @Nullable Connection tx) throws Exception {
        invoke(instance, parameters.isEmpty() ? new Object[0] : new @Nullable Object[] {tx});
    }

    /** Calls a scheduled method. */
    public void run(Object instance, Instant dueAt) throws Exception {
        Object[] arguments = parameters.isEmpty() ? new Object[0] : new Object[] {dueAt};
        var _ = ProxyEntry.call(instance, () -> Optional.ofNullable(invoke(instance, arguments)));
    }

    /** Calls a subscriber's gap method. */
    public void gap(Object instance, Gap gap) throws Exception {
        invoke(instance, parameters.isEmpty() ? new Object[0] : new Object[] {gap});
    }

    private @Nullable Object[] arguments(Event event, @Nullable Object context) {
        @Nullable Object[] arguments = new Object[method.getParameterCount()];
        for (int i = 0; i < parameters.size(); i++) {
            arguments[i] = argument(parameters.get(i), event, context);
        }
        return arguments;
    }

    private @Nullable Object argument(Type type, Event event, @Nullable Object context) {
        if (type == Event.class) {
            return event;
        }
        if (type == Payload.class) {
            return event.payload();
        }
        if (type == Connection.class || type == Queue.Item.class) {
            return context;
        }
        Object created = event.erased() ? ofTombstone(type, event.type(), event.entity()) : null;
        return created != null ? created : event.payload().as(type);
    }

    /** MUST NOT create the class of another event, such as a cancellation that never happened, or of another entity type. */
    private @Nullable Object ofTombstone(Type payload, String eventType, EntityRef entity) {
        if (!(payload instanceof Class<?> type)) {
            return null;
        }
        FanoutEvent declared = AnnotatedElementUtils.findMergedAnnotation(type, FanoutEvent.class);
        if (declared == null) {
            return takesOnlyTombstones ? TombstonePayloads.of(type, entity) : null;
        }
        return declared.type().equals(eventType) && declared.entity().equals(entity.type())
                ? TombstonePayloads.of(type, entity, declared.id()::equals, declared.tenant()::equals)
                : null;
    }

    private @Nullable Object invoke(Object instance, @Nullable Object[] arguments) throws Exception {
        try {
            return method.invoke(instance, arguments);
        } catch (InvocationTargetException wrapper) {
            // The engine classifies a failure by its type, so it must see the handler's own exception.
            ReflectionUtils.rethrowException(wrapper.getTargetException());
            throw wrapper;
        }
    }
}
