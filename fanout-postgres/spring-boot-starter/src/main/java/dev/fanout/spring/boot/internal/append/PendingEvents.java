// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.DirectAppends.Prepared;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.Route;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The events that one transaction has published and not yet written. They form an immutable linked list, so a rollback
 * to a savepoint both drops the later events and restores the earlier ones whose write it undoes.
 */
final class PendingEvents {

    private record Node(
            Prepared event, long totalBytes, @Nullable Node previous) {}

    private static final Logger LOG = LoggerFactory.getLogger(PendingEvents.class);

    /** The pairs of entity types of which {@link #warnIfOvertakenBy} has warned. */
    private static final Set<List<String>> WARNED = ConcurrentHashMap.newKeySet();

    // The keys are weak because Spring does not report the release of a savepoint.
    private final Map<Object, @Nullable Node> savepoints = new WeakHashMap<>();
    private final Consumer<Collection<Prepared>> writer;
    private @Nullable Node last;

    PendingEvents(Consumer<Collection<Prepared>> writer) {
        this.writer = writer;
    }

    /** Writes the earlier events first if this one would take them over the limit of one call. */
    void add(Prepared event, long limit) {
        if (last != null && last.totalBytes() + event.bytes() > limit) {
            write();
        }
        last = new Node(event, event.bytes() + (last == null ? 0 : last.totalBytes()), last);
    }

    /** Writing the events first would keep their order too, but locking in several steps can deadlock. */
    void warnIfOvertakenBy(List<EntityAppend> batch) {
        Map<Route, String> types = new HashMap<>();
        batch.forEach(direct -> direct.events()
                .getFirst()
                .routes()
                .forEach(route -> types.put(route, direct.entity().type())));
        for (Node node = last; node != null; node = node.previous()) {
            EntityAppend waiting = node.event().append();
            for (Route route : waiting.events().getFirst().routes()) {
                String type = types.get(route);
                if (type != null && WARNED.add(List.of(type, waiting.entity().type()))) {
                    LOG.warn(
                            "a direct append to the entity type '{}' precedes an event of '{}' that its transaction published earlier,"
                                    + " because fanout.publish=at-commit appends that one at the commit. If a handler depends on their"
                                    + " order, publish both or append both",
                            type,
                            waiting.entity().type());
                }
            }
        }
    }

    /** Writes the events if the batch would otherwise overtake an event of one of its entities. */
    void writeBefore(List<EntityRef> batch) {
        Set<EntityRef> entities = Set.copyOf(batch);
        for (Node node = last; node != null; node = node.previous()) {
            if (entities.contains(node.event().append().entity())) {
                write();
                return;
            }
        }
    }

    /** Keeps the events after a failure, so that a caller who catches it cannot commit without them. */
    void write() {
        Deque<Prepared> events = new ArrayDeque<>();
        for (Node node = last; node != null; node = node.previous()) {
            events.addFirst(node.event());
        }
        if (!events.isEmpty()) {
            Node unwritten = last;
            last = null; // The store calls writeBefore for this write too.
            try {
                writer.accept(events);
            } catch (RuntimeException | Error e) {
                last = unwritten;
                throw e;
            }
        }
    }

    void savepoint(Object savepoint) {
        savepoints.put(savepoint, last);
    }

    /** An unknown savepoint precedes the first event. */
    void rollbackTo(Object savepoint) {
        last = savepoints.get(savepoint);
    }
}
