// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The path of events to a child, from the stream that they are appended to through the children that forward them.
 *
 * @param root the stream that events are appended to
 * @param links the child first, then the child that publishes to its stream, and so on upstream
 */
public record UpstreamChain(String root, List<Link> links) {

    /**
     * A child on the path.
     *
     * @param childFilter its filter; accepts everything if only other processes know the filter
     * @param isKnown whether this process declares the child as it is attached
     */
    public record Link(String child, ChildFilter childFilter, boolean isKnown) {}

    /**
     * Resolves the path. MUST prefer the attachment where it differs from the local declaration, because its root may
     * differ.
     */
    public static <T> UpstreamChain to(
            ChildSpec<T> child, EngineConfig<T> engineConfig, ChildRegistry<T> childRegistry, Layout layout) {
        List<Link> links = new ArrayList<>();
        Optional<ChildSpec<T>> declared = Optional.of(child);
        Optional<Layout.Attachment> stored = layout.attachment(child.name());
        String stream = String.valueOf(child.stream());
        int longest = childRegistry.all().size() + layout.attachments().size();
        while (links.size() <= longest) {
            if (declared.isPresent()
                    && (stored.isEmpty() || DeclarationMapper.matches(declared.get(), stored.get(), layout))) {
                links.add(new Link(declared.get().name(), engineConfig.childFilter(declared.get()), true));
                stream = String.valueOf(declared.get().stream());
            } else if (stored.isPresent()) {
                links.add(new Link(stored.get().child(), ChildFilter.ALL, false));
                stream = layout.stream(stored.get().stream())
                        .map(Layout.Stream::name)
                        .orElse(stream);
            } else {
                break;
            }
            String at = stream;
            stored = layout.stream(at).flatMap(layout::feeding);
            declared = stored.isPresent()
                    ? childRegistry.find(stored.get().child())
                    : childRegistry.all().stream()
                            .filter(spec -> at.equals(spec.target()))
                            .findFirst();
        }
        return new UpstreamChain(stream, List.copyOf(links));
    }

    /**
     * Resolves the path and requires all its filters: without them, this process cannot determine the child's events.
     */
    public static <T> UpstreamChain requireComplete(
            ChildSpec<T> child, EngineConfig<T> engineConfig, ChildRegistry<T> childRegistry, Layout layout) {
        UpstreamChain upstreamChain = to(child, engineConfig, childRegistry, layout);
        List<String> unknown = upstreamChain.unknown();
        if (unknown.contains(child.name())) {
            throw new StartRefusedException("child '" + child.name()
                    + "' can't be rebuilt by this process: it was reattached with another stream, kind or target than is"
                    + " declared here");
        }
        if (!unknown.isEmpty()) {
            throw StartRefusedException.of(
                    "child '" + child.name() + "' can't be rebuilt by this process: its events pass through " + unknown
                            + ", whose filters only other processes know",
                    "declare them here, too, as they are attached");
        }
        return upstreamChain;
    }

    /** Returns the children on the path that only other processes declare. */
    public List<String> unknown() {
        return links.stream().filter(link -> !link.isKnown()).map(Link::child).toList();
    }

    /** Returns the filters from the root down, so that no filter sees an event that an upstream filter rejects. */
    public List<ChildFilter> filters() {
        return links.reversed().stream()
                .map(Link::childFilter)
                .filter(one -> !one.acceptsAll())
                .toList();
    }

    /** Returns the combined filter of the whole path. */
    public ChildFilter childFilter() {
        List<ChildFilter> filters = filters();
        if (filters.size() <= 1) {
            return filters.isEmpty() ? ChildFilter.ALL : filters.getFirst();
        }
        return ChildFilter.allOf(filters);
    }

    /** Returns the stream that a child's events are appended to: its own stream, or that stream's topmost ancestor. */
    public static int rootStream(Layout layout, Layout.Attachment child) {
        List<Layout.Attachment> upstream = upstream(layout, child);
        return (upstream.isEmpty() ? child : upstream.getFirst()).stream();
    }

    /** Returns the attached children that forward events to a child's stream, from the root down. */
    public static List<Layout.Attachment> upstream(Layout layout, Layout.Attachment child) {
        List<Layout.Attachment> upstream = new ArrayList<>();
        Optional<Layout.Attachment> parent = layout.stream(child.stream()).flatMap(layout::feeding);
        while (parent.isPresent()) {
            upstream.addFirst(parent.get());
            parent = layout.stream(parent.get().stream()).flatMap(layout::feeding);
        }
        return upstream;
    }
}
