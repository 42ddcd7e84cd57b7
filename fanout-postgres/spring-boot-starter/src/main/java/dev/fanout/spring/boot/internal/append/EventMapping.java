// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Append;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.History;
import dev.fanout.spring.boot.FanoutEvent;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ReflectionUtils;

/** The parsed {@link FanoutEvent} annotation of one class. */
public final class EventMapping {

    /** The entity type of all events without {@code entity} and {@code id}, which therefore share one default stream. */
    public static final String UNORDERED = "fanout-unordered";

    static final String RECIPE =
            "Move @FanoutEvent to a record of plain values, and return that record from an @EventListener"
                    + " for this class. See \"Events that cannot be stored as they are\" in docs/reference/publishing.md";

    private static final SpelExpressionParser PARSER = new SpelExpressionParser();

    private final Class<?> eventClass;
    private final EventTenants tenants;
    private final FanoutEvent annotation;
    private final @Nullable Expression id;
    private final @Nullable Expression tenant;

    EventMapping(Class<?> eventClass, EventTenants tenants) {
        this.eventClass = eventClass;
        this.tenants = tenants;
        this.annotation =
                Objects.requireNonNull(AnnotatedElementUtils.findMergedAnnotation(eventClass, FanoutEvent.class));
        if (ApplicationEvent.class.isAssignableFrom(eventClass)) {
            throw invalid(
                    "the class extends ApplicationEvent, whose source would be stored in the payload. " + RECIPE, null);
        }
        if (annotation.deleted() && annotation.id().isEmpty()) {
            throw invalid(
                    "deleted = true does not say which entity is deleted. Set entity and id, or remove deleted", null);
        }
        this.id = annotation.id().isEmpty() ? null : parse("id", annotation.id());
        this.tenant = annotation.tenant().isEmpty() ? null : parse("tenant", annotation.tenant());
        tenants.register(eventClass.getName(), annotation);
    }

    /** Returns the append that publishing an object would make, or the object if it is an append. */
    public static Append appendOf(Object event, EventTenants tenants) {
        if (event instanceof Append append) {
            return append;
        }
        Class<?> type = Objects.requireNonNull(event, "event").getClass();
        if (!AnnotatedElementUtils.hasAnnotation(type, FanoutEvent.class)) {
            throw new InvalidDataAccessApiUsageException("cannot schedule a " + type.getName()
                    + ": its class has no @FanoutEvent. Add the annotation, or schedule an Append");
        }
        return new EventMapping(type, tenants).toAppend(event);
    }

    /** Returns whether an object's class has the annotation without a {@code tenant}. */
    public static boolean lacksTenant(Object event) {
        FanoutEvent declared = AnnotatedElementUtils.findMergedAnnotation(event.getClass(), FanoutEvent.class);
        return declared != null && declared.tenant().isEmpty();
    }

    /** Returns the annotation's entity type, or its default. */
    public static String entityType(FanoutEvent event) {
        if (!event.entity().isEmpty()) {
            return event.entity();
        }
        return event.id().isEmpty() ? UNORDERED : event.type();
    }

    boolean hasFallbackTransaction() {
        return annotation.fallbackTransaction();
    }

    Append toAppend(Object event) {
        String entityId = id == null ? History.GENERATED_ID_PREFIX + UUID.randomUUID() : evaluate("id", id, event);
        String tenantName = tenant == null ? impliedTenant() : evaluate("tenant", tenant, event);
        try {
            Append append = Append.to(new EntityRef(tenantName, entityType(annotation), entityId));
            return annotation.deleted()
                    ? append.deleted(annotation.type(), event)
                    : append.event(annotation.type(), event);
        } catch (IllegalArgumentException e) {
            throw invalid(String.valueOf(e.getMessage()), e);
        }
    }

    /** Repeats the check of the start, which does not find the classes outside the application's packages. */
    private String impliedTenant() {
        tenants.disagreement(annotation).ifPresent(problem -> {
            throw invalid(problem, null);
        });
        DeliveryContext context = tenants.context().orElse(null);
        if (context == null) {
            return EntityRef.DEFAULT_TENANT;
        }
        return context.currentTenant()
                .orElseThrow(() -> invalid(
                        "the event is not stored, because it has no tenant and DeliveryContext.currentTenant() is empty."
                                + " Set this thread's tenant, or mark shared data with tenant = \"'default'\"",
                        null));
    }

    private Expression parse(String attribute, String source) {
        try {
            return PARSER.parseExpression(source);
        } catch (ParseException | IllegalArgumentException | IllegalStateException e) {
            throw invalid(
                    attribute + " = \"" + source + "\" is not a SpEL expression. Name a property of the event,"
                            + " such as \"orderId\", without #{ }",
                    e);
        }
    }

    private String evaluate(String attribute, Expression expression, Object event) {
        String what = attribute + " = \"" + expression.getExpressionString() + "\"";
        Object value;
        try {
            value = unwrap(expression.getValue(event));
        } catch (EvaluationException e) {
            throw invalid(
                    what + " cannot be evaluated on the event: " + e.getMessage()
                            + ". Name a record component, or a property with a public getter",
                    e);
        }
        if (value == null && attribute.equals("tenant")) {
            throw invalid(what + " is null. Give the event a tenant, or end the expression with ?: 'default'", null);
        }
        return switch (value) {
            case null ->
                throw invalid(
                        what + " is null. A generated id is null until the entity is saved: create the event after"
                                + " save, let the event read the id from the entity, or assign ids in the application",
                        null);
            case Enum<?> constant -> constant.name();
            // The toString of any other type may differ between equal ids, which would split an entity's events.
            case CharSequence _, Number _, UUID _ -> value.toString();
            default ->
                throw invalid(
                        what + " is a " + value.getClass().getName()
                                + ", not a string, number, UUID or enum, or a value object"
                                + " with one such field. Select one of its properties, or call toString() in the expression",
                        null);
        };
    }

    /** Returns the only field of a value object such as {@code OrderId(UUID)}, and any other value as it is. */
    private static @Nullable Object unwrap(@Nullable Object value) {
        if (value == null || value instanceof Enum || value instanceof CharSequence || value instanceof Number) {
            return value;
        }
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(value.getClass(), fields::add, field -> !Modifier.isStatic(field.getModifiers()));
        return fields.size() == 1 && fields.getFirst().trySetAccessible()
                ? ReflectionUtils.getField(fields.getFirst(), value)
                : value;
    }

    private InvalidDataAccessApiUsageException invalid(String problem, @Nullable Throwable cause) {
        return new InvalidDataAccessApiUsageException(
                "@FanoutEvent on " + eventClass.getName() + ": " + problem, cause);
    }
}
