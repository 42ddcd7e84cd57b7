// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.Event;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Receives reports of a call of application code that ignores its interrupt. */
public interface HangListener {

    /** The call was interrupted and has not returned. The event is null unless the call has exactly one. */
    void hangs(Duration elapsed, @Nullable Event event);

    /** A call that was reported as hanging has returned. */
    void returned(Duration elapsed);

    /** A call of the handler has ended. Concurrent calls report from their own threads. */
    default void ended(long nanos) {}
}
