// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.internal.engine.DirectAppends.Prepared;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The events that one transaction has published and not yet written. They form an immutable linked list, so a rollback
 * to a savepoint both drops the later events and restores the earlier ones whose write it undoes.
 */
final class PendingEvents {

    private record Node(
            Prepared event, long totalBytes, @Nullable Node previous) {}

    private record TenantStream(String tenant, int stream) {}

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

    /** Selects the events that a batch must not overtake: those of its entities, and of its tenants on the same stream. */
    static Predicate<EntityAppend> precedes(List<EntityAppend> batch) {
        Set<EntityRef> entities = batch.stream().map(EntityAppend::entity).collect(Collectors.toSet());
        Set<TenantStream> streams =
                batch.stream().flatMap(PendingEvents::streams).collect(Collectors.toSet());
        return event -> entities.contains(event.entity()) || streams(event).anyMatch(streams::contains);
    }

    private static Stream<TenantStream> streams(EntityAppend append) {
        return append.events().get(0).routes().stream()
                .map(route -> new TenantStream(append.entity().tenant(), route.stream()));
    }

    /** Writes all events if any meets the condition. */
    void writeIfAny(Predicate<EntityAppend> condition) {
        for (Node node = last; node != null; node = node.previous()) {
            if (condition.test(node.event().append())) {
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
            last = null; // The store calls writeIfAny for this write too.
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
