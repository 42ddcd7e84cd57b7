// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.time.Instant;

/** The stored format of {@code @FanoutScheduled}, which the starter and the command line share. A run is one event. */
public final class Schedules {

    /** Names the stream and the queue of all schedules. Each schedule is one instance of that queue. */
    public static final String QUEUE = "fanout-schedules";

    /** The entity type. The entity's id is the schedule's name. */
    public static final String ENTITY = "fanout-schedule";

    /** The event type of a run that a timer has started. */
    public static final String DUE = "fanout-schedule.due";

    /** The event type of a run that an operator has requested. */
    public static final String REQUESTED = "fanout-schedule.requested";

    private Schedules() {}

    /** Returns the append of an event. The name MUST be valid for a child, so that it needs no escaping. */
    public static Append event(String name, String type, Instant dueAt) {
        return Append.to(EntityRef.of(ENTITY, name))
                .eventJson(type, "{\"name\":\"" + name + "\"}")
                .header("due-at", dueAt.toString());
    }

    /** Returns the due time of an {@link #event}. An erased event has none, and yields its own time. */
    public static Instant dueAt(Event event) {
        String text = event.headers().get("due-at");
        return text == null ? event.occurredAt() : Instant.parse(text);
    }
}
