// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.Collection;
import java.util.Objects;

/** Validates collection arguments. */
public final class ArgumentChecks {

    private ArgumentChecks() {}

    /**
     * Returns the collection after checking that neither it nor any element is null.
     *
     * @throws NullPointerException with the argument's name and, for an element, its index
     */
    public static <C extends Collection<?>> C requireNonNullElements(String name, C all) {
        int place = 0;
        for (Object one : Objects.requireNonNull(all, name)) {
            if (one == null) {
                throw new NullPointerException(name + "[" + place + "]");
            }
            place++;
        }
        return all;
    }
}
