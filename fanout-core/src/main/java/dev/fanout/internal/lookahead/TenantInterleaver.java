// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.internal.delivery.SlabPlan.Due;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Lets the tenants of a slab take turns: the first event of each, the second of each, and so on. A tenant's own events keep
 * their order, and so do those of an entity.
 *
 * <p>So one tenant, however much it has in the slab, makes another's nth event wait for n events more: it is delivered after at
 * most twice as many as without that tenant. In log order it could be after all of them.
 *
 * <p>What is handed over together may take effect together (a transaction, a bulk request). So where the slab ends with events of
 * one tenant alone, these are handed over by themselves, and the others don't wait for them either.
 */
public final class TenantInterleaver {

    /** A last share with fewer events than this costs more by itself than the others would wait for it. */
    static final int WORTH_A_SHARE = 64;

    private TenantInterleaver() {}

    /**
     * Divides events.
     *
     * @param due events in log order
     * @return the same events in the order in which to hand them over, in one share or two
     */
    public static List<List<Due>> shares(List<Due> due) {
        if (isOfOne(due)) {
            return List.of(due);
        }
        List<Due> inTurns = inTurns(due, Set.of());
        int rest = lastOfOne(inTurns);
        return inTurns.size() - rest < WORTH_A_SHARE
                ? List.of(inTurns)
                : List.of(inTurns.subList(0, rest), inTurns.subList(rest, inTurns.size()));
    }

    /**
     * Returns the order for a slow child, which takes only the first of them now.
     *
     * @param due events in log order
     * @param crowd tenants that have very much more than is seen here. They take every second turn; if there are none, whoever has more
     *     than half of these events does
     * @return the same events in the order in which to hand them over
     */
    public static List<Due> order(List<Due> due, Set<String> crowd) {
        return inTurns(due, crowd.isEmpty() ? busiest(due) : crowd);
    }

    private static Set<String> busiest(List<Due> due) {
        Map<String, Integer> counts = new HashMap<>();
        due.forEach(one -> counts.merge(tenant(one), 1, Integer::sum));
        counts.values().removeIf(count -> count <= due.size() / 2);
        return counts.keySet();
    }

    private static boolean isOfOne(List<Due> due) {
        return lastOfOne(due) == 0;
    }

    /** Where the events begin behind which no other tenant has any. */
    static int lastOfOne(List<Due> due) {
        int first = due.size();
        while (first > 0 && tenant(due.get(first - 1)).equals(tenant(due.get(due.size() - 1)))) {
            first--;
        }
        return first;
    }

    private static List<Due> inTurns(List<Due> due, Set<String> crowd) {
        Map<String, Integer> turns = new HashMap<>();
        List<List<Due>> rounds = new ArrayList<>();
        for (Due one : due) {
            int turn = turns.merge(tenant(one), crowd.contains(tenant(one)) ? 2 : 1, Integer::sum);
            while (turn > rounds.size()) {
                rounds.add(new ArrayList<>());
            }
            rounds.get(turn - 1).add(one);
        }
        List<Due> all = new ArrayList<>(due.size());
        rounds.forEach(all::addAll);
        return all;
    }

    public static String tenant(Due one) {
        return one.event().entity().tenant();
    }
}
