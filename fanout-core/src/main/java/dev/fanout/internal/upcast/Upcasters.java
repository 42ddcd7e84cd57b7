// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.upcast;

import dev.fanout.AppendRefusedException;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The validated upcaster chains of an engine. Immutable.
 *
 * <p>The current revision of a type is the highest that an upcaster reads or produces, and 1 for any other type. Every
 * revision below it has an upcaster. The current revision has one only if the type was renamed.
 *
 * <p>Tombstones are upcast like other events, except those of an erasure. Earlier releases neither stamped nor checked
 * a tombstone's revision, so a stored one can have any: it shares the headers of its append. A tombstone's revision
 * therefore counts as unknown only if {@link #TOMBSTONE_HEADER} confirms it, and as the current one otherwise.
 */
public final class Upcasters {

    /** Knows revision 1 of every type. */
    public static final Upcasters NONE = new Upcasters(List.of(), null);

    /** Holds a tombstone's type if the appending process knew the tombstone's revision as one of that type. */
    static final String TOMBSTONE_HEADER = "fanout-revision-of";

    private final Map<TypeRevision, Upcaster> bySource = new LinkedHashMap<>();
    private final Map<String, Integer> currentRevisions = new HashMap<>();
    private final @Nullable Codec codec;

    private record TypeRevision(String type, int revision) {

        static TypeRevision targetOf(Upcaster upcaster) {
            return new TypeRevision(upcaster.targetType(), upcaster.targetRevision());
        }

        @Override
        public String toString() {
            return "'" + type + "' revision " + revision;
        }
    }

    private Upcasters(List<Upcaster> upcasters, @Nullable Codec codec) {
        this.codec = codec;
        for (Upcaster upcaster : upcasters) {
            TypeRevision source = new TypeRevision(upcaster.type(), upcaster.revision());
            if (bySource.putIfAbsent(source, upcaster) != null) {
                throw StartRefusedException.of("two upcasters read " + source + ":", "keep one, or merge them");
            }
            currentRevisions.merge(upcaster.type(), upcaster.revision(), Math::max);
            currentRevisions.merge(upcaster.targetType(), upcaster.targetRevision(), Math::max);
        }
    }

    /**
     * Links upcasters into chains.
     *
     * @throws StartRefusedException if two read the same revision, a link is missing, or a chain is a cycle
     */
    public static Upcasters of(List<Upcaster> upcasters, Codec codec) {
        Upcasters chains = new Upcasters(upcasters, codec);
        chains.currentRevisions.forEach(chains::checkNoGap);
        chains.bySource.keySet().forEach(chains::checkReachable);
        chains.bySource.keySet().forEach(chains::checkNoCycle);
        return chains;
    }

    private void checkNoGap(String type, int current) {
        for (int revision = 1; revision < current; revision++) {
            TypeRevision source = new TypeRevision(type, revision);
            if (!bySource.containsKey(source)) {
                throw StartRefusedException.of(
                        "no upcaster reads " + source + ", although the type has revision " + current + ":",
                        "register one, because a chain starts at revision 1 and has no gaps");
            }
        }
    }

    private void checkReachable(TypeRevision source) {
        if (source.revision() > 1
                && bySource.values().stream().map(TypeRevision::targetOf).noneMatch(source::equals)) {
            throw StartRefusedException.of(
                    "an upcaster reads " + source + ", which no upcaster produces because the"
                            + " type was renamed before:",
                    "continue the chain under the new name");
        }
    }

    private void checkNoCycle(TypeRevision start) {
        List<TypeRevision> path = new ArrayList<>();
        for (TypeRevision at = start; at != null; at = next(at)) {
            boolean isCycle = path.contains(at);
            path.add(at);
            if (isCycle) {
                throw StartRefusedException.of(
                        "upcasters form a cycle: " + path + ".", "To reuse a type's name, rename to its next revision");
            }
        }
    }

    private @Nullable TypeRevision next(TypeRevision source) {
        Upcaster upcaster = bySource.get(source);
        return upcaster == null ? null : TypeRevision.targetOf(upcaster);
    }

    /**
     * Checks that a rename does not silently take events away from a child.
     *
     * @throws StartRefusedException if the filter names a renamed type and rejects its new name
     */
    public void checkFilter(String child, @Nullable Filter filter) {
        if (filter == null) {
            return;
        }
        for (String type : filter.types()) {
            String renamed = finalType(type, currentRevision(type));
            if (!filter.passesType(renamed)) {
                throw StartRefusedException.of(
                        "child '" + child + "' subscribes to '" + type
                                + "', which an upcaster renames to '" + renamed
                                + "':",
                        "subscribe to the new name, because filters see the upcast event");
            }
        }
    }

    public boolean isEmpty() {
        return bySource.isEmpty();
    }

    /** Returns the headers to store with a new event: the caller's, and the current revision unless they state one. */
    public Map<String, String> stamp(String type, Map<String, String> headers) {
        if (isEmpty() || currentRevision(type) == 1) {
            return headers;
        }
        String stated = headers.get(Event.REVISION_HEADER);
        if (stated != null) {
            if (Integer.parseInt(stated) > currentRevision(type)) {
                throw new AppendRefusedException("revision " + stated + " of event type '" + type
                        + "' is above the current revision " + currentRevision(type)
                        + ", so children would stop at it: register the missing upcasters, or omit the revision");
            }
            return headers;
        }
        Map<String, String> stamped = new HashMap<>(headers);
        stamped.put(Event.REVISION_HEADER, Integer.toString(currentRevision(type)));
        return stamped;
    }

    /** As {@link #stamp}, for a tombstone. */
    public Map<String, String> stampTombstone(String type, Map<String, String> headers) {
        if (currentRevision(type) == 1) {
            return headers;
        }
        Map<String, String> stamped = new HashMap<>(stamp(type, headers));
        stamped.put(TOMBSTONE_HEADER, type);
        return stamped;
    }

    /**
     * Returns whether an event is a tombstone without a revision. If an earlier release appended it, it may have the
     * current format already, and an upcaster may then remove what a filter tests.
     */
    public static boolean isUnstampedTombstone(Event stored) {
        return stored.deleted() && !stored.headers().containsKey(Event.REVISION_HEADER);
    }

    private static boolean hasReliableRevision(Event stored) {
        return !stored.deleted() || stored.type().equals(stored.headers().get(TOMBSTONE_HEADER));
    }

    /** Returns false if {@link #upcast(Event)} certainly returns its argument. Calls no user code and never throws. */
    public boolean affects(Event stored) {
        return ((stored.headers().containsKey(Event.REVISION_HEADER) && hasReliableRevision(stored))
                        || (!isEmpty() && currentRevisions.containsKey(stored.type())))
                && !stored.erased();
    }

    /**
     * Returns the type that an event has after upcasting. Calls no user code and never throws: an unknown or malformed
     * revision counts as the current one.
     */
    public String finalType(Event stored) {
        if (isEmpty() || stored.erased()) {
            return stored.type();
        }
        int current = currentRevision(stored.type());
        try {
            return finalType(stored.type(), Math.min(stored.revision(), current));
        } catch (CodecException malformed) {
            return finalType(stored.type(), current);
        }
    }

    private String finalType(String type, int revision) {
        String last = type;
        for (TypeRevision at = new TypeRevision(type, revision); at != null; at = next(at)) {
            last = at.type();
        }
        return last;
    }

    /** Returns whether a test of types accepts the saved documents of an event's entity, under any name that they get. */
    public boolean passesSaved(Event document, Predicate<String> passesType) {
        String saved = document.entity().type() + ".saved";
        return IntStream.rangeClosed(1, currentRevision(saved))
                .anyMatch(revision -> passesType.test(finalType(saved, revision)));
    }

    /** Returns each renamed type with the type that its events finally get. */
    public List<Map.Entry<String, String>> renames() {
        return bySource.keySet().stream()
                .map(source -> Map.entry(source.type(), finalType(source.type(), source.revision())))
                .filter(types -> !types.getKey().equals(types.getValue()))
                .toList();
    }

    /** Returns the current revision of the only matching type. For several, it grows with each of their revisions. */
    public int revision(Predicate<String> types) {
        var matching = currentRevisions.keySet().stream().filter(types);
        return 1 + matching.mapToInt(type -> currentRevision(type) - 1).sum();
    }

    private int currentRevision(String type) {
        return currentRevisions.getOrDefault(type, 1);
    }

    /**
     * Returns an event in its current form. Returns the argument itself for an erased or a current event.
     *
     * @throws UnknownRevisionException if the revision is newer than this process knows
     * @throws CodecException if an upcaster fails or the revision is malformed
     */
    public Event upcast(Event stored) {
        Event event = stored;
        for (Upcaster upcaster = first(stored);
                upcaster != null;
                upcaster = bySource.get(TypeRevision.targetOf(upcaster))) {
            event = apply(upcaster, event);
        }
        return event;
    }

    /** As {@link #upcast(Event)}, limiting the upcasters to the watchdog's timeout. */
    public Event upcast(Event stored, CallWatchdog callWatchdog) {
        if (first(stored) == null) {
            return stored;
        }
        Event[] result = {stored};
        callWatchdog.test(
                event -> {
                    result[0] = upcast(event);
                    return true;
                },
                stored);
        return result[0];
    }

    /** As {@link #upcast(Event, CallWatchdog)}, for a record. */
    public LogRecord upcast(LogRecord stored, CallWatchdog callWatchdog) {
        return stored.with(upcast(stored.event(), callWatchdog));
    }

    /** Returns an event in its current form, or as stored if that fails. For listings, which must stay readable. */
    public Event upcastOrStored(Event stored) {
        try {
            return upcast(stored);
        } catch (UnknownRevisionException | CodecException unreadable) {
            return stored;
        }
    }

    private @Nullable Upcaster first(Event stored) {
        if (!affects(stored)) {
            return null;
        }
        int revision = stored.revision();
        int current = currentRevision(stored.type());
        if (revision > current && hasReliableRevision(stored)) {
            throw new UnknownRevisionException(stored, current);
        }
        return bySource.get(new TypeRevision(stored.type(), Math.min(revision, current)));
    }

    private Event apply(Upcaster upcaster, Event event) {
        try {
            return upcaster.apply(event, Objects.requireNonNull(codec));
        } catch (OutOfMemoryError transientFailure) {
            throw transientFailure;
        } catch (Throwable failure) {
            throw new CodecException(
                    "the " + upcaster + " failed for " + event.entity() + " version " + event.version() + ": "
                            + FailureText.summary(failure),
                    failure);
        }
    }
}
