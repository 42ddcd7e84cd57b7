// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import java.util.List;
import java.util.SortedSet;

/**
 * A handler, a projection or a queue, as {@link StreamPlanner} needs it to select a stream.
 *
 * @param origin says in a refusal where it is declared
 * @param classes the sorted names of the classes that receive its events
 * @param child its declaration, which may lack the stream
 * @param stream the stream that the application names, or the empty string
 * @param requiredEntities the entity types that the stream must carry: all but those that only subclasses of an event class have
 * @param impliesHistory whether it is a read model that declares no start
 */
public record Reader(
        String origin,
        List<String> classes,
        ChildSpec<?> child,
        String stream,
        SortedSet<String> entities,
        SortedSet<String> requiredEntities,
        boolean impliesHistory) {

    public String name() {
        return child.name();
    }

    boolean isQueue() {
        return child.kind() == ChildSpec.Kind.QUEUE;
    }

    /** Returns whether a reader of several entity types relies on the order across entities. */
    boolean needsOrder() {
        return child.isStrictOrder() || child.declaredJoins().orElse(child.transactional() != null);
    }

    StartRefusedException refused(String problem, String remedy) {
        return StartRefusedException.of(origin + ": " + problem, remedy);
    }

    /** Returns the words that name it in a message. */
    @Override
    public String toString() {
        return (isQueue() ? "queue '" : "handler '") + name() + "'";
    }
}
