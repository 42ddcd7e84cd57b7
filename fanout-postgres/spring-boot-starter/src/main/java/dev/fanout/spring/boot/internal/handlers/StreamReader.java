// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.ChildSpec;
import java.util.List;
import java.util.SortedSet;

/**
 * A handler, a projection or a queue, as {@link DefaultStreams} needs it to select a stream.
 *
 * @param beans the beans that receive its events
 * @param child its declaration, which may lack the stream
 * @param stream the stream that an annotation names, or the empty string
 * @param requiredEntities the entity types that the stream must carry: all but those that only subclasses of an event class have
 * @param impliesHistory whether it is a read model that declares no start
 */
record StreamReader(
        List<DeclaredBean> beans,
        ChildSpec<?> child,
        String stream,
        SortedSet<String> entities,
        SortedSet<String> requiredEntities,
        boolean impliesHistory) {

    DeclaredBean bean() {
        return beans.getFirst();
    }

    String name() {
        return child.name();
    }

    boolean isQueue() {
        return child.kind() == ChildSpec.Kind.QUEUE;
    }

    /** Returns whether a reader of several entity types relies on the order across entities. */
    boolean needsOrder() {
        return child.isStrictOrder() || child.declaredJoins().orElse(child.transactional() != null);
    }

    /** Returns the words that name it in a message. */
    @Override
    public String toString() {
        return (isQueue() ? "queue '" : "handler '") + name() + "'";
    }
}
