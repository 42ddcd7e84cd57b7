// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps the new generation of a blue/green rebuild in copies of the application's tables. {@link RebuildRecords#proceed} replaces
 * the rows of the live tables in the transaction that switches, so every generation that serves writes to those.
 * Any node may call any method at any time, and repeat it.
 */
public interface TableCopies {

    /** The copies of one rebuild. */
    interface Copy {

        /**
         * Directs a delivery's transaction to the copies. It then cannot commit if it has used one of the live tables, or has
         * written to another table of the application.
         *
         * @return false if the transaction was directed before
         */
        boolean enter(Object tx) throws Exception;
    }

    /**
     * The result of checking tables for a rebuild in place.
     *
     * @param refusal why they cannot be emptied
     * @param rowSecurity whether policies hide rows from the application, so that only TRUNCATE removes them all
     */
    record Truncation(Optional<String> refusal, boolean rowSecurity) {}

    /** Returns why these tables cannot be copied, or why their rows could not be replaced safely. */
    Optional<String> copyRefusal(List<String> tables);

    /** Checks whether these tables can be emptied for a rebuild in place. */
    Truncation checkTruncation(List<String> tables);

    /**
     * Returns those tables that have rows, if the history has an event for them. Works before the store is opened. A table whose
     * rows the role cannot see counts unless it has no pages.
     *
     * @param streams the event must have been appended to one of these
     * @param types the event must have one of these stored types; empty for any
     */
    List<String> filledWithHistory(List<String> tables, Set<Integer> streams, Set<String> types);

    /** Empties the tables in a transaction, or fails quickly if they are in use. The caller has checked that the names are SQL identifiers. */
    void truncate(Object tx, List<String> tables) throws Exception;

    /** Creates or finds the copies of a generation. Returns empty if it serves; it MUST then be activated before it writes. */
    Optional<Copy> open(String child, int generation, List<String> tables);

    /**
     * Makes sure that the live tables have the rows of a generation that serves. A backup of release 0.13 can be from before their
     * replacement, because that release switched in two steps.
     *
     * @return true for the first call that finds them replaced
     */
    boolean replaceRows(String child, int generation);

    /** Lets a rebuild switch to copies with fewer rows than their tables. Returns false unless a blue/green rebuild has yet to switch. */
    boolean acceptFewerRows(String child);

    /** Drops all copies that are no longer needed. Returns the child to generation 0 if its rows were replaced. */
    void drop(String child);
}
