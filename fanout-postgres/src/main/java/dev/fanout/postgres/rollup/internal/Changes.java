// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup.internal;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Contribution.Member;
import dev.fanout.postgres.rollup.Rollup;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The changes that a batch makes to a rollup: the newest share of each entity, and one net difference for each affected
 * group. Both maps are sorted, so that all writers process rows in the same order.
 *
 * <p>This is the logic of a {@link Rollup} without its tables. Use it to store the rows elsewhere, as the testkit's
 * simulator does.
 *
 * @param shares the new share of each entity that changed
 * @param differences the net change of each group; unchanged groups are omitted
 */
public record Changes(SortedMap<EntityRef, Share> shares, SortedMap<Group, Difference> differences) {

    /**
     * Identifies a group within a tenant.
     *
     * @param tenant the tenant
     * @param name the group's name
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
     * The net change of a group. Either value may be negative.
     *
     * @param entities the change in the number of entities
     * @param amount the change in the sum of their amounts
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
     * Reduces a batch to the newest share of each entity.
     *
     * @param slab the batch of events, in any order
     * @param contribution returns an entity's contribution as of an event
     * @return the newest share of each entity in the batch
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
     * Compares the shares of a batch with the stored ones.
     *
     * @param newest the newest shares of the batch
     * @param held the stored shares of the same entities, where they exist
     * @return the changes, which must be written in one transaction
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
