// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal;

import dev.fanout.ChildSpec;
import dev.fanout.Generations;
import dev.fanout.Inspectable;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.append.Partitioner;
import dev.fanout.internal.cursor.Drive;
import dev.fanout.internal.cursor.Surroundings;
import dev.fanout.internal.node.Ownership;
import dev.fanout.internal.rebuild.Comparison;
import dev.fanout.internal.rebuild.Filler;
import dev.fanout.internal.rebuild.FillingWorker;
import dev.fanout.internal.rebuild.RebuildWorker;
import dev.fanout.internal.step.SafeLogger;
import dev.fanout.internal.step.Worker;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the workers of rebuilds on one node.
 *
 * @param <T> the transaction handle of the store
 */
record RebuildWorkers<T>(Store<T> store, Parts<T> parts, Roster<T> roster) {

    private static final SafeLogger LOG = SafeLogger.of(RebuildWorkers.class);

    /** What owns a child's partition: its cursor, and what comes before it. */
    Worker before(
            Worker cursor,
            Lease lease,
            Resources.Child<T> child,
            Drive<T> drive,
            Surroundings surroundings,
            Supplier<Layout> layout) {
        Attachment attachment = child.attachment();
        return new FillingWorker(
                cursor,
                () -> layout.get().filling(attachment),
                rebuild -> {
                    Copy.openTables(drive.spec());
                    Way way = Way.whole(child.spec(), parts, roster, layout.get());
                    return new Filler<>(
                            part(lease, child, rebuild, way, layout.get()), store, drive.filling(), surroundings);
                },
                known -> {
                    if (attachment.isCopy()) {
                        return following(lease, child, drive, surroundings, layout.get());
                    }
                    if (Copy.projectionOf(drive.spec()) instanceof Copy<?> copy) {
                        copy.activate(() -> serving(attachment.child()));
                    }
                    return known;
                });
    }

    /** The generation that readers are to use, as stored now; a detached child has one, too. */
    private int serving(String child) {
        return store.attachments().all().stream()
                .map(Attachments.Stored::attachment)
                .filter(one -> one.child().equals(child))
                .mapToInt(Attachment::generation)
                .max()
                .orElse(0);
    }

    private @Nullable Worker following(
            Lease lease, Resources.Child<T> child, Drive<T> drive, Surroundings surroundings, Layout layout) {
        Rebuilding rebuild = layout.filling(child.attachment()).orElse(null);
        if (rebuild == null) {
            return null;
        }
        Filler.Part part = part(lease, child, rebuild, Way.whole(child.spec(), parts, roster, layout), layout);
        return Filler.following(part, store, drive, surroundings);
    }

    private static <T> Filler.Part part(
            Lease lease, Resources.Child<T> child, Rebuilding rebuild, Way way, Layout layout) {
        Layout.Stream stream = layout.stream(child.attachment().stream()).orElseThrow();
        int partition = child.partition().partition();
        return new Filler.Part(
                lease,
                child.attachment(),
                layout.attachment(rebuild.child()).orElseThrow(),
                child.partition(),
                rebuild,
                layout.stream(way.root()).orElseThrow().no(),
                entity -> Partitioner.partition(entity, stream) == partition,
                above(stream, layout));
    }

    /** Who publishes on the way to a stream, from the top. */
    private static Map<Attachment, List<StreamPartition>> above(Layout.Stream stream, Layout layout) {
        Map<Attachment, List<StreamPartition>> above = new LinkedHashMap<>();
        layout.feeding(stream).ifPresent(parent -> {
            Layout.Stream from = layout.stream(parent.stream()).orElseThrow();
            above.putAll(above(from, layout));
            above.put(
                    parent,
                    IntStream.range(0, from.partitions())
                            .mapToObj(partition -> new StreamPartition(from.no(), partition))
                            .toList());
        });
        return above;
    }

    /** What takes a rebuild from state to state. */
    Worker worker(Lease lease, Resources.Rebuild<T> rebuild, Ownership ownership, Layout layout, Stopping stopping) {
        return new RebuildWorker(
                lease,
                rebuild.rebuild(),
                store.history(),
                new Derived(rebuild.spec(), rebuild.rebuild(), layout, stopping),
                parts.settings(),
                stopping.longestLease(),
                store.platform(),
                parts.listener(),
                ownership);
    }

    private final class Derived implements RebuildWorker.Derived {
        private final ChildSpec<T> child;
        private final Rebuilding rebuild;
        private final Layout layout;
        private final Stopping stopping;

        Derived(ChildSpec<T> child, Rebuilding rebuild, Layout layout, Stopping stopping) {
            this.stopping = stopping;
            this.child = child;
            this.rebuild = rebuild;
            this.layout = layout;
        }

        @Override
        public void reset() throws Exception {
            ChildSpec<T> serving = Copy.of(child, rebuild.generation());
            TransactionalProjection<T> table = serving.transactional();
            Projection foreign = serving.projection();
            if (table != null) {
                Copy.openTables(serving);
                store.resetProjection(tx -> {
                    table.reset(tx);
                    return true;
                });
            } else if (foreign != null) {
                foreign.reset();
            }
        }

        @Override
        public void again() {
            History history = store.history();
            if (history.latest(child.name())
                    .filter(last -> last.form() == Rebuild.Form.IN_PLACE && last.state() != Rebuild.State.EMPTYING)
                    .isPresent()) {
                history.cancel(child.name());
            }
            history.begin(new History.Order(
                    child.name(),
                    Rebuild.Form.IN_PLACE,
                    true,
                    rebuild.effects(),
                    Declarations.epoch(store.platform())));
        }

        @Override
        public boolean isInUse() {
            return stopping.has(child.name());
        }

        @Override
        public void drop(int dropped) throws Exception {
            int serving = serving(child.name());
            if (serving == dropped) {
                return; // its stream was deleted meanwhile, and it begins anew with the first copy
            }
            Generations<?> copies = ProjectionCapabilities.generations(child);
            if (copies != null) {
                if (serving > dropped) {
                    // readers use the old one for as long as this has failed everywhere
                    Copy.activate(copies, () -> serving(child.name()));
                }
                copies.drop(dropped);
            } else {
                LOG.warn(
                        "copy={} of child={} is left behind, since no live process runs the child with Generations: drop it by hand",
                        dropped,
                        child.name());
            }
        }

        @Override
        public Comparison compare() throws Exception {
            Inspectable<?> copies = (Inspectable<?>) Objects.requireNonNull(ProjectionCapabilities.generations(child));
            copies.open(rebuild.generation()); // where it got no event, nobody has
            Attachment serving = layout.attachment(child.name()).orElseThrow();
            Attachment copy = layout.attachment(Attachment.copyOf(child.name(), rebuild.generation()))
                    .orElseThrow();
            int partitions = layout.stream(serving.stream()).orElseThrow().partitions();
            long older = Anchors.lacksUpTo(store, layout, serving);
            return new Comparison(store, serving, copy, partitions, older, rebuild.lastEntity(), copies::read);
        }
    }
}
