// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.AttachmentEpochs;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Starts a new read model from the history, although it declares no start. Unlike {@link ChildSpec#fromHistory()}, this affects
 * only the first attachment: a child that has run is not searched for events from before its start, which its store may have from an
 * import. It is searched only for the event types and sources that it gains.
 */
public final class ImpliedHistory {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ImpliedHistory.class);

    private ImpliedHistory() {}

    /**
     * Returns the declaration with the implied starts. The store ignores the start of a child that was attached before.
     *
     * @throws StartRefusedException if the history would be applied to tables that already have rows
     */
    public static <T> Declaration apply(
            Declaration declaration,
            EngineConfig<T> config,
            ChildRegistry<T> registry,
            Storage<T> store,
            Supplier<Layout> stored) {
        if (config.impliedHistory().isEmpty()) {
            return declaration;
        }
        Layout layout = stored.get();
        List<Declaration.Child> children = declaration.children().stream()
                .map(child -> registry.find(child.name())
                        .filter(spec -> config.impliedHistory().contains(spec.name())
                                && !spec.isFromHistory()
                                && !spec.isFromBeginning()
                                && layout.attachment(spec.name()).isEmpty())
                        .map(spec -> {
                            UpstreamChain chain = UpstreamChain.to(spec, config, registry, layout);
                            refuseFilledTables(spec, roots(chain, config, layout), config, store);
                            return start(child, chain, config, layout);
                        })
                        .orElse(child))
                .toList();
        return new Declaration(declaration.streams(), children, declaration.codec(), declaration.settings());
    }

    /** Returns the stored streams whose history a new child receives. */
    static Set<Integer> roots(UpstreamChain chain, EngineConfig<?> config, Layout layout) {
        if (!chain.unknown().isEmpty()) {
            return Set.of();
        }
        Set<Integer> roots = new HashSet<>();
        layout.stream(chain.root()).ifPresent(root -> roots.addAll(Inclusions.roots(root.no(), layout.sources())));
        config.streams().stream()
                .filter(stream -> stream.name().equals(chain.root()))
                .flatMap(stream -> stream.included().stream())
                .forEach(name -> layout.stream(name).ifPresent(source -> roots.add(source.no())));
        return Set.copyOf(roots);
    }

    /** The rows may be the result of the same events, which a handler that adds up would then count twice. */
    private static void refuseFilledTables(
            ChildSpec<?> spec, Set<Integer> roots, EngineConfig<?> config, Storage<?> store) {
        List<String> tables = ProjectionCapabilities.tables(spec);
        if (tables.isEmpty() || roots.isEmpty() || !isNew(spec, store)) {
            return;
        }
        List<String> filled =
                store.tableCopies().orElseThrow().filledWithHistory(tables, roots, storedTypes(spec, config));
        // MUST ask again: another replica may have attached the child meanwhile, and its backfill has written the rows.
        if (!filled.isEmpty() && isNew(spec, store)) {
            throw StartRefusedException.of(
                    "the handler '" + spec.name() + "' is new, so it would apply the stored events to its"
                            + " tables, but " + filled
                            + " already have rows, which may count the same events. Nothing was changed.",
                    "If you have renamed the handler, declare renamedFrom with its former name."
                            + " If it takes over from other code, such as an @EventListener, deploy it once without tables, so that it keeps"
                            + " the rows and receives only new events, and then add tables. A later rebuild keeps only what the events produce."
                            + " If the stored events produce all the rows, empty the tables with truncate."
                            + " Declare fromHistory only if the handler overwrites rows by their key, or the rows are seeds that no event has produced");
        }
    }

    /** Returns whether opening the store attaches the child for the first time, under any of its names. */
    private static boolean isNew(ChildSpec<?> spec, Storage<?> store) {
        return store.attachments().all().stream()
                .map(Attachments.Stored::attachment)
                .flatMap(known -> Stream.concat(Stream.of(known.child()), known.formerNames().stream()))
                .noneMatch(name -> name.equals(spec.name()) || name.equals(spec.renamedFrom()));
    }

    /** Returns the types of the child's events before upcasting; empty for any. */
    private static Set<String> storedTypes(ChildSpec<?> spec, EngineConfig<?> config) {
        Filter filter = spec.filter();
        if (filter == null || filter.isAnyType() || !filter.prefixes().isEmpty()) {
            return Set.of();
        }
        Set<String> types = new HashSet<>(filter.types());
        config.upcasters().renames().stream()
                .filter(rename -> filter.passesType(rename.getValue()))
                .forEach(rename -> types.add(rename.getKey()));
        return Set.copyOf(types);
    }

    private static Declaration.Child start(
            Declaration.Child child, UpstreamChain chain, EngineConfig<?> config, Layout layout) {
        if (!chain.unknown().isEmpty()) {
            // The backfill would wait for those filters for ever, and the child would receive nothing.
            LOG.warn(
                    "child '{}' gets no earlier events, because they pass through {}, whose filters only other processes"
                            + " know. To get them, declare those children here too, and rebuild it",
                    child.name(),
                    chain.unknown());
            return child;
        }
        // A new stream needs no backfill. Its log has whatever another process appends before this one attaches the
        // child.
        boolean isNewStream = layout.stream(chain.root()).isEmpty()
                && config.streams().stream()
                        .filter(stream -> stream.name().equals(chain.root()))
                        .allMatch(stream -> stream.included().isEmpty());
        return new Declaration.Child(
                child.name(),
                child.stream(),
                child.kind(),
                child.target(),
                child.delay(),
                child.filter(),
                isNewStream,
                isNewStream ? child.epoch() : AttachmentEpochs.awaiting(child.epoch()),
                child.renamedFrom());
    }
}
