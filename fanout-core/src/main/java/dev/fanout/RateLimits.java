// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Shows and changes the rate limits of children, rebuilds and queue instances. A limit holds for all processes together.
 * {@link ChildSpec#rate}, {@link ChildSpec#rebuildRate} and {@link ChildSpec#instanceRate(Rate)} declare limits; a rate
 * that is {@linkplain #set set} here takes precedence until it is {@linkplain #reset reset}.
 *
 * <p>Each event that a projection receives needs a permit, and so does each claimed queue item. If a batch throws, all its events count;
 * if it returns early, those that the projection has read. Filtered and gated events do not count, nor do an audit's repairs.
 *
 * <p>A process reserves permits in the database for a fifth of a second at a time, or singly below 5 a second. Each reservation costs a
 * write, for each limit and each limited instance.
 *
 * <ul>
 *   <li>The largest burst is one reservation, plus one that each node may hold for two seconds.
 *   <li>To find a poison event, fanout repeats a failed batch's events at once, and then waits longer.
 *   <li>A node that stops forfeits its reservation. Below 5 a second, restarts, handovers and changes of the rate neither lose nor add
 *       permits.
 *   <li>A call gets at most one reservation, so a partition whose calls take over 200 ms stays below a high rate.
 *   <li>Busy nodes get equal shares, and so do the busy partitions of a node.
 * </ul>
 *
 * <p>Safe for concurrent use by many threads and processes. Every method throws {@link StoreUnavailableException} if the
 * database is unreachable, and {@link ClosedException} if the engine is closed.
 */
public interface RateLimits {

    /** The work that a limit applies to. */
    enum Scope {
        /** The deliveries to a projection or a child stream, and its rebuilds unless they have their own limit. */
        CHILD,
        /** The deliveries of a child's rebuilds and drills. */
        REBUILD,
        /** The claims of one queue instance, or of each instance that has no limit of its own. */
        INSTANCE
    }

    /**
     * Identifies a limit.
     *
     * @param child the name of the child or queue
     * @param scope the work that is limited
     * @param tenant the tenant of a single instance; otherwise empty
     * @param instance the id of a single instance; otherwise empty
     */
    record Target(String child, Scope scope, String tenant, String instance) {

        /**
         * Checks the names.
         *
         * @throws IllegalArgumentException if one is invalid
         */
        public Target {
            Names.check("child", child);
            Objects.requireNonNull(scope, "scope");
            if (!tenant.isEmpty() || !instance.isEmpty()) {
                if (scope != Scope.INSTANCE) {
                    throw new IllegalArgumentException(
                            "a limit with the scope " + scope + " has no tenant or instance");
                }
                InstanceSpec.of(tenant, instance);
            }
        }

        /**
         * Identifies the limit of a projection or a child stream.
         *
         * @param child the child's name
         * @return the target
         */
        public static Target ofChild(String child) {
            return new Target(child, Scope.CHILD, "", "");
        }

        /**
         * Identifies the limit of a child's rebuilds.
         *
         * @param child the child's name
         * @return the target
         */
        public static Target ofRebuild(String child) {
            return new Target(child, Scope.REBUILD, "", "");
        }

        /**
         * Identifies the limit that applies separately to each instance of a queue.
         *
         * @param queue the queue's name
         * @return the target
         */
        public static Target ofEachInstance(String queue) {
            return new Target(queue, Scope.INSTANCE, "", "");
        }

        /**
         * Identifies the limit of one instance.
         *
         * @param queue the queue's name
         * @param tenant the instance's tenant, such as {@link EntityRef#DEFAULT_TENANT}
         * @param id the instance's id
         * @return the target
         */
        public static Target ofInstance(String queue, String tenant, String id) {
            return new Target(queue, Scope.INSTANCE, EntityRef.checkTenant(tenant), id);
        }

        /** Returns a description such as {@code the rebuild of search}. */
        @Override
        public String toString() {
            return switch (scope) {
                case CHILD -> child;
                case REBUILD -> "the rebuild of " + child;
                case INSTANCE ->
                    instance.isEmpty()
                            ? "each instance of " + child
                            : "instance " + Texts.quoted(instance)
                                    + (tenant.equals(EntityRef.DEFAULT_TENANT)
                                            ? ""
                                            : " of tenant " + Texts.quoted(tenant))
                                    + " of " + child;
            };
        }
    }

    /**
     * A stored limit.
     *
     * @param target what is limited
     * @param rate the rate that applies
     * @param declared the rate that the application declares, if any
     * @param overridden whether {@code rate} was {@linkplain RateLimits#set set} at run time
     * @param throttled whether work waits for the limit, or has done so within the last five seconds
     */
    record Limit(Target target, Rate rate, Optional<Rate> declared, boolean overridden, boolean throttled) {}

    /**
     * Reads the limits of all attached children.
     *
     * @return the limits, sorted by target
     */
    List<Limit> list();

    /**
     * Stores a rate that overrides the declared one, if any. All processes apply it within about two seconds. It
     * survives restarts, deploys, rebuilds, a rename and a detach. Removing an instance removes its rate.
     *
     * @param target what to limit
     * @param rate the rate
     * @throws UnknownChildException if the child is not attached
     * @throws IllegalArgumentException if the scope does not fit the child's kind, or the instance is not registered
     */
    void set(Target target, Rate rate);

    /**
     * Removes a rate that was {@linkplain #set set}. The declared rate, if any, applies again.
     *
     * @param target the limit
     * @return false if no rate was set
     * @throws UnknownChildException if the database has no such child
     */
    boolean reset(Target target);
}
