// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.io.ResourceLoader;
import org.springframework.transaction.TransactionDefinition;

/**
 * A {@link FanoutHandler} method whose signature and transaction attributes have been checked. A job's method follows the same
 * rules, and counts as a handler without a transaction whose annotation has only the name.
 *
 * @param payloads the class that each event type is decoded to
 * @param entities the entity types of the events
 * @param requiredEntities those that the stream must carry: all but the types that only subclasses of a concrete event class have
 * @param maxBatch the most events in the method's list, or 0 if it takes single events
 */
public record FanoutHandlerMethod(
        DeclaredBean bean,
        InvocableMethod handler,
        FanoutHandler annotation,
        boolean transactional,
        @Nullable MethodTransaction transaction,
        @Nullable FallbackMethod fallback,
        Map<String, Class<?>> payloads,
        Set<String> entities,
        Set<String> requiredEntities,
        int maxBatch) {

    public static final int DEFAULT_MAX_BATCH = 100;

    private static final String RECIPE =
            ". If you cannot change the class, take a @FanoutEvent record that an @EventListener"
                    + " returns: see \"Events that cannot be stored as they are\" in docs/reference/publishing.md";

    public static List<FanoutHandlerMethod> of(DeclaredBean bean, ResourceLoader resources) {
        return EventRoutes.annotated(bean, FanoutHandler.class).stream()
                .map(method -> of(bean, method, null, resources))
                .toList();
    }

    /** Checks a method. The queue is null unless it is a {@code @FanoutConsumer} method. */
    public static FanoutHandlerMethod of(
            DeclaredBean bean, Method method, @Nullable String queue, ResourceLoader resources) {
        boolean isJob = queue != null;
        if (isJob && takesList(bean, method, resources)) {
            throw bean.refused(method, "a job has one event", "take one event, or use a @FanoutHandler for lists");
        }
        FanoutHandler annotation = queue == null
                ? Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, FanoutHandler.class))
                : MergedAnnotation.of(FanoutHandler.class, Map.of("value", queue))
                        .synthesize();
        if (AnnotatedElementUtils.hasAnnotation(method, EventListener.class)) {
            throw bean.refused(
                    method,
                    "it is also an event listener, so it would run twice",
                    "remove the listener's annotation, and if that"
                            + " is @ApplicationModuleListener, keep its transaction with @Transactional(propagation = REQUIRES_NEW)");
        }
        MethodTransaction transaction = MethodTransaction.of(bean, method).orElse(null);
        boolean transactional = !isJob && isTransactional(transaction);
        Role role = isJob ? Role.CONSUMER : transactional ? Role.TRANSACTIONAL : Role.PROJECTION;
        boolean takesList = takesList(bean, method, resources);
        InvocableMethod handler = takesList
                ? InvocableMethod.onList(bean, method, role)
                : InvocableMethod.onEvent(bean, bean.type(), method, role);
        Class<?> parameter = handler.payloadClass();
        if (parameter == Object.class) {
            throw bean.refused(method, "it takes no event", "add a parameter whose class has @FanoutEvent");
        }
        Map<String, Class<?>> payloads = new TreeMap<>();
        Set<String> entities = new TreeSet<>();
        List<Class<?>> received = EventClasses.receivedBy(handler, bean.factory(), resources);
        for (Class<?> payload : received) {
            if (ApplicationEvent.class.isAssignableFrom(payload)) {
                throw bean.refused(
                        method,
                        payload.getName() + " extends ApplicationEvent, which fanout cannot store",
                        "make it a record or a plain class" + RECIPE);
            }
            FanoutEvent event = EventMapping.annotationOf(payload);
            if (event == null && (payload.isArray() || Iterable.class.isAssignableFrom(payload))) {
                throw bean.refused(
                        method,
                        payload.getTypeName() + " would never arrive",
                        "to receive several events at once, take a"
                                + " java.util.List of them, and otherwise a class that has @FanoutEvent");
            }
            if (event == null) {
                throw bean.refused(
                        method,
                        payload.getName() + " would never arrive",
                        "add @FanoutEvent to that class, or to its subtypes in the application's packages" + RECIPE);
            }
            // Only the codec can tell apart subclasses that share an event type.
            payloads.merge(event.type(), payload, (first, second) -> parameter);
            entities.add(EventMapping.entityType(event));
        }
        Set<String> required = Set.copyOf(entities);
        for (Class<?> payload : received) {
            Type base = payload == parameter ? Objects.requireNonNull(handler.payloadType()) : payload;
            EventClasses.subclassesByType(base, bean.factory()).forEach(payloads::putIfAbsent);
            for (Class<?> subclass : EventClasses.subclasses(base, bean.factory())) {
                entities.add(EventMapping.entityType(Objects.requireNonNull(EventMapping.annotationOf(subclass))));
            }
        }
        FallbackMethod fallback = annotation.fallback().isEmpty() || takesList
                ? null
                : FallbackMethod.of(bean, handler, annotation.fallback(), transactional);
        int maxBatch = bean.attribute("maxBatch", annotation.maxBatch(), text -> maxBatch(text, takesList));
        return new FanoutHandlerMethod(
                bean,
                handler,
                annotation,
                transactional,
                transaction,
                fallback,
                payloads,
                entities,
                required,
                maxBatch);
    }

    /** Leaves each subclass to the closest of one handler's methods. */
    public static List<FanoutHandlerMethod> withoutOverlaps(List<FanoutHandlerMethod> methods) {
        return methods.stream().map(method -> method.among(methods)).toList();
    }

    private FanoutHandlerMethod among(List<FanoutHandlerMethod> methods) {
        Map<String, Class<?>> kept = new TreeMap<>(payloads);
        kept.keySet().removeIf(type -> methods.stream().anyMatch(other -> yieldsTo(other, type)));
        return new FanoutHandlerMethod(
                bean,
                handler,
                annotation,
                transactional,
                transaction,
                fallback,
                kept,
                entities,
                requiredEntities,
                maxBatch);
    }

    /** A base class yields to a class below it, and to an unrelated type unless that is a base class too. */
    private boolean yieldsTo(FanoutHandlerMethod other, String type) {
        Class<?> own = handler.payloadClass();
        Class<?> others = other.handler.payloadClass();
        return takesAsBaseClass(type)
                && other.payloads.containsKey(type)
                && !others.isAssignableFrom(own)
                && (own.isAssignableFrom(others) || !other.takesAsBaseClass(type));
    }

    /** Returns whether the parameter is an event class or a concrete class, and only a subclass has this event type. */
    private boolean takesAsBaseClass(String type) {
        String own = EventClasses.typeOf(handler.payloadClass());
        return own == null ? !Modifier.isAbstract(handler.payloadClass().getModifiers()) : !own.equals(type);
    }

    /** A {@code List} that an event class implements stands for that class, as any other interface does. */
    private static boolean takesList(DeclaredBean bean, Method method, ResourceLoader resources) {
        return IntStream.range(0, method.getParameterCount())
                .mapToObj(i -> ResolvableType.forMethodParameter(method, i, bean.type()))
                .anyMatch(type -> type.toClass() == List.class
                        && EventClasses.fitting(type, bean.factory(), resources)
                                .findAny()
                                .isEmpty());
    }

    private static int maxBatch(String text, boolean takesList) {
        if (text.isEmpty()) {
            return takesList ? DEFAULT_MAX_BATCH : 0;
        }
        int most = DeclaredBean.number(text);
        if (most < 1 || !takesList) {
            throw new IllegalArgumentException("maxBatch must be at least 1, and needs a method that takes a List");
        }
        return most;
    }

    public boolean takesList() {
        return maxBatch > 0;
    }

    /** A read-only transaction has no effect to commit with the position, so the bean's proxy opens it as usual. */
    private static boolean isTransactional(@Nullable MethodTransaction transaction) {
        if (transaction == null || transaction.attribute().isReadOnly()) {
            return false;
        }
        transaction.refuseStricterIsolation();
        return transaction.writes();
    }

    public boolean requiresNew() {
        return transactional
                && transaction != null
                && transaction.attribute().getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
    }

    /** Returns the transaction attributes of the method and of its fallback. */
    public Stream<MethodTransaction> transactions() {
        return Stream.concat(
                Stream.ofNullable(transaction), Stream.ofNullable(fallback == null ? null : fallback.transaction()));
    }

    private boolean fallbackRequiresNew() {
        return fallback != null && fallback.requiresNew();
    }

    /** Returns whether a method of the bean's class is this one, or overrides it. */
    public boolean isDeclaredAs(Method actual, Class<?> owner) {
        return AopUtils.getMostSpecificMethod(handler.method(), owner)
                .equals(AopUtils.getMostSpecificMethod(actual, owner));
    }

    public void checkDecodable(Codec codec) {
        try {
            payloads.values().forEach(codec::checkDecodable);
        } catch (CodecException undecodable) {
            throw bean.refused(handler.method(), String.valueOf(undecodable.getMessage()));
        }
    }

    public String name() {
        return bean.text("value", annotation.value());
    }

    /** Returns whether this method of a bean's class is the other one of its declared type, which may have yielded subclasses. */
    public boolean matches(FanoutHandlerMethod other) {
        return bean.name().equals(other.bean.name())
                && annotation.equals(other.annotation)
                && transactional == other.transactional
                && requiresNew() == other.requiresNew()
                && fallbackRequiresNew() == other.fallbackRequiresNew()
                && handler.payloadClass() == other.handler.payloadClass()
                && payloads.entrySet().containsAll(other.payloads.entrySet());
    }

    @Override
    public String toString() {
        return bean.origin(handler.method());
    }
}
