// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.Event;
import dev.fanout.Queue.Item;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.torture.History.Fate;
import dev.fanout.testkit.internal.Parts;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * A store that records what the engine's own consumer claims and settles, with the store's answers, which its handler never sees: as
 * {@link Claimer} records what it does by hand.
 *
 * <p>An acknowledgement whose answer was lost is asked for again. That it is gone by then says nothing: the first may have done it.
 */
final class Witness {

    private final Storage<Connection> store;
    private final Recorder recorder;
    private final Map<Long, Claims.InstanceQueue> lines = new ConcurrentHashMap<>();
    private final Map<Claims.Claim, Long> numbers = new ConcurrentHashMap<>();
    private final Map<String, Long> inHand = new ConcurrentHashMap<>();
    private final Set<Long> unanswered = ConcurrentHashMap.newKeySet();
    private final Set<Long> started = new HashSet<>();
    private final Set<Long> unclaimed = new HashSet<>();

    Witness(Storage<Connection> store, Recorder recorder) {
        this.store = store;
        this.recorder = recorder;
    }

    /** The store without its witness. */
    Storage<Connection> plain() {
        return store;
    }

    /** Notes that the handler is called with an item, and returns the number under which the item was recorded. */
    synchronized long start(Item item) {
        long no = inHand.get(key(item));
        started.add(no);
        if (unclaimed.contains(no)) {
            recorder.settling(Fate.KEPT, List.of(no));
        }
        return no;
    }

    /** An item whose call starts, before or after this, counts as kept. The checker then reports its next claim. */
    private synchronized void unclaiming(List<Claim> claims) {
        List<Long> fresh = claims.stream()
                .map(numbers::get)
                .filter(no -> no != null && !started.contains(no) && !unclaimed.contains(no))
                .toList();
        unclaimed.addAll(fresh);
        recorder.settling(Fate.UNCLAIMING, fresh);
    }

    private static String key(Item item) {
        return item.tenant() + "/" + item.instance() + " " + item.event().id() + " " + item.attempt();
    }

    private record Handed(String tenant, String instance, Event event, int attempt) implements Item {}

    /** Returns the store on which the witnessed engine runs. */
    Storage<Connection> witnessed() {
        return Parts.intercept(store, Claims.class, this::record);
    }

    /** {@code claimNext} needs no record, because the witnessed consumer names no instance. */
    private Object record(Parts.Call call) {
        long asked = Recorder.now();
        switch (call.method().getName()) {
            case "acknowledge":
                return settled(call.argument(0), Fate.ACKNOWLEDGING, Fate.ACKNOWLEDGED, call::proceed);
            case "hold":
                return call.<Claims.Holding>argument(1).inFlight()
                        ? call.proceed()
                        : settled(call.argument(0), Fate.GIVING_BACK, Fate.GIVEN_BACK, call::proceed);
            case "giveBack":
                unclaiming(call.argument(0));
                return call.proceed();
            case "instanceQueue":
                Optional<InstanceQueue> found = call.proceed();
                seen(found.stream().toList());
                return found;
            case "nonEmptyInstanceQueues":
                return seen(call.proceed());
            case "claim", "claimInBulk":
                Object result = call.proceed();
                handed(claimsOf(result), asked);
                return result;
            default:
                return call.proceed();
        }
    }

    private static List<Claim> claimsOf(Object result) {
        if (result instanceof Claims.BulkClaim bulk) {
            return bulk.claims();
        }
        return result instanceof Claims.Claimed claimed
                ? claimed.claims()
                : ((List<?>) result).stream().map(Claim.class::cast).toList();
    }

    private void handed(List<Claim> got, long asked) {
        List<LogRecord> events = got.isEmpty() ? List.of() : store.claims().events(got, Long.MAX_VALUE);
        for (Claim claim : got) {
            InstanceQueue line = lines.get(claim.instanceNo());
            events.stream()
                    .filter(one ->
                            one.entityNo() == claim.entityNo() && one.event().version() == claim.version())
                    .findFirst()
                    .map(one -> new Handed(line.tenant(), line.id(), one.event(), claim.attempt()))
                    .ifPresent(item -> {
                        long no = recorder.handed(item, asked);
                        numbers.put(claim, no);
                        inHand.put(key(item), no);
                    });
        }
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
}
