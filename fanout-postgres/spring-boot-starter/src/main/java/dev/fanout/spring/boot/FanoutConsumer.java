// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.spring.boot.internal.handlers.HandlerHints;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.core.annotation.AliasFor;
import org.springframework.stereotype.Component;

/**
 * Runs a method as a job for each event of its parameter's class, from a queue that all replicas share.
 *
 * <pre>
 * &#64;FanoutConsumer("exports")
 * void run(ExportRequested export) {
 *     reports.write(export.id());
 * }
 * </pre>
 *
 * <p>The method follows the rules of a {@link FanoutHandler}, except that it takes no list and may take the {@link
 * dev.fanout.Queue.Item}. Methods with one name form one consumer, also across beans, and any of them may set an attribute.
 *
 * <p>On a class, which it makes a component, or on a {@code @Bean} method, it declares the bean as the consumer. That bean either
 * has {@link OnEvent} methods or implements {@link dev.fanout.ConsumerSpec.Handler}.
 *
 * <p>A consumer handles each item at least once. A {@code @Transactional} method's transaction also {@linkplain
 * dev.fanout.Fanout#acknowledge acknowledges} the item, and so commits exactly once. That needs a Spring proxy that is neither frozen nor
 * opaque. A consumer starts and stops with the application context, and does not run in append-only mode.
 *
 * <p>By default the starter gives each tenant a FIFO instance that receives the bean's event types. To consume instances that
 * the application registers, set {@link #instance()} to {@link #ALL_INSTANCES}.
 *
 * <p>Every string attribute accepts <code>${...}</code> placeholders.
 */
@Documented
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Component
@Reflective(HandlerHints.class)
public @interface FanoutConsumer {

    /** The {@link #instance()} that consumes every instance of every tenant and registers none. */
    String ALL_INSTANCES = "*";

    /**
     * The {@link #tenant()} that gives every tenant an instance, including tenants that appear later. The application must declare
     * the queue, and no other bean may consume it. Unlike an empty tenant, it also works if a customizer declares the queue, and the
     * bean takes the items of all the queue's instances.
     */
    String ALL_TENANTS = "*";

    /**
     * The queue to declare and consume. Each replica runs eight jobs at once by default, in order per entity.
     *
     * @return the queue's name, or empty if {@link #queue()} is set
     * @since 0.14.0
     */
    @AliasFor("name") // without an alias, Spring would take the value for the name of the component
    String value() default "";

    /**
     * An alias for {@link #value()}.
     *
     * @return the queue's name
     * @since 0.14.0
     */
    @AliasFor("value")
    String name() default "";

    /**
     * The queue to consume, instead of {@link #value()}. Only for a class or a {@code @Bean} method. It declares the queue only
     * together with {@link #stream()}, and by default all replicas together run one job at a time.
     *
     * @return the queue's name, or empty if {@link #value()} is set
     */
    String queue() default "";

    /**
     * The stream that feeds the queue. With {@link #value()}, the event classes select it by default, as {@link
     * FanoutHandler#stream()} describes. A queue that gains an entity type then moves to a stream of its own, with its items. That
     * start is refused while an instance lags behind the queue, or its filter function has failed for an entity.
     *
     * @return the name of a declared stream, or empty to infer it or if the queue is declared elsewhere
     */
    String stream() default "";

    /**
     * The previous name of the queue, whose instances and items it keeps. The bean must declare the queue.
     *
     * @return the name, or empty if the queue was not renamed
     * @see dev.fanout.ChildSpec#renamedFrom(String)
     */
    String renamedFrom() default "";

    /**
     * How long after its publication an event is enqueued. The bean must declare the queue.
     *
     * @return a duration such as {@code 30s} or {@code PT15M}
     */
    String delay() default "0s";

    /**
     * Whether the stream's retention may remove events that the queue or a full instance has not read, as suits click statistics. By default
     * they wait, however long it is paused or failing. The bean must declare the queue.
     *
     * @return true to lose them instead; the status counts them
     * @see dev.fanout.ChildSpec#dropBehind()
     * @since 0.13.0
     */
    boolean dropBehind() default false;

    /**
     * The intervals at which a failing item is retried in its place, instead of the default three days. The bean must declare the queue.
     * After three days, the item is listed as dead between its retries, and still holds back its entity. The schedule also requeues an
     * item that died of manual failures or expired leases.
     *
     * @return comma-separated durations such as {@code 5m, 1h, 6h, 1d}, of which the last repeats; empty for the
     *     default, or {@code none} to ignore the property {@code fanout.retry-schedule}
     * @see dev.fanout.ChildSpec#retrySchedule
     */
    String retrySchedule() default "";

    /**
     * The exceptions to retry although {@link #noRetryOn} covers them. The bean must declare the queue.
     *
     * @return classes that match an exception or any of its causes
     * @see dev.fanout.ChildSpec#retryOn
     */
    Class<? extends Throwable>[] retryOn() default {};

    /**
     * The exceptions that make an item dead at once. The bean must declare the queue.
     *
     * @return classes that match an exception or any of its causes
     * @see dev.fanout.ChildSpec#noRetryOn
     */
    Class<? extends Throwable>[] noRetryOn() default {};

    /**
     * The number of failed calls after which an item is dead, and its entity's later items pass it. Without it, a failing item is
     * retried for three days, and they wait. The bean must declare the queue.
     *
     * <p>Every exception of the method counts, also in an outage, and also a lock timeout in its own transaction. An {@code
     * OutageException}, {@code Outcome.retry}, {@code Outcome.unknown}, a shutdown, an expired lease and a manual {@code fail} do not.
     *
     * @return 1 to 50, or empty for no limit
     * @see dev.fanout.ChildSpec#maxAttempts(int)
     * @since 0.13.0
     */
    String maxAttempts() default "";

    /**
     * Whether each instance is one target, such as a webhook's endpoint. The bean must declare the queue.
     *
     * @return true to pause a whole instance after transient failures or a deferral
     * @see dev.fanout.ChildSpec#backOffByInstance()
     * @since 0.11.0
     */
    boolean backOffByInstance() default false;

    /**
     * The most items that each instance of this bean delivers, on all nodes together. A bean must declare the queue.
     *
     * @return a rate such as {@code 50/s}, {@code 100/min} or {@code 1000/h}; empty for no limit
     * @see dev.fanout.ChildSpec#instanceRate(dev.fanout.Rate)
     */
    String rate() default "";

    /**
     * The instance to register and consume. Each start overwrites its options with those of this annotation, except that its
     * filter keeps what other running processes {@linkplain dev.fanout.Queue#declare declare}.
     *
     * @return the instance's id, or {@link #ALL_INSTANCES}
     */
    String instance() default "default";

    /**
     * The only tenant whose events the bean receives. If this attribute is empty, each tenant gets an instance at its next event,
     * and {@link #inFlight()} and {@link #rate()} apply to each of them. The bean leaves alone an instance that was declared or
     * registered for its tenant, or that {@link #ALL_TENANTS} created before 0.13. One deploy with {@code ALL_TENANTS} takes those over.
     *
     * <p>That needs a bean that declares the queue, and is the application's only consumer of the queue. Any other bean without
     * a tenant serves the default tenant, and another tenant's event causes the error {@code ignored_tenant}. Set {@code "default"}
     * to ignore other tenants on purpose.
     *
     * @return the tenant, {@link #ALL_TENANTS}, or empty
     */
    String tenant() default "";

    /**
     * A declarative filter for the instance. If the bean has {@link OnEvent} methods, they select the types and the filter adds only
     * payload conditions.
     *
     * @return text for {@link dev.fanout.Filter#parse}, or empty for none
     */
    String filter() default "";

    /**
     * Whether a new instance starts at the oldest retained record instead of the tail. If {@link #tenant()} is empty, tenants other
     * than the default one receive earlier events only if the queue is new too.
     *
     * @return true to start at the oldest retained record
     */
    boolean fromBeginning() default false;

    /**
     * How many items this process handles at a time.
     *
     * @return 1 to 1,000, or empty for 8 with {@link #value()} and 1 with {@link #queue()}
     */
    String concurrency() default "";

    /**
     * How many items of the instance all processes together may claim at a time.
     *
     * @return 1 to 10,000, or empty for 10,000 with {@link #value()} and the {@link #concurrency()} with {@link #queue()}
     */
    String inFlight() default "";

    /**
     * How long after a process dies its items are redelivered. The consumer renews the lease while a handler runs.
     *
     * @return a duration of at most one day
     */
    String lease() default "30s";

    /**
     * How long a call may take. fanout then interrupts it, and counts a failure.
     *
     * @return a duration such as {@code 10m}, or empty for no limit
     * @see dev.fanout.ConsumerSpec#timeout(java.time.Duration)
     * @since 0.15.0
     */
    String timeout() default "";
}
