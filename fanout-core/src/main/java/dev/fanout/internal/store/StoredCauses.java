// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.regex.Pattern;

/**
 * Holds the phrases in stored causes that decide behaviour. All other words of a cause are only shown, and may change.
 *
 * <p>The phrases are a stored format: nodes of different releases MUST agree on them, and SQL statements and migrations repeat
 * some. Add no phrase: a new fact gets a column.
 */
public final class StoredCauses {

    /** Replaces a cause that may quote an erased entity. */
    public static final String ERASED = Erasures.CAUSE;

    /** The cause of an incarnation that began because the tables were emptied. Only SQL writes it. */
    public static final String EMPTIED = "emptied";

    /** The cause of a queue item whose claim has expired. A retry schedule also requeues an item that died of it. */
    public static final String LEASE_EXPIRED = "its lease was over";

    /** The cause of a retry whose delay the handler has chosen. It is never claimed early. */
    public static final String DEFERRED = "deferred by the handler";

    /** The cause of a timer that keeps its place in its entity's order. A timer with another cause blocks no other. */
    public static final String LOCK_CONFLICT =
            "an open transaction is creating the entity, or holds another lock that the append needs";

    /** Starts a queue's failure that reports an outage of its handler. An erasure keeps it. */
    public static final String STARVED = "starved: ";

    /** Starts the cause of a {@code late} problem that reports a slow handler. */
    public static final String SLOW_HANDLER = "its handler takes ";

    /** Starts the last line of a transient failure. Parked entities are grouped by the first line, also by earlier releases. */
    public static final String TRANSIENT_RULE = "\nTransient by rule: ";

    /** Precedes the rule in the one-line form of a transient failure. */
    public static final String TRANSIENT_TAG = "[transient: ";

    /** Starts a stack frame in a failure's text. */
    public static final String FRAME = "\n  at ";

    /** Starts a further exception in a failure's text. */
    public static final String CAUSED_BY = "\nCaused by: ";

    /** Occurs in the cause of a {@code foreign_store} problem whose child is refused. Release 0.13 stored other words before it. */
    public static final String WRITES_NOTHING = "writes nothing, because ";

    /** Starts the cause of a rebuild that is retrying the reset of its store. */
    public static final String RESET_FAILED = "the store can't be emptied: ";

    /** Starts the cause of a blocked switch that cannot be forced. */
    public static final String WRONG_GENERATION = "not switching: the new generation ";

    /** Ends the cause of a finished rebuild that expected the append order. A drill with only this cause has not failed. */
    public static final String UNORDERED =
            "the replay was unordered: it went entity by entity, so a read model that joins entities may be wrong,"
                    + " and a drill is inconclusive. Rebuild again once all nodes run release 0.9 or later with the same"
                    + " declaration of the child; if they did, their log has the reason";

    /** The format of the start of a drill's findings, with two counts. An erasure keeps such a cause. */
    public static final String DRILL_FINDINGS = "%,d of %,d entities differ";

    /** Starts an audit's refusal to repair that may quote an entry. An erasure replaces such a refusal. */
    public static final String QUOTES_ENTRY = "an entry ";

    /** Precedes the SQLSTATE in a document's error. The documents module recognizes timeouts and lock conflicts by it. */
    public static final String SQL_STATE = " (SQLSTATE ";

    private static final String DROP_FAILED = "copy %s can't be dropped: ";
    private static final Pattern FAILED_DROP = Pattern.compile(DROP_FAILED.replace("%s", "\\d+"));

    private StoredCauses() {}

    /** Returns the cause of a rebuild that is retrying to drop a generation. */
    public static String dropFailed(int generation, String failure) {
        return DROP_FAILED.formatted(generation) + failure;
    }

    public static boolean isDropFailed(String cause) {
        return FAILED_DROP.matcher(cause).lookingAt();
    }

    /** Returns the words by which {@code events_not_routed} names an entity type. A row from release 0.12 has only these. */
    public static String unroutedType(String entityType) {
        return "entity type '" + entityType + "'";
    }
}
