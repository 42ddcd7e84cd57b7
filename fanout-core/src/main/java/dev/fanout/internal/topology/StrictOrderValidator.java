// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Layout;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks that no stream on the path to a child with a strict order spreads a tenant's events over partitions. */
public final class StrictOrderValidator {

    private StrictOrderValidator() {}

    /**
     * Refuses such a stream, before it is stored. An attached child may stay on a repartitioned one, so that an operator's
     * command does not prevent a restart. The status reports that instead.
     */
    public static void check(
            ChildSpec<?> child,
            Collection<StreamSpec> streams,
            Collection<? extends ChildSpec<?>> children,
            Supplier<Layout> stored) {
        String option = optionOf(child);
        if (option == null) {
            return;
        }
        Layout layout = stored.get();
        boolean isAttached = isAttached(child, layout);
        Set<String> seen = new HashSet<>();
        for (String at = child.stream(); at != null && seen.add(at); at = parentOf(at, children, layout)) {
            String name = at;
            boolean isRefused = layout.stream(name)
                    .map(stream -> isSpread(stream) && !(isAttached && stream.isRepartitioned()))
                    .orElseGet(() -> streams.stream()
                            .anyMatch(one -> one.name().equals(name)
                                    && one.partitioner() == Partitioner.ENTITY
                                    && one.partitions() > 1));
            if (isRefused) {
                throw StartRefusedException.of(
                        "child '" + child.name() + "' declares " + option + ", but its events pass"
                                + " through stream '" + name
                                + "', whose partitions keep no order across entities",
                        "use a stream with one partition or partitioned by tenant, or remove " + option);
            }
        }
    }

    /** Also refuses a new child that is known to join on a stored stream. A stream that is declared with it shows the intent. */
    public static void check(ChildSpec<?> child, EngineConfig<?> config, Supplier<Layout> stored) {
        check(child, config.streams(), config.children(), stored);
        boolean joinsNothing = config.streams().stream()
                .filter(stream -> stream.name().equals(child.stream()))
                .anyMatch(
                        stream -> !EntityOrder.infersJoin(child, config.handlers(), Set.copyOf(stream.entityTypes())));
        if (child.transactional() == null
                || joinsNothing
                || optionOf(child) != null
                || isAttached(child, stored.get())) {
            return;
        }
        stored.get().stream(String.valueOf(child.stream()))
                .filter(stream ->
                        isSpread(stream) && EntityOrder.infersJoin(child, config.handlers(), stream.entityTypes()))
                .ifPresent(stream -> {
                    throw StartRefusedException.of(
                            "the new handler '%s' joins entity types, but the %d partitions of stream '%s' keep no order across entities. Nothing was changed."
                                    .formatted(child.name(), stream.currentSet().size(), stream.name()),
                            "Run `fanout repartition %s 1`, and start again. If it never reads what another entity's event wrote, declare joins(false) (in Spring, joins = \"false\") instead"
                                    .formatted(stream.name()));
                });
    }

    private static boolean isAttached(ChildSpec<?> child, Layout layout) {
        return layout.attachments().stream()
                .anyMatch(one -> one.child().equals(child.name())
                        || one.child().equals(child.renamedFrom())
                        || one.formerNames().contains(child.name()));
    }

    /** Returns the option by which a child demands the order across entities, or null. */
    public static @Nullable String optionOf(ChildSpec<?> child) {
        return child.isStrictOrder() ? "strictOrder()" : child.declaredJoins().orElse(false) ? "joins(true)" : null;
    }

    /** Returns such a stream on the path to an attached child. */
    public static Optional<Layout.Stream> spreadStream(Layout layout, Layout.Attachment child) {
        return Stream.concat(UpstreamChain.upstream(layout, child).stream(), Stream.of(child))
                .flatMap(link -> layout.stream(link.stream()).stream())
                .filter(StrictOrderValidator::isSpread)
                .findFirst();
    }

    private static boolean isSpread(Layout.Stream stream) {
        return stream.partitioner() == Partitioner.ENTITY && stream.currentSet().size() > 1;
    }

    private static @Nullable String parentOf(
            String stream, Collection<? extends ChildSpec<?>> children, Layout layout) {
        return children.stream()
                .filter(child -> stream.equals(child.target()))
                .findFirst()
                .map(ChildSpec::stream)
                .or(() -> layout.stream(stream)
                        .flatMap(layout::feeding)
                        .flatMap(parent -> layout.stream(parent.stream()))
                        .map(Layout.Stream::name))
                .orElse(null);
    }
}
