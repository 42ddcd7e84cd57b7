// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a class whose instances are appended when they are published through {@code ApplicationEventPublisher} or Spring
 * Data's {@code @DomainEvents}. The instance is the payload.
 *
 * <pre>
 * &#64;FanoutEvent(type = "order.placed", entity = "order", id = "orderId")
 * record OrderPlaced(long orderId, BigDecimal total) {}
 * </pre>
 *
 * <p>The {@link EventAppender} appends the event in the publisher's thread and transaction: at once, or just before the
 * commit with {@code fanout.publish=at-commit}. Publishing without a
 * transaction fails. A failed append marks the transaction rollback-only. The class must not extend {@code ApplicationEvent}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface FanoutEvent {

    /**
     * The event type, such as {@code order.placed}.
     *
     * @return the event type
     */
    String type();

    /**
     * The entity type, such as {@code order}. It selects the streams. The starter declares one for an application that has a {@link FanoutHandler} or only publishes.
     *
     * @return the entity type
     */
    String entity();

    /**
     * A SpEL expression on the event that yields the entity's id, such as {@code orderId} or {@code order.id}. The result
     * must be a string, number, UUID or enum, or a value object whose only field is one, such as {@code OrderId(UUID)}.
     *
     * @return the expression
     */
    String id();

    /**
     * A SpEL expression on the event that yields the tenant. If empty, the entity belongs to the default tenant.
     *
     * @return the expression
     */
    String tenant() default "";

    /**
     * Whether the event is a tombstone, which marks the entity as deleted.
     *
     * @return true for a tombstone
     */
    boolean deleted() default false;
}
