// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Timers;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Connects a projection's timer calls, version conflicts and attempt numbers to the delivery that runs on its thread. */
public final class DeliveryScope {

    private static final ScopedValue<Scope> CURRENT = ScopedValue.newInstance();
    private static final Scope NONE = new Scope(Optional::empty, null, (_, _) -> {}, () -> Sending.ALL, _ -> 1);

    /** What a sink that loops over a batch may still send. */
    public enum Sending {
        ALL,
        /** Only events before the last one sent, so that nothing sent is delivered again. */
        GAPS,
        NOTHING
    }

    private record Scope(
            Supplier<Optional<Event>> event,
            @Nullable String childWithGaps,
            ObjLongConsumer<Event> conflicts,
            Supplier<Sending> sending,
            ToIntFunction<Event> attempts) {}

    private DeliveryScope() {}

    /**
     * Runs code that applies a batch.
     *
     * @param event supplies the event that is being applied, or a later one of the batch
     * @param childWithGaps the child's name, if its replays may include events that it never received
     * @param conflicts receives the event and the stored gate version of each version conflict
     * @param sending supplies what a sink may still send
     */
    public static <R> R call(
            Supplier<Optional<Event>> event,
            @Nullable String childWithGaps,
            ObjLongConsumer<Event> conflicts,
            Supplier<Sending> sending,
            Callable<R> code)
            throws Exception {
        return call(event, childWithGaps, conflicts, sending, any -> 1, code);
    }

    /**
     * Runs code that applies a batch in which events may be retried.
     *
     * @param attempts returns the number of an event's current attempt, from 1; called only if the handler asks
     */
    public static <R> R call(
            Supplier<Optional<Event>> event,
            @Nullable String childWithGaps,
            ObjLongConsumer<Event> conflicts,
            Supplier<Sending> sending,
            ToIntFunction<Event> attempts,
            Callable<R> code)
            throws Exception {
        Scope scope = new Scope(event, childWithGaps, conflicts, sending, attempts);
        return ScopedValue.where(CURRENT, scope).call(code::call);
    }

    /** Returns the number of the calling thread's attempt to apply an event. Outside a delivery, it is 1. */
    public static int attempt(Event event) {
        return CURRENT.orElse(NONE).attempts.applyAsInt(event);
    }

    /** Passes a version conflict to the calling thread's delivery, if there is one. */
    public static void versionConflict(Event event, long storedGateVersion) {
        CURRENT.orElse(NONE).conflicts.accept(event, storedGateVersion);
    }

    /**
     * Returns whether a sink may send another event on the calling thread. Outside a delivery, it always may.
     *
     * @param fillsGap whether a later event of the batch has been sent
     */
    public static boolean maySend(boolean fillsGap) {
        Sending allowed = CURRENT.orElse(NONE).sending.get();
        return allowed == Sending.ALL || (allowed == Sending.GAPS && fillsGap);
    }

    /** Returns the calling child, if its replays may include events that it never received. */
    public static Optional<String> childWithGaps() {
        return Optional.ofNullable(CURRENT.orElse(NONE).childWithGaps);
    }

    /** Returns the version of an entity that the thread is applying, or else {@link Timers#CURRENT_VERSION}. */
    public static long versionOf(EntityRef entity) {
        return CURRENT.orElse(NONE)
                .event
                .get()
                .filter(event -> event.entity().equals(entity))
                .map(Event::version)
                .orElse(Timers.CURRENT_VERSION);
    }
}
