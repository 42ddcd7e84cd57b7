// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.StartRefusedException;
import java.time.Duration;

/** Limits on streams and children, checked at declaration and again when they are stored. */
public final class Limits {

    /** The maximum number of children of one stream. Each child costs one cursor per partition on some node. */
    public static final int CHILDREN = 108;

    /**
     * A stream keeps its records for at least this much more than its children's longest delay, so that they can catch up.
     */
    public static final Duration BEYOND_DELAY = Duration.ofHours(1);

    /** The maximum number of lanes, which are numbered from 0. */
    public static final int LANES = 8;

    private Limits() {}

    /**
     * Checks the number of children of a stream.
     *
     * @param stream the stream's name
     * @param children the number of children that would be attached
     * @throws StartRefusedException if the number exceeds {@link #CHILDREN}
     */
    public static void checkChildren(String stream, long children) {
        if (children > CHILDREN) {
            throw StartRefusedException.of(
                    "stream '" + stream + "' has " + children + " children; at most " + CHILDREN + " are allowed:",
                    "detach one, or move some to a child stream");
        }
    }
}
