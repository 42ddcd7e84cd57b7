// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Append.Content;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Describes an instance of a queue: one actor with a waiting line of its own, what of its tenant's events it gets, and where it
 * starts. Immutable.
 *
 * <pre>{@code
 * queue.register(InstanceSpec.of("acme", "reviewer-7")
 *         .filter(Filter.type("work.assigned").where("payload.lang").equalTo("typescript"))
 *         .depthLimit(1_000));
 * }</pre>
 *
 * @param tenant whose instance it is: it gets events of this tenant and of no other
 * @param id which one, unique within tenant and queue; 1 to 512 characters
 * @param policy which of the waiting items comes next
 * @param inFlight how many items may be claimed at a time, 1 to 10,000; with more than one, order holds per entity
 * @param depthLimit how many items may wait; {@link Integer#MAX_VALUE} for any number
 * @param filter what of its tenant's events it gets, in words
 * @param function the registered function that events must pass too; null for none
 * @param config the document that the function is made from; null for none
 * @param start where an instance starts that is registered for the first time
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

    /** Which of the waiting items comes next. */
    public enum Policy {
        /** The one that has waited longest. */
        FIFO,
        /** The newest. */
        LIFO,
        /** Any. */
        RANDOM
    }

    /** Where an instance starts. */
    public sealed interface Start {

        /** With what the queue comes to from then on: all that is published after the registration, and nothing twice. */
        record Tail() implements Start {}

        /** With the oldest record that the stream still holds. */
        record Beginning() implements Start {}

        /**
         * With what was published at a moment or later.
         *
         * @param moment the moment, by the database's clock; from 1970 to 9999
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
     * Begins a description: first in, first out, one item at a time, every event of the tenant, from now on.
     *
     * @param tenant whose instance it is
     * @param id which one
     * @return the description
     * @throws IllegalArgumentException if a name is invalid
     */
    public static InstanceSpec of(String tenant, String id) {
        return new InstanceSpec(
                tenant, id, Policy.FIFO, 1, Integer.MAX_VALUE, Filter.anyType(), null, null, new Start.Tail());
    }

    /**
     * Begins a description for the {@linkplain EntityRef#DEFAULT_TENANT default tenant}.
     *
     * @param id which instance
     * @return the description
     * @throws IllegalArgumentException if the id is invalid
     */
    public static InstanceSpec of(String id) {
        return of(EntityRef.DEFAULT_TENANT, id);
    }

    /**
     * Sets which of the waiting items comes next.
     *
     * @param order the policy; default {@link Policy#FIFO}
     * @return the description
     */
    public InstanceSpec policy(Policy order) {
        return new InstanceSpec(tenant, id, order, inFlight, depthLimit, filter, function, config, start);
    }

    /**
     * Sets how many items may be claimed at a time. With one, which is the default, the instance handles everything in turn;
     * with more, order holds for the events of one entity.
     *
     * @param items 1 to 10,000
     * @return the description
     * @throws IllegalArgumentException if the number is out of range
     */
    public InstanceSpec inFlight(int items) {
        return new InstanceSpec(tenant, id, policy, items, depthLimit, filter, function, config, start);
    }

    /**
     * Bounds how many items wait. At the limit the instance is marked as saturated and gets nothing more; once half of it is
     * worked off it gets what it missed from the stream, in order. Without a limit a slow instance's line just grows.
     *
     * <p>The partitions of a stream fill a line at the same time: a burst may pass the limit by as much again, and no more.
     *
     * @param items how many, 1 or more
     * @return the description
     * @throws IllegalArgumentException if it is less than 1
     */
    public InstanceSpec depthLimit(int items) {
        return new InstanceSpec(tenant, id, policy, inFlight, items, filter, function, config, start);
    }

    /**
     * Says which events the instance gets, in words that are stored and looked up by type and value: a hundred thousand
     * instances cost an event no more than a hundred.
     *
     * @param passing the filter; default every event of the tenant
     * @return the description
     */
    public InstanceSpec filter(Filter passing) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, passing, function, config, start);
    }

    /**
     * Says which events the instance gets by a registered function ({@link FanoutBuilder#instanceFilter}), made from the
     * instance's {@link #config(Object)}. It sees what the filter in words lets through, so a type there spares it the rest.
     *
     * @param registered the function's name
     * @return the description
     * @throws IllegalArgumentException if the name is invalid
     */
    public InstanceSpec filter(String registered) {
        Objects.requireNonNull(registered, "function");
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, registered, config, start);
    }

    /**
     * Sets what the instance's function is made from.
     *
     * @param document any object that the codec can encode; null for the JSON value {@code null}
     * @return the description
     */
    public InstanceSpec config(@Nullable Object document) {
        return with(new Content(null, document));
    }

    /**
     * Sets what the instance's function is made from, as text.
     *
     * @param json a JSON document
     * @return the description
     */
    public InstanceSpec configJson(String json) {
        return with(new Content(Objects.requireNonNull(json, "json"), null));
    }

    private InstanceSpec with(Content document) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, function, document, start);
    }

    /**
     * Starts with the oldest record that the stream still holds. By default an instance starts at the tail.
     *
     * @return the description
     */
    public InstanceSpec fromBeginning() {
        return from(new Start.Beginning());
    }

    /**
     * Starts with what was published at a moment or later.
     *
     * @param moment the moment, by the database's clock; from 1970 to 9999
     * @return the description
     * @throws IllegalArgumentException if the moment is out of range
     */
    public InstanceSpec since(Instant moment) {
        return from(new Start.Since(moment));
    }

    private InstanceSpec from(Start where) {
        return new InstanceSpec(tenant, id, policy, inFlight, depthLimit, filter, function, config, where);
    }
}
