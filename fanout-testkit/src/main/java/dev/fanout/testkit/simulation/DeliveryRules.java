// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Lease;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.util.List;

/**
 * What must hold when a projection is called. A call for an attachment that is over is nobody's any more. A stale owner may
 * still be in the midst of a slab, so order and repeats are judged only while the caller owns the partition.
 */
final class DeliveryRules {

    private final Verdict verdict;
    private final Owners owners;
    private final Clock clock;

    DeliveryRules(Verdict verdict, Owners owners, Clock clock) {
        this.verdict = verdict;
        this.owners = owners;
        this.clock = clock;
    }

    /** A call begins. */
    void delivering(Attached to, Lease lease, Entry entry, boolean replayed) {
        if (to.isOver()) {
            return;
        }
        Place place = to.place(partitionOf(lease));
        if (entry.position() < place.anchor && !to.isFilled()) {
            verdict.broken(Invariant.EPOCH, to + " was handed " + entry + ", from before it was attached");
        }
        if (!to.child.wants(entry.type())) {
            verdict.broken(Invariant.FILTER, to + " was handed " + entry + " of type " + entry.type());
        }
        // what the log has lost only the history still has, which does not know when it was published
        boolean isLost = place.logOf(entry).isRemoved(entry.position());
        if (!isLost && entry.at().plus(to.child.delay()).isAfter(clock.latest())) {
            verdict.broken(Invariant.DELAY, to + " was handed " + entry + ", which is not due yet");
        }
        if (!to.isToldAnew() && (to.hadBefore(entry) || !to.mayHaveHadBefore(entry))) {
            replay(to, place, entry, replayed);
        }
        if (owners.holds(lease)) {
            repeat(to, lease, entry);
            if (!to.child.isTransactional() && !place.deceived) {
                order(to, place.logOf(entry), entry);
            }
        }
    }

    /**
     * What can't be taken back is done once: a child had been delivered what is before its rebuild, and behind that only what had passed its
     * cursor. All is a replay to a copy that does not serve yet, and what was removed comes from the history.
     */
    private void replay(Attached to, Place place, Entry entry, boolean replayed) {
        boolean had = to.hadBefore(entry);
        boolean tells = to.attachment.generation() == 0
                && to.child.stream().equals(to.child.root())
                && !place.log.isRemoved(entry.position());
        boolean wrong = tells ? replayed != (had || entry.position() < place.anchor) : had && !replayed;
        if (wrong) {
            verdict.broken(
                    Invariant.REPLAYS,
                    to + " was handed " + entry + " as " + (replayed ? "a replay of the past" : "new"));
        }
    }

    /** Within a transaction it is judged when that is committed: until then nothing is read of what others committed since. */
    void order(Attached to, PublishedLog log, Entry entry) {
        Story story = to.story(entry.entityNo());
        if (entry.version() <= story.gate) {
            verdict.broken(
                    Invariant.VERSIONS_GROW, to + " was handed " + entry + " although v" + story.gate + " was applied");
        }
        // what was before comes from the history
        long anchor = to.isFilled() && !to.isCalledOff() ? 0 : to.place(log.partition()).anchor;
        List<Entry> of = log.of(entry.entity());
        for (int i = entry.nth() - 1; i >= 0 && of.get(i).position() >= anchor; i--) {
            Entry before = of.get(i);
            if (story.acknowledged.containsKey(before.version())) {
                return;
            }
            requireSettled(to, log, before, entry);
        }
    }

    private void requireSettled(Attached to, PublishedLog log, Entry before, Entry entry) {
        if (to.isSettled(log, before)) {
            return;
        }
        if (to.isParked(before)) {
            verdict.broken(Invariant.VERSIONS_GROW, to + " was handed " + entry + " although " + before + " is parked");
        } else if (!to.child.latestOnly()) {
            requireGone(to, log, before, entry);
        }
    }

    /**
     * A record may be passed if it is gone, and only by the cursor, which counts the loss. Were a later event delivered ahead of it, a next owner who
     * still has the record in memory would take it for a repeat.
     */
    private void requireGone(Attached to, PublishedLog log, Entry gone, Entry entry) {
        if (!log.isRemoved(gone.position())) {
            verdict.broken(Invariant.VERSIONS_GROW, to + " was handed " + entry + " before " + gone);
        }
        for (long at = to.place(log.partition()).cursor.position(); at < gone.position(); at++) {
            Entry ahead = log.get(at);
            if (!log.isRemoved(at) && !to.isSettled(log, ahead) && !to.isParked(ahead)) {
                verdict.broken(
                        Invariant.LOSS_COUNTED,
                        to + " was handed " + entry + " past " + gone + ", which is gone, while its cursor waits for "
                                + ahead);
            }
        }
    }

    private void repeat(Attached to, Lease lease, Entry entry) {
        Long then = to.story(entry.entityNo()).acknowledged.get(entry.version());
        if (then != null && then == causes(to, lease)) {
            verdict.broken(Invariant.CAUSE, to + " was handed " + entry + " again, and nothing had happened since");
        }
    }

    /** How much has happened after which a delivery may come again; what a stale owner delivered always may. */
    long causes(Attached to, Lease lease) {
        return owners.holds(lease) ? to.disturbances() + owners.times(lease.resource()) : -1;
    }

    static int partitionOf(Lease lease) {
        return Integer.parseInt(lease.resource().substring(lease.resource().lastIndexOf('/') + 1));
    }
}
