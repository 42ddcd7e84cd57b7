// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Holding;
import dev.fanout.testkit.memory.QueueTable.Waiting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the in-flight and held items of instance queues. Implements the protocol of docs/queues.md without its floors,
 * which only let PostgreSQL skip dead rows.
 */
final class ClaimTable {

    private static final String OVER = "its lease was over";

    /** An odd multiplier with well-mixed bits. */
    private static final long SCATTER = 0x9E3779B97F4A7C15L;

    private final NavigableMap<Key, Instant> flights = new TreeMap<>();
    private final NavigableMap<Key, Held> held = new TreeMap<>();
    /** Per instance queue, the last item in flight at the time of a claim. */
    private final Map<Long, Long> last = new HashMap<>();

    private final Journal journal;
    private final QueueTable queues;

    ClaimTable(Journal journal, QueueTable queues) {
        this.journal = journal;
        this.queues = queues;
    }

    enum State {
        WAITING,
        IN_FLIGHT,
        BEHIND,
        DEAD
    }

    private record Key(long line, long no) implements Comparable<Key> {

        @Override
        public int compareTo(Key other) {
            return line == other.line ? Long.compare(no, other.no) : Long.compare(line, other.line);
        }

        /** Returns the rows of an instance queue, by item number. */
        static <V> SortedMap<Key, V> of(long line, NavigableMap<Key, V> rows) {
            return rows.subMap(new Key(line, 0), new Key(line + 1, 0));
        }
    }

    /** An unacknowledged item that was moved out of its instance queue. */
    record Held(Waiting item, State state, Instant due, int attempts, int failures, String cause, Instant since) {

        private Held to(State other, Instant when) {
            return new Held(item, other, when, attempts, failures, cause, since);
        }

        private Held failed(int most, String why, Instant now) {
            State next = failures + 1 < most ? State.WAITING : State.DEAD;
            return new Held(item, next, due, attempts, failures + 1, why, now);
        }

        private boolean isOf(long entity) {
            return state != State.DEAD && item.entityNo() == entity;
        }

        private Claim claim() {
            return new Claim(item.instance(), item.no(), attempts, item.entityNo(), item.version(), 0);
        }
    }

    /**
     * Returns whether a queue can be claimed in bulk: it is FIFO, no item remains up to the last one claimed, and all
     * held items are dead.
     */
    boolean isPlain(long line) {
        return queues.instance(line)
                        .filter(row -> row.spec().policy() == Policy.FIFO)
                        .isPresent()
                && queues.items(line).headMap(last.getOrDefault(line, 0L), true).isEmpty()
                && of(line).allMatch(one -> one.state() == State.DEAD);
    }

    List<Claim> claim(long line, int most, Duration lease, int attempts, Instant now) {
        return queues.instance(line)
                .map(row -> claim(line, row.spec(), most, now.plus(lease), attempts, now))
                .orElseGet(List::of);
    }

    private List<Claim> claim(long line, InstanceSpec spec, int most, Instant until, int attempts, Instant now) {
        takeOverdue(line, attempts, now);
        long busy = flying(line).size()
                + of(line).filter(one -> one.state() == State.IN_FLIGHT).count();
        int room = (int) Math.min(most, spec.inFlight() - busy);
        List<Claim> claims = new ArrayList<>();
        boolean inOrder = spec.policy() == Policy.FIFO;
        for (Held one : due(line, now)) {
            if (claims.size() < room && !(inOrder && isBlocked(one))) {
                claims.add(fly(one, until));
            }
        }
        if (claims.size() >= room) {
            return claims;
        }
        if (inOrder) {
            putBehind(line, now);
        }
        Set<Long> entities = inOrder ? entities(line) : Set.of();
        waiting(line, spec.policy())
                .filter(item -> !entities.contains(item.entityNo()))
                .limit(room - claims.size())
                .forEach(item -> claims.add(fly(item, until)));
        flying(line).stream().mapToLong(Waiting::no).max().ifPresent(highest -> journal.put(last, line, highest));
        return claims;
    }

    private void takeOverdue(long line, int attempts, Instant now) {
        for (Waiting item : flying(line)) {
            if (!flights.getOrDefault(new Key(line, item.no()), now).isAfter(now)) {
                take(item.instance(), item.no())
                        .ifPresent(one ->
                                put(new Held(one, State.IN_FLIGHT, now, 1, 0, "", now).failed(attempts, OVER, now)));
            }
        }
        for (Held one : of(line).toList()) {
            if (one.state() == State.IN_FLIGHT && !one.due().isAfter(now)) {
                put(one.failed(attempts, OVER, now));
                follow(line, one.item().entityNo(), now);
            }
        }
    }

    private List<Held> due(long line, Instant now) {
        return of(line).filter(one -> one.state() == State.WAITING && !one.due().isAfter(now))
                .sorted(Comparator.comparing(Held::due))
                .toList();
    }

    /** Returns whether the entity has an earlier unsettled event or any event in flight. */
    private boolean isBlocked(Held one) {
        long line = one.item().instance();
        long entity = one.item().entityNo();
        return flying(line).stream().anyMatch(item -> item.entityNo() == entity)
                || of(line).filter(other -> other.isOf(entity))
                        .anyMatch(other -> other.state() == State.IN_FLIGHT
                                || (other.state() == State.WAITING
                                        && other.item().no() < one.item().no()));
    }

    private Claim fly(Held one, Instant until) {
        Held next = new Held(
                one.item(), State.IN_FLIGHT, until, one.attempts() + 1, one.failures(), one.cause(), one.since());
        put(next);
        return next.claim();
    }

    private Claim fly(Waiting item, Instant until) {
        journal.put(flights, new Key(item.instance(), item.no()), until);
        return new Claim(item.instance(), item.no(), 1, item.entityNo(), item.version(), 0);
    }

    private void putBehind(long line, Instant now) {
        Set<Long> blocked = of(line).filter(one -> one.state() != State.DEAD)
                .map(one -> one.item().entityNo())
                .collect(Collectors.toSet());
        List<Waiting> behind = blocked.isEmpty()
                ? List.of()
                : waiting(line, Policy.FIFO)
                        .filter(item -> blocked.contains(item.entityNo()))
                        .toList();
        for (Waiting item : behind) {
            take(line, item.no()).ifPresent(one -> put(new Held(one, State.BEHIND, now, 0, 0, "", now)));
        }
    }

    private Set<Long> entities(long line) {
        Set<Long> entities = new HashSet<>();
        flying(line).forEach(item -> entities.add(item.entityNo()));
        return entities;
    }

    /** Returns the items of an instance queue that are not in flight, in policy order. */
    private Stream<Waiting> waiting(long line, Policy policy) {
        NavigableMap<Long, Waiting> items = queues.items(line);
        Stream<Waiting> inOrder = switch (policy) {
            case FIFO -> items.values().stream();
            case LIFO -> items.descendingMap().values().stream();
            case RANDOM -> items.values().stream().sorted(Comparator.comparingLong(item -> item.no() * SCATTER));
        };
        return inOrder.filter(item -> !flights.containsKey(new Key(line, item.no())));
    }

    private List<Waiting> flying(long line) {
        Map<Long, Waiting> items = queues.items(line);
        return Key.of(line, flights).keySet().stream()
                .flatMap(key -> Stream.ofNullable(items.get(key.no())))
                .toList();
    }

    /** Deletes the held items of removed instances. */
    long sweep() {
        return journal.removeIf(held, key -> queues.instance(key.line()).isEmpty());
    }

    /** Deletes the held items of instance queues whose stream was deleted. */
    long remove(Set<Long> lines, int limit) {
        journal.removeIf(flights, key -> lines.contains(key.line()));
        return journal.removeIf(held, key -> lines.contains(key.line()), limit);
    }

    /** Returns the unacknowledged items of all instance queues, including dead ones. */
    Stream<Waiting> unsettled() {
        return Stream.concat(
                queues.instances().flatMap(row -> queues.items(row.no()).values().stream()),
                held.values().stream().map(Held::item));
    }

    private Stream<Held> of(long line) {
        return Key.of(line, held).values().stream();
    }

    private void put(Held one) {
        journal.put(held, new Key(one.item().instance(), one.item().no()), one);
    }

    private Optional<Waiting> take(long line, long no) {
        journal.remove(flights, new Key(line, no));
        return queues.take(line, no);
    }

    /** Makes an entity's next event claimable after its predecessor is settled. */
    private void follow(long line, long entity, Instant now) {
        of(line).filter(one -> one.isOf(entity))
                .findFirst()
                .filter(one -> one.state() == State.BEHIND)
                .ifPresent(one -> put(one.to(State.WAITING, now)));
    }

    /** Deletes a completed item. Returns false if the caller has lost the claim. */
    boolean acknowledge(Claim claim, Instant now) {
        if (claim.attempt() == 1 && take(claim).isPresent()) {
            return true;
        }
        boolean owned = owned(claim).isPresent();
        if (owned) {
            journal.remove(held, new Key(claim.line(), claim.no()));
            follow(claim.line(), claim.entityNo(), now);
        }
        return owned;
    }

    /** Applies {@code how} to a claimed item. Returns false if the caller has lost the claim. */
    boolean hold(Claim claim, Holding how, Instant now) {
        Optional<Held> owned = claim.attempt() == 1
                ? take(claim)
                        .map(item -> new Held(item, State.IN_FLIGHT, now, 1, 0, "", now))
                        .or(() -> owned(claim))
                : owned(claim);
        owned.ifPresent(one -> {
            Held next = how.failed() ? one.failed(how.attempts(), String.valueOf(how.cause()), now) : one;
            State state = how.inFlight() ? State.IN_FLIGHT : State.WAITING;
            put(next.state() == State.DEAD ? next : next.to(state, now.plus(how.after())));
            follow(claim.line(), claim.entityNo(), now);
        });
        return owned.isPresent();
    }

    private Optional<Held> owned(Claim claim) {
        return Optional.ofNullable(held.get(new Key(claim.line(), claim.no())))
                .filter(one -> one.state() == State.IN_FLIGHT && one.attempts() == claim.attempt())
                .filter(one -> isOf(claim, one.item()));
    }

    /** Removes a claimed item from its instance queue, if present. */
    private Optional<Waiting> take(Claim claim) {
        Waiting item = queues.items(claim.line()).get(claim.no());
        return item != null && isOf(claim, item) ? take(claim.line(), claim.no()) : Optional.empty();
    }

    /**
     * Checks that a claim refers to this item. A crash can lose items that were already claimed, and their numbers are
     * then reused for other events.
     */
    private static boolean isOf(Claim claim, Waiting item) {
        return claim.entityNo() == item.entityNo() && claim.version() == item.version();
    }

    /** Returns the queued and held items of an instance, excluding dead ones. */
    List<Waiting> unsettled(long line) {
        return Stream.concat(
                        queues.items(line).values().stream(),
                        of(line).filter(one -> one.state() != State.DEAD).map(Held::item))
                .toList();
    }

    boolean hasDue(long line, Instant now) {
        return of(line).anyMatch(one -> (one.state() == State.WAITING || one.state() == State.IN_FLIGHT)
                && !one.due().isAfter(now));
    }

    List<Held> dead(long line) {
        return of(line).filter(one -> one.state() == State.DEAD)
                .sorted(Comparator.comparing(Held::since))
                .toList();
    }

    void revive(Held one, Instant now) {
        put(new Held(one.item(), State.WAITING, now, one.attempts(), 0, one.cause(), one.since()));
    }
}
