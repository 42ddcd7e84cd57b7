// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Append;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.plan.Application;
import dev.fanout.internal.store.History;
import dev.fanout.spring.boot.FanoutEvent;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.expression.EvaluationException;
import org.springframework.expression.Expression;
import org.springframework.expression.ParseException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.FunctionReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.ReflectivePropertyAccessor;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ReflectionUtils;

/** The parsed {@link FanoutEvent} annotation of one class. */
public final class EventMapping {

    /** The entity type of all events without {@code entity} and {@code id}, which therefore share one default stream. */
    public static final String UNORDERED = Application.UNORDERED;

    static final String RECIPE =
            "Move @FanoutEvent to a record of plain values, and return that record from an @EventListener"
                    + " for this class. See \"Events that cannot be stored as they are\" in docs/reference/publishing.md";

    private static final String PROPERTIES = ". Name a record component, or a property with a public getter";
    private static final SpelExpressionParser PARSER = new SpelExpressionParser();

    private final Class<?> eventClass;
    private final EventTenants tenants;
    private final FanoutEvent annotation;
    private final StandardEvaluationContext scope = new StandardEvaluationContext();
    private final @Nullable Expression id;
    private final @Nullable Expression tenant;
    private final @Nullable Expression key;

    /** Parses the annotation of a concrete class, and throws if one of its expressions is invalid. */
    public EventMapping(Class<?> eventClass, EventTenants tenants) {
        this(eventClass, tenants, true);
    }

    /** Without {@code publishes}, the class may lack the properties that name its tenant and its key. */
    public EventMapping(Class<?> eventClass, EventTenants tenants, boolean publishes) {
        this.eventClass = eventClass;
        this.tenants = tenants;
        this.annotation = Objects.requireNonNull(annotationOf(eventClass));
        this.id = annotation.id().isEmpty() ? null : parse("id", annotation.id(), true);
        this.tenant = annotation.tenant().isEmpty() ? null : parse("tenant", annotation.tenant(), publishes);
        this.key = annotation.key().isEmpty() ? null : parse("key", annotation.key(), publishes);
        if (key != null && id == null) {
            throw invalid("a key applies to one entity, and without an id each event is its own. Set id too", null);
        }
        scope.setBeanResolver((on, name) -> new BeanFactoryResolver(tenants.beans.obtain()).resolve(on, name));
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

    /** Returns the annotation that a class declares or inherits, or null. */
    public static @Nullable FanoutEvent annotationOf(Class<?> type) {
        return AnnotatedElementUtils.findMergedAnnotation(type, FanoutEvent.class);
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
        if (ApplicationEvent.class.isAssignableFrom(eventClass)) {
            throw invalid(
                    "the class extends ApplicationEvent, whose source would be stored in the payload. " + RECIPE, null);
        }
        if (annotation.deleted() && annotation.id().isEmpty()) {
            throw invalid(
                    "deleted = true does not say which entity is deleted. Set entity and id, or remove deleted", null);
        }
        String entityId = id == null ? History.GENERATED_ID_PREFIX + UUID.randomUUID() : evaluate("id", id, event);
        String tenantName = tenant == null ? impliedTenant() : evaluate("tenant", tenant, event);
        try {
            Append append = Append.to(new EntityRef(tenantName, entityType(annotation), entityId));
            if (tenant == null && id != null && tenants.maySplit(append.entity())) {
                append = EngineAccess.withContextTenant(append);
            }
            append = key == null ? append : append.key(evaluate("key", key, event));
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

    private Expression parse(String attribute, String source, boolean needsProperty) {
        String name = source.split("[.?]", 2)[0].strip(); // also the start of order.id, or of shop ?: 'default'
        if (needsProperty && name.matches("(?U)\\p{L}\\w*") && !new Accessor().has(eventClass, name)) {
            String what = attribute + " = \"" + source + "\" cannot be evaluated, because the class has no property ";
            throw invalid(what + name + PROPERTIES, null);
        }
        try {
            SpelExpression expression = PARSER.parseRaw(source);
            checkReferences(attribute + " = \"" + source + "\" cannot be evaluated, because ", expression.getAST());
            return expression;
        } catch (ParseException | IllegalArgumentException | IllegalStateException e) {
            throw invalid(
                    attribute + " = \"" + source + "\" is not a SpEL expression. Name a property of the event,"
                            + " such as \"orderId\", without #{ }",
                    e);
        }
    }

    private void checkReferences(String what, SpelNode node) {
        if ((node instanceof VariableReference || node instanceof FunctionReference)
                && !node.toStringAST().matches("#root|#this")) {
            throw invalid(what + node.toStringAST() + " is not defined. Name a property of the event without #", null);
        }
        if (node instanceof BeanReference bean && !tenants.beans.obtain().containsBean(bean.getName())) {
            String remedy = "'. Correct the name, or declare that bean, even if this service only reads the class";
            throw invalid(what + "there is no bean '" + bean.getName() + remedy, null);
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            checkReferences(what, node.getChild(i));
        }
    }

    /** Looks up a property as SpEL does, but without an instance. */
    private static final class Accessor extends ReflectivePropertyAccessor {
        boolean has(Class<?> type, String name) {
            return findGetterForProperty(name, type, false) != null || findField(name, type, false) != null;
        }
    }

    private String evaluate(String attribute, Expression expression, Object event) {
        String what = attribute + " = \"" + expression.getExpressionString() + "\"";
        Object value;
        try {
            value = unwrap(expression.getValue(scope, event));
        } catch (EvaluationException e) {
            throw invalid(what + " cannot be evaluated on the event: " + e.getMessage() + PROPERTIES, e);
        }
        if (value == null && attribute.equals("tenant")) {
            throw invalid(what + " is null. Give the event a tenant, or end the expression with ?: 'default'", null);
        }
        if (value == null && attribute.equals("key")) {
            throw invalid(what + " is null. Give each event a key", null);
        }
        return switch (value) {
            case null ->
                throw invalid(
                        what + " is null. A generated id is null until the entity is saved: create the event after"
                                + " save, or assign ids in the application",
                        null);
            case Enum<?> constant -> constant.name();
            // The toString of any other type may differ between equal ids, which would split an entity's events.
            case CharSequence _, Number _, UUID _, TemporalAccessor _ -> value.toString();
            default ->
                throw invalid(
                        what + " is a " + value.getClass().getName()
                                + ", not a string, number, UUID or enum, a date or time, or a value object"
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
