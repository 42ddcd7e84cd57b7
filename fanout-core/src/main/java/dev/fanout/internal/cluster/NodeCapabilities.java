// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.InstanceSpec;
import dev.fanout.Rebuild;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.HandlerOrigin;
import dev.fanout.internal.topology.ProjectionCapabilities;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Tracks which declared children this process can currently run. It leaves three kinds to other processes: queues with
 * an instance whose filter function is not registered here, children whose projection has met an unknown event, and
 * children that were reattached with a different definition. Thread-safe.
 * <p>{@link Announcements} defines the form in which a node advertises its capabilities.
 */
public final class NodeCapabilities {

    private static final SanitizingLogger LOG = SanitizingLogger.of(NodeCapabilities.class);

    private final ChildRegistry<?> childRegistry;
    private final Set<String> functions;
    private final Set<String> shadowAudits;
    private final Upcasters upcasters;
    private final Queues queues;
    private final Map<String, UnknownEvent> withUnknownEvents = new ConcurrentHashMap<>();
    private volatile Map<String, Set<String>> withUnknownFilters = Map.of();
    private volatile Set<String> replaced = Set.of();
    private volatile Map<String, Duration> proposedDelays = Map.of();
    private volatile Map<String, HandlerOrigin> handlers = Map.of();
    private volatile Set<String> superseded = Set.of();
    private volatile Set<String> declaredInstances = Set.of();
    private volatile Set<String> withoutOtherNode = Set.of();
    private volatile long erasures;

    /**
     * Initially assumes that this process can run every declared child.
     *
     * @param functions the names of the registered instance filters
     */
    public NodeCapabilities(
            ChildRegistry<?> childRegistry,
            Set<String> functions,
            Set<String> shadowAudits,
            Upcasters upcasters,
            Queues queues) {
        this.upcasters = upcasters;
        this.shadowAudits = shadowAudits;
        this.childRegistry = childRegistry;
        this.functions = functions;
        this.queues = queues;
    }

    /** Returns the capabilities to advertise. */
    public Set<String> names() {
        Set<String> names = new TreeSet<>(childRegistry.names());
        givenUp().forEach((child, reason) -> {
            if (names.remove(child) && withoutOtherNode.contains(child)) {
                names.add(Announcements.givenUp(child, reason));
            }
        });
        names.removeAll(superseded);
        childRegistry.all().stream()
                .filter(child ->
                        names.contains(child.name()) && (child.filter() != null || child.filterFunction() != null))
                .forEach(child -> names.add(Announcements.filter(child.name(), DeclaredFilter.of(child))));
        childRegistry.all().stream()
                .filter(child -> child.auditSettings() != null && names.contains(child.name()))
                .forEach(child -> names.add(Announcements.audit(child.name())));
        childRegistry.all().stream()
                .filter(child -> names.contains(child.name()) && ProjectionCapabilities.lacksReset(child))
                .forEach(child -> names.add(Announcements.withoutReset(child.name())));
        childRegistry.all().stream()
                .filter(ChildSpec::isStrictOrder)
                .forEach(child -> names.add(Announcements.strictOrder(child.name())));
        shadowAudits.forEach(audit -> names.add(Announcements.audit(audit)));
        upcasters.renames().forEach(types -> names.add(Announcements.rename(types.getKey(), types.getValue())));
        names.addAll(declaredInstances);
        proposedDelays.forEach((child, delay) -> names.add(Announcements.delay(child, delay)));
        handlers.forEach((handler, origin) -> names.addAll(Announcements.handler(handler, origin)));
        for (ChildSpec<?> child : childRegistry.all()) {
            ProjectionCapabilities.tables(child).forEach(table -> names.add(Announcements.table(child.name(), table)));
            child.rates().forEach((target, rate) -> names.add(Announcements.rate(target, rate)));
        }
        childRegistry.all().stream()
                .filter(child -> ProjectionCapabilities.generations(child) != null && names.contains(child.name()))
                .forEach(child -> names.add(Announcements.generation(child.name(), 1)));
        queues().stream()
                .filter(queue -> !replaced.contains(queue))
                .forEach(queue -> functions.forEach(function -> names.add(Announcements.function(queue, function))));
        return Set.copyOf(names);
    }

    /** Returns the reasons by child. A superseded child needs none, because this node takes it back if no other runs it. */
    private Map<String, String> givenUp() {
        Map<String, String> reasons = new HashMap<>();
        withUnknownFilters.forEach(
                (queue, missing) -> reasons.put(
                        queue,
                        "instances filter by the functions " + missing
                                + ", which it lacks; register them with instanceFilter(..), or change or remove those instances"));
        withUnknownEvents.forEach((child, event) -> reasons.put(child, "it does not know " + event.text()));
        replaced.forEach(child ->
                reasons.put(child, "the child was reattached with another stream, kind or target than it declares"));
        return reasons;
    }

    /** Limits the advertised reasons to the children that no other node can run, and redacts them after an erasure. */
    public void onSurvey(Leases.Survey survey, List<Leases.Node> alive, long self) {
        withoutOtherNode = survey.layout().attachments().stream()
                .filter(child -> {
                    Set<String> required = requiredToRun(child, survey.layout());
                    return alive.stream().noneMatch(node -> node.no() != self && Announcements.hasAll(node, required));
                })
                .map(Attachment::declared)
                .collect(Collectors.toSet());
        if (erasures != survey.incarnation().erasures()) {
            erasures = survey.incarnation().erasures();
            withUnknownEvents.replaceAll((child, event) -> event.redacted());
        }
    }

    /** Sets the declared delays that wait to be stored, by child. */
    void proposedDelays(Map<String, Duration> delays) {
        proposedDelays = Map.copyOf(delays);
    }

    /** Sets the origins of this process's handlers, including those that it leaves to other nodes. */
    public void handlers(Map<String, HandlerOrigin> origins) {
        handlers = origins;
    }

    /** Sets the children that this node leaves to nodes with another filter. */
    void superseded(Set<String> children) {
        superseded = children;
    }

    /** Sets the capabilities that name the filters of this process's declared instances. */
    public void declaredInstances(Set<String> capabilities) {
        declaredInstances = Set.copyOf(capabilities);
    }

    /** A queue or stream has no generations, even if an earlier child of the same name had some. */
    private static String generationCapability(Attachment child) {

        return Announcements.generation(child.declared(), child.isProjection() ? child.generation() : 0);
    }

    /**
     * Returns the capabilities needed to run an attachment. A backfill also needs the filters on the delivery path.
     */
    public static Set<String> requiredToRun(Attachment child, Layout layout) {
        Set<String> needs = new TreeSet<>(Set.of(generationCapability(child)));
        if (layout.filling(child).isPresent()) {
            UpstreamChain.upstream(layout, child).forEach(parent -> needs.add(parent.child()));
        }
        return needs;
    }

    /**
     * Returns the capabilities needed to coordinate a rebuild. The last state needs only the child as it is now: after
     * a rollback no node may support generations, and the unfinished rebuild would block all later ones.
     */
    static Set<String> requiredToCoordinate(Rebuilding rebuild, Layout layout) {
        if (rebuild.state() != Rebuild.State.DROPPING) {
            return Set.of(Announcements.generation(rebuild.child(), rebuild.generation()));
        }
        return Set.of(layout.attachment(rebuild.child())
                .map(NodeCapabilities::generationCapability)
                .orElse(rebuild.child()));
    }

    /**
     * Returns the capabilities preferred for coordinating a rebuild: only a node that supports generations can drop
     * one.
     */
    static Set<String> preferredToCoordinate(Rebuilding rebuild) {
        return rebuild.state() == Rebuild.State.DROPPING
                ? Set.of(Announcements.generation(rebuild.child(), 1))
                : Set.of();
    }

    private Set<String> queues() {
        return childRegistry.all().stream()
                .filter(child -> child.kind() == Kind.QUEUE)
                .map(ChildSpec::name)
                .collect(Collectors.toSet());
    }

    /**
     * Rejects instances whose filter functions no live node has, because the queue would stall for all its instances.
     * If there is no node yet, this process counts as one.
     *
     * @param running whether this process is a node, possibly one that has not joined yet
     * @throws IllegalArgumentException if no node has all the functions
     */
    public void check(String queue, Collection<InstanceSpec> instances, Leases leases, boolean running) {
        Set<String> used = instances.stream()
                .map(InstanceSpec::function)
                .filter(Objects::nonNull)
                .map(function -> Announcements.function(queue, function))
                .collect(Collectors.toCollection(TreeSet::new));
        if (used.isEmpty()) {
            return;
        }
        List<Set<String>> nodeCapabilities = new ArrayList<>();
        leases.survey().nodes().forEach(node -> nodeCapabilities.add(node.children()));
        if (running || nodeCapabilities.isEmpty()) {
            nodeCapabilities.add(names());
        }
        if (nodeCapabilities.stream().noneMatch(one -> one.containsAll(used))) {
            Set<String> known = nodeCapabilities.stream()
                    .flatMap(Set::stream)
                    .filter(one -> Announcements.isFunctionOf(queue, one))
                    .collect(Collectors.toCollection(TreeSet::new));
            throw new IllegalArgumentException("instances filter by " + used
                    + ", which no live process has registered: queue '" + queue
                    + "' would stall for all its instances. Registered are " + known
                    + "; check the name, or first start a process that declares the queue and the function, with"
                    + " instanceFilter(..). To select event types, pass Filter.type(..)");
        }
    }

    /**
     * Leaves a child to other processes for good, since this process's code cannot change. Returns true the first time.
     */
    public boolean giveUp(String child, UnknownEvent event) {
        boolean isNew = withUnknownEvents.putIfAbsent(child, event) == null;
        if (isNew) {
            LOG.warn(
                    "child={} is left to other processes: its projection here does not know an event ({}); start a process whose"
                            + " release does",
                    child,
                    event.text());
        }
        return isNew;
    }

    /** Sets the children that are attached differently than declared here. Returns whether the set changed. */
    public boolean replaced(Set<String> now) {
        Set<String> before = replaced;
        replaced = now;
        now.stream()
                .filter(child -> !before.contains(child))
                .forEach(child -> LOG.warn(
                        "child={} is left to other processes: it was reattached with another stream, kind or target than is declared here",
                        child));
        return !now.equals(before);
    }

    /** Returns whether a queue is blocked by an unregistered function, which a change to an instance may resolve. */
    public boolean hasUnknownFilters() {
        return !withUnknownFilters.isEmpty();
    }

    /** Queries which filter functions are in use. Returns whether this process's capabilities changed. */
    public boolean refresh() {
        Set<String> declared = queues();
        if (declared.isEmpty()) {
            return false;
        }
        Map<String, Set<String>> before = withUnknownFilters;
        Map<String, Set<String>> now = new HashMap<>();
        for (Map.Entry<String, Set<String>> used : queues.functions().entrySet()) {
            Set<String> unregistered = new TreeSet<>(used.getValue());
            unregistered.removeAll(functions);
            if (declared.contains(used.getKey()) && !unregistered.isEmpty()) {
                now.put(used.getKey(), unregistered);
                if (!before.containsKey(used.getKey())) {
                    LOG.warn(
                            "queue={} is left to other processes: its instances filter by functions={} that are not"
                                    + " registered here; register them with instanceFilter(..), or change or remove those"
                                    + " instances",
                            used.getKey(),
                            unregistered);
                }
            }
        }
        withUnknownFilters = Map.copyOf(now);
        return !now.equals(before);
    }
}
