// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.AttachmentEpochs;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import java.util.List;
import java.util.function.Supplier;

/**
 * Starts a new read model from the history, although it declares no start. Unlike {@link ChildSpec#fromHistory()}, this affects
 * only the first attachment: a child that has run is not searched for events from before its start, which its store may have from an
 * import. It is searched only for the event types and sources that it gains.
 */
public final class ImpliedHistory {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ImpliedHistory.class);

    private ImpliedHistory() {}

    /** Returns the declaration with the implied starts. The store ignores the start of a child that was attached before. */
    public static <T> Declaration apply(
            Declaration declaration, EngineConfig<T> config, ChildRegistry<T> registry, Supplier<Layout> stored) {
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
                        .map(spec -> start(child, UpstreamChain.to(spec, config, registry, layout), config, layout))
                        .orElse(child))
                .toList();
        return new Declaration(declaration.streams(), children, declaration.codec(), declaration.settings());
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
