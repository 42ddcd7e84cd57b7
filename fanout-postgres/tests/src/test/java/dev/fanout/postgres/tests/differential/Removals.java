// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.HistoryPolicy;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Batch;
import dev.fanout.internal.store.Pruning.Rule;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Prunes by policy and erases. These operations end a sequence: an erasure would wait for open transactions, and its
 * tombstone has a different id in each store.
 */
final class Removals {

    private static final int ALL = 1_000;
    private static final List<HistoryPolicy> POLICIES =
            List.of(HistoryPolicy.latest(), HistoryPolicy.latest(), HistoryPolicy.window(Duration.ofHours(1)));

    private Removals() {}

    static List<Operation> draw(Dice dice) {
        List<Operation> all = new ArrayList<>();
        if (dice.coin()) {
            Histories.emptied().stream()
                    .filter(step -> !(step instanceof Histories.Prune))
                    .forEach(all::add);
            all.add(new SetPolicy("assets", dice.pick(POLICIES)));
            all.add(new SetPolicy("audit", dice.pick(POLICIES)));
            all.add(new PruneByPolicy(dice.coin()));
            all.add(new ReadGaps(dice.pick(List.of("assets", "audit"))));
        }
        if (dice.coin()) {
            all.add(new Erase(dice.entity()));
            all.add(new Erase(dice.entity()));
            all.add(new ReadEvidence());
        }
        return all;
    }

    private static Pruning pruning(Side<?> side) {
        return side.store.pruning();
    }

    private static Layout layout(Side<?> side) {
        return side.store.leases().survey().layout();
    }

    private static List<Attachment> children(Side<?> side) {
        return layout(side).attachments().stream()
                .sorted(Comparator.comparing(Attachment::child))
                .toList();
    }

    /** Runs a query for all entities, and describes its results by entity name. */
    private static <V> String byEntity(
            Side<?> side, Function<Set<Long>, Map<Long, V>> query, Function<V, Object> describe) {
        Map<Long, EntityRef> names = side.store.history().entities(0, Long.MAX_VALUE, ALL).stream()
                .collect(Collectors.toMap(Numbered::no, Numbered::entity));
        Map<EntityRef, Object> results = new TreeMap<>();
        query.apply(names.keySet()).forEach((no, value) -> results.put(names.get(no), describe.apply(value)));
        return results.toString();
    }

    private static String history(Side<?> side, EntityRef entity) {
        return entity + " "
                + side.store.history().readEntity(entity, 0, ALL, 1_000_000).events().stream()
                        .map(event -> event.version() + " " + event.type() + " "
                                + event.payload().json() + " " + event.erased())
                        .toList();
    }

    record SetPolicy(String stream, HistoryPolicy policy) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return layout(side).stream(stream)
                    .map(stored -> {
                        pruning(side).setPolicy(stored.no(), policy);
                        return pruning(side).policies().get(stored.no());
                    })
                    .toString();
        }
    }

    /** Prunes each route, detaches the children that prevent it, and prunes again. */
    record PruneByPolicy(boolean lastRecordsExpired) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            Instant now = side.store.retention().now().plus(Duration.ofDays(lastRecordsExpired ? 30 : 1));
            List<String> lines =
                    new ArrayList<>(List.of("summarizing " + pruning(side).summarizeLogs()));
            pruning(side).routes(0, ALL).first().keySet().stream()
                    .filter(route -> !route.isEmpty()
                            && pruning(side).policies().keySet().containsAll(route))
                    .sorted(Comparator.comparing(route ->
                            route.stream().map(side.book::stream).toList().toString()))
                    .forEach(route -> {
                        Batch first = prune(side, route, now);
                        Set<String> holders = new TreeSet<>(first.heldBy());
                        holders.forEach(side.store.attachments()::detach);
                        lines.add(first.events() + " held by " + holders + ", then "
                                + prune(side, route, now).events());
                    });
            World.ENTITIES.forEach(id -> lines.add(history(side, World.entity(id))));
            return String.join("\n", lines);
        }

        private static Batch prune(Side<?> side, List<Integer> route, Instant now) {
            Map<Integer, HistoryPolicy> stored = pruning(side).policies();
            Map<Boolean, Set<Integer>> windowed = route.stream()
                    .collect(Collectors.partitioningBy(
                            stream -> stored.get(stream).window().isPresent(), Collectors.toSet()));
            Rule rule = new Rule(
                    route,
                    windowed.get(false),
                    windowed.get(true),
                    windowed.get(true).isEmpty() ? Optional.empty() : Optional.of(now));
            return pruning(side).prune(side.book.lease("retention", true), rule, now, 0, ALL);
        }
    }

    record ReadGaps(String stream) implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            return byEntity(
                            side,
                            all -> side.store.history().gaps(side.book.number(stream), all),
                            gap -> List.of(
                                    gap.end(), new TreeMap<>(gap.laterTypes()), new TreeSet<>(gap.removedTypes())))
                    + "\n"
                    + children(side).stream()
                            .filter(side.store.history()::lacksAppliedEvents)
                            .map(Attachment::child)
                            .toList();
        }
    }

    record Erase(EntityRef entity) implements Operation {
        /** A transaction that was waiting when the sequence ended it is still open, and the erasure would wait for ever. */
        @Override
        public boolean isSkipped(Side<?> side) {
            return IntStream.range(0, World.SLOTS).anyMatch(no -> side.slot(no).isOpen());
        }

        @Override
        public <T> String on(Side<T> side) {
            Erasures erasures = side.store.erasures();
            String result = erasures.erase(List.of(entity)) + "\n" + history(side, entity) + "\ncleared "
                    + erasures.clearCauses(Duration.ofHours(1), ALL);
            erasures.removeEmptyGroups(entity.tenant());
            return result + "\n" + erasures.count(entity.tenant()) + " "
                    + new TreeSet<>(erasures.entities(entity.tenant(), Optional.empty(), ALL));
        }
    }

    /** After a window, PostgreSQL may count more entities as unrecorded, because it tracks expiry per entity type. */
    record ReadEvidence() implements Operation {
        @Override
        public <T> String on(Side<T> side) {
            Erasures evidence = side.store.erasures();
            boolean exact = pruning(side).policies().values().stream()
                    .allMatch(policy -> policy.window().isEmpty());
            List<String> lines = new ArrayList<>();
            lines.add(byEntity(side, evidence::erasedVersions, version -> version));
            lines.add(byEntity(
                    side,
                    all -> evidence.ofQueue(World.QUEUE, all),
                    one -> List.of(
                            one.received().size(),
                            new TreeSet<>(one.types().names()),
                            one.types().complete())));
            for (Attachment child : children(side)) {
                if (!child.child().equals(World.QUEUE)) {
                    lines.add(child.child()
                            + byEntity(
                                    side,
                                    all -> evidence.ofChild(child, all),
                                    one -> List.of(
                                            one.received(),
                                            exact && one.unrecorded(),
                                            one.attachedBefore(),
                                            one.hadOtherFilter(),
                                            new TreeSet<>(one.filters()))));
                }
            }
            return String.join("\n", lines);
        }
    }
}
