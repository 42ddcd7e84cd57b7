// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Orders the entities that are ready for a first attempt. A tenant's entities are in log order, which lets the cursor
 * follow closely. Tenants take turns by stride scheduling, and one with more than half of all events gets only every
 * second turn. Not thread-safe.
 *
 * <p>A tenant is <em>failing</em> from its second failed first attempt in a row until one of its events succeeds. That only
 * lets the other tenants pass its backlog and its retries, and keep the size of their calls. It has no effect on what is parked,
 * and does not apply to a rebuild's reads, or to a partition that is held or taken in log order.
 */
final class ReadyQueue {

    /** One failure may be a poison event. */
    private static final int FAILURES_IN_A_ROW = 2;

    /** A tenant may never succeed again, so the one whose failures began first is forgotten beyond this number. */
    private static final int MAX_FAILED_TENANTS = 1_024;

    private static final Comparator<EntityQueue> BY_RANK =
            (a, b) -> a.rank == b.rank ? Long.compare(a.entityNo, b.entityNo) : Long.compare(a.rank, b.rank);

    /** Of two tenants with the same turn, the one that has just arrived goes first. */
    private final NavigableSet<Tenant> turns =
            new TreeSet<>((a, b) -> a.turn == b.turn ? Long.compare(b.no, a.no) : Long.compare(a.turn, b.turn));

    private final Map<String, Tenant> tenants = new HashMap<>();

    /** The failed first attempts of each tenant since its last success. */
    private final SequencedMap<String, Integer> failures = new LinkedHashMap<>();

    /** The entities of all tenants. It is kept only once {@link #oldest} needs it. */
    private @Nullable NavigableSet<EntityQueue> all;

    private Map<String, Long> limits = Map.of();
    private long clock;
    private long created;
    private int entities;
    private int events;

    private static final class Tenant {
        private final long no;
        private final NavigableSet<EntityQueue> ready = new TreeSet<>(BY_RANK);
        private long turn;
        private int events;
        private int callSizeIfFailing = 1;

        Tenant(long no) {
            this.no = no;
        }
    }

    /** Changes the number of a tenant's unsettled events. It must be positive while one of its entities is queued. */
    void count(String name, int change) {
        Tenant tenant = tenants.computeIfAbsent(name, any -> new Tenant(++created));
        events += change;
        tenant.events += change;
        if (tenant.events == 0) {
            tenants.remove(name);
        }
    }

    int events(String name) {
        Tenant tenant = tenants.get(name);
        return tenant == null ? 0 : tenant.events;
    }

    int entities() {
        return entities;
    }

    /** Returns the number of tenants that have a ready entity before their limit. */
    int tenants() {
        return turns.size();
    }

    void add(EntityQueue entity) {
        Tenant tenant = tenantOf(entity);
        tenant.ready.add(entity);
        if (all != null) {
            all.add(entity);
        }
        schedule(tenant);
        entities++;
    }

    void remove(EntityQueue entity) {
        Tenant tenant = tenantOf(entity);
        tenant.ready.remove(entity);
        if (all != null) {
            all.remove(entity);
        }
        entities--;
        schedule(tenant);
    }

    private void schedule(Tenant tenant) {
        if (!mayRun(tenant)) {
            turns.remove(tenant);
        } else if (!turns.contains(tenant)) {
            tenant.turn = Math.max(tenant.turn, clock + 1);
            turns.add(tenant);
        }
    }

    private boolean mayRun(Tenant tenant) {
        return !tenant.ready.isEmpty()
                && (limits.isEmpty() || tenant.ready.first().rank < limit(tenant.ready.first().tenant));
    }

    private long limit(String tenant) {
        return limits.getOrDefault(tenant, Long.MAX_VALUE);
    }

    /** Sets the position from which each named tenant's events must wait, and returns the tenants that this stops. */
    Set<String> limit(Map<String, Long> positions) {
        Set<String> changed = new HashSet<>(limits.keySet());
        changed.addAll(positions.keySet());
        limits = positions;
        Set<String> stopped = new HashSet<>();
        for (String name : changed) {
            Tenant tenant = tenants.get(name);
            if (tenant != null && !tenant.ready.isEmpty()) {
                schedule(tenant);
                if (!mayRun(tenant)) {
                    stopped.add(name);
                }
            }
        }
        return stopped;
    }

    /** Returns whether an event of a tenant waits for its first attempt before a position. */
    boolean hasBefore(String name, long position) {
        EntityQueue next = next(name);
        return (next == null ? limit(name) : next.rank) < position;
    }

    /** Likewise, for any tenant. */
    boolean hasBefore(long position) {
        EntityQueue next = oldest();
        return (next != null && next.rank < position)
                || limits.values().stream().anyMatch(limit -> limit < position);
    }

    /** Returns the same limit for every tenant that has events. */
    Map<String, Long> forAll(long position) {
        return tenants.keySet().stream().collect(Collectors.toMap(name -> name, name -> position));
    }

    /** Returns the next entity of the named tenant, or else of the tenant whose turn it is; null if there is none. */
    @Nullable
    EntityQueue next(@Nullable String name) {
        Tenant tenant = name != null ? tenants.get(name) : turns.isEmpty() ? null : turns.first();
        return tenant == null || !mayRun(tenant) ? null : tenant.ready.first();
    }

    void failed(String name) {
        failures.merge(name, 1, (before, one) -> Math.min(FAILURES_IN_A_ROW, before + one));
        if (failures.size() > MAX_FAILED_TENANTS) {
            failures.pollFirstEntry();
        }
    }

    void succeeded(String name) {
        failures.remove(name);
    }

    boolean isFailing(String name) {
        return failures.getOrDefault(name, 0) == FAILURES_IN_A_ROW;
    }

    int callSizeOfFailing(EntityQueue entity) {
        return tenantOf(entity).callSizeIfFailing;
    }

    /** A failing tenant's calls are single. They grow while the handler skips its events, which is no success. */
    void resizeCallsOfFailing(String name, int settled) {
        Tenant tenant = tenants.get(name);
        if (tenant != null) {
            tenant.callSizeIfFailing = Math.max(1, 4 * settled);
        }
    }

    /** Returns whether a failing tenant has events. */
    boolean hasFailing() {
        return !failures.isEmpty() && failures.keySet().stream().anyMatch(name -> isFailing(name) && events(name) > 0);
    }

    /** Returns the next entity of a tenant that is not failing, if there is one and a failing tenant has events too. */
    @Nullable
    EntityQueue nextBesideFailing() {
        return hasFailing() ? nextNotFailing() : null;
    }

    @Nullable
    EntityQueue nextNotFailing() {
        return turns.stream()
                .map(tenant -> tenant.ready.first())
                .filter(entity -> !isFailing(entity.tenant))
                .findFirst()
                .orElse(null);
    }

    /** Returns the n-th sample of the entities. The queue must not be empty. */
    EntityQueue sample(int n) {
        List<EntityQueue> sorted = turns.stream()
                .flatMap(tenant -> tenant.ready.stream())
                .sorted(BY_RANK)
                .toList();
        return sorted.get((int) Dispatcher.samplePosition(n, 0, sorted.size() - 1));
    }

    /** Returns the first entity in log order, of any tenant; null if there is none. */
    @Nullable
    EntityQueue oldest() {
        if (turns.size() <= 1 || !limits.isEmpty()) {
            return turns.stream()
                    .map(tenant -> tenant.ready.first())
                    .min(BY_RANK)
                    .orElse(null);
        }
        if (all == null) {
            NavigableSet<EntityQueue> sorted = new TreeSet<>(BY_RANK);
            tenants.values().forEach(tenant -> sorted.addAll(tenant.ready));
            all = sorted;
        }
        return all.first();
    }

    /** Uses up a turn of the entity's tenant. */
    void served(EntityQueue entity) {
        if (tenants.size() > 1) {
            Tenant tenant = tenantOf(entity);
            boolean queued = turns.remove(tenant);
            clock = Math.max(clock, tenant.turn);
            // A turn is one event. A failing tenant goes behind all others, or it would be owed a call for each of
            // theirs.
            tenant.turn = isFailing(entity.tenant) ? clock + 3 : tenant.turn + (2 * tenant.events > events ? 2 : 1);
            if (queued) {
                turns.add(tenant);
            }
        }
    }

    private Tenant tenantOf(EntityQueue entity) {
        return Objects.requireNonNull(tenants.get(entity.tenant));
    }
}
