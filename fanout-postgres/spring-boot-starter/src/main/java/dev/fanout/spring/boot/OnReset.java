// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method that empties the derived store of a {@link FanoutProjection} bean with {@link OnEvent} methods. The engine calls
 * it at the start of an in-place rebuild, and refuses such a rebuild if the bean has none.
 *
 * <p>The method returns {@code void}. In a transactional projection it runs in a transaction and may take that transaction's {@link
 * java.sql.Connection}. It has no other parameters.
 *
 * @see dev.fanout.Rebuilds#start
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Reflective
public @interface OnReset {}
