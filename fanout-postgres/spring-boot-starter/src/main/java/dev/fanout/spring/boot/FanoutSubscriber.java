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
 * Marks a method of a singleton bean that receives a stream's events in every process, for example to invalidate a local
 * cache. It also runs with {@code fanout.append-only}.
 *
 * <p>The method returns {@code void}, and may take the {@link dev.fanout.Event} and the payload, as an {@link OnEvent}
 * method does. It runs outside any transaction, and is not retried: an exception causes a gap.
 *
 * <p>The tombstone of an erased entity reaches the method whatever its {@link #types()}. If the method takes a decoded
 * payload, the gap method is called instead.
 *
 * <p>All attributes accept <code>${...}</code> placeholders, except {@link #onGap()}.
 *
 * @see dev.fanout.Fanout#subscribe(String, dev.fanout.Filter, dev.fanout.Subscriber)
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Reflective(HandlerHints.class)
public @interface FanoutSubscriber {

    /**
     * The stream to read. By default, the {@link FanoutEvent} classes of the method's event types select it at the start, which is
     * refused unless one stream carries them all. Restart the subscriber if another service begins to declare a stream for them.
     *
     * @return the stream's name, or empty to infer it
     */
    String stream() default "";

    /**
     * The method of the same bean that is called when events were missed. It is also called whenever the application context
     * starts, because the bean may have loaded data before. It returns {@code void}, and may take the {@link
     * dev.fanout.Subscriber.Gap}. If it throws, it is called again.
     *
     * @return the method's name
     */
    String onGap();

    /**
     * The event types: exact ({@code order.placed}), by prefix ({@code order.*}) or all ({@code *}).
     *
     * @return types or patterns; if empty, the type in the {@link FanoutEvent} annotation of the payload's class, or else all. The
     *     types of annotated subclasses count too, unless another method of the bean subscribes to them
     */
    String[] types() default {};

    /** {@return the only tenant whose events are delivered; empty for all tenants} */
    String tenant() default "";
}
