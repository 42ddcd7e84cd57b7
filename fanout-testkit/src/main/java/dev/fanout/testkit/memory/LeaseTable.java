// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Crashes;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Node;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Nodes and leases. */
final class LeaseTable {

    private final Map<Long, Node> nodes = new TreeMap<>();
    private final Map<String, Held> leases = new TreeMap<>();
    /** The tokens of revoked leases whose previous owners may still be running. */
    private final Map<String, Long> revoked = new TreeMap<>();

    private final Map<String, Crashes> crashes = new TreeMap<>();
    private final Map<String, String> notes = new TreeMap<>();
    private final UndoLog undoLog;
    private final Sequence numbers;

    LeaseTable(UndoLog undoLog) {
        this.undoLog = undoLog;
        this.numbers = undoLog.sequence(1, UndoLog.AHEAD);
    }

    long join(String name, Duration leaseLength, Set<String> children) {
        long no = numbers.next();
        undoLog.put(nodes, no, new Node(no, name, 0, leaseLength.truncatedTo(ChronoUnit.MILLIS), children));
        return no;
    }

    boolean heartbeat(long no) {
        return change(no, node -> new Node(no, node.name(), node.heartbeat() + 1, node.leaseLength(), node.children()));
    }

    /** Removes a node and frees its leases. */
    void remove(long no) {
        undoLog.remove(nodes, no);
        leases().stream()
                .filter(held -> held.node().equals(OptionalLong.of(no)))
                .forEach(held -> {
                    endOwnership(held.resource(), isOwned(held.resource()));
                    undoLog.put(leases, held.resource(), new Held(held.resource(), OptionalLong.empty(), held.token()));
                });
    }

    private void endOwnership(String resource, boolean died) {
        if (died) {
            List<String> events = new ArrayList<>(crashes(resource).events());
            Optional.ofNullable(notes.get(resource)).ifPresent(events::add);
            undoLog.put(crashes, resource, new Crashes(crashes(resource).deaths() + 1, events));
        }
        undoLog.remove(notes, resource);
    }

    Crashes crashes(String resource) {
        return crashes.getOrDefault(resource, Crashes.NONE);
    }

    void openNote(Lease lease, String event) {
        fence(lease);
        undoLog.put(notes, lease.resource(), event);
    }

    void closeNote(Lease lease, String event, int count) {
        String resource = lease.resource();
        if (isOwned(lease) && event.equals(notes.get(resource))) {
            undoLog.remove(notes, resource);
        }
        List<String> events = new ArrayList<>(crashes(resource).events());
        events.removeIf(event::equals);
        events.addAll(Collections.nCopies(count, event));
        undoLog.put(crashes, resource, new Crashes(crashes(resource).deaths(), events));
    }

    void resetDeaths(Lease lease) {
        if (isOwned(lease)) {
            undoLog.put(
                    crashes,
                    lease.resource(),
                    new Crashes(0, crashes(lease.resource()).events()));
        }
    }

    private boolean change(long no, UnaryOperator<Node> change) {
        Node known = nodes.get(no);
        if (known == null) {
            return false;
        }
        undoLog.put(nodes, no, change.apply(known));
        return true;
    }

    List<Node> nodes() {
        return List.copyOf(nodes.values());
    }

    List<Held> leases() {
        return List.copyOf(leases.values());
    }

    /** Returns the revoked resources whose previous owners may still be running. */
    Set<String> revoked() {
        return leases.values().stream()
                .filter(held -> held.node().isPresent() && !isOwned(held.resource()))
                .map(Held::resource)
                .collect(Collectors.toSet());
    }

    Optional<Lease> take(String resource, long seen, long node) {
        if (token(resource) != seen) {
            return Optional.empty();
        }
        endOwnership(resource, isOwned(resource) && !isOwned(new Lease(resource, node, seen)));
        undoLog.put(leases, resource, new Held(resource, OptionalLong.of(node), seen + 1));
        undoLog.remove(revoked, resource); // tokens restart after a sweep
        return Optional.of(new Lease(resource, node, seen + 1));
    }

    boolean release(Lease lease) {
        boolean owned = isOwned(lease);
        if (owned) {
            undoLog.put(leases, lease.resource(), new Held(lease.resource(), OptionalLong.empty(), lease.token()));
        }
        return owned;
    }

    /**
     * Revokes a lease by incrementing its token, even if it was never taken. Keeps the previous owner on record,
     * because it may still be running.
     */
    void revoke(String resource) {
        Held known = leases.get(resource);
        long token = token(resource) + 1;
        undoLog.put(leases, resource, new Held(resource, known == null ? OptionalLong.empty() : known.node(), token));
        undoLog.put(revoked, resource, token);
    }

    /** Revokes a lease so that another node can take it immediately. */
    void free(String resource) {
        undoLog.put(leases, resource, new Held(resource, OptionalLong.empty(), token(resource) + 1));
    }

    void revokeAll() {
        List.copyOf(leases.keySet()).forEach(this::revoke);
    }

    void knows(long no, Set<String> children) {
        change(no, node -> new Node(no, node.name(), node.heartbeat(), node.leaseLength(), children));
    }

    long sweep(Predicate<String> removed) {
        List<Held> free = leases.values().stream()
                .filter(held -> held.node().isEmpty() && removed.test(held.resource()))
                .toList();
        free.forEach(held -> undoLog.remove(leases, held.resource()));
        free.forEach(held -> undoLog.remove(crashes, held.resource()));
        return free.size();
    }

    /** Checks a fencing token. MUST run in the transaction that it fences, because an earlier check can be stale. */
    void fence(Lease lease) {
        if (!isOwned(lease)) {
            throw new FencedException(lease);
        }
    }

    boolean isOwned(String resource) {
        Held held = leases.get(resource);
        return held != null && held.node().isPresent() && revoked.getOrDefault(resource, 0L) != held.token();
    }

    boolean isOwned(Lease lease) {
        Held held = leases.get(lease.resource());
        return held != null && held.token() == lease.token() && held.node().equals(OptionalLong.of(lease.node()));
    }

    long token(String resource) {
        Held held = leases.get(resource);
        return held == null ? 0 : held.token();
    }
}
