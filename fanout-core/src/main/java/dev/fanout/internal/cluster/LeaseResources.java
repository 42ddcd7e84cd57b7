// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.internal.cluster.Reconciler.Job;
import dev.fanout.internal.topology.Declarations;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.StreamPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lists the resources that this node can lease under one layout: {@code lane/<n>} for each lane, {@code retention}
 * once, {@code child/<name>/<partition>} for each partition of each attached child that this process can run, and
 * {@code rebuild/<name>} while such a child is rebuilt. Omits the partitions of paused children, and children that only
 * other processes can run. Immutable.
 *
 * @param <T> the store's transaction handle
 */
public final class LeaseResources<T> {

    public static final String RETENTION = "retention";

    private static final String LANE = "lane/";
    private static final String CHILD = "child/";
    private static final String REBUILD = "rebuild/";

    private final Layout layout;
    private final List<ChildSpec<T>> specs;
    private final int incarnation;
    private final Map<String, Job> all = new LinkedHashMap<>();
    private final Map<String, Child<T>> children = new LinkedHashMap<>();
    private final Map<String, Rebuild<T>> rebuilds = new LinkedHashMap<>();
    private final Set<String> replaced = new TreeSet<>();

    /** One partition of a child. Equal to another only under the same attachment, declaration and incarnation. */
    public record Child<T>(ChildSpec<T> spec, Attachment attachment, StreamPartition partition, int incarnation) {}

    /** A rebuild in one of its states. */
    public record Rebuild<T>(ChildSpec<T> spec, Rebuilding rebuild) {}

    public LeaseResources(Layout layout, List<ChildSpec<T>> specs, int incarnation) {
        this.layout = layout;
        this.specs = specs;
        this.incarnation = incarnation;
        layout.streams().forEach(stream -> all.put(lane(stream.lane()), new Job(Set.of(), LANE)));
        all.put(RETENTION, new Job(Set.of(), RETENTION));
        for (ChildSpec<T> spec : specs) {
            List<Attachment> attached = layout.attachments().stream()
                    .filter(attachment -> attachment.declared().equals(spec.name()))
                    .toList();
            if (!attached.stream().allMatch(attachment -> Declarations.matches(spec, attachment, layout))) {
                replaced.add(spec.name());
                continue;
            }
            attached.forEach(attachment -> add(spec, attachment));
            layout.rebuilds().stream()
                    .filter(rebuild -> rebuild.child().equals(spec.name()))
                    .forEach(rebuild -> add(new Rebuild<>(spec, rebuild)));
        }
    }

    private void add(Rebuild<T> rebuild) {
        String resource = REBUILD + rebuild.spec().name();
        rebuilds.put(resource, rebuild);
        all.put(
                resource,
                new Job(
                        NodeCapabilities.requiredToCoordinate(rebuild.rebuild(), layout),
                        NodeCapabilities.preferredToCoordinate(rebuild.rebuild()),
                        rebuild));
    }

    private void add(ChildSpec<T> spec, Attachment attachment) {
        Layout.Stream stream = layout.stream(attachment.stream()).orElseThrow();
        for (int partition = 0; partition < stream.partitions(); partition++) {
            String resource = child(attachment.child(), partition);
            Child<T> child = new Child<>(spec, attachment, new StreamPartition(stream.no(), partition), incarnation);
            children.put(resource, child);
            if (!attachment.paused()) {
                all.put(resource, new Job(NodeCapabilities.requiredToRun(attachment, layout), child));
            }
        }
    }

    /** Returns this instance, or a new one if the layout, the declarations or the incarnation have changed. */
    public LeaseResources<T> of(Layout now, List<ChildSpec<T>> known, int currentIncarnation) {
        return layout.equals(now) && specs.equals(known) && incarnation == currentIncarnation
                ? this
                : new LeaseResources<>(now, known, currentIncarnation);
    }

    public Layout layout() {
        return layout;
    }

    public Map<String, Job> all() {
        return all;
    }

    /** Returns the declared children that another process has reattached with a different stream, kind or target. */
    public Set<String> replaced() {
        return replaced;
    }

    /** Returns the total number of partitions of the children that this process can run. */
    public int cursors() {
        return children.size();
    }

    public boolean isLane(String resource) {
        return resource.startsWith(LANE);
    }

    public Optional<Rebuild<T>> rebuild(String resource) {
        return Optional.ofNullable(rebuilds.get(resource));
    }

    public Child<T> child(String resource) {
        return Objects.requireNonNull(children.get(resource));
    }

    public static String child(String name, int partition) {
        return CHILD + name + "/" + partition;
    }

    /** Returns whether a resource is a partition of a child, or of one of its generations. */
    static boolean isOf(String child, String resource) {
        return resource.startsWith(CHILD + child + "/") || resource.startsWith(CHILD + child + "@");
    }

    public static String lane(int lane) {
        return LANE + lane;
    }

    public static int laneOf(String resource) {
        return Integer.parseInt(resource.substring(LANE.length()));
    }
}
