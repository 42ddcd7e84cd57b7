// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.LogRecord;
import java.util.List;
import java.util.function.Function;

/**
 * Forwards records to a child stream.
 *
 * @param route computes the destination of an event
 * @param written signals that new outbox rows are committed
 */
public record ForwardingTarget(Function<Event, Route> route, Runnable written) {

    List<Forward> forwards(List<LogRecord> records) {
        return records.stream()
                .map(one ->
                        new Forward(one.position(), one.entityNo(), one.event().version(), route.apply(one.event())))
                .toList();
    }
}
