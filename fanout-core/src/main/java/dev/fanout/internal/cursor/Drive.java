// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.Projection;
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
 * @param passing what lets events through
 * @param way the same with the filters of its parents; fails where this process does not know them all
 * @param health what the child did lately
 * @param routing how records go on to the child stream; null for anything else
 * @param lines into whose lines events are put; null for anything but a queue
 * @param incarnation which life of the database delivers
 * @param called holds the projection to call: that of the spec, within any interceptors
 * @param calledFromHistory the same for events that are read from the history
 */
public record Drive<T>(
        ChildSpec<T> spec,
        Passing passing,
        Supplier<Passing> way,
        Health health,
        @Nullable Routing routing,
        Delivery.@Nullable Maker lines,
        int incarnation,
        ChildSpec<T> called,
        ChildSpec<T> calledFromHistory) {

    /** Creates a drive without interceptors. */
    Drive(
            ChildSpec<T> spec,
            Passing passing,
            Supplier<Passing> way,
            Health health,
            @Nullable Routing routing,
            Delivery.@Nullable Maker lines,
            int incarnation) {
        this(spec, passing, way, health, routing, lines, incarnation, spec, spec);
    }

    /** The same for the history, whose events have passed no parent. */
    public Drive<T> filling() {
        return new Drive<>(spec, way.get(), way, health, null, null, incarnation, calledFromHistory, calledFromHistory);
    }

    boolean latestOnly() {
        return spec.isLatestOnly();
    }

    /** The name MUST be the attachment's: a copy has to catch up while its child waits for the switch with all transactions that it may have. */
    Delivery<T> delivery(
            String name,
            Sources<T> sources,
            Handler handler,
            Ledger<T> ledger,
            BooleanSupplier owned,
            Platform platform) {
        if (lines != null) {
            return lines.make(passing, handler, ledger, sources, platform);
        }
        if (routing != null) {
            return Delivery.forward();
        }
        Projection foreign = called.projection();
        if (foreign == null) {
            return new TransactionalDelivery<>(
                    name, Objects.requireNonNull(called.transactional()), handler, sources.cursors(), platform);
        }
        return new ForeignDelivery<>(foreign, spec.concurrency(), handler, owned, platform);
    }

    List<Forward> forwarded(List<LogRecord> records) {
        Routing known = routing;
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
        if (routing != null && !step.forwarded().isEmpty()) {
            routing.written().run();
        }
    }
}
