// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stores the filters that processes have declared for a child. A store's {@link dev.fanout.spi.Attachments} may implement it.
 * Opening the store adds a changed filter to the history. A history survives a rename and a rebuild.
 * A reattachment keeps its filters, because their nodes may still run, and drops its notes.
 * Filters are in their stored form, with an empty text for no filter.
 */
public interface FilterHistories {

    /** The number of filters that a history keeps. MUST match set-filter.sql. */
    int LENGTH = 16;

    /**
     * The history of one child.
     *
     * @param current the filter of the process that was built last
     * @param filters the distinct filters, in the order of their first declaration
     * @param notes texts that the engine has stored with the history
     */
    record FilterHistory(String current, List<String> filters, Set<String> notes) {}

    /** Reads the histories of those attached children whose filter has ever changed, by name. */
    Map<String, FilterHistory> filterHistories(Collection<String> children);

    /** Reads the current filter of a child, whether or not it has ever changed. */
    String currentFilter(String child);

    /**
     * Adds and removes notes atomically.
     *
     * @param replaced the filter to replace with {@code replacement}, if it is still the current one
     */
    void updateFilterHistory(String child, Set<String> added, Set<String> removed, String replaced, String replacement);

    /** Marks a child and all children downstream of it as needing a rebuild. */
    void markIncomplete(int attachment);
}
