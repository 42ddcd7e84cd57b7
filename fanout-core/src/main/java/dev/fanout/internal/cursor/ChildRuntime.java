// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Projection;
import dev.fanout.internal.delivery.ChildHealth;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Delivery;
import dev.fanout.internal.delivery.ExternalDelivery;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.delivery.TransactionalDelivery;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Forward;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a child of this node drives, and how: the same for all its partitions.
 *
 * @param <T> the transaction handle of the store
 * @param spec the declaration
 * @param childFilter what lets events through
 * @param way the same with the filters of its parents; fails where this process does not know them all
 * @param childHealth what the child did lately
 * @param streamForwarding how records go on to the child stream; null for anything else
 * @param lines into whose lines events are put; null for anything but a queue
 * @param incarnation which life of the database delivers
 * @param called holds the projection to call: that of the spec, within any interceptors
 * @param calledFromHistory the same for events that are read from the history
 */
public record ChildRuntime<T>(
        ChildSpec<T> spec,
        ChildFilter childFilter,
        Supplier<ChildFilter> way,
        ChildHealth childHealth,
        @Nullable StreamForwarding streamForwarding,
        Delivery.@Nullable Maker lines,
        int incarnation,
        ChildSpec<T> called,
        ChildSpec<T> calledFromHistory) {

    /** Creates a drive without interceptors. */
    ChildRuntime(
            ChildSpec<T> spec,
            ChildFilter childFilter,
            Supplier<ChildFilter> way,
            ChildHealth childHealth,
            @Nullable StreamForwarding streamForwarding,
            Delivery.@Nullable Maker lines,
            int incarnation) {
        this(spec, childFilter, way, childHealth, streamForwarding, lines, incarnation, spec, spec);
    }

    /** The same for the history, whose events have passed no parent. */
    public ChildRuntime<T> filling() {
        return new ChildRuntime<>(
                spec, way.get(), way, childHealth, null, null, incarnation, calledFromHistory, calledFromHistory);
    }

    boolean latestOnly() {
        return spec.isLatestOnly();
    }

    /** The name MUST be the attachment's: a copy has to catch up while its child waits for the switch with all transactions that it may have. */
    Delivery<T> delivery(
            String name,
            CursorStores<T> cursorStores,
            ProjectionInvoker projectionInvoker,
            CursorState<T> cursorState,
            BooleanSupplier owned,
            Platform platform) {
        if (lines != null) {
            return lines.make(childFilter, projectionInvoker, cursorState, cursorStores, platform);
        }
        if (streamForwarding != null) {
            return Delivery.forward();
        }
        Projection foreign = called.projection();
        if (foreign == null) {
            return new TransactionalDelivery<>(
                    name,
                    Objects.requireNonNull(called.transactional()),
                    projectionInvoker,
                    cursorStores.cursors(),
                    platform);
        }
        return new ExternalDelivery<>(foreign, spec.concurrency(), projectionInvoker, owned, platform);
    }

    List<Forward> forwarded(List<LogRecord> records) {
        StreamForwarding known = streamForwarding;
        return known == null
                ? List.of()
                : records.stream()
                        .map(record -> new Forward(
                                record.position(),
                                record.entityNo(),
                                record.event().version(),
                                known.route().apply(record.event())))
                        .toList();
    }

    /** Tells that a step is written. */
    void wrote(Advance step) {
        if (streamForwarding != null && !step.forwarded().isEmpty()) {
            streamForwarding.written().run();
        }
    }
}
