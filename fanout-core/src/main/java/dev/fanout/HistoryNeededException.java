// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.Set;

/** Thrown when history is not pruned because children would need it for a rebuild. */
public final class HistoryNeededException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final transient Set<String> children;

    /**
     * Creates the exception.
     *
     * @param children the children that need it
     */
    public HistoryNeededException(Set<String> children) {
        super("history is not pruned: children " + children
                + " would need it to be rebuilt; keep it, detach them, or force it;"
                + " children().list() then shows the time before which their history is missing");
        this.children = Set.copyOf(children);
    }

    /**
     * Returns the children that need the history.
     *
     * @return their names; null only after the exception was serialized
     */
    public Set<String> children() {
        return children;
    }
}
