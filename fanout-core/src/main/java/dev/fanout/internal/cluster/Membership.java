// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Joins the cluster, sends heartbeats, and tracks how long this node's leases are safe from takeover.
 * <p>Other nodes consider this node dead when its heartbeat counter has not changed for one lease length. Its leases
 * are therefore safe for that long, counted from <em>before</em> the last successful heartbeat was sent. A fifth of
 * that time is a margin for steps in progress. If heartbeats fail for longer, every worker pauses on its own.
 * <p>A heartbeat that returns after a whole lease length starts a new <em>term</em>. It does not renew the leases of
 * earlier terms, because another node may have taken them, or may be about to.
 */
public final class Membership implements Worker {

    private final Leases leases;
    private final Settings settings;
    private final Platform platform;
    private final String name;
    private final Supplier<Set<String>> children;

    private final AtomicLong term = new AtomicLong();

    /** The capabilities in this node's row, as of the last write or survey. */
    private volatile Set<String> advertised = Set.of();

    private volatile long node = -1;
    private volatile long renewed;
    private volatile long reused = -1;
    private volatile boolean withdrawn;
    private volatile Runnable joined = () -> {};
    private volatile Runnable beatSoon = () -> {};
    private volatile Set<String> verdicts = Set.of();

    /**
     * Creates a member that has not joined yet.
     *
     * @param name the node's display name
     * @param children supplies the node's current capabilities
     */
    public Membership(
            Leases leases, Settings settings, Platform platform, String name, Supplier<Set<String>> children) {
        this.leases = leases;
        this.settings = settings;
        this.platform = platform;
        this.name = name;
        this.children = children;
    }

    @Override
    public String name() {
        return "heartbeat";
    }

    @Override
    public NextStep step() {
        long begun = platform.nanoTime();
        Set<String> capabilities = new TreeSet<>();
        if (!withdrawn) {
            capabilities.addAll(children.get());
            capabilities.addAll(verdicts);
        }
        if (node >= 0 && node != reused && leases.beat(node)) {
            // MUST precede the renewal, or a worker could see an expired lease as safe.
            if (platform.nanoTime() - renewed >= settings.leaseLength().toNanos()) {
                term.incrementAndGet();
            }
            renewed = begun;
            advertiseIfChanged(capabilities);
        } else {
            node = leases.join(name, settings.leaseLength(), capabilities);
            reused = -1;
            advertised = capabilities;
            renewed = begun;
            joined.run();
        }
        return NextStep.after(settings.heartbeatInterval());
    }

    /** MUST NOT exceed the heartbeat interval, or an outage shorter than the lease could cost the lease. */
    @Override
    public Duration pause(Duration backoff) {
        return Collections.min(List.of(backoff, settings.heartbeatInterval()));
    }

    private void advertiseIfChanged(Set<String> capabilities) {
        if (!capabilities.equals(advertised)) {
            leases.knows(node, capabilities);
            advertised = capabilities;
            joined.run();
        }
    }

    /** Sets the action to run whenever the node joins or its capabilities change. */
    public void onJoined(Runnable action) {
        joined = action;
    }

    /** Sets the action that requests an early heartbeat, which advertises a new verdict. */
    public void onVerdict(Runnable action) {
        beatSoon = action;
    }

    /** Advertises the verdicts of this node's {@link FailureDetector} together with its capabilities. */
    void advertise(Set<String> current) {
        boolean isNew = !verdicts.containsAll(current);
        verdicts = current;
        if (isNew) {
            beatSoon.run();
        }
    }

    /** Returns this node's number, or empty before it has joined. */
    public OptionalLong node() {
        long current = node;
        return current < 0 ? OptionalLong.empty() : OptionalLong.of(current);
    }

    long term() {
        return term.get();
    }

    /** Returns whether the leases taken under a node number and in a term are still safe from takeover. */
    boolean isSafe(long owner, long takenInTerm) {
        long length = settings.leaseLength().toNanos();
        return owner == node
                && owner != reused
                && platform.nanoTime() - renewed < length - length / 5
                && takenInTerm == term();
    }

    /**
     * Gives up this node's number if it is stored under another name. A restore rolls the numbers back, so another process can
     * join under this one's number. The next heartbeat then joins again.
     *
     * <p>Otherwise notes the stored capabilities, so that the next heartbeat corrects them. A write that failed may have committed,
     * even after a later one. The node would then get none of the children that its row lacks.
     *
     * @param stored a node of a survey
     */
    void check(Leases.Node stored) {
        if (stored.no() != node) {
            return;
        }
        if (stored.name().equals(name)) {
            advertised = stored.children();
        } else {
            reused = stored.no();
        }
    }

    /** Advertises no capabilities from the next heartbeat on, so that no child is placed on this node. */
    public void withdraw() {
        withdrawn = true;
    }

    public boolean isWithdrawn() {
        return withdrawn;
    }

    /** Leaves the cluster, so that other nodes need not wait for the lease to expire. */
    public void leave() {
        long current = node;
        if (current >= 0) {
            node = -1;
            leases.remove(current);
        }
    }
}
