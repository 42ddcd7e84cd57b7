// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.Event;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The events that application code is handling on the current thread. They decide whether its appends and timer calls are
 * ignored, and in which tenant it cancels a timer.
 *
 * <p>Calls nest. A projection's outer call spans its transaction and the callbacks of the commit, and an inner one has only the
 * events that its method has received.
 */
public final class HandlerCall {

    private static final HandlerCall NONE = new HandlerCall(List.of(), false, null, () -> {});
    private static final ScopedValue<HandlerCall> CURRENT = ScopedValue.newInstance();

    private final List<Event> events;
    private final boolean replay;
    private final @Nullable Attachment attachment;
    private final Runnable onSeveralTenants;

    private HandlerCall(
            List<Event> events, boolean replay, @Nullable Attachment attachment, Runnable onSeveralTenants) {
        this.events = events;
        this.replay = replay;
        this.attachment = attachment;
        this.onSeveralTenants = onSeveralTenants;
    }

    /** Code that returns a result. */
    @FunctionalInterface
    public interface Code<R, X extends Exception> {
        R run() throws X;
    }

    /**
     * Runs code that delivers events to a projection. They MUST be all replayed or all new.
     *
     * @param onSeveralTenants runs if the code needs its event's tenant while it handles events of several
     */
    public static <R, X extends Exception> R deliver(
            List<Event> events, @Nullable Attachment attachment, Runnable onSeveralTenants, Code<R, X> code) throws X {
        return new HandlerCall(events, events.getFirst().replayed(), attachment, onSeveralTenants).enclose(code);
    }

    /** Runs code that handles events. It is a replay only inside {@link #deliver}. */
    public static <R, X extends Exception> R run(List<Event> events, Code<R, X> code) throws X {
        HandlerCall outer = current();
        return new HandlerCall(events, outer.replay, outer.attachment, outer.onSeveralTenants).enclose(code);
    }

    /** Runs code that acts for no event, so that it appends even during a replay. */
    public static <R, X extends Exception> R outside(Code<R, X> code) throws X {
        return NONE.enclose(code);
    }

    private <R, X extends Exception> R enclose(Code<R, X> code) throws X {
        return ScopedValue.where(CURRENT, this).call(code::run);
    }

    /** Returns whether the thread is handling replayed events. */
    public static boolean isReplay() {
        return current().replay;
    }

    /** Returns the tenants of the events that the thread is handling; empty outside a delivery. */
    static List<String> tenants() {
        List<String> tenants = current().events.stream()
                .map(event -> event.entity().tenant())
                .distinct()
                .toList();
        if (tenants.size() > 1) {
            current().onSeveralTenants.run();
        }
        return tenants;
    }

    /** Returns the attachment whose projection the thread is calling. */
    public static Optional<Attachment> attachment() {
        return Optional.ofNullable(current().attachment);
    }

    private static HandlerCall current() {
        return CURRENT.orElse(NONE);
    }
}
