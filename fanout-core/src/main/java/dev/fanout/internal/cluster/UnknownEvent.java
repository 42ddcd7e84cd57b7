// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Event;
import org.jspecify.annotations.Nullable;

/**
 * Describes the event at which this process gave a child up.
 *
 * @param text the event and the application's reason
 * @param afterErasure replaces the text after an erasure, because the reason can quote a payload
 */
public record UnknownEvent(String text, String afterErasure) {

    private static final int MAX_REASON = 500;

    /** Describes an event, which is null if the failed call had several. */
    public static UnknownEvent of(@Nullable Event event, String why) {
        String reason = why.substring(0, Math.min(why.length(), MAX_REASON)).replaceAll("\\p{Cc}+", " ");
        String removed = "; an erasure has removed the details, which the node's log has";
        if (event == null) {
            return new UnknownEvent("an event: " + reason, "an event" + removed);
        }
        String text = event.entity() + " version " + event.version() + " (" + event.type() + "): " + reason;
        return new UnknownEvent(text, event.erased() ? text : "an event of type " + event.type() + removed);
    }

    UnknownEvent redacted() {
        return new UnknownEvent(afterErasure, afterErasure);
    }
}
