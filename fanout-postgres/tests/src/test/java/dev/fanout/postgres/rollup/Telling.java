// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.rollup.internal.Changes.Group;
import dev.fanout.testkit.Events;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * A random history of a few entities of two tenants, told badly: out of order, with repeats, in slabs of any size. And what its totals
 * must be, summed up from nothing but the last word on each entity.
 */
final class Telling {

    private static final int ENTITIES = 6;
    private static final int LONGEST = 7;
    private static final List<String> GROUPS = List.of("hot", "warm", "cold");

    private final Random random;
    private final Map<EntityRef, List<Contribution>> facts = new HashMap<>();
    private final List<Event> events = new ArrayList<>();

    Telling(long seed) {
        this.random = new Random(seed);
        for (int i = 0; i < ENTITIES; i++) {
            EntityRef entity = new EntityRef(i % 3 == 0 ? "other" : EntityRef.DEFAULT_TENANT, "part", "p" + i);
            List<Contribution> said = new ArrayList<>();
            for (int version = 1; version <= 1 + random.nextInt(LONGEST); version++) {
                said.add(contribution());
                boolean deleted = said.get(version - 1) instanceof Contribution.Nothing && random.nextBoolean();
                events.add(
                        deleted ? Events.tombstone(entity, version) : Events.of(entity, version, "part.changed", null));
            }
            facts.put(entity, said);
        }
    }

    private Contribution contribution() {
        return switch (random.nextInt(6)) {
            case 0 -> Contribution.nothing();
            case 1 -> Contribution.unchanged();
            default ->
                Contribution.to(
                        GROUPS.get(random.nextInt(GROUPS.size())),
                        BigDecimal.valueOf(random.nextInt(2_000) - 1_000, 2));
        };
    }

    Contribution of(Event event) {
        return facts.get(event.entity()).get((int) event.version() - 1);
    }

    /** All of it at least once, some of it again, in no order. */
    List<List<Event>> slabs() {
        List<Event> told = new ArrayList<>(events);
        for (int i = random.nextInt(events.size()); i > 0; i--) {
            told.add(events.get(random.nextInt(events.size())));
        }
        Collections.shuffle(told, random);
        List<List<Event>> slabs = new ArrayList<>();
        for (int from = 0; from < told.size(); ) {
            int to = Math.min(told.size(), from + 1 + random.nextInt(8));
            slabs.add(told.subList(from, to));
            from = to;
        }
        return slabs;
    }

    boolean coin() {
        return random.nextBoolean();
    }

    /** The totals, as a person would sum them up. */
    Map<Group, Total> totals() {
        Map<Group, Total> totals = new TreeMap<>();
        facts.forEach((entity, said) -> {
            Contribution last = Contribution.nothing();
            for (Contribution one : said) {
                last = one instanceof Contribution.Unchanged ? last : one;
            }
            if (last instanceof Contribution.Member member) {
                BigDecimal amount = member.amount();
                totals.merge(
                        new Group(entity.tenant(), member.group()),
                        new Total(1, amount, amount, amount),
                        (one, other) -> new Total(
                                one.count() + other.count(),
                                one.sum().add(other.sum()),
                                one.lowest().min(other.lowest()),
                                one.highest().max(other.highest())));
            }
        });
        return totals;
    }
}
