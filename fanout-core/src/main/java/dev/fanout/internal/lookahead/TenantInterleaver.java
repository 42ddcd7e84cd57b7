// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import dev.fanout.internal.delivery.BatchPlan.Due;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Orders a batch round-robin by tenant. The events of each tenant, and so of each entity, keep their order.
 *
 * <p>However many events one tenant has in the batch, it delays another tenant's nth event by at most n events. In log
 * order the delay could be the whole batch.
 *
 * <p>The events of one call may take effect together (a transaction, a bulk request). If the order ends with a run of
 * one tenant's events, that run is therefore delivered separately, so that other tenants do not wait for it.
 */
public final class TenantInterleaver {

    /** A shorter trailing run is not split off, because the extra call would cost more than it saves. */
    static final int MIN_TRAILING_CHUNK = 64;

    private TenantInterleaver() {}

    /** Interleaves events that are in log order, and returns them as one or two chunks. */
    public static List<List<Due>> chunks(List<Due> due) {
        if (isSingleTenant(due)) {
            return List.of(due);
        }
        List<Due> interleaved = roundRobin(due, Set.of());
        int rest = trailingRunStart(interleaved);
        return interleaved.size() - rest < MIN_TRAILING_CHUNK
                ? List.of(interleaved)
                : List.of(interleaved.subList(0, rest), interleaved.subList(rest, interleaved.size()));
    }

    /**
     * Interleaves events for a slow child, which receives only a prefix of them in this step.
     *
     * @param due events in log order
     * @param noisyTenants the noisy tenants, which get only every second turn. If empty, a tenant with more than half of the
     *     events counts as noisy
     */
    public static List<Due> order(List<Due> due, Set<String> noisyTenants) {
        return roundRobin(due, noisyTenants.isEmpty() ? busiest(due) : noisyTenants);
    }

    private static Set<String> busiest(List<Due> due) {
        Map<String, Integer> counts = new HashMap<>();
        due.forEach(one -> counts.merge(tenant(one), 1, Integer::sum));
        counts.values().removeIf(count -> count <= due.size() / 2);
        return counts.keySet();
    }

    private static boolean isSingleTenant(List<Due> due) {
        return trailingRunStart(due) == 0;
    }

    /** Returns the start index of the trailing run of one tenant's events. */
    static int trailingRunStart(List<Due> due) {
        int first = due.size();
        while (first > 0 && tenant(due.get(first - 1)).equals(tenant(due.get(due.size() - 1)))) {
            first--;
        }
        return first;
    }

    private static List<Due> roundRobin(List<Due> due, Set<String> noisyTenants) {
        Map<String, Integer> turns = new HashMap<>();
        List<List<Due>> rounds = new ArrayList<>();
        for (Due one : due) {
            int turn = turns.merge(tenant(one), noisyTenants.contains(tenant(one)) ? 2 : 1, Integer::sum);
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
