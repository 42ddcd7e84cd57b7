// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Append.Content;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes an instance: a subscriber with its own queue of items, a filter and a start position. Immutable.
 *
 * <pre>{@code
 * queue.register(InstanceSpec.of("acme", "reviewer-7")
 *         .filter(Filter.type("work.assigned").where("payload.lang").equalTo("typescript"))
 *         .depthLimit(1_000));
 * }</pre>
 *
 * @param tenant the instance's tenant; it receives only this tenant's events
 * @param id the instance's id, unique within tenant and queue; 1 to 512 characters
 * @param policy the order in which waiting items are claimed
 * @param inFlight how many items may be handled at a time, 1 to 10,000; with more than one, order holds per entity
 * @param depthLimit how many items may wait; {@link Integer#MAX_VALUE} for no limit
 * @param filter the declarative filter
 * @param function the registered function that events must pass too; null for none
 * @param config the document from which the filter function is created; null for none
 * @param start the start position, used only at the first registration
 */
public record InstanceSpec(
        String tenant,
        String id,
        Policy policy,
        int inFlight,
        int depthLimit,
        Filter filter,
        @Nullable String function,
        @Nullable Content config,
        Start start) {

    /** The order in which waiting items are claimed. */
    public enum Policy {
        /**
         * Oldest first, and in order per entity. Different entities follow the order of enqueueing, in which partitions interleave.
         * To keep a tenant's publication order, use one partition or {@link StreamSpec.Partitioner#TENANT}.
         */
        FIFO,
        /** The item that was enqueued last comes first. Keeps no order per entity. */
        LIFO,
        /** Random order, also within an entity. */
        RANDOM
    }

    /** Where an instance starts. */
    public sealed interface Start {

        /**
         * Starts at the tail: the instance receives everything published after its registration, once. While the queue
         * lags, it also receives the earlier events that the queue has not enqueued yet.
         */
        record Tail() implements Start {}

        /** Starts at the stream's oldest retained record. */
        record Beginning() implements Start {}

        /**
         * Starts at the first record published at or after a given time.
         *
         * @param moment the time, by the database's clock; from 1970 to 9999
         */
        record Since(Instant moment) implements Start {

            private static final Instant LATEST = Instant.parse("9999-12-31T23:59:59Z");

            /**
             * Checks the moment.
             *
             * @throws IllegalArgumentException if it is out of range
             */
            public Since {
                if (Objects.requireNonNull(moment, "moment").isBefore(Instant.EPOCH) || moment.isAfter(LATEST)) {
                    throw new IllegalArgumentException("an instance that starts with what was published since " + moment
                            + "; use a moment from 1970 to 9999, or fromBeginning()");
                }
            }
        }
    }

    private static final int MAX_ID = 512;
    private static final int MAX_IN_FLIGHT = 10_000;

    /**
     * Checks names and numbers.
     *
     * @throws IllegalArgumentException if a name is invalid or a number is out of range
     */
    public InstanceSpec {
        Names.checkPrintable("tenant", tenant);
        Names.checkText("instance id", id, MAX_ID);
        Objects.requireNonNull(policy, "policy");
        Objects.requireNonNull(filter, "filter");
        Objects.requireNonNull(start, "start");
        if (function != null) {
            Names.check("filter", function);
        }
        if (inFlight < 1 || inFlight > MAX_IN_FLIGHT) {
            throw new IllegalArgumentException(
                    "instance " + Texts.quoted(id) + ": " + inFlight + " items in flight; use 1 to " + MAX_IN_FLIGHT);
        }
        if (depthLimit < 1) {
            throw new IllegalArgumentException(
                    "instance " + Texts.quoted(id) + ": depth limit " + depthLimit + "; use 1 or more");
        }
    }

    /**
     * Creates a description with the defaults: FIFO, one item in flight, all of the tenant's events, starting at the
     * tail.
     *
     * @param tenant the instance's tenant
     * @param id the instance's id
     * @return the description
     * @throws IllegalArgumentException if the tenant or id is invalid
     */
    public static InstanceSpec of(String tenant, String id) {
        return new InstanceSpec(
                tenant, id, Policy.FIFO, 1, Integer.MAX_VALUE, Filter.anyType(), null, null, new Start.Tail());
    }

    /**
     * Creates a description for the {@linkplain EntityRef#DEFAULT_TENANT default tenant}.
     *
     * @param id the instance's id
     * @return the description
     * @throws IllegalArgumentException if the id is invalid
     */
    public static InstanceSpec of(String id) {
        return of(EntityRef.DEFAULT_TENANT, id);
    }

    /**
     * Sets the order in which waiting items are claimed.
     *
     * @param order the policy; default {@link Policy#FIFO}
     * @return the description
     */
    @CheckReturnValue
    public InstanceSpec policy(Policy order) {
        return new InstanceSpec(tenant, id, order, inFlight, depthLimit, filter, function, config, start);
    }

    /**
     * Sets how many items may be handled at a time. With the default of 1, the instance handles items sequentially.
     * With more, order holds per entity.
     *
     * <p>The limit applies to the calls of all consumers, and to manual claims. A consumer may claim further items ahead of its calls
     * if the limit has room for all its threads. Otherwise each round of items costs a commit.
     *
     * @param items 1 to 10,000
     * @return the description
     * @throws IllegalArgumentException if the number is out of range
     */
    @CheckReturnValue
    public InstanceSpec inFlight(int items) {
        return new InstanceSpec(tenant, id, policy, items, depthLimit, filter, function, config, start);
    }

    /**
     * Limits the number of waiting items. At the limit the instance is marked as saturated and receives nothing. Once
     * half of its items are consumed, it catches up from the stream in order. By default there is no limit.
     *
     * <p>Dead items do not count, nor do up to 10,000 items that wait for a retry, or behind a retried or dead one. While no
     * other item succeeds, only 100 more become exempt, so an outage still saturates the instance.
     *
     * <p>The stream's partitions enqueue concurrently, so a burst can take the depth up to twice the limit.
     *
     * @param items the limit, 1 or more
     * @return the description
     * @throws IllegalArgumentException if the limit is less than 1
     */
    @CheckReturnValue
    public InstanceSpec depthLimit(int items) {
        return new InstanceSpec(tenant, id, policy, inFlight, items, filter, function, config, start);
    }

    /**
     * Sets a declarative filter. These filters are stored and indexed by type and value, so matching an event against
     * 100,000 instances costs no more than against 100.
     *
     * @param passing the filter; by default all of the tenant's events pass
     * @return the description
     */
    @CheckReturnValue
    public InstanceSpec filter(Filter passing) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, passing, function, config, start);
    }

    /**
     * Sets a filter function that was registered with {@link FanoutBuilder#instanceFilter} and is created from the
     * instance's {@link #config(Object)}. It sees only events that pass the declarative filter, so naming event types
     * there saves calls.
     *
     * @param registered the function's name
     * @return the description
     * @throws IllegalArgumentException if the name is invalid
     */
    @CheckReturnValue
    public InstanceSpec filter(String registered) {
        Objects.requireNonNull(registered, "function");
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, registered, config, start);
    }

    /**
     * Sets the document from which the instance's filter function is created.
     *
     * @param document any object that the codec can encode; null for the JSON value {@code null}
     * @return the description
     */
    @CheckReturnValue
    public InstanceSpec config(@Nullable Object document) {
        return with(new Content(null, document));
    }

    /**
     * Sets the document from which the instance's filter function is created, as text.
     *
     * @param json a JSON document
     * @return the description
     */
    @CheckReturnValue
    public InstanceSpec configJson(String json) {
        return with(new Content(Objects.requireNonNull(json, "json"), null));
    }

    private InstanceSpec with(Content document) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, function, document, start);
    }

    /**
     * Starts at the stream's oldest retained record. By default an instance starts at the tail.
     *
     * @return the description
     */
    @CheckReturnValue
    public InstanceSpec fromBeginning() {
        return from(new Start.Beginning());
    }

    /**
     * Starts at the first record published at or after a given time.
     *
     * @param moment the moment, by the database's clock; from 1970 to 9999
     * @return the description
     * @throws IllegalArgumentException if the moment is out of range
     */
    @CheckReturnValue
    public InstanceSpec since(Instant moment) {
        return from(new Start.Since(moment));
    }

    private InstanceSpec from(Start where) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, function, config, where);
    }
}
