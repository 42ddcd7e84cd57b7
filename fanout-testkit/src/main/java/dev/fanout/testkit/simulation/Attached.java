// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.Layout;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The model of a child's attachment: its start position, its cursors and the outcome of each event. */
final class Attached {

    final Child child;

    /** The rebuild that created this attachment, if any. */
    final Optional<Layout.Rebuilding> filling;

    /** The attachment that this one replaced in a rebuild. */
    private @Nullable Attached before;

    /** Changes when the child is paused, or when this attachment takes the name of the one it replaces. */
    Layout.Attachment attachment;

    private final Map<Integer, Place> places = new TreeMap<>();
    private final Map<Long, Story> stories = new HashMap<>();
    private final List<Done> done = new ArrayList<>();
    private boolean over;
    private boolean calledOff;
    private boolean emptied;
    private long disturbances;

    /** The start position and cursor in a partition. */
    static final class Place {
        final PublishedLog log;

        /**
         * The same partition of the root stream, where the events that a rebuild reads from the history were published.
         */
        final PublishedLog history;

        final long anchor;
        Cursor cursor;

        /**
         * Whether the owner may still cache checkpoints that a crash undid. It cannot checkpoint until it detects this.
         */
        boolean deceived;

        Place(PublishedLog log, PublishedLog history, Cursor cursor) {
            this.log = log;
            this.history = history;
            this.anchor = cursor.position();
            this.cursor = cursor;
        }

        /** Returns the log that contains a record. */
        PublishedLog logOf(Entry entry) {
            return entry.position() < log.head() && log.get(entry.position()).equals(entry) ? log : history;
        }

        /** Returns the record of an event parked at a position. */
        Entry parked(@Nullable EntityRef entity, long version, long position) {
            return position < log.head()
                    ? log.get(position)
                    : history.of(Objects.requireNonNull(entity)).stream()
                            .filter(entry -> entry.version() == version)
                            .findFirst()
                            .orElseThrow();
        }
    }

    /** An event whose effect (forwarding or a database write) was committed with a checkpoint. */
    record Done(int partition, long step, Entry entry, OptionalInt passedTo) {}

    /** The outcomes of an entity's events by version, each with the disturbance count or the position. */
    static final class Story {
        int partition;

        @Nullable
        EntityRef entity;

        long gate;

        /**
         * The version recorded by an owner that learned late that the attachment had ended. The successor may or may
         * not have seen it.
         */
        long noted;

        final NavigableMap<Long, Long> acknowledged = new TreeMap<>();
        final NavigableMap<Long, Long> parked = new TreeMap<>();
        final Set<Long> failed = new TreeSet<>();
        final Set<Long> discarded = new TreeSet<>();
        long discardUpTo;

        /** The highest version ever acknowledged, even if a crash undid the acknowledgement. */
        long reached;

        boolean wasParked;
    }

    Attached(Layout.Attachment attachment, Optional<Layout.Rebuilding> filling) {
        this.attachment = attachment;
        this.child = Child.named(attachment.declared());
        this.filling = filling;
    }

    void begin(int partition, Place place) {
        places.put(partition, place);
    }

    Place place(int partition) {
        return Objects.requireNonNull(places.get(partition));
    }

    Map<Integer, Place> places() {
        return places;
    }

    Story story(long entityNo) {
        return stories.computeIfAbsent(entityNo, no -> new Story());
    }

    Map<Long, Story> stories() {
        return stories;
    }

    boolean isOver() {
        return over;
    }

    void end() {
        over = true;
    }

    /** Reactivates the attachment after a crash undid its end. */
    void revive() {
        over = false;
    }

    /** Marks the rebuild as cancelled. The store may lack any event before the start position. */
    void callOff() {
        calledOff = true;
    }

    boolean isCalledOff() {
        return calledOff;
    }

    /** Records that a node reported resetting the store, possibly too late. */
    void empty() {
        emptied = true;
    }

    boolean isEmptied() {
        return emptied;
    }

    /** Returns whether the rebuild repeats all side effects. */
    boolean isToldAnew() {
        return filling.filter(Layout.Rebuilding::effects).isPresent();
    }

    /** Returns whether the attachment was created for a backfill from the history. */
    boolean isFilled() {
        return filling.isPresent();
    }

    void done(Done what) {
        done.add(what);
    }

    /** Undoes the effects of a partition's checkpoints after {@code step}, latest first. */
    List<Done> undo(int partition, long step) {
        List<Done> undone = new ArrayList<>(done.stream()
                .filter(one -> one.partition() == partition && one.step() > step)
                .toList());
        done.removeAll(undone);
        Collections.reverse(undone);
        return undone;
    }

    void failed(Entry entry) {
        Story story = story(entry.entityNo());
        story.failed.add(entry.version());
        story.entity = entry.entity();
        disturbed();
    }

    /** Records a disturbance that permits redelivery. */
    void disturbed() {
        disturbances++;
    }

    long disturbances() {
        return disturbances;
    }

    /** Returns whether every cursor is at the head of its partition. */
    boolean isCaughtUp() {
        return places.values().stream().allMatch(place -> place.cursor.position() == place.log.head());
    }

    /** Returns whether a record needs no further delivery. A parked record is not settled. */
    boolean isSettled(PublishedLog log, Entry entry) {
        Story story = story(entry.entityNo());
        return !child.wants(entry.type())
                || story.acknowledged.containsKey(entry.version())
                || story.discarded.contains(entry.version())
                || (child.latestOnly() && story.gate >= entry.version())
                || (story.gate >= entry.version() && log.isRepeat(entry));
    }

    void succeed(@Nullable Attached other) {
        before = isFilled() && !isToldAnew() ? other : null;
    }

    /** Returns whether the child received an event before its store was rebuilt. */
    boolean hadBefore(Entry entry) {
        Attached known = before;
        return known != null && (known.story(entry.entityNo()).gate >= entry.version() || known.hadBefore(entry));
    }

    /** Returns whether the child may know of a delivery made before the rebuild. */
    boolean mayHaveHadBefore(Entry entry) {
        Attached known = before;
        return known != null
                && (known.story(entry.entityNo()).noted >= entry.version() || known.mayHaveHadBefore(entry));
    }

    boolean isParked(Entry entry) {
        return story(entry.entityNo()).parked.containsKey(entry.version());
    }

    /** Records a request to discard the currently parked events of an entity, or of all entities. */
    void mayDiscard(Optional<EntityRef> entity) {
        for (Story story : stories.values()) {
            if (!story.parked.isEmpty() && (entity.isEmpty() || entity.equals(Optional.ofNullable(story.entity)))) {
                story.discardUpTo = story.parked.lastKey();
            }
        }
    }

    /** Returns the increase in the counts at a checkpoint. */
    static Counts added(Advance step) {
        return step.to().counts().minus(step.from().counts());
    }

    /** Counts a partition's parked events that are behind the cursor. */
    long parkedBehind(int partition, long position) {
        long behind = 0;
        for (Story story : stories.values()) {
            if (story.partition == partition && !story.parked.isEmpty()) {
                behind += story.parked.values().stream()
                        .filter(at -> at < position)
                        .count();
            }
        }
        return behind;
    }

    @Override
    public String toString() {
        return attachment.child() + " (attachment " + attachment.no() + ")";
    }
}
