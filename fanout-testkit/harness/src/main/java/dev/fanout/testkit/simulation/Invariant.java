// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The properties that must hold throughout a simulation, under any fault. */
public enum Invariant {
    /** An event is published if and only if its transaction committed. */
    COMMITTED_ONLY("only committed events are published"),
    /** An entity's state and version are those of its last committed append. */
    NO_ORPHAN("an entity's state and version are committed with its events, or not at all"),
    /** An append does not depend on any child, relay or other node. */
    APPEND("an append succeeds immediately, unless the application holds the entity's lock or the database fails"),
    /** Positions of a partition are dense, and every committed row gets one of them. */
    DENSE_LOG("positions are dense, and nothing is published twice"),
    /** Within an entity, the order of the log is the order of the versions. */
    ENTITY_ORDER("each entity's events are logged in version order"),
    /** A cursor only advances, and never passes an unsettled record. */
    CURSOR("a cursor only advances, and never passes an unsettled record"),
    /** For each child and entity, applied versions strictly increase. */
    VERSIONS_GROW("the applied versions of an entity strictly increase, and none is applied before an earlier version"),
    /** Effects in the delivery's own transaction happen exactly once. */
    EXACTLY_ONCE("transactional effects and forwarding to a stream happen exactly once"),
    /** A queue instance receives each event once, in version order, regardless of when it was registered. */
    LINES("a queue instance receives each event of its tenant exactly once, in version order per entity"),
    /** A stale owner commits nothing. */
    FENCE("no write commits with a stale fencing token"),
    /** A lease is taken only from a node that has died, left or released it. */
    OWNERSHIP("a lease is never taken from a live node"),
    /**
     * A node whose lease expired during a call starts no further call under it, because external stores cannot be
     * fenced.
     */
    SILENCE("a node whose lease expired during a call starts no further call under that lease"),
    /** Irreversible effects happen once per event, however often a store is rebuilt. */
    REPLAYS("a rebuild marks an event as replayed if and only if the child had already received it"),
    /** A rebuilt store has the same contents as a store that received every event from the start. */
    REBUILT("a rebuilt store contains every event of its history"),
    /** A caller waiting for a child receives the correct outcome promptly. */
    WAITS("a waiting caller receives the event's outcome as soon as it is known"),
    /** Totals equal the sums of the entities' contributions. */
    TOTALS("totals across entities equal a recomputation from the history"),
    /** A cursor belongs to a single attachment, and a child attached at the tail receives no earlier events. */
    EPOCH("a cursor moves only in its own epoch, and a child attached at the tail receives no earlier events"),
    /** A child never receives an event that its filter rejects. */
    FILTER("a child never receives an event that its filter rejects"),
    /** A delayed record is never delivered early. */
    DELAY("a delayed record is never delivered early"),
    /** Every record that was skipped is counted. */
    LOSS_COUNTED("every record deleted before delivery is counted as lost"),
    /** Retention removes an unread record only for a child that declares {@code dropBehind}. */
    UNREAD_KEPT("a child without dropBehind loses no record to retention"),
    /** Every redelivery has an observed cause. */
    CAUSE("an acknowledged event is redelivered only after a failure or a change of owner"),
    /** Only failed events are parked, and each is eventually applied, filtered or discarded on request. */
    PARKING("only failed events are parked, and no parked event is lost"),
    /** Published equals applied, gated, skipped, filtered, parked, discarded, lost and pending. */
    CONSERVATION("published = applied + gated + skipped + filtered + parked + discarded + lost + pending"),
    /** No worker busy-loops while idle. */
    PROGRESS("no worker busy-loops while idle"),
    /** A closed process has left nothing behind. */
    NOTHING_REMAINS("after close() no task, lease, node or running call remains"),
    /** After faults stop, every committed event is settled at every child. */
    CONVERGENCE("when faults stop, every committed event is settled at every child"),
    /** Once all events are settled, every engine reports that it is healthy. */
    HEALTH("once all events are settled, every engine reports that it is drained and healthy"),
    /** An accepted timer fires once, in due order and not early, or is cancelled or visibly dropped. */
    TIMERS("an accepted timer fires once, in due order and not early, or is cancelled or visibly dropped"),
    /** A scheduled retry happens when it is due, and not earlier. */
    RETRIES("a scheduled retry happens when it is due, and not earlier"),
    /** Deliveries neither exceed a rate limit nor stay far below it. */
    RATE("deliveries neither exceed a rate limit nor stay far below it"),
    /** Pruning keeps what the policy promises, and a rebuild is complete, refused or reported. */
    HISTORY("pruning keeps what the policy promises, and a rebuild is complete, refused or reported"),
    /** A subscriber receives every event in order or is notified of the gap, and its staleness is never too low. */
    SUBSCRIPTIONS(
            "a subscriber receives every event in order or is notified of the gap, and its staleness is never too low"),
    /** An erased event is not delivered again, and each child that received it gets the tombstone. */
    ERASURE("an erased event is not delivered again, and each child that received it gets the tombstone"),
    /** An event that a running release accepts is delivered, or the status reports it. */
    ROLLOUT("an event that a running release accepts is delivered, or the status reports it"),
    /** Due work that makes no progress shows in the problem list. */
    VISIBILITY("due work that makes no progress shows in the problem list"),
    /** No call starts after a shutdown has begun, a lease has expired or the node has read a pause. */
    LATE_CALLS("no call starts after a shutdown has begun, a lease has expired or the node has read a pause"),
    /** A graceful stop repeats nothing, and a fault at most two seconds of work beside the running calls. */
    REPEATS("a graceful stop repeats nothing, and a fault at most two seconds of work beside the running calls"),
    /** A call is interrupted if and only if it exceeds the handler timeout. */
    HANDLER_TIMEOUT("a call is interrupted if and only if it exceeds the handler timeout"),
    /**
     * A child with one call at a time receives a tenant's events in append order, and passes only those that fail.
     *
     * @since 0.9.0
     */
    APPEND_ORDER(
            "a child with one call at a time receives a tenant's events in append order, and passes only those that fail"),
    /**
     * A list keeps its handler's bounds, never mixes replays and new events, and its failure blames no event.
     *
     * @since 0.12.0
     */
    LISTS("a list keeps its handler's bounds, never mixes replays and new events, and its failure blames no event"),
    /** Claims ahead keep {@code inFlight} and each entity's order, make no job dead, and repeat at most 100 ms of finished calls. */
    CLAIMS_AHEAD(
            "claims ahead keep inFlight and the order, make no job dead, and repeat at most 100 ms of finished calls"),
    /** A schedule runs each due time once and never early, or one late run replaces those that it has missed. */
    SCHEDULES("a schedule runs each due time once and never early, or one late run replaces those that it has missed"),
    /** A handler that a running process declares gets its events, or the status says why not. */
    PLANNED_STREAMS("a handler that a running process declares gets its events, or the status says why not"),
    /** A new handler or method changes nothing that another reader receives. */
    OTHER_READERS("a new handler or method changes nothing that another reader receives");

    private final String sentence;

    Invariant(String sentence) {
        this.sentence = sentence;
    }

    /**
     * Returns a description of the invariant.
     *
     * @return a single sentence
     */
    public String sentence() {
        return sentence;
    }
}
