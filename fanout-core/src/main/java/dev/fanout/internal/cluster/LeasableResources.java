// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.internal.cluster.Reconciler.Job;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.DeclarationMapper;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Lists the resources that this node can lease under one layout: each lane, retention, each audit, and the partitions and the
 * rebuild of each attached child. Omits the partitions of paused children, and children that only other processes can
 * run. Immutable.
 *
 * @param <T> the store's transaction handle
 */
public final class LeasableResources<T> {

    private final Layout layout;
    private final List<ChildSpec<T>> specs;
    private final Set<String> shadowAudits;
    private final int incarnation;
    private final Map<String, Job> all = new LinkedHashMap<>();
    private final Map<String, Resource<T>> resources = new LinkedHashMap<>();
    private final Set<String> replaced = new TreeSet<>();
    private int cursors;

    public LeasableResources(Layout layout, List<ChildSpec<T>> specs, Set<String> shadowAudits, int incarnation) {
        this.shadowAudits = shadowAudits;
        this.layout = layout;
        this.specs = specs;
        this.incarnation = incarnation;
        layout.streams().forEach(stream -> add(lane(stream.lane()), Set.of(), Set.of()));
        add(new Resource.RetentionResource<>(), Set.of(), Set.of());
        shadowAudits.forEach(audit -> addAudit(new Resource.AuditResource<>(audit, null)));
        for (ChildSpec<T> spec : specs) {
            List<Attachment> attached = layout.attachments().stream()
                    .filter(attachment -> attachment.declared().equals(spec.name()))
                    .toList();
            if (!attached.stream().allMatch(attachment -> DeclarationMapper.matches(spec, attachment, layout))) {
                replaced.add(spec.name());
                continue;
            }
            attached.forEach(attachment -> addPartitions(spec, attachment));
            if (spec.auditSettings() != null && layout.renamedFrom(spec.name()).isEmpty()) {
                addAudit(new Resource.AuditResource<>(spec.name(), spec));
            }
            layout.rebuilds().stream()
                    .filter(rebuild -> rebuild.child().equals(spec.name()))
                    .forEach(rebuild -> add(
                            new Resource.RebuildResource<>(spec, rebuild),
                            NodeCapabilities.requiredToCoordinate(rebuild, layout),
                            NodeCapabilities.preferredToCoordinate(rebuild)));
        }
    }

    private void addAudit(Resource.AuditResource<T> resource) {
        add(resource, Set.of(Announcements.audit(resource.audit())), Set.of());
    }

    private Resource<T> lane(int lane) {
        int repartitions = layout.streams().stream()
                .filter(stream -> stream.lane() == lane)
                .mapToInt(stream -> stream.setSizes().size() - 1)
                .sum();
        return new Resource.LaneResource<>(lane, repartitions);
    }

    private void addPartitions(ChildSpec<T> spec, Attachment attachment) {
        Layout.Stream stream = layout.stream(attachment.stream()).orElseThrow();
        Layout.PartitionSet reading = layout.reading(attachment);
        cursors += reading.size();
        if (attachment.paused()) {
            return;
        }
        Set<String> needs = NodeCapabilities.requiredToRun(attachment, layout);
        for (int no = 0; no < stream.partitions(); no++) {
            StreamPartition partition = new StreamPartition(stream.no(), no);
            add(new Resource.PartitionResource<>(spec, attachment, partition, incarnation, reading), needs, Set.of());
        }
    }

    private void add(Resource<T> resource, Set<String> needs, Set<String> prefers) {
        resources.put(resource.name(), resource);
        all.put(resource.name(), new Job(needs, prefers, resource, formerLeases(resource)));
    }

    /** Returns the leases under which a worker may still run the resource, because its child was renamed. */
    private Set<String> formerLeases(Resource<T> resource) {
        if (resource instanceof Resource.PartitionResource<T> partition) {
            String child = partition.spec().name();
            String generation = partition.attachment().child().substring(child.length());
            int no = partition.partition().partition();
            return formerNames(child, former -> Resource.PartitionResource.name(former + generation, no));
        }
        return resource instanceof Resource.RebuildResource<T> rebuild
                ? formerNames(rebuild.spec().name(), former -> Resource.RebuildResource.name(former))
                : Set.of();
    }

    private Set<String> formerNames(String child, UnaryOperator<String> toLease) {
        return layout.attachment(child).stream()
                .flatMap(attachment -> attachment.formerNames().stream())
                .map(toLease)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns this instance, or a new one if the layout, the declarations or the incarnation have changed. */
    public LeasableResources<T> of(Layout now, List<ChildSpec<T>> known, int currentIncarnation) {
        return layout.equals(now) && specs.equals(known) && incarnation == currentIncarnation
                ? this
                : new LeasableResources<>(now, known, shadowAudits, currentIncarnation);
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
        return cursors;
    }

    /** Returns the resource behind a lease name that {@link #all} lists. */
    public Resource<T> named(String name) {
        return Objects.requireNonNull(resources.get(name));
    }
}
