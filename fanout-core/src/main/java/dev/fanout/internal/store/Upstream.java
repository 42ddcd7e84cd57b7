// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the upstream children that forward events to a child's stream. A child cannot be rebuilt while an upstream
 * child is detached. If that child were attached again, it could forward new events that the rebuild had already
 * delivered as replays.
 */
public final class Upstream {

    private Upstream() {}

    /**
     * Checks that a child is a projection and that no upstream child is detached. The kind is checked here because the
     * caller may know only an earlier attachment of the child.
     *
     * @param child the child
     * @param all all children, including detached ones
     * @throws StartRefusedException if the child cannot be rebuilt; the message names its kind or the child to attach
     *     first
     */
    public static void checkRebuildable(Layout.Attachment child, List<Stored> all) {
        if (child.target().isPresent() || child.isQueue()) {
            throw new StartRefusedException("child '" + child.child() + "' is not rebuilt: it is attached as a "
                    + child.kind() + ", which is no projection");
        }
        above(child, all).stream()
                .filter(one -> one.state() == State.DETACHED)
                .findFirst()
                .ifPresent(gone -> {
                    throw StartRefusedException.of(
                            "child '" + child.child() + "' is not rebuilt: its events come by child '"
                                    + gone.attachment().child() + "', which is detached",
                            "attach that first");
                });
    }

    /**
     * Finds the children downstream of a child, at any depth. Detaching the child cancels their rebuilds.
     *
     * @param child the upstream child's name
     * @param all all children, including detached ones
     * @return the names of the attached downstream children
     */
    public static List<String> below(String child, List<Stored> all) {
        return all.stream()
                .filter(one -> one.state() != State.DETACHED)
                .map(Stored::attachment)
                .filter(one -> above(one, all).stream()
                        .anyMatch(up -> up.attachment().child().equals(child)))
                .map(Layout.Attachment::child)
                .toList();
    }

    /**
     * Finds the root streams that a child's events were appended to: its own stream, or the streams that feed it,
     * including through detached children.
     *
     * @param child the child
     * @param all all children, including detached ones
     * @return the stream numbers
     */
    public static Set<Integer> roots(Layout.Attachment child, List<Stored> all) {
        Set<Integer> seen = new LinkedHashSet<>(Set.of(child.stream()));
        Set<Integer> roots = new LinkedHashSet<>();
        Deque<Integer> open = new ArrayDeque<>(seen);
        while (!open.isEmpty()) {
            int stream = open.remove();
            List<Integer> above = all.stream()
                    .map(Stored::attachment)
                    .filter(one -> one.target().orElse(-1) == stream)
                    .map(Layout.Attachment::stream)
                    .toList();
            if (above.isEmpty()) {
                roots.add(stream);
            }
            above.stream().filter(seen::add).forEach(open::add);
        }
        return roots;
    }

    /** Lists upstream children, nearest first. Detached and current links may together form a cycle. */
    private static List<Stored> above(Layout.Attachment child, List<Stored> all) {
        List<Stored> above = new ArrayList<>();
        Optional<Stored> next = feeding(child.stream(), all);
        while (next.isPresent() && !above.contains(next.get())) {
            above.add(next.get());
            next = feeding(next.get().attachment().stream(), all);
        }
        return above;
    }

    /** Prefers an attached child, because it may have replaced a detached one. */
    private static Optional<Stored> feeding(int stream, List<Stored> all) {
        return all.stream()
                .filter(one -> one.attachment().target().orElse(-1) == stream)
                .min(Comparator.comparing(one -> one.state() == State.DETACHED));
    }
}
