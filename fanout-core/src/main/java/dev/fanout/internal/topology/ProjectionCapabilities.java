// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Generations;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.internal.store.Totals;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads the optional capabilities of a child's projection, also through a {@link ProjectionAdapter}. */
public final class ProjectionCapabilities {

    private ProjectionCapabilities() {}

    /** Returns whether a declared projection overrides a method without parameters. */
    public static boolean overrides(Projection declared, String method) {
        try {
            return declared.getClass().getMethod(method).getDeclaringClass() != Projection.class;
        } catch (NoSuchMethodException | LinkageError unknown) {
            return true;
        }
    }

    /** Checks in advance, because the default {@code reset} would throw only after the child has been stopped. */
    public static boolean implementsReset(Object projection, int parameters) {
        if (projection instanceof ProjectionAdapter adapter) {
            return adapter.canReset();
        }
        return Arrays.stream(projection.getClass().getMethods())
                .filter(method -> method.getName().equals("reset"))
                .filter(method -> method.getParameterCount() == parameters)
                .anyMatch(method ->
                        !Set.of(Projection.class, TransactionalProjection.class).contains(method.getDeclaringClass()));
    }

    /** Returns whether a projection is known to have neither {@code reset} nor generations. Runs no application code. */
    public static boolean lacksReset(ChildSpec<?> child) {
        Object projection = child.transactional() != null ? child.transactional() : child.projection();
        if (projection instanceof ProjectionAdapter adapter && !adapter.isCreated()) {
            return false;
        }
        try {
            return projection != null
                    && generations(child) == null
                    && !implementsReset(projection, child.transactional() == null ? 0 : 1);
        } catch (LinkageError optionalDependency) {
            // Reflection loads the parameter types of every public method.
            return false;
        }
    }

    /** Returns the tables that a child declares. Runs no application code. */
    public static List<String> tables(ChildSpec<?> child) {
        return child.transactional() instanceof ProjectionAdapter adapter ? adapter.tables() : List.of();
    }

    /** Runs no application code. */
    public static boolean keepsTotals(ChildSpec<?> child) {
        return totals(child).isPresent();
    }

    /** Returns the {@link Totals} among some children. May create them. */
    public static List<Totals> totals(List<? extends ChildSpec<?>> children) {
        return children.stream()
                .flatMap(child -> totals(child).stream())
                .map(Supplier::get)
                .toList();
    }

    private static Optional<Supplier<Totals>> totals(ChildSpec<?> child) {
        return child.transactional() instanceof ProjectionAdapter adapter
                ? adapter.totals()
                : Totals.of(child.transactional()).map(totals -> () -> totals);
    }

    /** Returns why the application cannot fill copies of a child's tables. */
    public static Optional<String> copyRefusal(ChildSpec<?> child) {
        return child.transactional() instanceof ProjectionAdapter adapter ? adapter.copyRefusal() : Optional.empty();
    }

    /** Returns the generations of a child's store, or null if it has only one. */
    public static @Nullable Generations<?> generations(ChildSpec<?> child) {
        Object projection = child.transactional() != null ? child.transactional() : child.projection();
        if (projection instanceof ProjectionAdapter adapter) {
            return adapter.generations();
        }
        return projection instanceof Generations<?> generations ? generations : null;
    }
}
