// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Contribution.Member;
import dev.fanout.postgres.rollup.internal.Changes;
import dev.fanout.postgres.rollup.internal.Share;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Maintains totals for groups that entities move between. Uses the rollup's real {@link Changes} logic, with in-memory
 * rows in place of its tables.
 */
final class RollupModel {

    private static final List<String> GROUPS = List.of("red", "green", "blue");

    private RollupModel() {}

    private static Contribution contribution(Event event) {
        return contribution(Long.parseLong(event.payload().json()));
    }

    private static Contribution contribution(long payload) {
        return switch ((int) (payload % 7)) {
            case 0 -> Contribution.unchanged();
            case 1 -> Contribution.nothing();
            default -> Contribution.to(GROUPS.get((int) (payload % GROUPS.size())), payload);
        };
    }

    static void apply(MemoryTransaction tx, List<Event> slab) {
        slab.forEach(event -> recordPayload(tx, event));
        SortedMap<EntityRef, Share> newest = Changes.newest(slab, RollupModel::contribution);
        Map<EntityRef, Share> stored = new HashMap<>();
        newest.keySet().forEach(entity -> decode(tx.get(share(entity))).ifPresent(share -> stored.put(entity, share)));
        Changes changes = Changes.between(newest, stored);
        changes.shares().forEach((entity, share) -> tx.put(share(entity), encode(share)));
        changes.differences().forEach((group, more) -> {
            add(tx, count(group.tenant(), group.name()), more.entities());
            add(tx, total(group.tenant(), group.name()), more.amount().longValueExact());
        });
    }

    /** Keeps the delivered payloads for the final check, because pruning and erasure remove them from the history. */
    private static void recordPayload(MemoryTransaction tx, Event event) {
        String row = payloads(event.entity());
        tx.put(
                row,
                tx.get(row).orElse("") + event.version() + "=" + event.payload().json() + " ");
    }

    /** Returns the contribution of the highest applied version that has one. A repeated version changes nothing. */
    private static Contribution lastContribution(String payloads) {
        NavigableMap<Long, Contribution> byVersion = new TreeMap<>(Map.of(0L, Contribution.nothing()));
        Stream.of(payloads.split(" ", -1))
                .filter(pair -> !pair.isEmpty())
                .map(pair -> pair.split("=", -1))
                .forEach(pair -> {
                    Contribution one =
                            pair[1].equals("null") ? Contribution.nothing() : contribution(Long.parseLong(pair[1]));
                    if (!(one instanceof Contribution.Unchanged)) {
                        byVersion.putIfAbsent(Long.parseLong(pair[0]), one);
                    }
                });
        return byVersion.lastEntry().getValue();
    }

    private static String payloads(EntityRef entity) {
        return "payloads of " + entity;
    }

    private static String encode(Share share) {
        Member member = share.member();
        return share.version() + (member == null ? "" : " " + member.group() + " " + member.amount());
    }

    private static Optional<Share> decode(Optional<String> row) {
        return row.filter(text -> !text.isEmpty())
                .map(text -> text.split(" ", -1))
                .map(parts -> new Share(
                        Long.parseLong(parts[0]),
                        parts.length == 1 ? null : new Member(parts[1], new BigDecimal(parts[2]))));
    }

    private static void add(MemoryTransaction tx, String row, long difference) {
        tx.put(row, Long.toString(number(tx.get(row)) + difference));
    }

    static void clear(MemoryTransaction tx, Collection<EntityRef> entities) {
        for (EntityRef entity : entities) {
            tx.put(share(entity), "");
            tx.put(payloads(entity), "");
            rows(entity.tenant()).forEach(row -> tx.put(row, ""));
        }
    }

    /** Compares the totals with a recomputation from all applied events. */
    static void check(SimulationContext context) {
        TransactionalEffects effects = context.model().effects();
        Map<String, Long> recomputed = new HashMap<>();
        effects.entities(Child.TOTALS).forEach(entity -> {
            rows(entity.tenant()).forEach(row -> recomputed.putIfAbsent(row, 0L));
            Contribution last =
                    lastContribution(context.database().row(payloads(entity)).orElse(""));
            if (last instanceof Member member) {
                recomputed.merge(count(entity.tenant(), member.group()), 1L, Long::sum);
                recomputed.merge(
                        total(entity.tenant(), member.group()), member.amount().longValueExact(), Long::sum);
            }
        });
        recomputed.forEach((row, sum) -> {
            long actual = number(context.database().row(row));
            if (actual != sum) {
                context.violated(Invariant.TOTALS, row + " is " + actual + ", expected " + sum);
            }
        });
    }

    private static long number(Optional<String> row) {
        return row.filter(text -> !text.isEmpty()).map(Long::parseLong).orElse(0L);
    }

    private static String share(EntityRef entity) {
        return "share of " + entity;
    }

    private static Stream<String> rows(String tenant) {
        return GROUPS.stream().flatMap(group -> Stream.of(count(tenant, group), total(tenant, group)));
    }

    private static String count(String tenant, String group) {
        return "count of " + tenant + "/" + group;
    }

    private static String total(String tenant, String group) {
        return "total of " + tenant + "/" + group;
    }
}
