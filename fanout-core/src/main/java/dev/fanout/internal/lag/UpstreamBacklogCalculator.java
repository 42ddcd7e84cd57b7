// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.cluster.Resource.LaneResource;
import dev.fanout.internal.cluster.Resource.PartitionResource;
import dev.fanout.internal.lag.LagTrendClassifier.Level;
import dev.fanout.internal.store.Lag.Lane;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Lag.Reading;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Stream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Relates the lags of one reading to each other. An event passes through a lane and then a child. If that child
 * forwards to a child stream, the event passes through that stream's lane and children too.
 */
final class UpstreamBacklogCalculator {

    private final Layout layout;
    private final Reading reading;
    private final Predicate<String> draining;
    private final Map<String, List<Place>> placesByChild;
    private final Map<String, Boolean> fedByDraining = new HashMap<>();

    /**
     * Creates the pipeline of a reading.
     *
     * @param draining whether a resource has a late backlog that is shrinking
     */
    UpstreamBacklogCalculator(Layout layout, Reading reading, Predicate<String> draining) {
        this.layout = layout;
        this.reading = reading;
        this.draining = draining;
        this.placesByChild = reading.places().stream().collect(Collectors.groupingBy(Place::child));
    }

    /**
     * Returns the level of a child's partition. Records whose delay has not elapsed join its backlog later. Its share of
     * a rebuild's remaining work also changes with the other partitions, so only what it has examined counts.
     */
    static Level level(Place place) {
        long examined = place.ofHistory().examined();
        long done = place.cursor().position() + examined;
        return new Level(place.due() - examined, place.head() - done, done);
    }

    /**
     * Returns the level of a lane. Each child that forwards within the lane can put every event into the outbox once
     * more, so the outbox may grow while a backlog drains. The eventual backlog counts those copies in advance.
     */
    Level level(Lane lane) {
        long published = 0;
        long forwarded = 0;
        int copies = 0;
        for (Stream stream : streams(lane)) {
            published += published(stream);
            Attachment parent = layout.feeding(stream).orElse(null);
            if (parent != null
                    && source(parent).filter(from -> from.lane() == lane.lane()).isPresent()) {
                copies++;
                forwarded += places(parent).stream()
                        .mapToLong(place -> place.cursor().counts().applied())
                        .sum();
            }
        }
        long arrived = lane.waiting() + published - forwarded;
        return new Level(lane.waiting(), arrived * (1 + copies) - published, published);
    }

    /**
     * Returns a partition's parked count. An event that was parked before a repartition stays in its old partition's
     * count, and its requeue lowers the new partition's, so negative counts are offset against the lowest partitions.
     */
    long parked(Place place) {
        long own = place.cursor().counts().parked();
        if (own <= 0) {
            return 0;
        }
        long offset = 0;
        for (Place other : placesByChild.getOrDefault(place.child(), List.of())) {
            long count = other.cursor().counts().parked();
            offset += count < 0 || other.partition() < place.partition() ? count : 0;
        }
        return Math.max(0, own + Math.min(0, offset));
    }

    /** Returns whether a partition waits at a barrier for earlier partitions that still have due records. */
    boolean waitsAtBarrier(Place place) {
        if (layout.barriers().isEmpty()) {
            return false;
        }
        return layout.attachment(place.child())
                .filter(child -> layout.barriers().containsKey(child.no()))
                .filter(child -> {
                    int barrier = layout.reading(child).end();
                    return place.partition() >= barrier
                            && places(child).stream().anyMatch(old -> old.partition() < barrier && old.due() > 0);
                })
                .isPresent();
    }

    /** Returns whether a backlog is draining anywhere on the way to a child. */
    boolean isUpstreamDraining(Place place) {
        return fedByDraining.computeIfAbsent(
                place.stream(),
                name -> layout.stream(name).filter(this::isFedByDraining).isPresent());
    }

    /** Returns whether a backlog is draining anywhere on the way to a lane's child streams. */
    boolean isUpstreamDraining(Lane lane) {
        return streams(lane).stream().anyMatch(this::isParentDraining);
    }

    private boolean isFedByDraining(Stream stream) {
        return draining.test(LaneResource.name(stream.lane())) || isParentDraining(stream);
    }

    private boolean isParentDraining(Stream stream) {
        Attachment parent = layout.feeding(stream).orElse(null);
        return parent != null
                && (places(parent).stream()
                                .anyMatch(place ->
                                        draining.test(PartitionResource.name(place.child(), place.partition())))
                        || source(parent).filter(this::isFedByDraining).isPresent());
    }

    /** Returns the sum of a stream's heads, or 0 if it has no child to report them. */
    private long published(Stream stream) {
        return reading.places().stream()
                .filter(place -> place.stream().equals(stream.name()))
                .collect(Collectors.toMap(Place::partition, Place::head, Math::max))
                .values()
                .stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    private List<Stream> streams(Lane lane) {
        return layout.streams().stream()
                .filter(stream -> stream.lane() == lane.lane())
                .toList();
    }

    private Optional<Stream> source(Attachment child) {
        return layout.stream(child.stream());
    }

    private List<Place> places(Attachment child) {
        return placesByChild.getOrDefault(child.child(), List.of());
    }
}
