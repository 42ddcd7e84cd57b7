// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.internal.store.AuditRecords.Scope;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.UpstreamChain;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The attachment whose store an audit reads, with the path of its events.
 *
 * @param path the attachments from the root stream down to the child
 * @param filter the filters of the whole path; null if another process declares a part of it
 * @param entityTypes the types that the root stream declares
 */
record Target(List<Attachment> path, @Nullable ChildFilter filter, Set<String> entityTypes) {

    /** Returns the child's attachment, or empty while it is detached or its store is being refilled. */
    static Optional<Attachment> auditable(Layout layout, String child) {
        return layout.attachment(child)
                .filter(attachment -> layout.filling(attachment).isEmpty() && !Inclusions.isAwaiting(attachment));
    }

    /** Identifies a life of the child's store and gates. */
    static String epoch(Attachment child) {
        return child.no() + "/" + child.epoch();
    }

    static <T> Target of(
            Attachment child,
            Layout layout,
            Map<Integer, List<Integer>> sources,
            EngineConfig<T> config,
            ChildRegistry<T> registry) {
        List<Attachment> path = new ArrayList<>(UpstreamChain.upstream(layout, child));
        path.add(child);
        UpstreamChain chain = UpstreamChain.to(registry.find(child.child()).orElseThrow(), config, registry, layout);
        return new Target(
                path,
                chain.unknown().isEmpty() ? chain.childFilter() : null,
                Inclusions.roots(path.getFirst().stream(), sources).stream()
                        .flatMap(root -> layout.stream(root).stream())
                        .flatMap(root -> root.entityTypes().stream())
                        .collect(Collectors.toUnmodifiableSet()));
    }

    Attachment child() {
        return path.getLast();
    }

    Scope scope() {
        return new Scope(
                path.getFirst().stream(),
                child().no(),
                path.subList(0, path.size() - 1).stream().map(Attachment::no).toList());
    }
}
