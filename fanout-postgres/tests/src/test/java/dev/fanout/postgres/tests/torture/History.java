// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * What happened in a run, as it was recorded outside the database under test. Times are microseconds of the machine's clock,
 * which all processes of a run share.
 *
 * @param transactions what the applications wrote
 * @param attempts each call of a projection
 * @param effects what the derived stores hold, in the order in which it came about there
 * @param causes what may have caused a repeat
 * @param handOuts each item of a queue that a consumer got
 */
record History(
        List<Transaction> transactions,
        List<Attempt> attempts,
        List<Effect> effects,
        List<Cause> causes,
        List<HandOut> handOuts) {

    /** One event as it was appended, or delivered. The entity is named with its tenant: {@code acme/asset-1}. */
    record Fact(String entity, long version, UUID event, String type) {

        String tenant() {
            return entity.substring(0, entity.indexOf('/'));
        }

        @Override
        public String toString() {
            return entity + " v" + version + " " + type + " " + event;
        }
    }

    /** What the application knows of its transaction. */
    enum End {
        COMMITTED,
        ROLLED_BACK,
        /** The commit was sent, and no answer came; or the process died. */
        UNKNOWN
    }

    /** A transaction that appended; one that never got so far as to ask for its commit need not be there. */
    record Transaction(String name, long at, End end, List<Fact> facts) {}

    /** What a process does with an event. What failed, or was killed, has no end. */
    interface Work {

        long begun();

        OptionalLong ended();

        default boolean isOpenAt(long moment) {
            return begun() <= moment && (ended().isEmpty() || ended().getAsLong() > moment);
        }
    }

    /** One call of a projection for one event. */
    record Attempt(String node, long no, String child, int partition, Fact fact, long begun, OptionalLong ended)
            implements Work {

        String resource() {
            return "child/" + child + "/" + partition;
        }

        @Override
        public String toString() {
            return child + " " + fact + " on " + node + " at " + begun;
        }
    }

    /** What became of an item in a consumer's hands. */
    enum Fate {
        /** Nothing was ever said of it. */
        KEPT,
        /** It was said to be done, and no answer came. */
        ACKNOWLEDGING,
        /** It was given back, and no answer came. */
        GIVING_BACK,
        /** The consumer had claimed it ahead, never started it, and asked the store to undo that claim. */
        UNCLAIMING,
        ACKNOWLEDGED,
        GIVEN_BACK,
        /** The answer was that somebody else had it by then. */
        LOST
    }

    /**
     * One item of a queue in a consumer's hands.
     *
     * @param node whose consumer; it has one, which claims once at a time
     * @param line the instance with its tenant: {@code acme/worker}
     * @param attempt how often the item had been handed out by then, as the queue says
     * @param fact the event
     * @param asked when the claim was sent: one claim brings several items
     * @param begun when the item was there
     * @param fate what became of it
     * @param sent when that was said; nothing means anything before
     * @param ended when the answer was there
     */
    record HandOut(
            String node,
            String line,
            int attempt,
            Fact fact,
            long asked,
            long begun,
            Fate fate,
            long sent,
            OptionalLong ended)
            implements Work {

        boolean isOfOneClaimWith(HandOut other) {
            return node.equals(other.node) && asked == other.asked;
        }

        @Override
        public String toString() {
            return "attempt " + attempt + " of " + line + " at " + fact + " on " + node + " at " + begun + ", " + fate;
        }
    }

    /** What came about in a derived store. */
    record Effect(String child, Fact fact, String node) {}

    /** What may have caused a repeat. All but the crashes are what the engine itself told its listener. */
    enum Kind {
        FAILED_ATTEMPT,
        LOST_LEASE,
        LOST_CONNECTION,
        /** The end of what the last began. */
        CONNECTED_AGAIN,
        RELOADED,
        CRASH_OF_NODE,
        CRASH_OF_SERVER
    }

    /**
     * One cause.
     *
     * @param kind what it was
     * @param node whose; of a crash of the server, nobody's
     * @param resource which child's partition; not of connections and crashes
     * @param at when
     */
    record Cause(Kind kind, String node, String resource, long at) {}
}
