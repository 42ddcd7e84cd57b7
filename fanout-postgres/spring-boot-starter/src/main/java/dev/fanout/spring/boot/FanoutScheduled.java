// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;

/**
 * Calls a bean's method on one replica at each due time. The method returns void, and may take the due time as an {@link
 * java.time.Instant}. It runs with no time limit, outside any transaction and outside the {@link dev.fanout.DeliveryContext}.
 *
 * <p>A crash repeats a run, and runs overlap only if a lease is lost. A failing run is retried until the next is due. After downtime
 * or a long run, one late run replaces the missed ones. Every attribute accepts <code>${...}</code> placeholders.
 *
 * @since 0.14.0
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Reflective
public @interface FanoutScheduled {

    /** {@return the name under which the schedule is stored, unique among all services on the database} */
    String name();

    /** {@return a six-field Spring cron expression, or {@code -} to switch it off; give all replicas the same} */
    String cron();

    /** {@return the time zone of the expression, or empty for the JVM's} */
    String zone() default "";

    /** {@return how long after its process dies a run is repeated; a run that exceeds this and five minutes causes a warning} */
    String lease() default "30s";
}
