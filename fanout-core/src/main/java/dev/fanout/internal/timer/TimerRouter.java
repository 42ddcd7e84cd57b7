// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.timer;

import dev.fanout.AppendRefusedException;
import dev.fanout.internal.append.AppendRoutingTable.TargetStreams;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Timers.Timer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Routes a timer's append when it fires. Uses the stored streams, as {@code emit} in SQL does, because the node that
 * fires a timer need not declare the streams of the process that scheduled it.
 */
public final class TimerRouter {

    private TimerRouter() {}

    /** Returns whether the layout has every stream that the timer names, or one that carries its entity's type. */
    static boolean knowsStreams(Timer timer, Layout layout) {
        return timer.historyOnly()
                || streams(timer, layout).size() >= Math.max(1, timer.streams().size());
    }

    /**
     * Returns the timer's append with its routes. Skips a named stream that was deleted.
     *
     * @throws AppendRefusedException if no stream remains, or a named stream now has a parent
     */
    static EntityAppend route(Timer timer, Layout layout) {
        if (timer.historyOnly()) {
            return timer.append();
        }
        List<Layout.Stream> streams = streams(timer, layout);
        if (streams.isEmpty()) {
            throw new AppendRefusedException(
                    timer.streams().isEmpty()
                            ? "no stream carries entity type '" + timer.entity().type()
                                    + "' any more: declare one with entities(..)"
                            : "streams " + new TreeSet<>(timer.streams()) + " were deleted: declare one of them again");
        }
        for (Layout.Stream stream : streams) {
            if (layout.feeding(stream).isPresent()) {
                throw new AppendRefusedException("stream '" + stream.name()
                        + "' now has a parent and takes no appends: schedule the timer again, for the parent");
            }
        }
        return withRoutes(timer.append(), new TargetStreams(streams, Set.of()).routes(timer.entity()));
    }

    private static List<Layout.Stream> streams(Timer timer, Layout layout) {
        return layout.streams().stream()
                .filter(stream -> timer.streams().isEmpty()
                        ? stream.entityTypes().contains(timer.entity().type())
                                && layout.feeding(stream).isEmpty()
                        : timer.streams().contains(stream.name()))
                .toList();
    }

    /** Returns a copy of an append with other routes. */
    public static EntityAppend withRoutes(EntityAppend append, List<Route> routes) {
        List<NewEvent> events = append.events().stream()
                .map(event -> new NewEvent(
                        event.id(), event.type(), event.payload(), event.headers(), event.deleted(), routes))
                .toList();
        return new EntityAppend(
                append.entity(), append.expecting(), append.sourceVersion(), append.state(), events, append.key());
    }
}
