// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Generations;
import dev.fanout.spi.ProjectionAdapter;
import org.jspecify.annotations.Nullable;

/** Reads the optional capabilities of a child's projection, also through a {@link ProjectionAdapter}. */
public final class ProjectionCapabilities {

    private ProjectionCapabilities() {}

    /** Returns the generations of a child's store, or null if it has only one. */
    public static @Nullable Generations<?> generations(ChildSpec<?> child) {
        Object projection = child.transactional() != null ? child.transactional() : child.projection();
        if (projection instanceof ProjectionAdapter adapter) {
            return adapter.generations();
        }
        return projection instanceof Generations<?> generations ? generations : null;
    }
}
