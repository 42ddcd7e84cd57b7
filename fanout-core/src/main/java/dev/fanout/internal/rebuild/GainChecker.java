// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.internal.upcast.Upcasters;
import dev.fanout.spi.History.Place;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.FilterHistories;
import dev.fanout.spi.internal.Gains;
import dev.fanout.spi.internal.Gains.Batch;
import dev.fanout.spi.internal.Gains.Gain;
import dev.fanout.spi.internal.Inclusions;
import dev.fanout.spi.internal.IncompleteRebuilds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports a {@link ChildSpec#fromHistory()} child that lacks events from before one of its {@link Gains}. It compares event types,
 * not payloads. Event types have no index, so each step reads one batch of the history. Not thread-safe.
 */
final class GainChecker<T> {

    private static final int BATCH_SIZE = 50_000;

    private final RebuildPlanner<T> planner;
    private final Store<T> store;
    private final Upcasters upcasters;
    private @Nullable Check running;

    GainChecker(RebuildPlanner<T> planner) {
        this.planner = planner;
        this.store = planner.store();
        this.upcasters = planner.engineConfig().upcasters();
    }

    /** Continues a check or starts the next, and returns whether there was one. */
    boolean step(Layout layout) {
        Check check = running != null ? running : next(layout);
        running = check != null && check.step(layout) ? check : null;
        return check != null;
    }

    private @Nullable Check next(Layout layout) {
        Gains gains = store.extension(Gains.class).orElseThrow();
        for (ChildSpec<T> spec : planner.childRegistry().all()) {
            Attachment child = layout.attachment(spec.name()).orElse(null);
            if (spec.isFromHistory()
                    && child != null
                    && !Inclusions.isAwaiting(child)
                    && DeclarationMapper.matches(spec, child, layout)
                    // MUST precede reading the gains, which the backfill's owner settles before it makes progress.
                    && !replaysEverything(gains, child, layout)) {
                List<Gain> open = unchecked(gains, spec);
                if (!open.isEmpty()) {
                    return new Check(gains, spec, child, open.get(0), layout);
                }
            }
        }
        return null;
    }

    /**
     * Settles the gains whose events a backfill is about to deliver. Only the partition's new owner can tell: an earlier owner may
     * have filtered events that no checkpoint shows yet, and a later one with a narrower filter notes the events that it passes.
     */
    void beforeBackfill(ChildSpec<T> spec, Attachment child, Layout layout) {
        Gains gains = store.extension(Gains.class).orElse(null);
        if (gains != null && spec.isFromHistory() && replaysEverything(gains, child, layout)) {
            // No source takes effect during a rebuild, so the backfill reads every stream that a gain concerns.
            unchecked(gains, spec).forEach(gain -> new Check(gains, spec, child, gain, layout).settle(layout));
        }
    }

    /** Returns whether an in-place backfill has passed no event yet. With several partitions, no single owner can tell. */
    private boolean replaysEverything(Gains gains, Attachment child, Layout layout) {
        return layout.filling(child)
                .filter(rebuild -> rebuild.form() == Rebuild.Form.IN_PLACE
                        && layout.stream(child.stream()).orElseThrow().partitions() == 1
                        && store.history().place(rebuild, 0).equals(Place.START)
                        && !gains.hasEntityState(child))
                .isPresent();
    }

    private static List<Gain> unchecked(Gains gains, ChildSpec<?> spec) {
        return gains.of(spec.name()).stream()
                .filter(gain -> !gain.checked().contains(DeclaredFilter.of(spec).text()))
                .toList();
    }

    private final class Check {

        private final Gains gains;
        private final ChildSpec<T> spec;
        private final Attachment child;
        private final Gain gain;
        private final int root;
        private final ChildFilter filter;
        private final Predicate<String> received;
        private final Predicate<String> checked;
        private final Set<String> missing = new TreeSet<>();
        private long after;

        Check(Gains gains, ChildSpec<T> spec, Attachment child, Gain gain, Layout layout) {
            this.gains = gains;
            this.spec = spec;
            this.child = child;
            this.gain = gain;
            this.root = UpstreamChain.rootStream(layout, child);
            this.filter = UpstreamChain.to(spec, planner.engineConfig(), planner.childRegistry(), layout)
                    .childFilter();
            this.received = acceptedByAny(gain.filters());
            this.checked = acceptedByAny(gain.checked());
        }

        /** An earlier filter may name a type that an upcaster has renamed since. */
        private Predicate<String> acceptedByAny(List<String> texts) {
            List<DeclaredFilter> filters =
                    texts.stream().map(DeclaredFilter::parse).toList();
            return type -> Stream.concat(
                            Stream.of(type, upcast(type)),
                            upcasters.renames().stream()
                                    .filter(rename -> rename.getValue().equals(upcast(type)))
                                    .map(Map.Entry::getKey))
                    .anyMatch(name ->
                            filters.stream().anyMatch(one -> one.declarative().passesType(name)));
        }

        private String upcast(String type) {
            return upcasters.renames().stream()
                    .filter(rename -> rename.getKey().equals(type))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(type);
        }

        private boolean isGained(String type, boolean newlyRouted) {
            return filter.passesType(upcast(type)) && (newlyRouted || !received.test(type)) && !checked.test(type);
        }

        private List<String> gained(Batch batch) {
            return batch.types().entrySet().stream()
                    .filter(type -> isGained(type.getKey(), type.getValue()))
                    .map(type -> upcast(type.getKey()))
                    .filter(type -> !missing.contains(type))
                    .toList();
        }

        /** Returns whether batches are left. */
        boolean step(Layout layout) {
            Batch batch = gains.read(spec.name(), gain.id(), root, after, BATCH_SIZE, false);
            if (!gained(batch).isEmpty()) {
                batch = gains.read(spec.name(), gain.id(), root, after, BATCH_SIZE, true);
                missing.addAll(gained(batch));
            }
            after = batch.last();
            if (after == 0) {
                settle(layout);
            }
            return after > 0;
        }

        private void settle(Layout layout) {
            Predicate<Event> gained = event -> isGained(
                    event.type(), !gain.entityTypes().contains(event.entity().type()));
            boolean ordered = planner.orderedHistory(spec, child, layout).isPresent();
            Optional<String> unrouted = HistoryGaps.findUnroutedAmong(store, root, gained, upcasters, ordered);
            String inclusion = unrouted.isPresent() ? HistoryGaps.inclusion(store, root) : "";
            Optional<String> reason = missing.isEmpty()
                    ? unrouted
                    : Optional.of("it passed events such as "
                            + missing.stream().limit(10).toList() + " before it accepted them, or started after them");
            List<Problem> problems = reason.stream()
                    .flatMap(why ->
                            generations(layout).map(no -> IncompleteRebuilds.lacking(spec.name(), no, why, inclusion)))
                    .toList();
            // The gain stays for a filter that accepts more, whose release may not have run yet.
            DeclaredFilter own = DeclaredFilter.of(spec);
            boolean isWidest = store.extension(FilterHistories.class).stream()
                    .flatMap(histories -> histories.filterHistories(List.of(spec.name())).values().stream())
                    .flatMap(history -> history.filters().stream())
                    .allMatch(other -> own.covers(DeclaredFilter.parse(other)));
            gains.settle(child.no(), gain.id(), isWidest ? null : own.text(), problems);
        }

        /** Returns the serving generation, and one that a blue/green rebuild began to backfill before the gain. */
        private Stream<Integer> generations(Layout layout) {
            return Stream.concat(
                    Stream.of(child.generation()),
                    layout.rebuilds().stream()
                            .filter(rebuild -> rebuild.child().equals(spec.name())
                                    && rebuild.form() == Rebuild.Form.BESIDE
                                    && rebuild.state() != Rebuild.State.DROPPING
                                    && rebuild.attachment() <= gain.attachment())
                            .map(Layout.Rebuilding::generation));
        }
    }
}
