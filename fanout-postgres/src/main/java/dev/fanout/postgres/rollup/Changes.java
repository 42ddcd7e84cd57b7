// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.rollup.Contribution.Member;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a slab changes: the newest share of each entity, and the differences that follow for groups. A group that a thousand events
 * touch is one difference. Both are sorted, so that all writers go through them in one order.
 *
 * <p>This is all that a {@link Rollup} decides, apart from its tables: for whoever keeps the rows elsewhere, as the testkit's simulator does.
 *
 * @param shares the new shares, of entities that have one
 * @param differences what they add to groups, without those that they leave as they were
 */
public record Changes(SortedMap<EntityRef, Share> shares, SortedMap<Group, Difference> differences) {

    /**
     * A group of one tenant's.
     *
     * @param tenant whose
     * @param name its name
     */
    public record Group(String tenant, String name) implements Comparable<Group> {

        private static final Comparator<Group> ORDER =
                Comparator.comparing(Group::tenant).thenComparing(Group::name);

        @Override
        public int compareTo(Group other) {
            return ORDER.compare(this, other);
        }
    }

    /**
     * What a group gains; below zero where more was taken away.
     *
     * @param entities how many came into it
     * @param amount what they brought
     */
    public record Difference(long entities, BigDecimal amount) {

        private Difference plus(Difference more) {
            return new Difference(entities + more.entities, amount.add(more.amount));
        }

        private boolean isNone() {
            return entities == 0 && amount.signum() == 0;
        }
    }

    /**
     * Folds a slab.
     *
     * @param slab the events, in any order
     * @param contribution says what an event's entity adds as of that event
     * @return the newest share that the slab has for each of its entities
     */
    public static SortedMap<EntityRef, Share> newest(
            Collection<Event> slab, Function<Event, Contribution> contribution) {
        SortedMap<EntityRef, Share> newest = new TreeMap<>();
        for (Event event : slab) {
            Contribution said = event.deleted() ? Contribution.nothing() : contribution.apply(event);
            if (!(said instanceof Contribution.Unchanged)) {
                Share share = new Share(event.version(), said instanceof Member member ? member : null);
                newest.merge(event.entity(), share, (one, other) -> one.version() < other.version() ? other : one);
            }
        }
        return newest;
    }

    /**
     * Compares with what is held.
     *
     * @param newest the newest shares of a slab
     * @param held the shares of the same entities as they are stored, of those that have one
     * @return what is to be written, in one transaction
     */
    public static Changes between(SortedMap<EntityRef, Share> newest, Map<EntityRef, Share> held) {
        SortedMap<EntityRef, Share> shares = new TreeMap<>();
        SortedMap<Group, Difference> differences = new TreeMap<>();
        newest.forEach((entity, share) -> {
            Share before = held.getOrDefault(entity, Share.NONE);
            if (before.version() < share.version()) {
                shares.put(entity, share);
                add(differences, entity, before.member(), -1);
                add(differences, entity, share.member(), 1);
            }
        });
        differences.values().removeIf(Difference::isNone);
        return new Changes(shares, differences);
    }

    private static void add(Map<Group, Difference> to, EntityRef entity, @Nullable Member member, int sign) {
        if (member != null) {
            Difference difference =
                    new Difference(sign, sign < 0 ? member.amount().negate() : member.amount());
            to.merge(new Group(entity.tenant(), member.group()), difference, Difference::plus);
        }
    }
}
