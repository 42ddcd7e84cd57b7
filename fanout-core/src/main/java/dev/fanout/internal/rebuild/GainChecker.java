// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.problem.IncompleteRebuilds.Supply;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Gains.Batch;
import dev.fanout.internal.store.Gains.Gain;
import dev.fanout.internal.store.Gains.Passed;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.DeclaredFilter;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.internal.upcast.Upcasters;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports a {@link ChildSpec#fromHistory()} child or a read model that lacks events from before one of its {@link Gains}. It
 * compares event types, not payloads. Event types have no index, so each step reads one batch of the history.
 * Not thread-safe.
 */
final class GainChecker<T> {

    private static final int BATCH_SIZE = 50_000;

    private final RebuildPlanner<T> planner;
    private final Storage<T> store;
    private final Upcasters upcasters;
    private @Nullable Check running;

    GainChecker(RebuildPlanner<T> planner) {
        this.planner = planner;
        this.store = planner.store();
        this.upcasters = planner.engineConfig().upcasters();
    }

    /** Returns whether a child's gains are checked. */
    boolean checks(ChildSpec<T> spec) {
        return spec.isFromHistory() || planner.engineConfig().impliedHistory().contains(spec.name());
    }

    /** Continues a check or starts the next, and returns whether there was one. */
    boolean step(Layout layout) {
        return step(layout, planner.childRegistry().all(), child -> !isCheckedByOwner(child, layout));
    }

    /**
     * Does the same for a backfill that is about to start or resume, and MUST return false before it does. Only the partition's new
     * owner can tell what the backfill has passed: an earlier owner may have filtered events that no checkpoint shows yet.
     */
    boolean stepBeforeBackfill(ChildSpec<T> spec, Attachment own, Layout layout) {
        return isCheckedByOwner(own, layout) && step(layout, List.of(spec), child -> child.no() == own.no());
    }

    /** With several partitions, or gates in the child's own store, a backfill counts as having passed every event. */
    private static boolean isCheckedByOwner(Attachment child, Layout layout) {
        return layout.filling(child)
                        .filter(rebuild -> rebuild.form() == Rebuild.Form.IN_PLACE)
                        .isPresent()
                && layout.stream(child.stream()).orElseThrow().partitions() == 1
                && !child.kind().equals(ChildSpec.Kind.SELF_GATED.name());
    }

    private boolean step(Layout layout, Collection<ChildSpec<T>> specs, Predicate<Attachment> selected) {
        running = running != null ? running : next(layout, specs, selected);
        Check check = running;
        running = check != null && check.step(layout) ? check : null;
        return check != null;
    }

    /** The layout MUST be older than the gains, which a backfill's owner settles before it makes progress. */
    private @Nullable Check next(Layout layout, Collection<ChildSpec<T>> specs, Predicate<Attachment> selected) {
        Gains gains = store.gains();
        List<ChildSpec<T>> declared = specs.stream().filter(this::checks).toList();
        if (declared.isEmpty()) {
            return null;
        }
        Map<String, List<Gain>> open =
                gains.of(declared.stream().map(ChildSpec::name).toList());
        for (ChildSpec<T> spec : declared) {
            Attachment child = layout.attachment(spec.name()).filter(selected).orElse(null);
            for (Gain gain : open.getOrDefault(spec.name(), List.of())) {
                // A read model that started at the tail may have the earlier rows from an import.
                if (child != null
                        && (spec.isFromHistory() || !gain.roots().isEmpty())
                        && !Inclusions.isAwaiting(child)
                        && DeclarationMapper.matches(spec, child, layout)
                        && !gain.checked().contains(DeclaredFilter.of(spec).text())) {
                    return new Check(gains, spec, child, gain, layout);
                }
            }
        }
        return null;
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
        private final @Nullable Place backfill;
        private long after;
        private boolean isScanned;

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
            this.backfill = layout.filling(child)
                    .filter(rebuild -> isCheckedByOwner(child, layout))
                    .map(rebuild -> store.rebuilds().place(rebuild, 0))
                    .orElse(null);
            this.isScanned = !gain.addsRoots()
                    && gain.filters().stream()
                            .map(DeclaredFilter::parse)
                            .anyMatch(one -> one.covers(DeclaredFilter.of(spec)));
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

        /** Returns the stored types that are gained, and not yet known to be missing. */
        private Set<String> gained(Batch batch) {
            return batch.types().entrySet().stream()
                    .filter(type ->
                            isGained(type.getKey(), type.getValue()) && !missing.contains(upcast(type.getKey())))
                    .map(Map.Entry::getKey)
                    .collect(Collectors.toSet());
        }

        /** Returns whether batches are left. After a failure, the next call repeats only that step. */
        boolean step(Layout layout) {
            if (!isScanned) {
                Batch batch = gains.read(spec.name(), gain.id(), root, after, BATCH_SIZE, null);
                Set<String> types = gained(batch);
                if (!types.isEmpty()) {
                    batch = gains.read(spec.name(), gain.id(), root, after, BATCH_SIZE, new Passed(types, backfill));
                    gained(batch).forEach(type -> missing.add(upcast(type)));
                }
                after = batch.last();
                isScanned = after == 0;
            }
            if (isScanned) {
                settle(layout);
            }
            return !isScanned;
        }

        private void settle(Layout layout) {
            Predicate<Event> gained = event -> isGained(
                    event.type(), !gain.entityTypes().contains(event.entity().type()));
            boolean ordered = planner.orderedHistory(spec, child, layout).isPresent();
            Optional<String> unrouted = HistoryGaps.findUnrouted(store, root, gained, upcasters, ordered);
            String inclusion = unrouted.isPresent() ? HistoryGaps.inclusion(store, root) : "";
            Optional<String> stored = missing.isEmpty()
                    ? unrouted
                    : Optional.of("it lacks earlier events of types such as "
                            + missing.stream().limit(10).toList());
            List<String> pruned = prunedTypes(layout);
            Optional<String> reason = pruned.isEmpty()
                    ? stored
                    : Optional.of("it lacks earlier events of types such as " + pruned + ", which were pruned");
            List<Problem> problems = reason.stream()
                    .flatMap(why -> {
                        Supply supply = pruned.isEmpty() ? HistoryGaps.supply(store, root, inclusion) : Supply.PRUNED;
                        return generations(layout).map(no -> IncompleteRebuilds.lacking(spec.name(), no, why, supply));
                    })
                    .toList();
            // The gain stays for a filter that accepts more, whose release may not have run yet. A filter from before
            // the gain can lack only events that are newly routed.
            boolean routesMore = gain.addsRoots() || !gain.entityTypes().containsAll(entityTypes(layout, gain.roots()));
            DeclaredFilter own = DeclaredFilter.of(spec);
            boolean isWidest = store.filterHistories().filterHistories(List.of(spec.name())).values().stream()
                    .flatMap(history -> history.filters().stream())
                    .filter(other -> routesMore || !gain.filters().contains(other))
                    .allMatch(other -> own.covers(DeclaredFilter.parse(other)));
            gains.settle(child.no(), gain.id(), isWidest ? null : own.text(), problems);
        }

        /** Returns some gained types that were pruned. The search misses a type of which no event is left. */
        private List<String> prunedTypes(Layout layout) {
            Set<Integer> roots = Inclusions.roots(root, Inclusions.sources(store));
            List<String> entityTypes = entityTypes(layout, roots);
            return store.pruning().prunedTypes().stream()
                    .filter(type -> roots.contains(type.stream()) || entityTypes.contains(type.entityType()))
                    .filter(type -> isGained(
                            type.eventType(),
                            !gain.roots().contains(type.stream())
                                    && !gain.entityTypes().contains(type.entityType())))
                    .map(type -> upcast(type.eventType()))
                    .distinct()
                    .sorted()
                    .limit(10)
                    .toList();
        }

        private static List<String> entityTypes(Layout layout, Set<Integer> streams) {
            return layout.streams().stream()
                    .filter(stream -> streams.contains(stream.no()))
                    .flatMap(stream -> stream.entityTypes().stream())
                    .toList();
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
