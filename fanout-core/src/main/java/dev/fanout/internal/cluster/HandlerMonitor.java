// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.StartRefusedException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.append.OutdatedRoutes;
import dev.fanout.internal.bridge.HandlerDeclarations.Handler;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.Filters;
import dev.fanout.internal.topology.HandlerOrigin;
import dev.fanout.internal.topology.LiveNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Reports why a handler of this process does not receive its events. Each survey renews the reports, so they end with their cause
 * or with this node. Not thread-safe.
 */
public final class HandlerMonitor {

    private final Storage<?> store;
    private final FilterRollout filters;
    private final Duration leaseLength;
    private final Duration validity;
    private final UnroutedEventMonitor unrouted;
    private final List<Handler> handlers;
    private final Map<String, HandlerOrigin> origins = new TreeMap<>();
    private final Map<String, Long> unattachedSince = new HashMap<>();
    private List<Problem> reported = List.of();

    public HandlerMonitor(Storage<?> store, EngineConfig<?> config, FilterRollout filters, OutdatedRoutes routes) {
        this.store = store;
        this.filters = filters;
        this.leaseLength = config.settings().leaseLength();
        this.validity = leaseLength.plus(config.settings().reconcileInterval());
        this.unrouted = new UnroutedEventMonitor(store, routes);
        this.handlers = config.handlers().handlers();
        for (Handler handler : handlers) {
            DeclaredFilter filter =
                    DeclaredFilter.of(config.child(handler.child()).orElseThrow());
            origins.put(
                    handler.name(),
                    new HandlerOrigin(
                            Filters.fingerprint(handler.code()),
                            filter.fingerprint(),
                            config.handlers().application(),
                            handler.classes().stream().map(Filters::fingerprint).collect(Collectors.toSet())));
            if (!config.handlers().application().isEmpty()) {
                filters.origin(
                        handler.child(),
                        HandlerLineage.note(handler, filter, config.handlers().application()));
            }
            unrouted.watch(handler, filter.declarative().types());
        }
    }

    /** Returns the origins to advertise, by handler. */
    public Map<String, HandlerOrigin> origins() {
        return Map.copyOf(origins);
    }

    /**
     * Refuses a name that this application has never run, and that another one runs with other classes. MUST precede the
     * declaration, whose filter the other application's nodes would await.
     *
     * @param opened opens the store without declaring anything
     */
    public void checkNames(Supplier<Layout> stored, Runnable opened) {
        Map<String, Set<String>> notes = new HashMap<>();
        for (Handler handler : handlers) {
            HandlerOrigin own = Objects.requireNonNull(origins.get(handler.name()));
            if (own.application().isEmpty()
                    || stored.get().attachment(handler.child()).isEmpty()) {
                continue;
            }
            List<String> earlier = HandlerLineage.applications(
                    handler,
                    notes.computeIfAbsent(
                            handler.child(),
                            child ->
                                    store.filterHistories().currentFilter(child).notes()));
            if (!earlier.isEmpty() && !earlier.contains(own.application())) {
                opened.run();
                LiveNodes.find(
                                store,
                                node -> Announcements.origins(node, handler.name())
                                        .anyMatch(own::isUnrelated))
                        .flatMap(node ->
                                Announcements.origins(node, handler.name()).findAny())
                        .ifPresent(other -> {
                            throw StartRefusedException.of(
                                    "the application '%s' is running with the name '%s', and with other classes than %s, so the two would split its work. Nothing was changed."
                                            .formatted(other.application(), handler.name(), handler.classes()),
                                    "Choose a new name here, and do not declare the old one as its former name. If this application replaces that one, stop that one first");
                        });
            }
        }
    }

    /** Notes that the handlers expect every event from now on. */
    public void starting() {
        unrouted.starting();
    }

    /**
     * Updates the reports.
     *
     * @param replaced the children that are attached differently than this process declares them
     */
    public void onSurvey(Survey survey, List<Node> alive, Set<String> replaced) {
        List<Problem> found = new ArrayList<>();
        Set<String> shared = new TreeSet<>(filters.contested());
        origins.forEach((name, own) -> {
            if (advertised(name, alive).stream().anyMatch(own::isOtherService)) {
                shared.add(name);
            }
            if (name.contains("/")) {
                return; // a schedule has no attachment of its own
            }
            Optional<List<HandlerOrigin>> successors =
                    survey.layout().renamedFrom(name).map(renamed -> advertised(renamed.child(), alive));
            boolean runsRenamed = successors.orElse(List.of()).stream().anyMatch(one -> !own.isOtherService(one));
            if (runsRenamed || (survey.layout().attachment(name).isPresent() && !replaced.contains(name))) {
                unattachedSince.remove(name);
                return;
            }
            // After a restore, one survey precedes the new attachment. A process stores a rename before it joins, so
            // it gets the lease that `unowned` gives it. The status shows that problem meanwhile.
            long wait = successors.filter(List::isEmpty).isPresent() ? leaseLength.toNanos() : 0;
            long now = store.platform().nanoTime();
            Long since = unattachedSince.putIfAbsent(name, now);
            if (since != null && now - since >= wait) {
                found.add(detached(name, survey.layout()));
            }
        });
        shared.forEach(name -> found.add(conflict(name, alive)));
        filters.taken().forEach((name, first) -> {
            if (!shared.contains(name)) {
                found.add(taken(name, first));
            }
        });
        reported.stream()
                .filter(old -> !found.contains(old))
                .forEach(old -> store.lag().resolve(old.kind(), old.subject()));
        reported = found;
        found.forEach(problem -> store.lag().report(problem, validity));
        unrouted.onSurvey(survey);
    }

    private static List<HandlerOrigin> advertised(String handler, List<Node> alive) {
        return alive.stream()
                .flatMap(node -> Announcements.origins(node, handler))
                .toList();
    }

    private Problem conflict(String name, List<Node> alive) {
        Set<String> applications = advertised(name, alive).stream()
                .map(HandlerOrigin::application)
                .filter(application -> !application.isEmpty())
                .collect(Collectors.toCollection(TreeSet::new));
        boolean isSchedule = name.contains("/");
        String kind = isSchedule ? "schedule" : "handler";
        String shown = name.substring(name.indexOf('/') + 1);
        return ProblemKind.NAME_CONFLICT.problem(
                name,
                "running processes" + (applications.isEmpty() ? "" : " of " + applications) + " declare different "
                        + kind + "s named '" + shown + "'",
                "If they are two services, rename the " + kind + " '" + shown + "' in the later one"
                        + (isSchedule ? "." : ", without renamedFrom.")
                        + " If they are two releases, finish the rollout."
                        + (applications.isEmpty() && origins.containsKey(name) ? " Set spring.application.name." : ""));
    }

    private Problem taken(String name, String first) {
        return ProblemKind.NAME_CONFLICT.problem(
                name,
                "application '" + first
                        + "' used this name first, for other event types. The handler stops at those events",
                "If they are two services, rename the handler '" + name + "' in the later one, without renamedFrom."
                        + (origins.containsKey(name)
                                ? " Otherwise start it once with spring.application.name=" + first + "."
                                : ""));
    }

    private static Problem detached(String name, Layout layout) {
        String remedy = layout.attachment(name).isPresent()
                ? "Restart the process, because the name now belongs to a handler or queue of another stream or kind."
                : layout.renamedFrom(name)
                        .map(now -> "Deploy it as '" + now.child() + "', or call children().rename(\"" + now.child()
                                + "\", \"" + name + "\").")
                        .orElse("Call children().attach(\"" + name
                                + "\") in that process, or deploy the handler under a new name."
                                + " If it is obsolete, remove it.");
        return ProblemKind.HANDLER_DETACHED.problem(
                name, "a running process declares this handler, but it was detached or renamed", remedy);
    }
}
