// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;

/** Thrown when no child has the given name. */
public final class UnknownChildException extends FanoutException {

    private static final long serialVersionUID = 1L;

    private final String child;
    private final transient List<String> known;

    /**
     * Creates the exception.
     *
     * @param child the name
     * @param known the names of the known children
     * @param remedy what to do
     */
    public UnknownChildException(String child, List<String> known, String remedy) {
        super("there is no child '" + child + "' " + remedy + "; known children: " + known);
        this.child = child;
        this.known = List.copyOf(known);
    }

    /** {@return the unknown name} */
    public String child() {
        return child;
    }

    /**
     * Returns the names of the known children.
     *
     * @return the names; null only after the exception was serialized
     */
    public List<String> known() {
        return known;
    }
}
