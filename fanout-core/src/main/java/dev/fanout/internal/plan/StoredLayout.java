// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import dev.fanout.FanoutException;
import dev.fanout.internal.store.Layout;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stored layout, or why it is unknown.
 *
 * @param layout is empty before the schema exists, and after a failure
 * @param mayGuess whether a plan may assume an empty layout after a failure, because the engine will not start
 */
public record StoredLayout(Layout layout, @Nullable FanoutException failure, boolean mayGuess) {

    private static final Layout EMPTY = new Layout(List.of(), List.of());

    /** Keeps a failure, because a plan that declares no stream does not need the layout. */
    public static StoredLayout read(Supplier<Optional<Layout>> store, boolean mayGuess) {
        try {
            return new StoredLayout(store.get().orElse(EMPTY), null, mayGuess);
        } catch (FanoutException unavailable) {
            return new StoredLayout(EMPTY, unavailable, mayGuess);
        }
    }
}
