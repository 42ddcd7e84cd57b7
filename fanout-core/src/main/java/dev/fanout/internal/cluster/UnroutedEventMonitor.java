// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Filter;
import dev.fanout.internal.append.OutdatedRoutes;
import dev.fanout.internal.bridge.HandlerDeclarations.Handler;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Lifecycle.AddedRoute;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports events that a handler takes, but that were appended only to other streams. It checks the log, because a process that only
 * appends is not registered. It queries only when another stream of a handler's entity types has grown.
 *
 * <p>It does the same for the routes that this process has added. Older routes are not checked, because an append that names its
 * streams looks the same. Not thread-safe.
 */
final class UnroutedEventMonitor {

    /** The records to check per partition and survey. */
    private static final int BATCH_SIZE = 5_000;

    private static final int MAX_INSTANCES = 20;

    private final Storage<?> store;
    private final Map<Handler, Set<String>> eventTypes = new LinkedHashMap<>();
    private final Map<StreamPartition, Long> checked = new HashMap<>();
    private final OutdatedRoutes routes;
    private final List<AddedRoute> added = new ArrayList<>();
    private Instant since = Instant.EPOCH;

    UnroutedEventMonitor(Storage<?> store, OutdatedRoutes routes) {
        this.routes = routes;
        this.store = store;
    }

    void watch(Handler handler, Set<String> types) {
        eventTypes.put(handler, types);
    }

    void starting() {
        added.addAll(store.lifecycle().addedRoutes());
        if (!eventTypes.isEmpty() || !added.isEmpty()) {
            checked.putAll(store.leases().survey().heads());
            since = store.parked().now();
        }
    }

    void onSurvey(Survey survey) {
        survey.heads().forEach((partition, head) -> {
            long from = checked.getOrDefault(partition, 0L);
            long to = Math.min(head, from + BATCH_SIZE);
            if (from < to) {
                eventTypes.forEach((handler, types) -> check(handler, types, survey.layout(), partition, from, to));
                added.removeIf(route -> check(route, survey.layout(), partition, from, to));
            }
            checked.put(partition, to);
        });
    }

    /** Returns whether it has reported the route. It does so once, because the other process may select its streams on purpose. */
    private boolean check(AddedRoute route, Layout layout, StreamPartition partition, long from, long to) {
        String type = route.entityType();
        Layout.Stream own = layout.stream(route.stream()).orElse(null);
        if (own != null
                && own.no() != partition.stream()
                && routes.expectsAllStreams(type)
                && layout.attachments().stream().anyMatch(child -> child.stream() == own.no())
                && layout.stream(partition.stream())
                        .filter(other -> other.entityTypes().contains(type))
                        .isPresent()
                && store.log().hasUnrouted(partition, from, to, Set.of(type), true, own.no(), since)
                && !Inclusions.roots(own.no(), Inclusions.sources(store)).contains(partition.stream())) {
            var others = layout.stream(partition.stream()).stream().toList();
            routes.report(own, type, others);
            return true;
        }
        return false;
    }

    /** A queue's filter is that of its instances, which are the same for each tenant. */
    private Set<String> typesOfQueue(String queue) {
        return store.queues().changes(queue, 0, MAX_INSTANCES).stream()
                .filter(instance -> !instance.removed())
                .flatMap(instance -> Filter.parse(instance.filter()).types().stream())
                .collect(Collectors.toSet());
    }

    private void check(
            Handler handler, Set<String> types, Layout layout, StreamPartition partition, long from, long to) {
        String name = handler.name();
        Layout.Stream own = layout.attachment(name)
                .filter(child -> !Inclusions.isAwaiting(child))
                .flatMap(child -> layout.stream(child.stream()))
                .orElse(null);
        Layout.Stream other = layout.stream(partition.stream()).orElse(null);
        if (own == null
                || other == null
                || own.no() == other.no()
                || Collections.disjoint(other.entityTypes(), handler.entityTypes())) {
            return;
        }
        if (store.log()
                .hasUnrouted(
                        partition, from, to, types.isEmpty() ? typesOfQueue(name) : types, false, own.no(), since)) {
            String cause = "the handler has missed events that a process appended to stream '" + other.name()
                    + "' but not to '" + own.name() + "', since " + since.truncatedTo(ChronoUnit.SECONDS)
                    + " or earlier";
            String remedy =
                    "Declare stream '" + own.name() + "' in that process, and publish them again; every other handler"
                            + " then gets them twice. Then run `fanout resolve events_not_routed " + name + "`.";
            store.lag().report(ProblemKind.EVENTS_NOT_ROUTED.problem(name, cause, remedy), ProblemKind.UNTIL_RESOLVED);
        }
    }
}
