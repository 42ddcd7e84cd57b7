// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** What must hold at every moment of a simulation, whatever goes wrong. */
public enum Invariant {
    /** An event is published if and only if its transaction committed. */
    COMMITTED_ONLY("what is published was committed"),
    /** An entity's state and version are those of its last append that was committed. */
    NO_ORPHAN("an entity's state and version are committed with its events, or not at all"),
    /** An append does not depend on any child, relay or other node. */
    APPEND("an append succeeds at once, but for the application's own locks and faults of the database"),
    /** Positions of a partition are dense, and every committed row gets one of them. */
    DENSE_LOG("positions are dense, and nothing is published twice"),
    /** Within an entity, the order of the log is the order of the versions. */
    ENTITY_ORDER("log order is version order, for each entity"),
    /** A cursor only grows, and stands beyond nothing that is not settled. */
    CURSOR("a cursor never stands beyond a record that is not settled, and only grows"),
    /** For each child and entity, applied versions strictly grow. */
    VERSIONS_GROW("applied versions of an entity strictly grow, and none overtakes an earlier one"),
    /** Effects in the delivery's own transaction happen exactly once. */
    EXACTLY_ONCE("effects of a transactional delivery, and what is passed on to a stream, happen exactly once"),
    /** An instance of a queue gets each event once, in version order, whenever it came. */
    LINES("an instance of a queue gets every event of its tenant exactly once, and those of an entity in order"),
    /** A stale owner commits nothing. */
    FENCE("a stale token commits nothing"),
    /** A lease is taken only from a node that is dead, gone or has given it back. */
    OWNERSHIP("a lease is taken from no node that is alive"),
    /** No fence reaches a foreign store. */
    SILENCE("a node that comes out of a call with its lease run out begins no other under it"),
    /** What can't be taken back is done once for each event, however often a store is rebuilt. */
    REPLAYS("a rebuild says of each event that the child had got before that it is a replay, and of no other"),
    /** A derived store that was made again holds what it would hold had it been there always. */
    REBUILT("a rebuilt store holds all that its history says"),
    /** Who waits for a child is told the truth, and in time. */
    WAITS("who waits is told what has become of the event, as soon as it is known"),
    /** Totals are the sums of what the entities contribute. */
    TOTALS("totals across entities equal a recomputation from the history"),
    /** A cursor belongs to one attachment; one at the tail replays nothing. */
    EPOCH("a cursor moves only in its own epoch, and a child that is attached at the tail is replayed nothing"),
    /** No child gets what its filter keeps out. */
    FILTER("no child gets what its filter keeps out"),
    /** A delayed record is never early. */
    DELAY("a delayed record is never early"),
    /** Every record that was skipped is counted. */
    LOSS_COUNTED("every record that was gone before it was delivered is counted as lost"),
    /** A repeat has a cause that was seen. */
    CAUSE("what was acknowledged is delivered again only for a cause"),
    /** Only what failed is parked, and what is parked ends applied, filtered or discarded by request. */
    PARKING("only what failed is parked, and nothing parked vanishes"),
    /** Published equals applied, gated, skipped, filtered, parked, discarded, lost and pending. */
    CONSERVATION("published = applied + gated + skipped + filtered + parked + discarded + lost + pending"),
    /** No worker turns in circles while nothing happens. */
    PROGRESS("no worker goes on at once, again and again, when there is nothing to do"),
    /** A closed process has left nothing behind. */
    NOTHING_REMAINS("after close() no task, lease, node or running call remains"),
    /** When faults stop, everything arrives. */
    CONVERGENCE("when faults stop, every committed event is settled at every child"),
    /** An engine knows how it is. */
    HEALTH("when everything is settled, every engine says that nothing is behind and nothing stuck");

    private final String sentence;

    Invariant(String sentence) {
        this.sentence = sentence;
    }

    /**
     * Returns the rule.
     *
     * @return one sentence
     */
    public String sentence() {
        return sentence;
    }
}
