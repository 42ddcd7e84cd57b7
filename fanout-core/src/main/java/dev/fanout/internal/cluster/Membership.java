// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Leases;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * This node's place among the others: joins, raises the counter, and knows until when its leases can't have been taken.
 *
 * <p>Others take this node for dead when they have not seen its counter move for the length of its lease. So its leases are
 * safe for that long from <em>before</em> the last renewal that succeeded was sent; a fifth of it is kept as a margin for
 * a step that has already begun. If renewals fail for longer, every worker stands still by itself.
 */
public final class Membership implements Worker {

    private final Leases leases;
    private final Settings settings;
    private final Platform platform;
    private final String name;
    private final Supplier<Set<String>> children;

    private Set<String> told = Set.of();
    private volatile long node = -1;
    private volatile long renewed;
    private volatile long reused = -1;
    private volatile boolean withdrawn;
    private volatile Runnable joined = () -> {};

    /**
     * Makes a node that has not joined.
     *
     * @param leases where nodes are kept
     * @param settings the numbers
     * @param platform the clock
     * @param name the node's name, for people
     * @param children the children that it can run, at any moment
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
        Set<String> able = withdrawn ? Set.of() : children.get();
        if (node >= 0 && node != reused && leases.beat(node)) {
            renewed = begun;
            tellIfChanged(able);
        } else {
            node = leases.join(name, settings.leaseLength(), able);
            reused = -1;
            told = able;
            renewed = begun;
            joined.run();
        }
        return NextStep.after(settings.heartbeatInterval());
    }

    /** MUST NOT be longer than between two beats: an outage that is shorter than the lease would cost it. */
    @Override
    public Duration pause(Duration backoff) {
        return Collections.min(List.of(backoff, settings.heartbeatInterval()));
    }

    private void tellIfChanged(Set<String> able) {
        if (!able.equals(told)) {
            leases.knows(node, able);
            told = able;
            joined.run();
        }
    }

    /**
     * Sets what to do each time the node has joined, or can run other children than before.
     *
     * @param action what to do
     */
    public void onJoined(Runnable action) {
        joined = action;
    }

    /**
     * Returns this node's number.
     *
     * @return the number, or empty before it has joined
     */
    public OptionalLong node() {
        long current = node;
        return current < 0 ? OptionalLong.empty() : OptionalLong.of(current);
    }

    /**
     * Returns whether leases of a node number can't have been taken yet.
     *
     * @param owner the node number under which they were taken
     * @return false if they may have been
     */
    public boolean isSafe(long owner) {
        long length = settings.leaseLength().toNanos();
        return owner == node && owner != reused && platform.nanoTime() - renewed < length - length / 5;
    }

    /**
     * Gives up this node's number if it is stored under another name. A restore rolls the numbers back, so another process can
     * join under this one's number. The next heartbeat then joins again.
     *
     * @param stored a node of a survey
     */
    void check(Leases.Node stored) {
        if (stored.no() == node && !stored.name().equals(name)) {
            reused = stored.no();
        }
    }

    /** Says from the next beat on that this node can run no child, so that none is placed here any more. */
    public void withdraw() {
        withdrawn = true;
    }

    /** {@return whether it has withdrawn} */
    public boolean isWithdrawn() {
        return withdrawn;
    }

    /** Leaves, so that others need not wait for the counter. */
    public void leave() {
        long current = node;
        if (current >= 0) {
            node = -1;
            leases.remove(current);
        }
    }
}
