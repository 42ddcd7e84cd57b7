// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import static dev.fanout.internal.store.DeclarationChanges.streamName;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Declaration.Child;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Checks that the declared and stored links from parent to child streams form a tree. */
final class StreamLinks {

    private final Layout stored;
    private final List<Child> declared;
    private final Map<String, String> parents = new HashMap<>();

    StreamLinks(Layout stored, List<Child> children) {
        this.stored = stored;
        this.declared =
                children.stream().filter(child -> child.target() != null).toList();
        stored.attachments()
                .forEach(link -> stored.target(link)
                        .ifPresent(target -> parents.put(target.name(), streamName(link.stream(), stored))));
        declared.forEach(child -> parents.put(child.target(), child.stream()));
    }

    void check() {
        for (Child child : declared) {
            stored.stream(String.valueOf(child.target())).ifPresent(target -> check(child, target));
            checkNoCycle(child);
        }
    }

    private void check(Child child, Layout.Stream target) {
        stored.feeding(target)
                .filter(link -> !link.child().equals(child.name()))
                .ifPresent(other -> {
                    throw StartRefusedException.of(
                            "stream '" + target.name() + "' is stored as a child of stream '"
                                    + streamName(other.stream(), stored) + "' (by child '" + other.child()
                                    + "') and declared as one of '"
                                    + child.stream()
                                    + "' (by child '" + child.name()
                                    + "'): an entity must reach it by one way only.",
                            "Declare renamedFrom(\""
                                    + other.child() + "\") if it is the same child, or first call children().detach(\""
                                    + other.child() + "\")");
                });
        if (!target.entityTypes().isEmpty()) {
            throw StartRefusedException.of(
                    "stream '" + target.name() + "' is stored with entities "
                            + new TreeSet<>(target.entityTypes()) + " and declared as a child of stream '"
                            + child.stream()
                            + "' (by child '" + child.name() + "'): a stream with a parent takes no appends",
                    "use a stream of another name");
        }
    }

    private void checkNoCycle(Child child) {
        List<String> path = new ArrayList<>(List.of(String.valueOf(child.target())));
        for (String at = child.stream(); at != null && path.size() <= parents.size() + 1; at = parents.get(at)) {
            path.add(at);
            if (at.equals(child.target())) {
                throw new StartRefusedException(
                        "streams form a cycle with what is stored: " + String.join(" -> ", path.reversed())
                                + "; a record would be forwarded endlessly: streams form a tree");
            }
        }
    }
}
