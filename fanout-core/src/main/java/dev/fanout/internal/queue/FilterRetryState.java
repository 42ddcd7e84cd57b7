// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Blocks.Block;
import dev.fanout.spi.LogRecord;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the function of one instance fails for in a partition. It is judged as a child is ({@link RetryTracker}), and no other instance has a
 * part in it.
 *
 * <p>States of an entity: flowing → blocked (its events are stored, and tried again after pauses that grow) → flowing, or parked until
 * somebody asks. Where the function fails for one entity after another it is taken to be down: the instance then waits in the log as
 * a whole, and each time that it is tried again it comes a few entities further, in case those were broken after all.
 */
final class FilterRetryState {

    /** After so many failures in a row, or so long a time in them, a function is taken to be down. */
    private static final int IN_A_ROW = 16;

    private static final long PROBING = Duration.ofSeconds(1).toNanos();

    /** No more entities are blocked, since each is remembered. */
    private static final int MOST = 10_000;

    /** How many times as long as an attempt took to fail does the next wait: the thread is that of all instances. */
    private static final int REST = 4;

    private final RetryTracker retryTracker;
    private final Set<Long> retried = new LinkedHashSet<>();
    private final Set<Long> parked = new HashSet<>();
    private int inARow;
    private long probed;
    private int outages;
    private long restsUntil;

    FilterRetryState(RetryTracker retryTracker, long now) {
        this.retryTracker = retryTracker;
        this.restsUntil = now;
    }

    boolean blocks(long entity) {
        return retried.contains(entity) || parked.contains(entity);
    }

    void succeeded(long entity) {
        retryTracker.succeeded(entity, retryTracker.alarms());
        inARow = 0;
        probed = 0;
        outages = 0;
    }

    /** Whether the next entity that fails is to stop the instance as a whole. */
    boolean isDown() {
        return inARow >= IN_A_ROW || probed > PROBING || retried.size() + parked.size() >= MOST;
    }

    /** Notes that the instance stops as a whole, and returns how often it has since the last success. */
    int stopped() {
        inARow = 0;
        probed = 0;
        return ++outages;
    }

    /** Judges the first failure of an entity. It parks nothing: the store may know that the instance has had the event. */
    Block failed(long instance, LogRecord record, Outcome failure, long begun, long now) {
        inARow++;
        probed += now - begun;
        return new Block(
                instance,
                record.entityNo(),
                retryTracker.failed(record, failure, now),
                false,
                DeliveryResult.why(failure));
    }

    /** Judges the failure of an undecided event. */
    Block failedAgain(long instance, LogRecord record, Outcome failure, long begun, long now) {
        restsUntil = now + REST * (now - begun);
        int attempts = retryTracker.failed(record, failure, now);
        boolean isPoison = retryTracker.takeIfPoison(record.entityNo(), now, retried.size() == 1);
        return new Block(instance, record.entityNo(), attempts, isPoison, DeliveryResult.why(failure));
    }

    /** Tries nothing for a while. */
    void rest(long until) {
        restsUntil = until;
    }

    /** The entities to try again, those that were tried longest ago first. */
    List<Long> due(long now) {
        Set<Long> waiting = retryTracker.waiting(now);
        return restsUntil - now > 0
                ? List.of()
                : retried.stream().filter(one -> !waiting.contains(one)).toList();
    }

    /** All that are blocked. */
    List<Long> all() {
        return Stream.concat(retried.stream(), parked.stream()).toList();
    }

    /** When more may be due, if nothing is. Whether somebody has asked for what is parked is found by looking. */
    NextStep nextStep(long now, Duration look) {
        Optional<Duration> retry =
                restsUntil - now > 0 ? Optional.of(Duration.ofNanos(restsUntil - now)) : retryTracker.next(now);
        return retry.map(NextStep::after)
                .orElse(NextStep.ON_SIGNAL)
                .orSooner(parked.isEmpty() ? NextStep.ON_SIGNAL : NextStep.after(look));
    }

    /** Takes in a block that is stored. */
    void stored(Block block) {
        retried.remove(block.entityNo());
        (block.parked() ? parked : retried).add(block.entityNo());
    }

    /** Takes in that a block has ended. */
    void freed(long entity) {
        retried.remove(entity);
        parked.remove(entity);
        retryTracker.drop(entity);
    }

    /** Forgets what is stored, and not how often it has failed. */
    void forget() {
        retried.clear();
        parked.clear();
    }

    boolean isOver() {
        return retried.isEmpty() && parked.isEmpty();
    }
}
