// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The properties that must hold throughout a simulation, under any fault. */
public enum Invariant {
    /** An event is published if and only if its transaction committed. */
    COMMITTED_ONLY("what is published was committed"),
    /** An entity's state and version are those of its last committed append. */
    NO_ORPHAN("an entity's state and version are committed with its events, or not at all"),
    /** An append does not depend on any child, relay or other node. */
    APPEND("an append succeeds at once, but for the application's own locks and faults of the database"),
    /** Positions of a partition are dense, and every committed row gets one of them. */
    DENSE_LOG("positions are dense, and nothing is published twice"),
    /** Within an entity, the order of the log is the order of the versions. */
    ENTITY_ORDER("log order is version order, for each entity"),
    /** A cursor only advances, and never passes an unsettled record. */
    CURSOR("a cursor never stands beyond a record that is not settled, and only grows"),
    /** For each child and entity, applied versions strictly increase. */
    VERSIONS_GROW("applied versions of an entity strictly grow, and none overtakes an earlier one"),
    /** Effects in the delivery's own transaction happen exactly once. */
    EXACTLY_ONCE("effects of a transactional delivery, and what is passed on to a stream, happen exactly once"),
    /** A queue instance receives each event once, in version order, regardless of when it was registered. */
    LINES("an instance of a queue gets every event of its tenant exactly once, and those of an entity in order"),
    /** A stale owner commits nothing. */
    FENCE("a stale token commits nothing"),
    /** A lease is taken only from a node that has died, left or released it. */
    OWNERSHIP("a lease is taken from no node that is alive"),
    /**
     * A node whose lease expired during a call starts no further call under it, because external stores cannot be
     * fenced.
     */
    SILENCE("a node that comes out of a call with its lease run out begins no other under it"),
    /** Irreversible effects happen once per event, however often a store is rebuilt. */
    REPLAYS("a rebuild says of each event that the child had got before that it is a replay, and of no other"),
    /** A rebuilt store has the same contents as a store that received every event from the start. */
    REBUILT("a rebuilt store holds all that its history says"),
    /** A caller waiting for a child receives the correct outcome promptly. */
    WAITS("who waits is told what has become of the event, as soon as it is known"),
    /** Totals equal the sums of the entities' contributions. */
    TOTALS("totals across entities equal a recomputation from the history"),
    /** A cursor belongs to a single attachment, and a child attached at the tail receives no earlier events. */
    EPOCH("a cursor moves only in its own epoch, and a child that is attached at the tail is replayed nothing"),
    /** A child never receives an event that its filter rejects. */
    FILTER("no child gets what its filter keeps out"),
    /** A delayed record is never delivered early. */
    DELAY("a delayed record is never early"),
    /** Every record that was skipped is counted. */
    LOSS_COUNTED("every record that was gone before it was delivered is counted as lost"),
    /** Every redelivery has an observed cause. */
    CAUSE("what was acknowledged is delivered again only for a cause"),
    /** Only failed events are parked, and each is eventually applied, filtered or discarded on request. */
    PARKING("only what failed is parked, and nothing parked vanishes"),
    /** Published equals applied, gated, skipped, filtered, parked, discarded, lost and pending. */
    CONSERVATION("published = applied + gated + skipped + filtered + parked + discarded + lost + pending"),
    /** No worker busy-loops while idle. */
    PROGRESS("no worker goes on at once, again and again, when there is nothing to do"),
    /** A closed process has left nothing behind. */
    NOTHING_REMAINS("after close() no task, lease, node or running call remains"),
    /** After faults stop, every committed event is settled at every child. */
    CONVERGENCE("when faults stop, every committed event is settled at every child"),
    /** Once all events are settled, every engine reports that it is healthy. */
    HEALTH("when everything is settled, every engine says that nothing is behind and nothing stuck");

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
