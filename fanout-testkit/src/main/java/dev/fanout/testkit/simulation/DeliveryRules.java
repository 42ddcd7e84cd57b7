// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Lease;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.util.List;

/**
 * Checks the invariants of projection calls. Ignores calls for ended attachments. A stale owner may still be in the
 * middle of a batch, so order and duplicates are checked only while the caller owns the partition.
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

    /** Checks the start of a call. */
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
        // a record deleted from the log comes from the history, which has no publication time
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
     * Checks the replay flag, which keeps irreversible effects from repeating. The child has received the events before
     * its rebuild's start, and later ones only if delivered ahead of its cursor. Every event is a replay for a
     * generation that is not serving yet. Deleted records come from the history.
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

    /**
     * Checks version order. Transactional deliveries are checked at commit, because until then they do not see other
     * transactions' later commits.
     */
    void order(Attached to, PublishedLog log, Entry entry) {
        Story story = to.story(entry.entityNo());
        if (entry.version() <= story.gate) {
            verdict.broken(
                    Invariant.VERSIONS_GROW, to + " was handed " + entry + " although v" + story.gate + " was applied");
        }
        // earlier events come from the history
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
     * Checks that a skipped record was deleted and that the cursor, which counts the loss, is what skips it. If a later
     * event were delivered ahead of it, a new owner that still caches the record would treat it as a duplicate.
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

    /**
     * Counts the incidents that permit redelivery. Returns -1 for a stale owner, whose deliveries may always repeat.
     */
    long causes(Attached to, Lease lease) {
        return owners.holds(lease) ? to.disturbances() + owners.times(lease.resource()) : -1;
    }

    static int partitionOf(Lease lease) {
        return Integer.parseInt(lease.resource().substring(lease.resource().lastIndexOf('/') + 1));
    }
}
