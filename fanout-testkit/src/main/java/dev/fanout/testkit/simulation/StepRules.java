// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Aside;
import dev.fanout.spi.Cursors.Blocked;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.Cursors.Freed;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.util.Map;
import java.util.NavigableMap;

/** Checks the invariants of a committed cursor checkpoint. */
final class StepRules {

    private final Verdict verdict;

    StepRules(Verdict verdict) {
        this.verdict = verdict;
    }

    /** Checks and records a checkpoint. Its forwarded events are already recorded as acknowledged. */
    void advanced(Attached of, Advance step) {
        Place place = of.place(step.partition());
        String whose = of + "/" + step.partition();
        if (of.isOver() || !of.attachment.epoch().equals(step.attachment().epoch())) {
            verdict.broken(Invariant.EPOCH, whose + " moved its cursor although the attachment is over");
        }
        if (!step.from().equals(place.cursor)
                || step.to().position() < step.from().position()) {
            verdict.broken(
                    Invariant.CURSOR,
                    whose + " went from " + step.from() + " to " + step.to() + ", but stood at " + place.cursor);
        }
        gates(of, step, whose);
        parking(of, step, whose);
        long missing = passed(of, step, place);
        place.cursor = step.to();
        place.deceived = false;
        counts(of, step, whose, missing);
    }

    private void gates(Attached of, Advance step, String whose) {
        step.gates().forEach((entity, version) -> {
            Story story = of.story(entity);
            if (version <= story.gate) {
                verdict.broken(
                        Invariant.VERSIONS_GROW,
                        whose + ": the gate of entity " + entity + " went from v" + story.gate + " to v" + version);
            }
            if (!story.acknowledged.containsKey(version)) {
                verdict.broken(
                        Invariant.CURSOR, whose + ": v" + version + " of entity " + entity + " passed, unacknowledged");
            }
            story.gate = version;
        });
    }

    private void parking(Attached of, Advance step, String whose) {
        for (Aside aside : step.parking().parked()) {
            Story story = of.story(aside.entityNo());
            story.partition = step.partition();
            story.parked.merge(aside.version(), aside.position(), Math::min);
            story.wasParked = true;
        }
        for (Blocked blocked : step.parking().blocked()) {
            if (!of.story(blocked.entityNo()).failed.contains(blocked.version())) {
                verdict.broken(
                        Invariant.PARKING,
                        whose + ": v" + blocked.version() + " of entity " + blocked.entityNo() + " never failed");
            }
        }
        for (Freed freed : step.parking().freed()) {
            freed(of, step, freed, whose);
        }
    }

    private void freed(Attached of, Advance step, Freed freed, String whose) {
        Story story = of.story(freed.entityNo());
        Place place = of.place(step.partition());
        NavigableMap<Long, Long> gone = story.parked.headMap(freed.version(), true);
        for (Map.Entry<Long, Long> parked : gone.entrySet()) {
            Entry entry = place.parked(story.entity, parked.getKey(), parked.getValue());
            if (of.isSettled(place.logOf(entry), entry)) {
                continue;
            }
            if (parked.getKey() > story.discardUpTo) {
                verdict.broken(Invariant.PARKING, whose + ": " + entry + " was parked, and is no more");
            }
            story.discarded.add(parked.getKey());
        }
        gone.clear();
    }

    /** Checks every record that the cursor passed. Returns how many were deleted while unsettled. */
    private long passed(Attached of, Advance step, Place place) {
        if (step.to().position() > place.log.head()) {
            verdict.broken(Invariant.CURSOR, of + " stands at " + step.to() + ", beyond the head of its log");
            return 0;
        }
        long missing = 0;
        for (long at = step.from().position(); at < step.to().position(); at++) {
            Entry entry = place.log.get(at);
            if (of.isSettled(place.log, entry) || of.isParked(entry)) {
                continue;
            }
            if (place.log.isRemoved(at)) {
                missing++;
            } else {
                verdict.broken(Invariant.CURSOR, of + " passed " + entry + ", which is not settled");
            }
        }
        return missing;
    }

    private void counts(Attached of, Advance step, String whose, long missing) {
        Counts now = step.to().counts();
        Counts added = Attached.added(step);
        Place place = of.place(step.partition());
        if (added.lost() < missing || added.lost() > removed(step, place)) {
            verdict.broken(
                    Invariant.LOSS_COUNTED,
                    whose + " passed " + missing + " records that were gone and counted " + added.lost());
        }
        if (now.sum() != step.to().position() - place.anchor) {
            verdict.broken(
                    Invariant.CONSERVATION,
                    whose + " examined " + (step.to().position() - place.anchor) + " records and counted " + now);
        }
        if (now.parked() != of.parkedBehind(step.partition(), step.to().position())) {
            verdict.broken(
                    Invariant.CONSERVATION,
                    whose + " counts " + now.parked() + " parked records, but "
                            + of.parkedBehind(step.partition(), step.to().position()) + " are");
        }
        if (added.applied() < 0 || added.gated() < 0 || added.skipped() < 0 || added.filtered() < 0) {
            verdict.broken(Invariant.CONSERVATION, whose + " takes counts back: " + added);
        }
    }

    private static long removed(Advance step, Place place) {
        long removed = 0;
        for (long at = step.from().position(); at < step.to().position(); at++) {
            removed += place.log.isRemoved(at) ? 1 : 0;
        }
        return removed;
    }
}
