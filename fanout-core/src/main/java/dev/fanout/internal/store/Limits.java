// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.StartRefusedException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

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
            throw new StartRefusedException("stream '" + stream + "' has " + children + " children; at most " + CHILDREN
                    + " are allowed: detach one, or move some to a child stream");
        }
    }

    /**
     * Checks that a child's declared delay matches the stored one.
     *
     * @param child the child's name
     * @param declared the declared delay
     * @param stored the stored delay
     * @throws StartRefusedException if they differ at microsecond precision
     */
    public static void checkSameDelay(String child, Duration declared, Duration stored) {
        if (!stored(declared).equals(stored(stored))) {
            throw new StartRefusedException("child " + child + " is declared with delay " + declared
                    + ", but attached with " + stored
                    + ": stored settings win; declare the same, or change it for all processes with"
                    + " children().delay(..), also from a process that does not declare the child");
        }
    }

    /** Rounds up to microseconds, as the store does. */
    private static Duration stored(Duration delay) {
        return delay.plusNanos(999).truncatedTo(ChronoUnit.MICROS);
    }
}
