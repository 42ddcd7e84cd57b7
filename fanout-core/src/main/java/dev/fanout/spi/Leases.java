// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The nodes and what they own. No clock decides here: observers watch counters on their own monotonic clocks, and a
 * lease moves by compare-and-set on its token.
 */
public interface Leases {

    /**
     * A node as stored.
     *
     * @param no its number, never used again
     * @param name its name, for people
     * @param heartbeat its counter
     * @param leaseLength how long its counter must stand still before it counts as dead
     * @param children the children that it can run, as {@code child@} those of whose store it can fill any copy, and as
     *     {@code queue(function)} what instances of queues may filter by
     */
    record Node(long no, String name, long heartbeat, Duration leaseLength, Set<String> children) {

        /** Copies the set. */
        public Node {
            children = Set.copyOf(children);
        }
    }

    /**
     * A lease as stored.
     *
     * @param resource what is owned
     * @param node the owner, also one whose ownership was ended by others and that may still be at it; empty when it was released
     * @param token the highest token given so far
     */
    record Held(String resource, OptionalLong node, long token) {}

    /**
     * A partition of a child in which something is asked for parked events.
     *
     * @param attachment the number of the child's attachment
     * @param partition the partition of its stream
     */
    record Asked(int attachment, int partition) {}

    /**
     * A life of the database. Another begins when committed transactions may have been lost ({@link Attachments#restored}).
     *
     * @param no its number, from 0
     * @param over whether the database shows that this is another life already, of which nothing is stored yet
     */
    record Incarnation(int no, boolean over) {}

    /**
     * All nodes, leases, heads, streams and children, at one moment. MUST be of one snapshot: an attachment is begun under a lease
     * of the same survey, and whoever changes it afterwards has raised the token that the taker compares.
     *
     * @param nodes the nodes
     * @param leases the leases taken so far; a resource that never was is absent, or has no owner and the token 0
     * @param ended the resources whose ownership was ended by others, and whose owner has neither released nor taken them again: it may
     *     still be in a call
     * @param heads for each partition that holds records, the position behind its last
     * @param layout the streams and the attached children
     * @param asked where something is asked for parked events
     * @param incarnation which life of the database it is
     */
    record Survey(
            List<Node> nodes,
            List<Held> leases,
            Set<String> ended,
            Map<StreamPartition, Long> heads,
            Layout layout,
            Set<Asked> asked,
            Incarnation incarnation) {

        /** Copies the collections. */
        public Survey {
            nodes = List.copyOf(nodes);
            leases = List.copyOf(leases);
            ended = Set.copyOf(ended);
            // in the order given: who acts on one after another acts alike in every process
            heads = Collections.unmodifiableMap(new LinkedHashMap<>(heads));
            asked = Set.copyOf(asked);
        }
    }

    /**
     * Adds a node.
     *
     * @param name its name, for people
     * @param leaseLength how long its counter must stand still before others may take its leases; in whole milliseconds, at most a day
     * @param children the children that it can run
     * @return its number, never used before
     */
    long join(String name, Duration leaseLength, Set<String> children);

    /**
     * Raises a node's counter. Runs apart from all other work, so that nothing can starve it.
     *
     * @param node which node
     * @return false if others have removed the node: it must join again
     */
    boolean beat(long node);

    /**
     * Says what a node can run from now on. Runs apart from all other work, too: the next beat waits for it.
     *
     * @param node which node
     * @param children the children that it can run
     */
    void knows(long node, Set<String> children);

    /**
     * Reads everything, in one statement.
     *
     * @return the survey
     */
    Survey survey();

    /**
     * Takes a resource that is free, or whose owner is dead, by compare-and-set. Whatever still blocks it on behalf of
     * a dead owner (a transaction that holds the lease row) is ended.
     *
     * @param resource what to own
     * @param seen the token last seen, 0 for a resource that never was taken
     * @param node the new owner
     * @return the lease with its new token; empty if another was first
     */
    Optional<Lease> take(String resource, long seen, long node);

    /**
     * Gives a resource back, at once free for others, and tells them.
     *
     * @param lease what to give back; nothing happens if it has been taken since
     */
    void release(Lease lease);

    /**
     * Removes a node: oneself at a graceful stop, or one that has long been dead.
     *
     * @param node which node
     */
    void remove(long node);
}
