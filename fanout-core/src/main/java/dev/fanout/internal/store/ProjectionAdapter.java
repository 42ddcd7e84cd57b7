// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Generations;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the capabilities of a projection that delegates to another object, such as a framework's bean.
 *
 * <p>The engine normally reads capabilities from the projection's class: whether it overrides {@code reset}, and whether it
 * implements {@link Generations}. A wrapper's class says nothing about its delegate, so a wrapper implements this interface in
 * addition to {@link dev.fanout.Projection} or {@link dev.fanout.TransactionalProjection}.
 */
public interface ProjectionAdapter {

    /**
     * Returns whether {@code reset} empties the derived store.
     *
     * @return false to make the engine refuse an in-place rebuild that would have to empty the store
     */
    boolean canReset();

    /**
     * Returns whether the application's object exists, so that {@link #canReset} does not create it.
     *
     * @return true by default
     * @since 0.7.0
     */
    default boolean isCreated() {
        return true;
    }

    /**
     * Returns the generations of the derived store. Their projections must be of the same kind as this one.
     *
     * @return the generations, an {@link dev.fanout.Inspectable} if they can be compared; null if the store has only one
     */
    @Nullable
    Generations<?> generations();

    /**
     * Returns the tables whose {@link TableCopies} are the generations. A rebuild is then blue/green by default.
     *
     * @return the names as in SQL; empty by default
     */
    default List<String> tables() {
        return List.of();
    }

    /** Returns the delegate if it is declared as {@link Totals}. Only the supplier may create it. */
    default Optional<Supplier<Totals>> totals() {
        return Optional.empty();
    }

    /**
     * Returns why the application cannot fill copies of its {@link #tables}. A rebuild in place remains possible.
     *
     * @return the reason and its remedy; empty by default
     */
    default Optional<String> copyRefusal() {
        return Optional.empty();
    }

    /**
     * Tells each node that declares the projection that a rebuild has replaced its store, before the node delivers to the new one.
     *
     * @param background runs the work that may block, such as clearing a cache, because the caller must not wait
     */
    default void storeReplaced(Consumer<Runnable> background) {}
}
