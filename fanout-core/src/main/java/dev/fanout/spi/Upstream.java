// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.StartRefusedException;
import dev.fanout.spi.Attachments.State;
import dev.fanout.spi.Attachments.Stored;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Who publishes on the way of events to a child. Nothing is rebuilt below one that is detached: he may be attached again and bring what the
 * child has not had, which a rebuild would have brought as old by then.
 */
public final class Upstream {

    private Upstream() {}

    /**
     * Refuses to rebuild a child while somebody on its way is detached, and one that is no projection: who asks may know it as it was
     * attached before.
     *
     * @param child the child
     * @param all all children, those that were detached too
     * @throws StartRefusedException naming the one that is to be attached first, or the kind
     */
    public static void checkRebuildable(Layout.Attachment child, List<Stored> all) {
        if (child.target().isPresent() || child.kind().equals(Kind.QUEUE.name())) {
            throw new StartRefusedException("child '" + child.child() + "' is not rebuilt: it is attached as a "
                    + child.kind() + ", which is no projection");
        }
        above(child, all).stream()
                .filter(one -> one.state() == State.DETACHED)
                .findFirst()
                .ifPresent(gone -> {
                    throw new StartRefusedException(
                            "child '" + child.child() + "' is not rebuilt: its events come by child '"
                                    + gone.attachment().child() + "', which is detached; attach that first");
                });
    }

    /**
     * Finds the children whose events come by another, at any depth: their rebuilds end when that is detached.
     *
     * @param child the other's name
     * @param all all children, those that were detached too
     * @return the names of those that are attached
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
     * Finds the streams that a child's events were appended to: its own, or those that feed it, or did so by children that are detached.
     *
     * @param child the child
     * @param all all children, those that were detached too
     * @return the numbers of the streams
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

    /** From the child upwards. Links of different times may form a cycle, if one of them is detached. */
    private static List<Stored> above(Layout.Attachment child, List<Stored> all) {
        List<Stored> above = new ArrayList<>();
        Optional<Stored> next = feeding(child.stream(), all);
        while (next.isPresent() && !above.contains(next.get())) {
            above.add(next.get());
            next = feeding(next.get().attachment().stream(), all);
        }
        return above;
    }

    /** One that is detached may have got a successor. */
    private static Optional<Stored> feeding(int stream, List<Stored> all) {
        return all.stream()
                .filter(one -> one.attachment().target().orElse(-1) == stream)
                .min(Comparator.comparing(one -> one.state() == State.DETACHED));
    }
}
