// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.Event;
import dev.fanout.Queue.Depth;
import dev.fanout.Queue.Item;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.InstanceProbes;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.SelectiveClaims;
import dev.fanout.internal.store.Store;
import dev.fanout.postgres.tests.torture.History.Fate;
import dev.fanout.testkit.internal.ForwardingStore;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * A store that records what the engine's own consumer claims and settles, with the store's answers, which its handler never sees: as
 * {@link Claimer} records what it does by hand.
 *
 * <p>An acknowledgement whose answer was lost is asked for again. That it is gone by then says nothing: the first may have done it.
 */
final class Witness extends ForwardingStore<Connection> {

    private final Store<Connection> store;
    private final Recorder recorder;
    private final Map<Long, Claims.InstanceQueue> lines = new ConcurrentHashMap<>();
    private final Map<Claims.Claim, Long> numbers = new ConcurrentHashMap<>();
    private final Map<String, Long> inHand = new ConcurrentHashMap<>();
    private final Set<Long> unanswered = ConcurrentHashMap.newKeySet();

    Witness(Store<Connection> store, Recorder recorder) {
        super(store);
        this.store = store;
        this.recorder = recorder;
    }

    /** The store without its witness. */
    Store<Connection> plain() {
        return store;
    }

    /** The number under which an item was recorded. */
    long number(Item item) {
        return inHand.get(key(item));
    }

    private static String key(Item item) {
        return item.tenant() + "/" + item.instance() + " " + item.event().id() + " " + item.attempt();
    }

    private record Handed(String tenant, String instance, Event event, int attempt) implements Item {}

    @Override
    public Appends<Connection> appends() {
        return store.appends();
    }

    @Override
    public Cursors<Connection> cursors() {
        return store.cursors();
    }

    @Override
    public Claims claims() {
        return new Watched(store.claims());
    }

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        return store.extension(type)
                .map(found -> type == SelectiveClaims.class ? type.cast(watched((SelectiveClaims) found)) : found)
                .map(found -> type == InstanceProbes.class ? type.cast(watched((InstanceProbes) found)) : found);
    }

    private InstanceProbes watched(InstanceProbes probes) {
        return new InstanceProbes() {
            @Override
            public List<Contents> contents(List<Target> targets) {
                return probes.contents(targets);
            }

            @Override
            public List<Long> latestChanges(List<String> queues) {
                return probes.latestChanges(queues);
            }

            @Override
            public BulkClaim claimInBulk(List<Long> instances, int most, Duration lease) {
                AtomicReference<BulkClaim> claimed = new AtomicReference<>();
                new Watched(store.claims()).handed(() -> {
                    claimed.set(probes.claimInBulk(instances, most, lease));
                    return claimed.get().claims();
                });
                return claimed.get();
            }

            /** Needs no record, because the witnessed consumer names no instance. */
            @Override
            public NextClaim claimNext(
                    List<Claims.Claim> done, String queue, Claims.InstanceQueue instance, int most, Duration lease) {
                return probes.claimNext(done, queue, instance, most, lease);
            }
        };
    }

    private SelectiveClaims watched(SelectiveClaims selective) {
        return (instances, most, lease, attempts, kind, age) -> {
            AtomicReference<SelectiveClaims.Claimed> claimed = new AtomicReference<>();
            new Watched(store.claims()).handed(() -> {
                claimed.set(selective.claim(instances, most, lease, attempts, kind, age));
                return claimed.get().claims();
            });
            return claimed.get();
        };
    }

    private final class Watched implements Claims {

        private final Claims claims;

        Watched(Claims claims) {
            this.claims = claims;
        }

        private List<Claim> handed(Supplier<List<Claim>> call) {
            long asked = Recorder.now();
            List<Claim> got = call.get();
            List<LogRecord> events = got.isEmpty() ? List.of() : claims.events(got);
            for (Claim claim : got) {
                InstanceQueue line = lines.get(claim.line());
                events.stream()
                        .filter(one -> one.entityNo() == claim.entityNo()
                                && one.event().version() == claim.version())
                        .findFirst()
                        .map(one -> new Handed(line.tenant(), line.id(), one.event(), claim.attempt()))
                        .ifPresent(item -> {
                            long no = recorder.handed(item, asked);
                            numbers.put(claim, no);
                            inHand.put(key(item), no);
                        });
            }
            return got;
        }

        @Override
        public List<Claim> claimPlain(List<Long> some, int most, Duration lease) {
            return handed(() -> claims.claimPlain(some, most, lease));
        }

        @Override
        public List<Claim> claim(List<Long> some, int most, Duration lease, int attempts) {
            return handed(() -> claims.claim(some, most, lease, attempts));
        }

        @Override
        public List<Claim> acknowledge(List<Claim> items) {
            return settled(items, Fate.ACKNOWLEDGING, Fate.ACKNOWLEDGED, () -> claims.acknowledge(items));
        }

        @Override
        public List<Claim> hold(List<Claim> items, Holding how) {
            return how.inFlight()
                    ? claims.hold(items, how)
                    : settled(items, Fate.GIVING_BACK, Fate.GIVEN_BACK, () -> claims.hold(items, how));
        }

        private List<Claim> settled(List<Claim> items, Fate asked, Fate done, Supplier<List<Claim>> call) {
            List<Long> all = items.stream().map(numbers::get).toList();
            recorder.settling(
                    asked, all.stream().filter(no -> !unanswered.contains(no)).toList());
            Set<Long> before = new HashSet<>(unanswered);
            unanswered.addAll(all);
            List<Claim> lost = call.get();
            all.forEach(unanswered::remove);
            List<Long> gone = lost.stream().map(numbers::get).toList();
            List<Long> kept = new ArrayList<>(all);
            kept.removeAll(gone);
            recorder.settled(done, kept);
            recorder.settled(
                    Fate.LOST, gone.stream().filter(no -> !before.contains(no)).toList());
            return lost;
        }

        private List<InstanceQueue> seen(List<InstanceQueue> found) {
            found.forEach(line -> lines.put(line.no(), line));
            return found;
        }

        @Override
        public Optional<InstanceQueue> line(String queue, String tenant, String id) {
            Optional<InstanceQueue> found = claims.line(queue, tenant, id);
            seen(found.stream().toList());
            return found;
        }

        @Override
        public List<InstanceQueue> lines(String queue, long after, int limit) {
            return seen(claims.lines(queue, after, limit));
        }

        @Override
        public List<LogRecord> events(List<Claim> items) {
            return claims.events(items);
        }

        @Override
        public List<Dead> dead(Collection<Long> some, int limit) {
            return claims.dead(some, limit);
        }

        @Override
        public long requeue(long line, Optional<List<Long>> items) {
            return claims.requeue(line, items);
        }

        @Override
        public List<Depth> depths(String queue, String tenant, Optional<String> id, int limit) {
            return claims.depths(queue, tenant, id, limit);
        }
    }
}
