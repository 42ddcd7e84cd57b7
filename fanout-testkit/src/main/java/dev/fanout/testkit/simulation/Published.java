// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.InstanceSpec;
import dev.fanout.spi.Layout;
import dev.fanout.spi.StreamPartition;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The model of published data: streams, their logs, and the partition of each entity. */
final class Published {

    private final Verdict verdict;
    private final Map<String, Layout.Stream> streams = new TreeMap<>();
    private final Map<StreamPartition, PublishedLog> logs = new HashMap<>();
    private final Map<Home, PublishedLog> homes = new HashMap<>();
    private final Map<Long, EntityRef> names = new HashMap<>();

    /** The key for finding an entity's partition in a stream. */
    private record Home(int stream, EntityRef entity) {}

    Published(Verdict verdict) {
        this.verdict = verdict;
    }

    void declared(Layout.Stream stream) {
        streams.put(stream.name(), stream);
    }

    void home(int stream, Entry entry, PublishedLog log) {
        names.put(entry.entityNo(), entry.entity());
        homes.put(new Home(stream, entry.entity()), log);
    }

    /** Returns the numbers assigned to an entity. */
    Stream<Long> numbers(EntityRef entity) {
        return names.entrySet().stream()
                .filter(name -> name.getValue().equals(entity))
                .map(Map.Entry::getKey);
    }

    /** Returns an entity's partition in a stream, or 0 if it has no published events there. */
    int partition(String stream, EntityRef entity) {
        PublishedLog home = homes.get(new Home(no(stream), entity));
        return home == null ? 0 : home.partition();
    }

    int no(String stream) {
        Layout.Stream known = streams.get(stream);
        return known == null ? 0 : known.no();
    }

    int partitionsOf(int stream) {
        return streams.values().stream()
                .filter(known -> known.no() == stream)
                .findFirst()
                .map(Layout.Stream::partitions)
                .orElse(0);
    }

    /** Returns the partition in which a child receives an event, or 0 if the event was never published. */
    int partition(Child child, Event event) {
        PublishedLog home = homes.get(new Home(no(child.stream()), event.entity()));
        PublishedLog root = homes.get(new Home(no(child.root()), event.entity()));
        return home != null ? home.partition() : root == null ? 0 : root.partition();
    }

    /** Returns an event's record. If the event was published more than once, prefers the record not yet passed. */
    @Nullable
    Entry entry(Attached to, Event event) {
        PublishedLog log = home(to, event);
        Entry published = log == null ? null : entry(to, event, log);
        return published == null && to.isFilled() ? ofHistory(to, event) : published;
    }

    /**
     * Finds an event in the root stream. A rebuild also delivers events published while the child's stream had no
     * parent.
     */
    @Nullable
    private Entry ofHistory(Attached to, Event event) {
        PublishedLog root = homes.get(new Home(no(to.child.root()), event.entity()));
        return root == null
                ? null
                : root.of(event.entity()).stream()
                        .filter(entry -> entry.id().equals(event.id()))
                        .findFirst()
                        .orElse(null);
    }

    @Nullable
    private static Entry entry(Attached to, Event event, PublishedLog log) {
        long position = to.place(log.partition()).cursor.position();
        Entry found = null;
        List<Entry> of = log.copiesOf(event.id());
        for (int i = of.size() - 1; i >= 0; i--) {
            Entry entry = of.get(i);
            if (entry.entity().equals(event.entity()) && (found == null || entry.position() >= position)) {
                found = entry;
            }
        }
        return found;
    }

    @Nullable
    private PublishedLog home(Attached to, Event event) {
        return homes.get(new Home(to.attachment.stream(), event.entity()));
    }

    /** Counts the records in a queue's stream that match an instance. */
    long count(Child child, InstanceSpec instance) {
        return logs.entrySet().stream()
                .filter(log -> log.getKey().stream() == no(child.stream()))
                .mapToLong(log -> log.getValue().count(instance))
                .sum();
    }

    /** Returns the entity with this number, if any of its events was published. */
    Optional<EntityRef> entity(long no) {
        return Optional.ofNullable(names.get(no));
    }

    /** Returns an entity's retained records in the root stream. */
    List<Entry> of(Child child, EntityRef entity) {
        PublishedLog home = homes.get(new Home(no(child.root()), entity));
        return home == null
                ? List.of()
                : home.of(entity).stream()
                        .filter(entry -> !home.isRemoved(entry.position()))
                        .toList();
    }

    PublishedLog log(StreamPartition at) {
        return logs.computeIfAbsent(at, partition -> new PublishedLog(partition, verdict));
    }

    Collection<Layout.Stream> streams() {
        return streams.values();
    }

    /** Returns the number of published records. */
    long records() {
        return logs.values().stream().mapToLong(PublishedLog::head).sum();
    }

    Map<StreamPartition, PublishedLog> logs() {
        return logs;
    }
}
