// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.context.annotation.Conditional;

/** Matches on the bound value of properties. {@code @ConditionalOnProperty} compares text, and so takes {@code no} for true. */
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
@Conditional(OnSwitchCondition.class)
public @interface ConditionalOnSwitch {

    /** {@return the properties, which must all match} */
    String[] name();

    /** {@return the type that they are bound to} */
    Class<?> type() default Boolean.class;

    /** {@return the expected value, as its {@code toString} gives it} */
    String havingValue() default "true";

    /** {@return whether a missing, empty or invalid value matches} */
    boolean matchIfMissing() default false;
}
