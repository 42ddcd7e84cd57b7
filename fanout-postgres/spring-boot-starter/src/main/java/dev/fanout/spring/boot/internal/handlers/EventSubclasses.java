// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.OnEvent;
import java.lang.reflect.Modifier;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/**
 * Warns about a published subclass that a Spring listener of its base class would receive, and a handler does not. fanout
 * stores the event type and not the class, so the event arrives as the base class or not at all.
 */
final class EventSubclasses {

    private static final Logger LOG = LoggerFactory.getLogger(EventSubclasses.class);

    private final Class<?> published;
    private final String type;
    private final Set<String> receiveBaseClass = new TreeSet<>();
    private final Set<String> receiveNothing = new TreeSet<>();

    private EventSubclasses(Class<?> published) {
        this.published = published;
        this.type = Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(published, FanoutEvent.class))
                .type();
    }

    /** Checks a class that has or inherits {@link FanoutEvent} against all handlers. */
    static void check(Class<?> published, HandlerRegistry registry) {
        EventSubclasses check = new EventSubclasses(published);
        registry.handlers().forEach(check::add);
        registry.projections()
                .forEach(one -> check.add(one.child().name(), one.projection().methods()));
        registry.consumers().forEach(one -> check.add(one.queue().name(), one.methods()));
        check.warn();
    }

    private void add(HandlerDefinition handler) {
        boolean handled =
                handler.methods().stream().anyMatch(method -> method.payloads().containsKey(type));
        for (FanoutHandlerMethod method : handler.methods()) {
            addDecoded(handler.name(), method.payloads().get(type));
            if (!handled && method.handler().payloadClass().isAssignableFrom(published)) {
                receiveNothing.add(handler.name());
            }
        }
    }

    private void add(String child, EventRoutes methods) {
        for (InvocableMethod method : methods.handlers()) {
            OnEvent annotation = AnnotatedElementUtils.findMergedAnnotation(method.method(), OnEvent.class);
            // A method that names its event types has chosen both them and the class.
            if (annotation == null || annotation.value().length > 0) {
                continue;
            }
            if (methods.decodes(type, method.payloadClass())) {
                addDecoded(child, method.payloadClass());
            } else if (!methods.handles(type) && method.payloadClass().isAssignableFrom(published)) {
                receiveNothing.add(child);
            }
        }
    }

    private void addDecoded(String child, @Nullable Class<?> decoded) {
        if (decoded != null
                && decoded != published
                && decoded.isAssignableFrom(published)
                // The codec must choose a subclass of these, or the start would have failed.
                && !Modifier.isAbstract(decoded.getModifiers())
                && !decoded.isEnum()
                && !MergedAnnotations.from(decoded, SearchStrategy.TYPE_HIERARCHY)
                        .isPresent("com.fasterxml.jackson.annotation.JsonTypeInfo")) {
            receiveBaseClass.add(child);
        }
    }

    private void warn() {
        if (!receiveBaseClass.isEmpty()) {
            LOG.warn(
                    "{} shares the event type '{}' with its base class, so the handlers {} receive an instance of the base class. Give the subclass a @FanoutEvent with its own type, and add a method that takes it to each of these handlers",
                    published.getName(),
                    type,
                    receiveBaseClass);
        }
        if (!receiveNothing.isEmpty()) {
            LOG.warn(
                    "{} has its own event type '{}', so the handlers {} of its base class do not receive it. Add a method that takes the subclass to each of these handlers, which then receive its future events",
                    published.getName(),
                    type,
                    receiveNothing);
        }
    }
}
