// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Checks that streams form a tree: each has at most one parent, and none is its own ancestor. */
public final class StreamTreeValidator {

    private StreamTreeValidator() {}

    /**
     * Validates the children that publish from one stream to another.
     *
     * @throws StartRefusedException if a stream has two parents, or there is a cycle
     */
    public static void check(Collection<? extends ChildSpec<?>> children) {
        Map<String, ChildSpec<?>> parents = new LinkedHashMap<>();
        for (ChildSpec<?> child : children) {
            if (child.target() != null) {
                ChildSpec<?> other = parents.putIfAbsent(child.target(), child);
                if (other != null) {
                    throw new StartRefusedException(
                            "stream '" + child.target() + "' has two parents: '" + other.stream()
                                    + "' (by child '" + other.name() + "') and '" + child.stream() + "' (by child '"
                                    + child.name() + "'); an entity must reach it by one path only");
                }
            }
        }
        parents.keySet().forEach(stream -> checkNoCycle(stream, parents));
    }

    private static void checkNoCycle(String stream, Map<String, ChildSpec<?>> parents) {
        Set<String> path = new LinkedHashSet<>();
        for (String at = stream; parents.containsKey(at); at = Objects.requireNonNull(parents.get(at).stream())) {
            if (!path.add(at)) {
                throw new StartRefusedException("streams form a cycle: " + formatCycle(path, at)
                        + "; a record would circulate forever: streams must form a tree");
            }
        }
    }

    /** Formats only the cycle, from parent to child. */
    private static String formatCycle(Set<String> upwards, String again) {
        List<String> path = new ArrayList<>(upwards);
        path = new ArrayList<>(path.subList(path.indexOf(again), path.size()));
        path.add(again);
        return String.join(" -> ", path.reversed());
    }
}
