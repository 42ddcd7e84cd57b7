// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.spring.boot.internal.handlers.HandlerHints;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks a method of a {@link FanoutProjection} or {@link FanoutConsumer} bean as the handler of some event types. Events of other
 * types are filtered. During a rolling deploy, a process leaves them to a running release that has a method for them.
 *
 * <p>The method may declare these parameters, in any order:
 *
 * <ul>
 *   <li>the payload, as any type that the codec can decode, or undecoded as {@link dev.fanout.Payload};
 *   <li>the {@link dev.fanout.Event};
 *   <li>the delivery's {@link java.sql.Connection}, in a transactional projection;
 *   <li>the {@link dev.fanout.Queue.Item}, in a consumer.
 * </ul>
 *
 * <p>It returns {@code void}, which means applied, or an {@link dev.fanout.Outcome}. An exception fails the event. The method must
 * not be private, static or {@code @Async}.
 *
 * <p>A tombstone is routed by its type, like any other event. {@link dev.fanout.Append#deleted()} writes the type {@code
 * <entity type>.deleted} and no payload, so the payload parameter is null.
 *
 * <p>An {@linkplain dev.fanout.Event#erased() erasure's tombstone} has that type too. It arrives as an object if the class has only
 * the id and the tenant: see {@link FanoutEvent#deleted()}. For a class without that annotation, the method must name only such
 * types, and the fields need the names that {@link dev.fanout.ChildSpec#on} lists.
 * Private fields need a constructor or setters. The id must convert without a change, so "007" is no {@code long}.
 * If the payload would be null, the method gets the erasure only if it also takes the {@code Event} or the {@code Queue.Item}.
 * Otherwise fanout routes the erasure as if the method did not exist.
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Reflective(HandlerHints.class)
public @interface OnEvent {

    /**
     * The event types: exact ({@code order.placed}), by prefix ({@code order.*}) or all ({@code *}). Each event goes to one method:
     * an exact type wins over a prefix, and a longer prefix over a shorter one. Accepts <code>${...}</code> placeholders.
     *
     * @return types or patterns; if empty, the type in the {@link FanoutEvent} annotation of the payload's class, and the types of
     *     its annotated subclasses that have no closer method in the bean
     */
    String[] value() default {};
}
