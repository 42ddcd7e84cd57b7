// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Children.DiscardResult;

/** Explains to an operator why an event was not given up, or not yet. */
public final class DiscardRefusals {

    private DiscardRefusals() {}

    /** Returns the cause and the remedy, for any result except {@link DiscardResult#DISCARDED}. */
    public static String explain(DiscardResult result, String child, long version) {
        return switch (result) {
            case DISCARDED -> throw new IllegalArgumentException("the event was discarded");
            case PENDING ->
                "The call of " + child + " hangs. Restart its process, and the next owner gives version " + version
                        + " up instead of calling it.";
            case APPLIED -> child + " has applied version " + version + " or a later one. No action is needed.";
            case NOT_FAILING ->
                "Version " + version + " is not being retried in " + child + ", and has not parked the entity."
                        + " Look up the entity, and name the version that fails.";
            case NO_ANSWER ->
                "No node has answered for " + child + " in time. Resume it if it is paused, start a node that runs it,"
                        + " or wait for its running call to end. Then try again.";
        };
    }
}
