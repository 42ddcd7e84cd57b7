// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.Inspector;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.TableSize;
import dev.fanout.internal.store.Timers;
import java.util.List;
import java.util.Map;

/** The readings that only the command line, the console and the meters show. They fail as {@link Inspector} does. */
public interface Diagnostics {

    /**
     * Reads the sizes of the store's tables, without scanning them.
     *
     * @return the tables, largest first; empty for a store without tables
     * @throws FanoutException if a table is locked exclusively, as during {@code VACUUM FULL}
     */
    List<TableSize> tableSizes();

    /**
     * Reads the tables that the nodes declare for a handler.
     *
     * @param child the handler's name
     * @return the sorted names; empty if no node declares any
     */
    List<String> tables(String child);

    /** Finds the tenants that have an entity with the type and id of this one. Examines the first 10,000 tenants. */
    History.Tenants tenantsOf(EntityRef entity);

    /** Returns whether a node can write a second generation of a handler's store, as a blue/green rebuild or a drill does. */
    boolean hasGenerations(String child);

    /**
     * Reads whether a child's rebuild has switched, and is dropping the former generation.
     *
     * @param child the child's name
     * @return false if a cancelled rebuild or a drill is dropping its own generation
     */
    boolean hasSwitched(String child);

    /** Lists waiting timers, as {@link Timers#list} does. */
    List<Timers.Waiting> timers(Timers.Selection selection, int limit);

    /** Reads a child's settings by name, as a node last declared them. Empty if it is not attached, or no node has stored any. */
    Map<String, String> settings(String child);

    /**
     * Reads the tables that a documents definition watches, as a node last stored them.
     *
     * @param definition the definition's name
     * @return one entry per table and lookup, ordered by table; empty until a node has run the definition
     */
    List<DocumentWatch> documentWatches(String definition);

    /**
     * Reads the failing documents of a definition.
     *
     * @param definition the definition's name
     * @param limit the maximum number, 1 or more
     * @return the failures, most recent first; empty for an unknown definition
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<DocumentFailure> documentFailures(String definition, int limit);
}
