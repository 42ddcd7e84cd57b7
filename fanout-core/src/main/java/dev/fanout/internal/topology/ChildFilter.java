// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.internal.runtime.CallWatchdog;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What lets events through to a child: what is declared in words and then, for what is left, a registered function.
 *
 * @param words the declarative filter, if any
 * @param function the function, if any
 */
public record ChildFilter(@Nullable Filter words, @Nullable Predicate<Event> function) implements Predicate<Event> {

    /** Lets everything through. */
    public static final ChildFilter ALL = new ChildFilter(null, null);

    @Override
    public boolean test(Event event) {
        return passesWords(event) && (function == null || function.test(event));
    }

    /** The same, but the function has only as long as a call of a projection. */
    public boolean test(Event event, CallWatchdog callWatchdog) {
        return passesWords(event) && (function == null || callWatchdog.test(function, event));
    }

    /** Whether what is declared in words lets an event through: our code, which always returns. */
    public boolean passesWords(Event event) {
        return words == null || words.passes(event);
    }

    /**
     * Returns whether there is nothing to decide.
     *
     * @return true if everything passes
     */
    public boolean isAll() {
        return words == null && function == null;
    }
}
