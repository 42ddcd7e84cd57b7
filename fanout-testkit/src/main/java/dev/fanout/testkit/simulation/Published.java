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

/** What has been published, as the model has seen it: streams, their logs, and where each entity's events are. */
final class Published {

    private final Verdict verdict;
    private final Map<String, Layout.Stream> streams = new TreeMap<>();
    private final Map<StreamPartition, PublishedLog> logs = new HashMap<>();
    private final Map<Home, PublishedLog> homes = new HashMap<>();
    private final Map<Long, EntityRef> names = new HashMap<>();

    /** An entity's partition of a stream. */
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

    /** The numbers under which an entity is known. */
    Stream<Long> numbers(EntityRef entity) {
        return names.entrySet().stream()
                .filter(name -> name.getValue().equals(entity))
                .map(Map.Entry::getKey);
    }

    /** In which partition of a stream an entity's events are; 0 if none was ever published there. */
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

    /** In which partition of its stream a child gets an event; 0 if it was never published there. */
    int partition(Child child, Event event) {
        PublishedLog home = homes.get(new Home(no(child.stream()), event.entity()));
        PublishedLog root = homes.get(new Home(no(child.root()), event.entity()));
        return home != null ? home.partition() : root == null ? 0 : root.partition();
    }

    /** The record of an event: the one that is not passed yet, where it was published again. */
    @Nullable
    Entry entry(Attached to, Event event) {
        PublishedLog log = home(to, event);
        Entry published = log == null ? null : entry(to, event, log);
        return published == null && to.isFilled() ? ofHistory(to, event) : published;
    }

    /** A rebuild also brings what went by while its stream had no parent. */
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

    /** How much was published that an instance wants where its queue gets its events from. */
    long count(Child child, InstanceSpec instance) {
        return logs.entrySet().stream()
                .filter(log -> log.getKey().stream() == no(child.stream()))
                .mapToLong(log -> log.getValue().count(instance))
                .sum();
    }

    /** An entity by its number, if any event of it was published. */
    Optional<EntityRef> entity(long no) {
        return Optional.ofNullable(names.get(no));
    }

    /** What was published of an entity in the stream that it is appended to, and is still there. */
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

    /** How many records were published. */
    long records() {
        return logs.values().stream().mapToLong(PublishedLog::head).sum();
    }

    Map<StreamPartition, PublishedLog> logs() {
        return logs;
    }
}
