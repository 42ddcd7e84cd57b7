// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Refuses a reader of two event types that look like one entity's, but get an entity type each because they name none. */
final class ImpliedEntities {

    private ImpliedEntities() {}

    static void check(String child, EventRoutes routes) {
        List<FanoutEvent> events = routes.payloadClasses()
                .flatMap(payload -> Stream.ofNullable(EventMapping.annotationOf(payload)))
                .filter(event -> !event.id().isEmpty() && !prefix(event).isEmpty())
                .sorted(Comparator.comparing(FanoutEvent::type))
                .toList();
        for (FanoutEvent one : events) {
            for (FanoutEvent other : events) {
                boolean isSameEntity = other.entity().isEmpty()
                        || (other.entity().equals(prefix(other)) && other.id().equals(one.id()));
                if (one.entity().isEmpty()
                        && isSameEntity
                        && prefix(one).equals(prefix(other))
                        && !one.type().equals(other.type())) {
                    throw StartRefusedException.of(
                            """
                            '%s' takes '%s' and '%s', but without the attribute entity each type is an entity of its own. \
                            Their events would arrive in any order, and erasing '%s' would miss them. Nothing was changed.""".formatted(child, one.type(), other.type(), prefix(one)),
                            """
                            Add entity = "%s" to their @FanoutEvent. Stored events keep their entities, so let the readers \
                            handle those first. To keep today's entities instead, name each type, as in entity = "%s\"""".formatted(prefix(one), one.type()));
                }
            }
        }
    }

    private static String prefix(FanoutEvent event) {
        return event.type().substring(0, Math.max(0, event.type().lastIndexOf('.')));
    }
}
