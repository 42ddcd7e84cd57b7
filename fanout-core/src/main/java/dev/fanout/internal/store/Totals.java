// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The internal side of a projection that keeps totals in the store's own schema. They need the whole history, and no order across
 * entities.
 *
 * @param schemaCheck throws a {@code StartRefusedException} if the totals would silently go to another schema than the given one
 */
public record Totals(Consumer<String> schemaCheck) {

    private static volatile Function<Object, Optional<Totals>> accessor = _ -> Optional.empty();

    /** The projection's class calls this when it is initialized, so before it has an instance. */
    public static void install(Function<Object, Optional<Totals>> value) {
        accessor = value;
    }

    public static Optional<Totals> of(@Nullable Object projection) {
        return Optional.ofNullable(projection).flatMap(accessor);
    }
}
