// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method that empties the derived store of a {@link FanoutHandler}, or of a {@link FanoutProjection} bean with {@link
 * OnEvent} methods. The engine calls it at the start of an in-place rebuild, and refuses such a rebuild if there is none.
 *
 * <p>A new handler or projection with such a method first receives the history, as with {@link FanoutHandler#fromHistory}, unless
 * it has {@code fromBeginning}. Adding the method to one that has run before replays nothing.
 *
 * <p>The method returns {@code void}. For a transactional handler or projection it runs in a transaction and may take that transaction's {@link
 * java.sql.Connection}. It has no other parameters.
 *
 * @see dev.fanout.Rebuilds#start
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Reflective
public @interface OnReset {

    /**
     * The {@link FanoutHandler} whose data the method deletes. The method can then be in any bean.
     *
     * @return the handler's name, which may contain placeholders; empty in a projection
     * @since 0.7.0
     */
    String value() default "";
}
