// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.List;

/**
 * The high-water mark of a lane, with its gaps. Every outbox id up to the mark is either published or was rolled back,
 * except for the ids in the gaps, which may still commit.
 *
 * @param mark the highest published id
 * @param missing the gaps below the mark, ascending and not overlapping
 */
public record Frontier(long mark, List<Range> missing) {

    /** The frontier of a lane that has published nothing. */
    public static final Frontier START = new Frontier(0, List.of());

    /**
     * A gap: a range of ids that the relay has not seen.
     *
     * @param from the first id, inclusive
     * @param to the last id, inclusive
     */
    public record Range(long from, long to) {}

    /** Copies the list. */
    public Frontier {
        missing = List.copyOf(missing);
    }
}
