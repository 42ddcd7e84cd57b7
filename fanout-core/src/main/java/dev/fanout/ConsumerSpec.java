// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes a consumer of a queue: who handles the items, how many at a time, and of which instance. Immutable.
 *
 * <pre>{@code
 * Consumer consumer = fanout.queue("reviews").consume(ConsumerSpec.of(item -> {
 *     reviewers.notify(item.instance(), item.event());
 *     return Outcome.applied();
 * }).concurrency(8));
 * }</pre>
 *
 * @param handler who handles the items
 * @param concurrency how many are handled at a time, 1 to 1,000
 * @param lease for how long an item is the consumer's if its process is lost; while it is handled, its lease is kept
 * @param tenant whose instance; null for all instances
 * @param instance which one; null for all instances
 */
public record ConsumerSpec(
        Handler handler,
        int concurrency,
        Duration lease,
        @Nullable String tenant,
        @Nullable String instance) {

    /** Handles items. Safe for use by many threads if several are handled at a time. */
    @FunctionalInterface
    public interface Handler {

        /**
         * Handles an item, which may have been handled before ({@link Queue.Item#attempt()}). No connection and no lock is held
         * meanwhile. Events of one entity come one after another, in version order.
         *
         * @param item the item
         * @return {@link Outcome#applied()} or {@link Outcome#skip} if it is done; {@link Outcome#retry} to get it again later, which
         *     is no failure; {@link Outcome#unknown} to leave it to a consumer of another release; {@link Outcome#park} if another
         *     attempt would not help: it is dead at once
         * @throws Exception if it failed: it comes again after a pause, and is dead after {@link Settings#attempts()} failures while
         *     others succeeded
         */
        Outcome handle(Queue.Item item) throws Exception;
    }

    /** The longest lease. */
    public static final Duration LONGEST_LEASE = Duration.ofDays(1);

    private static final Duration LEASE = Duration.ofSeconds(30);
    private static final int MOST = 1_000;

    /**
     * Checks the numbers.
     *
     * @throws IllegalArgumentException if a number is out of range, or no instance can have the name
     */
    public ConsumerSpec {
        Objects.requireNonNull(handler, "handler");
        checkLease(lease);
        if (concurrency < 1 || concurrency > MOST) {
            throw new IllegalArgumentException("concurrency " + concurrency + "; use 1 to " + MOST);
        }
        if ((tenant == null) != (instance == null)) {
            throw new IllegalArgumentException("an instance is named by tenant and id; got " + Texts.quoted(tenant)
                    + " and " + Texts.quoted(instance));
        }
        if (tenant != null && instance != null) {
            InstanceSpec.of(EntityRef.checkTenant(tenant), instance);
        }
    }

    /**
     * Checks a lease.
     *
     * @param lease how long
     * @return the lease
     * @throws IllegalArgumentException if it is not more than zero, or longer than {@link #LONGEST_LEASE}
     */
    public static Duration checkLease(Duration lease) {
        if (Objects.requireNonNull(lease, "lease").isNegative()
                || lease.isZero()
                || lease.compareTo(LONGEST_LEASE) > 0) {
            throw new IllegalArgumentException("lease " + lease + "; use more than zero and at most " + LONGEST_LEASE);
        }
        return lease;
    }

    /**
     * Begins a description: items of all instances, one at a time, with a lease of 30 seconds.
     *
     * @param handler who handles them
     * @return the description
     */
    public static ConsumerSpec of(Handler handler) {
        return new ConsumerSpec(handler, 1, LEASE, null, null);
    }

    /**
     * Sets how many items are handled at a time.
     *
     * @param items 1 to 1,000; default 1
     * @return the description
     * @throws IllegalArgumentException if the number is out of range
     */
    public ConsumerSpec concurrency(int items) {
        return new ConsumerSpec(handler, items, lease, tenant, instance);
    }

    /**
     * Sets after which time others get what a lost process had claimed.
     *
     * @param time more than zero, at most a day; default 30 seconds
     * @return the description
     * @throws IllegalArgumentException if the time is out of range
     */
    public ConsumerSpec lease(Duration time) {
        return new ConsumerSpec(handler, concurrency, time, tenant, instance);
    }

    /**
     * Takes items of one instance of the {@linkplain EntityRef#DEFAULT_TENANT default tenant} only.
     *
     * @param id which one
     * @return the description
     */
    public ConsumerSpec instance(String id) {
        return instance(EntityRef.DEFAULT_TENANT, id);
    }

    /**
     * Takes items of one instance only.
     *
     * @param ofTenant whose instance
     * @param id which one
     * @return the description
     */
    public ConsumerSpec instance(String ofTenant, String id) {
        return new ConsumerSpec(
                handler,
                concurrency,
                lease,
                Objects.requireNonNull(ofTenant, "tenant"),
                Objects.requireNonNull(id, "id"));
    }
}
