// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.plan;

import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The streams of a plan while it is made. They begin as a copy of the application's, and only grow. */
final class DraftStreams {

    private final Map<String, StreamSpec> streams;
    private final StoredLayout source;
    private final Layout stored;
    private boolean addsRoute;
    private boolean guessed;

    DraftStreams(Map<String, StreamSpec> declared, StoredLayout source) {
        this.streams = new LinkedHashMap<>(declared);
        this.source = source;
        this.stored = source.layout();
        for (Layout.Stream own : stored.streams()) {
            if (Inclusions.isOwn(own.name()) && !stored.sources(own).isEmpty()) {
                streams.computeIfPresent(own.name(), (_, stream) -> withDefaultsOf(own, stream));
            }
        }
    }

    Map<String, StreamSpec> all() {
        return Collections.unmodifiableMap(streams);
    }

    boolean has(String name) {
        return streams.containsKey(name);
    }

    /** Returns a stream of the draft, or else one with default settings. */
    StreamSpec get(String name) {
        return streams.getOrDefault(name, StreamSpec.named(name));
    }

    void put(StreamSpec stream) {
        streams.put(stream.name(), stream);
    }

    /** Adds to a declaration without entity types, or repeats the stored values. */
    void declare(String name, Set<String> entities) {
        FanoutException unreadable = source.failure();
        guessed = unreadable != null;
        if (unreadable != null && !source.mayGuess()) {
            throw StartRefusedException.of(
                    "cannot read which stream carries " + entities + ": " + unreadable.getMessage() + ".",
                    "Start again when the database is available, or declare fanout.streams." + name + ".entities",
                    unreadable);
        }
        StreamSpec stream = has(name)
                ? get(name)
                : stored.stream(name).map(known -> withSettingsOf(known, name)).orElseGet(() -> StreamSpec.named(name));
        put(stream.entities(entities.toArray(String[]::new)));
    }

    /** Notes whether running processes may be appending one of the types to other streams only. */
    void noteRoutes(String name, Set<String> entities) {
        for (String entity : entities) {
            List<Layout.Stream> known = Carriers.stored(entity, stored);
            addsRoute |= has(name)
                    && get(name).entityTypes().contains(entity)
                    && known.stream().anyMatch(stream -> !stream.name().equals(name))
                    && known.stream()
                            .noneMatch(stream -> stream.name().equals(name) && Carriers.hasChildren(stream, stored));
        }
    }

    boolean addsRoute() {
        return addsRoute;
    }

    /** Returns whether a stream was declared without the stored layout. */
    boolean isGuessed() {
        return guessed;
    }

    static StreamSpec withSettingsOf(Layout.Stream stream, String name) {
        return withDefaultsOf(stream, StreamSpec.named(name));
    }

    /** Replaces a declaration's default partitions, partitioner and lane with those of a stored stream. */
    static StreamSpec withDefaultsOf(Layout.Stream stream, StreamSpec spec) {
        StreamSpec unset = StreamSpec.named(spec.name());
        return spec.partitions(
                        spec.partitions() == unset.partitions()
                                ? stream.currentSet().size()
                                : spec.partitions())
                .partitioner(spec.partitioner() == unset.partitioner() ? stream.partitioner() : spec.partitioner())
                .lane(spec.lane() == unset.lane() ? stream.lane() : spec.lane());
    }
}
