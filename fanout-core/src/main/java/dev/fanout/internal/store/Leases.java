// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Stores cluster membership and leases. Nothing depends on synchronized clocks: each node times the heartbeat counters
 * of the others on its own monotonic clock, and a lease changes owner by compare-and-set on its fencing token.
 */
public interface Leases {

    /**
     * A stored node.
     *
     * @param no the node number, never reused
     * @param name a human-readable name
     * @param heartbeat the heartbeat counter
     * @param leaseLength how long the counter must stay unchanged before the node is presumed dead
     * @param children the children that the node can run. An entry {@code child@} means that it can build any
     *     generation of that child, and {@code queue(function)} that it has that filter function for the queue's
     *     instances
     */
    record Node(long no, String name, long heartbeat, Duration leaseLength, Set<String> children) {

        /** Copies the set. */
        public Node {
            children = Set.copyOf(children);
        }
    }

    /**
     * A stored lease.
     *
     * @param resource the resource name
     * @param node the owner, including one whose lease was revoked and that may still be working; empty if the lease
     *     was released
     * @param token the highest token issued so far
     */
    record Held(String resource, OptionalLong node, long token) {}

    /**
     * A partition of a child that has pending requeue or discard requests.
     *
     * @param attachment the child's attachment number
     * @param partition the partition of the child's stream
     */
    record Asked(int attachment, int partition) {}

    /**
     * An incarnation (database epoch). A new one starts when committed transactions may have been lost (see {@link
     * Attachments#restored}).
     *
     * @param no the incarnation number, from 0
     * @param over whether the database shows evidence of a restore that has not been recorded yet
     * @param erasures how many transactions have {@linkplain Erasures#erase erased} events
     */
    record Incarnation(int no, boolean over, long erasures) {

        /**
         * Creates an incarnation without erasures.
         *
         * @param no the incarnation number
         * @param over whether the database shows evidence of a restore that has not been recorded yet
         */
        public Incarnation(int no, boolean over) {
            this(no, over, 0);
        }
    }

    /**
     * A snapshot of all nodes, leases, log heads, streams and children. MUST come from a single database snapshot: a
     * node starts an attachment under a lease from the same survey, so any later change to the attachment increments
     * the token that the node compares.
     *
     * @param nodes the nodes
     * @param leases the leases acquired so far; a resource that was never acquired is absent, or has no owner and token
     *     0
     * @param ended the resources whose lease was revoked and whose owner has neither released nor reacquired it; that
     *     owner may still be in a call
     * @param heads the position after the last record, for each partition that has records
     * @param layout the streams and attached children
     * @param asked the partitions with pending requeue or discard requests
     * @param incarnation the current incarnation
     * @param requestedRebuilds the children with a pending {@linkplain RebuildRequests rebuild request}
     */
    record Survey(
            List<Node> nodes,
            List<Held> leases,
            Set<String> ended,
            Map<StreamPartition, Long> heads,
            Layout layout,
            Set<Asked> asked,
            Incarnation incarnation,
            Set<String> requestedRebuilds) {

        /** Copies the collections. */
        public Survey {
            nodes = List.copyOf(nodes);
            leases = List.copyOf(leases);
            ended = Set.copyOf(ended);
            // Keep the given order, so that iteration is the same in every process.
            heads = Collections.unmodifiableMap(new LinkedHashMap<>(heads));
            asked = Set.copyOf(asked);
            requestedRebuilds = Set.copyOf(requestedRebuilds);
        }
    }

    /**
     * Registers a node.
     *
     * @param name a human-readable name
     * @param leaseLength how long the heartbeat counter must stay unchanged before other nodes may take over the node's
     *     leases; in whole milliseconds, at most one day
     * @param children the children that the node can run
     * @return a new node number
     */
    long join(String name, Duration leaseLength, Set<String> children);

    /**
     * Increments a node's heartbeat counter. Runs isolated from all other work, so that it cannot be starved.
     *
     * @param node the node number
     * @return false if another node has removed this one, which must then join again
     */
    boolean beat(long node);

    /**
     * Updates the children that a node can run. Also runs isolated from other work, because the next heartbeat waits
     * for it.
     *
     * @param node the node number
     * @param children the children that the node can run
     */
    void knows(long node, Set<String> children);

    /**
     * Reads the cluster state in one statement.
     *
     * @return the snapshot
     */
    Survey survey();

    /**
     * Acquires a resource that is free or whose owner is dead, by compare-and-set. Terminates any transaction of a dead
     * owner that still locks the lease row.
     *
     * @param resource the resource name
     * @param seen the last token seen; 0 for a resource that was never acquired
     * @param node the new owner
     * @return the lease with its new token, or empty if another node won
     */
    Optional<Lease> take(String resource, long seen, long node);

    /**
     * Releases a lease and notifies the other nodes, which can acquire it immediately.
     *
     * @param lease the lease; ignored if the resource has been acquired again since
     */
    void release(Lease lease);

    /**
     * Removes a node: the caller's own during a graceful shutdown, or one that has been dead for a long time.
     *
     * @param node the node number
     */
    void remove(long node);

    // Shared polls

    /** The poll for timers that are due within a poll interval. Any other number is a lane, whose outbox is scanned. */
    int TIMERS = -1;

    /** A worker does not share a poll that took this long, as behind a long transaction, because it would delay the survey. */
    Duration SLOW_POLL = Duration.ofMillis(25);

    /**
     * Adds a poll to the next survey, once. Does not query the database. The reconciler's survey thus replaces the periodic polls of
     * idle workers, which saves a statement for each.
     *
     * <p>A worker keeps its own deadline, and only postpones it to one poll interval after the start of a survey that found no work
     * for it. If a survey is late, fails or finds work, the worker polls by itself on time.
     *
     * @return for how long the worker may postpone this poll; zero or negative if it may not
     */
    Duration share(int poll);

    // The releases of nodes

    /** Returns the last migration that each node knows, by node number. The memory store has no migrations. */
    Map<Long, Integer> schemaVersions();

    /** The deaths after which a partition runs one event at a time. */
    int DEATHS_TO_ISOLATE = 2;

    /**
     * The record of a lease.
     *
     * @param deaths the deaths since the last {@link #resetDeaths}
     * @param events an event's key for each death during its call
     */
    record Crashes(int deaths, List<String> events) {
        public static final Crashes NONE = new Crashes(0, List.of());
    }

    /**
     * Reads what a lease's owners were doing when they died. The store counts a death when another node takes a lease that was
     * neither released nor revoked, or when the owner is removed. An open note then becomes a crash of its event.
     */
    Crashes crashes(Lease lease);

    /** Notes that a call begins. Throws a {@code FencedException} if the lease is stale. */
    void openNote(Lease lease, String event);

    /** Closes the caller's note, and sets the event's crashes. Accepts a stale lease, whose owner has evidently survived. */
    void closeNote(Lease lease, String event, int crashes);

    /** Sets the deaths to zero, unless the lease is stale. */
    void resetDeaths(Lease lease);
}
