// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FallbackMethod;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod;
import dev.fanout.spring.boot.internal.handlers.bean.UnreachableHandlers;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.io.ResourceLoader;

/** A checked {@link FanoutSubscriber} method with its gap method. */
public final class SubscriberMethod implements Subscriber {

    private static final SanitizingLogger LOG = SanitizingLogger.of(SubscriberMethod.class);

    /** Is no valid token, so the engine begins with a gap, and repeats it until the gap method succeeds. */
    private static final String NO_POSITION = "0";

    private final Fanout<?> fanout;
    private final DeclaredBean bean;
    private final Object instance;
    private final InvocableMethod handler;
    private final InvocableMethod gapHandler;
    private final Map<String, InvocableMethod> bySubclassType;
    private final String stream;
    private final Filter filter;
    private final @Nullable String tenant;
    private volatile boolean stopped;
    private volatile CompletableFuture<Void> lastCall = CompletableFuture.completedFuture(null);

    public SubscriberMethod(Fanout<?> fanout, HandlerRegistry.Subscriber declared, String stream) {
        this.bean = declared.bean();
        Method method = declared.method();
        FanoutSubscriber annotation = annotationOf(method);
        if (!bean.factory().isSingleton(bean.name())) {
            throw bean.refused(method, "a subscription calls one object", "make the bean a singleton");
        }
        this.fanout = fanout;
        this.instance = bean.instance();
        this.handler = InvocableMethod.subscriber(bean, bean.type(), method).invocableOn(bean, instance);
        List<Method> gapMethods = gapMethods(bean.type(), method);
        if (gapMethods.size() != 1) {
            throw bean.refused(
                    method,
                    "onGap must name exactly one method of the bean, but " + gapMethods.size() + " are called '"
                            + annotation.onGap()
                            + "'",
                    "correct the name, or add a method that discards what the bean has derived from the stream");
        }
        this.gapHandler =
                InvocableMethod.onGap(bean, bean.type(), gapMethods.getFirst()).invocableOn(bean, instance);
        Type payload = handler.payloadType();
        this.stream = stream;
        this.bySubclassType = subclasses(bean, handler, annotation);
        this.filter = filter(bean, handler, annotation);
        String only = bean.attribute(
                "tenant", annotation.tenant(), text -> text.isEmpty() ? text : EntityRef.checkTenant(text));
        this.tenant = only.isEmpty() ? null : only;
        try {
            if (payload != null) {
                fanout.codec().checkDecodable(payload);
                bySubclassType.values().forEach(one -> fanout.codec().checkDecodable(one.payloadClass()));
            }
        } catch (CodecException undecodable) {
            throw bean.refused(method, String.valueOf(undecodable.getMessage()));
        }
        UnreachableHandlers.check(bean, handler, filter::passesType, "", stream);
    }

    public DeclaredBean bean() {
        return bean;
    }

    static FanoutSubscriber annotationOf(Method method) {
        return Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(method, FanoutSubscriber.class));
    }

    /** Lists the methods that have the name of a subscriber's gap method. */
    static List<Method> gapMethods(Class<?> owner, Method subscriber) {
        return FallbackMethod.named(owner, annotationOf(subscriber).onGap());
    }

    /** Returns the entity types of the events that a method receives. Creates no bean. */
    static SortedSet<String> entitiesOf(DeclaredBean bean, Method method, ResourceLoader resources) {
        InvocableMethod handler = InvocableMethod.subscriber(bean, bean.type(), method);
        Filter filter = filter(bean, handler, annotationOf(method));
        return EventClasses.entitiesOf(bean, filter, Stream.of(handler.payloadClass()), resources);
    }

    private static Map<String, InvocableMethod> subclasses(
            DeclaredBean bean, InvocableMethod handler, FanoutSubscriber annotation) {
        Map<String, InvocableMethod> byType = new TreeMap<>();
        Type payload = handler.payloadType();
        if (payload != null && annotation.types().length == 0) {
            EventClasses.subclassesByType(payload, bean.factory()).forEach((type, subclass) -> {
                if (EventRoutes.annotated(bean, FanoutSubscriber.class).stream()
                        .noneMatch(other -> isCloser(bean, handler, other, annotation, type))) {
                    byType.put(type, handler.decodingTo(subclass));
                }
            });
        }
        return byType;
    }

    /** Returns whether another subscriber of the bean names a subclass's event type, or receives it through a closer class. */
    private static boolean isCloser(
            DeclaredBean bean, InvocableMethod handler, Method other, FanoutSubscriber own, String type) {
        FanoutSubscriber annotation = annotationOf(other);
        if (!bean.text("stream", annotation.stream()).equals(bean.text("stream", own.stream()))
                || !annotation.tenant().equals(own.tenant())) {
            return false;
        }
        if (annotation.types().length > 0) {
            return Arrays.stream(annotation.types())
                    .anyMatch(text -> bean.text("types", text).equals(type));
        }
        Class<?> taken = InvocableMethod.subscriber(bean, bean.type(), other).payloadClass();
        return type.equals(EventClasses.typeOf(taken))
                || (!taken.isAssignableFrom(handler.payloadClass())
                        && handler.payloadClass().isAssignableFrom(taken)
                        && EventClasses.subclassesByType(taken, bean.factory()).containsKey(type));
    }

    private static Filter filter(DeclaredBean bean, InvocableMethod handler, FanoutSubscriber annotation) {
        String[] patterns = Arrays.stream(annotation.types())
                .map(type -> bean.text("types", type))
                .toArray(String[]::new);
        String own = EventClasses.typeOf(handler.payloadClass());
        if (patterns.length == 0 && own != null) {
            patterns = Stream.concat(Stream.of(own), subclasses(bean, handler, annotation).keySet().stream())
                    .map(type -> type.replace("*", "\\*"))
                    .toArray(String[]::new);
        }
        try {
            return patterns.length == 0 || List.of(patterns).contains("*")
                    ? Filter.anyType()
                    : Filter.type(patterns[0], patterns);
        } catch (IllegalArgumentException invalid) {
            throw bean.refused(handler.method(), String.valueOf(invalid.getMessage()), "correct the attribute types");
        }
    }

    /** Subscribes, and then calls the gap method. The monitor holds back events until that has returned. */
    public Subscription start() {
        Subscription first;
        synchronized (this) {
            stopped = false;
            first = subscribe(null);
            try {
                gapHandler.gap(instance, Gap.LATE_START);
                return first;
            } catch (Exception failure) {
                LOG.warn("{}: its gap method failed, and is called again in the background", bean, failure);
                first.stop(Duration.ZERO);
            }
        }
        return subscribe(NO_POSITION);
    }

    /** Drops further calls, and returns the end of the running one. The next start begins with a gap. */
    public CompletableFuture<Void> stop() {
        stopped = true;
        return lastCall;
    }

    private Subscription subscribe(@Nullable String token) {
        try {
            return fanout.subscribe(stream, filter, tenant, token, this);
        } catch (IllegalArgumentException invalid) {
            throw bean.refused(handler.method(), String.valueOf(invalid.getMessage()));
        }
    }

    @Override
    public synchronized void onEvent(Event event, String token) throws Exception {
        lastCall = new CompletableFuture<>(); // before the check, so that a stop cannot miss this call
        try {
            if (!stopped) {
                deliver(event);
            }
        } finally {
            lastCall.complete(null);
        }
    }

    private void deliver(Event event) throws Exception {
        if (event.erased() && (handler.payloadType() != null || !handler.takes(event))) {
            gapHandler.gap(instance, Gap.ERASURE);
        } else {
            bySubclassType.getOrDefault(event.type(), handler).handle(instance, event, null);
        }
    }

    @Override
    public synchronized void onGap(Gap gap, String token) throws Exception {
        if (!stopped) {
            gapHandler.gap(instance, gap == Gap.INVALID_TOKEN ? Gap.LATE_START : gap);
        }
    }

    @Override
    public String toString() {
        return bean.origin(handler.method());
    }
}
