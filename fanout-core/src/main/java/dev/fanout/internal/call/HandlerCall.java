// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.call;

import dev.fanout.Event;
import dev.fanout.internal.store.Layout.Attachment;
import java.lang.ScopedValue.CallableOp;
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

    private static final Call NONE = new Call(List.of(), false, null, () -> {});
    private static final ScopedValue<Call> CURRENT = ScopedValue.newInstance();

    private record Call(
            List<Event> events, boolean replay, @Nullable Attachment attachment, Runnable onSeveralTenants) {}

    private HandlerCall() {}

    /**
     * Runs code that delivers events to a projection. They MUST be all replayed or all new.
     *
     * @param onSeveralTenants runs if the code needs its event's tenant while it handles events of several
     */
    public static <R, X extends Exception> R deliver(
            List<Event> events, @Nullable Attachment attachment, Runnable onSeveralTenants, CallableOp<R, X> code)
            throws X {
        Call call = new Call(events, events.getFirst().replayed(), attachment, onSeveralTenants);
        return ScopedValue.where(CURRENT, call).call(code);
    }

    /** Runs code that handles events. It is a replay only inside {@link #deliver}. */
    public static <R, X extends Exception> R run(List<Event> events, CallableOp<R, X> code) throws X {
        Call outer = current();
        Call call = new Call(events, outer.replay, outer.attachment, outer.onSeveralTenants);
        return ScopedValue.where(CURRENT, call).call(code);
    }

    /** Runs code that acts for no event, so that it appends even during a replay. */
    public static <R, X extends Exception> R outside(CallableOp<R, X> code) throws X {
        return ScopedValue.where(CURRENT, NONE).call(code);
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

    private static Call current() {
        return CURRENT.orElse(NONE);
    }
}
