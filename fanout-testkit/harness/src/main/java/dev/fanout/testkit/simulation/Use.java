// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The features that a simulation exercises besides appending and delivering. Most seeds select one or two. */
public enum Use {
    /** Entities belong to two tenants that use the same entity ids. */
    TENANTS,
    /** Children are rebuilt from the history, in place or side by side, while other work continues. */
    REBUILDS,
    /** Queue instances are registered at random times, and consumers process their items. */
    QUEUES,
    /** Writers wait, in any process, until a child has applied their events. */
    WAITS,
    /** A child keeps totals across entities. */
    TOTALS,
    /** Nodes use different lease lengths: every second node's lease is five times as long. */
    LEASES,
    /** Streams are repartitioned, up and down, while other work continues. */
    REPARTITIONS,
    /** The application schedules, replaces and cancels timers. */
    TIMERS,
    /** Children and consumers retry parked entities and dead items on a schedule. */
    RETRY_SCHEDULES,
    /** Children have rate limits. */
    RATE_LIMITS,
    /** Streams prune their history by a policy. */
    HISTORY_POLICIES,
    /** Processes subscribe to streams. */
    SUBSCRIPTIONS,
    /** Entities are erased while other work continues. */
    ERASURES,
    /** Releases with different filters for the same child run at the same time. */
    FILTER_ROLLOUTS,
    /** Releases with different delays for the same child run at the same time. */
    DELAY_ROLLOUTS,
    /** A child also resolves the change table of documents. */
    DOCUMENT_CHANGES,
    /** External stores report each repeated or late write as a version conflict, which must raise no problem. */
    VERSION_CONFLICTS,
    /** Projections take one event per call instead of a batch. */
    ONE_EVENT_HANDLERS,
    /**
     * Streams keep each tenant's order, the application also appends batches, and a child has a strict order.
     *
     * @since 0.9.0
     */
    APPEND_ORDER
}
