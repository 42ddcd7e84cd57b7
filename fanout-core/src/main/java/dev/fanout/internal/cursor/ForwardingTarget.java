// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.spi.Appends.Route;
import java.util.function.Function;

/**
 * Forwards records to a child stream.
 *
 * @param route computes the destination of an event
 * @param written signals that new outbox rows are committed
 */
public record ForwardingTarget(Function<Event, Route> route, Runnable written) {}
