// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.util.Collection;
import java.util.Objects;

/** What a caller hands in, several at a time: a null among them is named with its place. */
public final class Arguments {

    private Arguments() {}

    /**
     * Refuses null.
     *
     * @param <C> the kind of collection
     * @param name the argument's name
     * @param all what was handed in
     * @return the same
     * @throws NullPointerException if it is null or has a null in it, with the name and the place from 0
     */
    public static <C extends Collection<?>> C complete(String name, C all) {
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
