// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.InstanceSpec;
import dev.fanout.Rebuild;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.ProjectionCapabilities;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Queues;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The children that this process can run now: those that it declares, but for queues with an instance that filters by a function
 * which is not registered here, for children whose projection has met an event that it does not know, and for those that are
 * attached as something else by now. They are left to others. Safe for use by many threads.
 *
 * <p>Each node tells all others what it can run: names of children, {@code child@} for one of whose store it can fill another copy than the
 * first, and for each queue the functions that its instances may filter by, as {@code queue(function)}.
 */
public final class NodeCapabilities {

    private static final SafeLogger LOG = SafeLogger.of(NodeCapabilities.class);

    private final ChildRegistry<?> childRegistry;
    private final Set<String> functions;
    private final Queues queues;
    private final Set<String> givenUp = ConcurrentHashMap.newKeySet();
    private volatile Set<String> unable = Set.of();
    private volatile Set<String> replaced = Set.of();

    /**
     * Begins able to run everything.
     *
     * @param childRegistry the children that are declared
     * @param functions the functions that are registered for instances
     * @param queues tells which ones are in use
     */
    public NodeCapabilities(ChildRegistry<?> childRegistry, Set<String> functions, Queues queues) {
        this.childRegistry = childRegistry;
        this.functions = functions;
        this.queues = queues;
    }

    /** What it tells others: the names of the children, and of the functions for queues. */
    public Set<String> names() {
        Set<String> names = new TreeSet<>(childRegistry.names());
        names.removeAll(unable);
        names.removeAll(givenUp);
        names.removeAll(replaced);
        childRegistry.all().stream()
                .filter(child -> ProjectionCapabilities.generations(child) != null && names.contains(child.name()))
                .forEach(child -> names.add(toFill(child.name(), 1)));
        queues().stream()
                .filter(queue -> !replaced.contains(queue))
                .forEach(queue -> functions.forEach(function -> names.add(ability(queue, function))));
        return Set.copyOf(names);
    }

    /**
     * What a node must be able to run to fill a copy of a child's store. MUST NOT be the name alone for one that is not the first: a process
     * whose projection has one copy would write to that, and nobody would see it.
     */
    private static String toFill(String child, int generation) {
        return generation == 0 ? child : child + "@";
    }

    /** A queue or a stream has no copies, whatever had its name before. */
    private static String toFill(Attachment child) {
        Kind kind = Kind.valueOf(child.kind());
        return toFill(child.declared(), kind == Kind.QUEUE || kind == Kind.STREAM ? 0 : child.generation());
    }

    /** What a node must be able to run for an attachment. While that is filled from the history, the filters on its way are needed, too. */
    static Set<String> toRun(Attachment child, Layout layout) {
        Set<String> needs = new TreeSet<>(Set.of(toFill(child)));
        if (layout.filling(child).isPresent()) {
            above(child, layout).forEach(parent -> needs.add(parent.child()));
        }
        return needs;
    }

    private static Stream<Attachment> above(Attachment child, Layout layout) {
        return layout.stream(child.stream()).flatMap(layout::feeding).stream()
                .flatMap(parent -> Stream.concat(Stream.of(parent), above(parent, layout)));
    }

    /**
     * What a node must be able to run to take a rebuild from state to state. For its end it is enough to run the child as that is now:
     * after a rollback perhaps nobody has copies of it, and no other rebuild could ever begin.
     */
    static Set<String> toLead(Rebuilding rebuild, Layout layout) {
        if (rebuild.state() != Rebuild.State.DROPPING) {
            return Set.of(toFill(rebuild.child(), rebuild.generation()));
        }
        return Set.of(
                layout.attachment(rebuild.child()).map(NodeCapabilities::toFill).orElse(rebuild.child()));
    }

    /** What it had better be able to run: only who has copies can drop one. */
    static Set<String> toLeadWell(Rebuilding rebuild) {
        return rebuild.state() == Rebuild.State.DROPPING ? Set.of(toFill(rebuild.child(), 1)) : Set.of();
    }

    private Set<String> queues() {
        return childRegistry.all().stream()
                .filter(child -> child.kind() == Kind.QUEUE)
                .map(ChildSpec::name)
                .collect(Collectors.toSet());
    }

    /** No name of a child has a parenthesis. */
    private static String ability(String queue, String function) {
        return queue + "(" + function + ")";
    }

    /**
     * Refuses instances with functions that no live node could run their queue with: it would stand still, for all its instances. Where
     * there is no node yet, this process counts as one.
     *
     * @param queue the queue's name
     * @param instances the instances
     * @param leases knows the nodes
     * @param running whether this process is a node, maybe one that the others have not heard of
     * @throws IllegalArgumentException if no node knows all their functions
     */
    public void check(String queue, Collection<InstanceSpec> instances, Leases leases, boolean running) {
        Set<String> used = instances.stream()
                .map(InstanceSpec::function)
                .filter(Objects::nonNull)
                .map(function -> ability(queue, function))
                .collect(Collectors.toCollection(TreeSet::new));
        if (used.isEmpty()) {
            return;
        }
        List<Set<String>> able = new ArrayList<>();
        leases.survey().nodes().forEach(node -> able.add(node.children()));
        if (running || able.isEmpty()) {
            able.add(names());
        }
        if (able.stream().noneMatch(one -> one.containsAll(used))) {
            Set<String> known = able.stream()
                    .flatMap(Set::stream)
                    .filter(one -> one.startsWith(queue + "("))
                    .collect(Collectors.toCollection(TreeSet::new));
            throw new IllegalArgumentException("instances are to filter by " + used
                    + ", and no live process knows that: queue '" + queue
                    + "' would stand still for all its instances. Known are " + known
                    + "; check the name, or first start a process that declares the queue and the function, with"
                    + " instanceFilter(..)");
        }
    }

    /** Leaves a child to others for as long as this process runs, since its code stays as it is; returns whether that is new. */
    public boolean giveUp(String child, String why) {
        boolean isNew = givenUp.add(child);
        if (isNew) {
            LOG.warn(
                    "child={} is left to other processes: its projection here does not know an event ({}); start one of a release"
                            + " that does",
                    child,
                    why);
        }
        return isNew;
    }

    /** Leaves children to others while they are attached as something else than is declared here; returns whether they are others than before. */
    public boolean replaced(Set<String> now) {
        Set<String> before = replaced;
        replaced = now;
        now.stream()
                .filter(child -> !before.contains(child))
                .forEach(child -> LOG.warn(
                        "child={} is left to other processes: it was attached anew with another stream, kind or target than is declared here",
                        child));
        return !now.equals(before);
    }

    /** Whether an instance may be changed so that this process can run its queue again. */
    public boolean lacksAny() {
        return !unable.isEmpty();
    }

    /** Asks the store which functions are in use; returns whether this process can run other children than before. */
    public boolean look() {
        Set<String> declared = queues();
        if (declared.isEmpty()) {
            return false;
        }
        Set<String> before = unable;
        Set<String> now = new TreeSet<>();
        for (Map.Entry<String, Set<String>> used : queues.functions().entrySet()) {
            Set<String> strange = new TreeSet<>(used.getValue());
            strange.removeAll(functions);
            if (declared.contains(used.getKey()) && !strange.isEmpty()) {
                now.add(used.getKey());
                if (!before.contains(used.getKey())) {
                    LOG.warn(
                            "queue={} is left to other processes: instances of it filter by functions={} that are not"
                                    + " registered here; register them with instanceFilter(..), or change or remove those"
                                    + " instances",
                            used.getKey(),
                            strange);
                }
            }
        }
        unable = Set.copyOf(now);
        return !now.equals(before);
    }
}
