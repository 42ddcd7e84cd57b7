// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.spring.boot.internal.handlers.HandlerHints;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.aot.hint.annotation.Reflective;
import org.springframework.stereotype.Component;

/**
 * Declares a bean as a projection of a stream. On a class it also makes the class a component. On a {@code @Bean} method it applies
 * to the returned bean.
 *
 * <pre>
 * &#64;FanoutProjection(name = "order-view", transactional = true)
 * class OrderView {
 *     &#64;OnEvent("order.placed")
 *     void placed(OrderPlaced payload, Event event) {
 *         jdbc.update("insert into order_view ...");
 *     }
 * }
 * </pre>
 *
 * <p>The bean either has {@link OnEvent} methods, or implements {@link dev.fanout.Projection} or {@link
 * dev.fanout.TransactionalProjection}. It may also implement {@link dev.fanout.Generations}. The engine calls the bean through its
 * Spring proxy, from up to {@link #concurrency()} threads per partition, so the bean must be thread-safe.
 *
 * <p>Every string attribute accepts <code>${...}</code> placeholders.
 */
@Documented
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Component
@Reflective(HandlerHints.class)
public @interface FanoutProjection {

    /**
     * The name of the child. The cursor is stored under this name, so a new name starts a new projection unless {@link
     * #renamedFrom()} is set.
     *
     * @return the name
     */
    String name();

    /**
     * The previous name of the child, whose cursor the projection keeps.
     *
     * @return the name, or empty if the child was not renamed
     * @see dev.fanout.ChildSpec#renamedFrom(String)
     */
    String renamedFrom() default "";

    /**
     * The stream to read. By default, the {@link FanoutEvent} classes of the bean's event types select it, as {@link
     * FanoutHandler#stream()} describes. A bean that takes events of any type must name it.
     *
     * @return the name of a declared stream, or empty to infer it
     */
    String stream() default "";

    /**
     * Whether the bean runs in the transaction that moves the cursor, so that its database writes happen exactly once. Otherwise
     * delivery is at least once. A bean that implements only {@link dev.fanout.TransactionalProjection} is always transactional.
     *
     * @return true to run in the delivery's transaction
     */
    boolean transactional() default false;

    /**
     * Whether the external store compares {@link dev.fanout.Event#gateVersion()} and rejects older writes. Not for a transactional
     * projection.
     *
     * @return true if the store compares versions
     * @see dev.fanout.ChildSpec#selfGated
     */
    boolean selfGated() default false;

    /**
     * A declarative filter, such as <code>{"where": {"payload.country": "DE"}}</code>. If the bean has {@link OnEvent} methods, they
     * select the types and the filter adds only payload conditions.
     *
     * @return text for {@link dev.fanout.Filter#parse}, or empty for none
     */
    String filter() default "";

    /**
     * A filter function that events must also pass.
     *
     * @return a name registered with {@link dev.fanout.FanoutBuilder#filter} in a {@link FanoutCustomizer}, or empty for none
     */
    String filterFunction() default "";

    /**
     * How long after its publication an event is delivered. During a rollout, the longest delay applies.
     *
     * @return a duration such as {@code 30s} or {@code PT15M}
     * @see dev.fanout.ChildSpec#delay(java.time.Duration)
     */
    String delay() default "0s";

    /**
     * Whether the stream's retention may remove events that the projection has not read, as suits click statistics. By default
     * they wait, however long it is paused or failing.
     *
     * @return true to lose them instead; the status counts them
     * @see dev.fanout.ChildSpec#dropBehind()
     * @since 0.13.0
     */
    boolean dropBehind() default false;

    /**
     * The intervals at which parked entities are requeued automatically.
     *
     * @return comma-separated durations such as {@code 5m, 1h, 6h, 1d}, of which the last repeats; empty for the
     *     default, or {@code none} to ignore the property {@code fanout.retry-schedule}
     * @see dev.fanout.ChildSpec#retrySchedule
     */
    String retrySchedule() default "";

    /**
     * The number of failed calls after which an event goes to the {@link #fallback}, or stays parked if there is none.
     * Restarts do not change the count. Each call then has one event.
     *
     * @return 1 to 50; empty to retry every failure for about three days
     * @see dev.fanout.ChildSpec#maxAttempts(int)
     * @since 0.13.0
     */
    String maxAttempts() default "";

    /**
     * The method of this bean that handles an event after its {@link #maxAttempts}, as {@link FanoutHandler#fallback()} does.
     * It returns {@code void}, and takes the parameters of the method that failed and then a {@code String}, the summary of the
     * last failure. Declare an overload for each {@link OnEvent} method, or for the interface's {@code apply} of one event.
     *
     * @return the method's name, without placeholders; empty for none
     * @since 0.13.0
     */
    String fallback() default "";

    /**
     * The exceptions to retry although {@link #noRetryOn} covers them.
     *
     * @return classes that match an exception or any of its causes
     * @see dev.fanout.ChildSpec#retryOn
     */
    Class<? extends Throwable>[] retryOn() default {};

    /**
     * The exceptions that park an entity at once.
     *
     * @return classes that match an exception or any of its causes
     * @see dev.fanout.ChildSpec#noRetryOn
     */
    Class<? extends Throwable>[] noRetryOn() default {};

    /**
     * The most events that the projection receives, on all nodes together.
     *
     * @return a rate such as {@code 50/s}, {@code 100/min} or {@code 1000/h}; empty for no limit
     * @see dev.fanout.ChildSpec#rate
     */
    String rate() default "";

    /**
     * The most events that a rebuild delivers.
     *
     * @return a rate such as {@code 500/s}; empty to share {@link #rate()}
     * @see dev.fanout.ChildSpec#rebuildRate
     */
    String rebuildRate() default "";

    /**
     * How many entities of one partition are handled at a time. A transactional projection then gets a transaction for each event.
     *
     * @return 1 to 256
     */
    String concurrency() default "1";

    /**
     * The time after which a call is interrupted and counts as failed.
     *
     * @return a duration such as {@code 5m}; empty for the property {@code fanout.handler-timeout}
     * @see dev.fanout.ChildSpec#timeout(java.time.Duration)
     * @since 0.8.0
     */
    String timeout() default "";

    /**
     * Whether each event has its own transaction. Otherwise consecutive events may share one. Only for a transactional
     * projection.
     *
     * @return true if events must not share locks, local settings or a rollback
     * @see dev.fanout.ChildSpec#transactionPerEvent()
     * @since 0.8.0
     */
    boolean transactionPerEvent() default false;

    /**
     * Whether a failing event holds its partition until it succeeds or an operator gives it up.
     *
     * @return true if other entities must not pass a failing event
     * @see dev.fanout.ChildSpec#strictOrder()
     * @since 0.9.0
     */
    boolean strictOrder() default false;

    /**
     * Whether the projection joins entities, that is, reads what another entity's event has written.
     *
     * @return {@code true}, {@code false}, or empty to let fanout infer it
     * @see dev.fanout.ChildSpec#joins(boolean)
     * @since 0.11.0
     */
    String joins() default "";

    /**
     * Whether to deliver only the newest event of each entity in a batch. Every event must then carry the entity's whole state.
     *
     * @return true to skip superseded events
     */
    boolean latestOnly() default false;

    /**
     * Whether a new projection starts at the oldest retained record instead of the tail.
     *
     * @return true to start at the oldest retained record
     */
    boolean fromBeginning() default false;

    /**
     * Whether a new projection first receives its stream's history, as replays. To join streams, set {@code
     * fanout.streams.NAME.including}.
     *
     * <p>A projection that has an {@link OnReset} method or implements {@link dev.fanout.Generations} starts from the history
     * without this attribute, unless it has {@link #fromBeginning}. With it, the status also reports earlier events that the
     * projection lacks, as after its filter has gained a type.
     *
     * @return true to receive the earlier events
     * @see dev.fanout.ChildSpec#fromHistory()
     * @since 0.10.0
     */
    boolean fromHistory() default false;

    /**
     * Whether to compare the store's content continuously with the expected values. The properties {@code
     * fanout.audits.<name>.*} set the budget and the repair, and also turn the audit on or off. Without an {@link #auditBean()},
     * the bean must implement {@link dev.fanout.AuditedStore}, as the OpenSearch and Redis sinks do.
     *
     * @return true to audit the store
     * @see dev.fanout.ChildSpec#audit()
     */
    boolean audit() default false;

    /**
     * An {@link dev.fanout.Audit} bean with the audit's source, store or settings. Naming one turns the audit on. That bean is
     * created before the engine, so it must not depend on the engine. An {@code Audit} bean that no projection names is an audit
     * in shadow mode.
     *
     * @return the bean's name, or empty for none
     */
    String auditBean() default "";
}
