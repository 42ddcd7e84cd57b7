// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Nodes and leases as lists in memory; the database can be cut off, and answers be lost on the way back. */
final class ListedLeases implements Leases {

    private static final Layout NOTHING = new Layout(List.of(), List.of());

    private final Map<Long, Node> nodes = new LinkedHashMap<>();
    private final Map<String, Held> leases = new LinkedHashMap<>();
    private long nextNode = 1;

    boolean down;

    boolean answersLost;

    Runnable duringSurvey = () -> {};

    @Override
    public long join(String name, Duration leaseLength, Set<String> children) {
        reach();
        nodes.put(nextNode, new Node(nextNode, name, 0, leaseLength, children));
        return nextNode++;
    }

    @Override
    public boolean beat(long node) {
        reach();
        return nodes.computeIfPresent(
                        node,
                        (no, was) -> new Node(no, was.name(), was.heartbeat() + 1, was.leaseLength(), was.children()))
                != null;
    }

    @Override
    public void knows(long node, Set<String> children) {
        reach();
        nodes.computeIfPresent(
                node, (no, was) -> new Node(no, was.name(), was.heartbeat(), was.leaseLength(), children));
    }

    @Override
    public Survey survey() {
        reach();
        Survey survey = new Survey(
                List.copyOf(nodes.values()),
                List.copyOf(leases.values()),
                Set.of(),
                Map.of(),
                NOTHING,
                Set.of(),
                new Incarnation(0, false),
                Set.of());
        duringSurvey.run();
        return survey;
    }

    @Override
    public Optional<Lease> take(String resource, long seen, long node) {
        reach();
        Held held = leases.getOrDefault(resource, new Held(resource, OptionalLong.empty(), 0));
        if (held.token() != seen) {
            return Optional.empty();
        }
        leases.put(resource, new Held(resource, OptionalLong.of(node), seen + 1));
        if (answersLost) {
            throw new StoreUnavailableException("the answer was lost", null);
        }
        return Optional.of(new Lease(resource, node, seen + 1));
    }

    @Override
    public void release(Lease lease) {
        reach();
        leases.computeIfPresent(
                lease.resource(),
                (resource, held) ->
                        held.token() == lease.token() ? new Held(resource, OptionalLong.empty(), held.token()) : held);
    }

    @Override
    public void remove(long node) {
        reach();
        nodes.remove(node);
    }

    /** As a detach does: ends the ownership under a higher token. */
    void raise(String resource) {
        leases.computeIfPresent(resource, (name, held) -> new Held(name, held.node(), held.token() + 1));
    }

    OptionalLong owner(String resource) {
        return leases.getOrDefault(resource, new Held(resource, OptionalLong.empty(), 0))
                .node();
    }

    long token(String resource) {
        return leases.get(resource).token();
    }

    private void reach() {
        if (down) {
            throw new StoreUnavailableException("cut off", null);
        }
    }

    @Override
    public Duration share(int poll) {
        return Duration.ZERO;
    }

    @Override
    public Map<Long, Integer> schemaVersions() {
        return Map.of();
    }

    @Override
    public Crashes crashes(Lease lease) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void openNote(Lease lease, String event) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void closeNote(Lease lease, String event, int crashes) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void resetDeaths(Lease lease) {
        throw new UnsupportedOperationException();
    }
}
