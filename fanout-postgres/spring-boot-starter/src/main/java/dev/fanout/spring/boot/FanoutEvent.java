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
 * transaction fails, unless you set {@link #fallbackTransaction}. A failed append marks the transaction rollback-only. The class must not extend {@code ApplicationEvent}.
 *
 * <p>A method that takes this class also receives each subclass that has an annotation of its own, unless another method of the
 * same handler takes that subclass. fanout finds the subclasses in the application's packages and in the package of the base
 * class, and refuses the publication of any other. A subclass that only inherits the annotation arrives as the base class,
 * unless {@code @JsonTypeInfo} and {@code @JsonSubTypes} select it. The start is refused if a handler would so lose a property.
 *
 * <p>With {@code at-commit}, a rollback to a savepoint of {@code TransactionStatus} discards the events since that
 * savepoint, and an interceptor reads the version 0. The waiting events are appended early if they reach {@code
 * fanout.batch-bytes}, or if you pass one of their entities to {@link EventAppender} or {@code Fanout.append}. The lock
 * order then holds only within each call. The starter still appends at once in the transaction of a {@code @Transactional}
 * test, inside transactions of two managers, and if you replace or proxy the appender.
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
     * The default is the event type if there is an {@link #id}, and otherwise {@code fanout-unordered}. The start is refused if
     * a handler or queue takes two classes with that first default whose types differ only after their last dot.
     *
     * @return the entity type
     */
    String entity() default "";

    /**
     * A SpEL expression on the event that yields the entity's id, such as {@code orderId} or {@code @ids.of(order)}. The result
     * must be a string, number, UUID, enum, date or time, or a value object whose only field is one, such as {@code OrderId(UUID)}.
     * If empty, each event is an entity of its own, so the events have no order and never wait for each other.
     *
     * <p>The start is refused if the expression names a missing bean, or a variable other than {@code #root} and {@code #this}. An {@code
     * OffsetDateTime} or {@code ZonedDateTime} keeps its offset, so one instant with two offsets gives two entities: use {@code toInstant()}.
     *
     * @return the expression
     */
    String id() default "";

    /**
     * A SpEL expression on the event that yields the tenant, or {@code 'default'} for shared data. If empty, the tenant is {@link
     * dev.fanout.DeliveryContext#currentTenant} if you implement that, and otherwise the default tenant.
     *
     * <p>Without that method, the classes of one entity type that have an {@link #id} must agree on having a tenant. The starter
     * refuses the start. It refuses only the publication of a class that is outside the application's packages, or that a handler
     * takes and no code in them constructs. A class that a method takes may omit the property that this expression names, as long as it is not published.
     *
     * @return the expression
     */
    String tenant() default "";

    /**
     * A SpEL expression on the event that yields the {@linkplain dev.fanout.Append#key(String) idempotency key}, such as {@code
     * messageId}. A repeated publication for the same entity appends nothing, but still reaches Spring's listeners. It needs an {@link #id}.
     *
     * @return the expression, or empty for no key
     * @since 0.15.0
     */
    String key() default "";

    /**
     * Whether the event is a tombstone, which marks the entity as deleted. Give it only the id and the tenant: {@link
     * dev.fanout.Fanout#erase} then keeps it, so it still reaches its methods, which must delete the entity's data.
     *
     * <p>An erasure's own tombstones go only to a method for the type {@code <entity>.deleted}. They arrive as objects if
     * {@link #id} and {@link #tenant} name the only fields of the class. Otherwise a method gets them, with
     * a null payload, only if it also takes the {@link dev.fanout.Event}.
     *
     * @return true for a tombstone
     */
    boolean deleted() default false;

    /**
     * Whether fanout appends or schedules the event in a transaction of its own if the publisher has no writable one on fanout's data
     * source. If any other transaction is active, the append follows its commit. A crash or a failed append can then leave
     * the publisher's change without its event.
     *
     * @return true to allow publishing without a transaction
     * @since 0.7.0
     */
    boolean fallbackTransaction() default false;
}
