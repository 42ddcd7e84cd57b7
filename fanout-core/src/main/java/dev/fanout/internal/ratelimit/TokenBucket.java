// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.spi.Platform;
import dev.fanout.spi.internal.RateLimitRecords;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Holds one process's permits for one limit. Thread-safe, and never blocks for a permit.
 *
 * <p>The store keeps a schedule per limit, as in the generic cell rate algorithm. An empty bucket reserves the next
 * interval of that schedule, and receives the interval's permits when it starts. Intervals do not overlap, so the rate
 * holds for any number of processes and across restarts. A process that dies loses one reservation.
 *
 * <p>A full reservation covers a fifth of a second, or one permit if that takes longer. A saturated limit therefore costs
 * five writes a second, whatever the rate and the number of processes. A process with little traffic reserves less,
 * about once a second, so that it holds few unused permits.
 *
 * <p>Callers that wait are served in order of arrival, with equal shares.
 */
public final class TokenBucket {

    private static final int RESERVATIONS_PER_SECOND = 5;

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /** A waiting caller asks at least every second. One that stays silent for this long has stopped. */
    private static final long ABANDONED_AFTER = 3 * SECOND;

    /** Permits that are offered and not used for this long expire, which limits the burst after an idle time. */
    private static final long EXPIRE_AFTER = 5 * SECOND;

    private static final long EVICT_AFTER = Duration.ofMinutes(10).toNanos();

    /** How soon to ask again while another thread is reserving. */
    private static final Duration RESERVING_WAIT = Duration.ofMillis(5);

    private final Target target;
    private final Rate rate;
    private final RateLimitRecords records;
    private final Platform platform;
    private final int fullSize;
    private final Set<Ticket> waiting = new LinkedHashSet<>();

    /** Negative after a caller has used more than it took. */
    private int permits;

    private boolean reserving;
    private boolean reserved;
    private int size;
    private long startsAt;
    private long usedAt;

    /** A caller's place in the queue, and the permits that are set aside for it. Guarded by the bucket's lock. */
    public static final class Ticket {
        private int wanted;
        private int granted;
        private long askedAt;
    }

    TokenBucket(Target target, Rate rate, RateLimitRecords records, Platform platform) {
        this.target = target;
        this.rate = rate;
        this.records = records;
        this.platform = platform;
        long reservations = RESERVATIONS_PER_SECOND * rate.period().toSeconds();
        this.fullSize = (int) ((rate.events() + reservations - 1) / reservations);
        this.startsAt = platform.nanoTime();
        this.usedAt = startsAt;
    }

    Rate rate() {
        return rate;
    }

    /**
     * Queues a caller, and returns whether permits are set aside for it. If not, it MUST ask again after {@link
     * #waitTime()}, and at least every second.
     */
    public boolean request(Ticket ticket, int wanted) {
        if (enqueue(ticket, wanted)) {
            return true;
        }
        reserve(wanted);
        return enqueue(ticket, wanted);
    }

    /** Takes up to {@code wanted} of the permits that are set aside for a caller, and returns the rest to the bucket. */
    public synchronized int collect(Ticket ticket, int wanted) {
        int taken = Math.min(wanted, ticket.granted);
        add(ticket.granted - taken);
        ticket.granted = 0;
        waiting.remove(ticket);
        return taken;
    }

    /** Takes up to {@code wanted} permits without a place in the queue. Returns 0 if the caller has to wait. */
    public int take(int wanted) {
        Ticket ticket = new Ticket();
        request(ticket, wanted);
        return collect(ticket, wanted);
    }

    /** Returns unused permits. If the caller has used more than it took, the next reservations pay for the excess. */
    public synchronized void settle(int taken, int used) {
        add(taken - used);
        if (used > 0) {
            usedAt = platform.nanoTime();
        }
    }

    /** Returns the time until more permits may be available; zero if there are some, or if they can be reserved now. */
    public synchronized Duration waitTime() {
        refill();
        if (permits > 0) {
            return Duration.ZERO;
        }
        if (reserved) {
            return Duration.ofNanos(Math.max(0, startsAt - platform.nanoTime()));
        }
        return reserving ? RESERVING_WAIT : Duration.ZERO;
    }

    /** Returns whether a request would make a reservation. */
    public synchronized boolean needsReservation() {
        refill();
        return permits <= 0 && !reserved && !reserving;
    }

    synchronized boolean isUnused() {
        long now = platform.nanoTime();
        return now - usedAt > EVICT_AFTER && now - startsAt > EVICT_AFTER;
    }

    private synchronized boolean enqueue(Ticket ticket, int wanted) {
        ticket.wanted = wanted;
        ticket.askedAt = platform.nanoTime();
        if (ticket.granted == 0) {
            waiting.add(ticket);
            refill();
            distribute();
        }
        return ticket.granted > 0;
    }

    private void refill() {
        long now = platform.nanoTime();
        if (reserved && now - startsAt >= 0) {
            reserved = false;
            add(size);
            // Counts from now, not from the start: a caller that polls rarely would find only expired permits.
            usedAt = now;
        } else if (permits > 0 && now - usedAt > EXPIRE_AFTER) {
            permits = 0;
        }
    }

    /** Without the cap, permits that return after another caller has reserved more would add up to a burst. */
    private void add(int more) {
        permits = Math.min(permits + more, fullSize);
    }

    private void distribute() {
        if (permits <= 0) {
            return;
        }
        long now = platform.nanoTime();
        waiting.removeIf(ticket -> now - ticket.askedAt > ABANDONED_AFTER);
        Iterator<Ticket> tickets = waiting.iterator();
        while (permits > 0 && tickets.hasNext()) {
            Ticket ticket = tickets.next();
            ticket.granted = Math.min(ticket.wanted, (permits - 1) / waiting.size() + 1);
            permits -= ticket.granted;
            tickets.remove();
        }
    }

    /** Queries the store outside the lock, so that other callers need not wait for it. */
    private void reserve(int wanted) {
        int next;
        synchronized (this) {
            if (!needsReservation()) {
                return;
            }
            reserving = true;
            long predicted = platform.nanoTime() - startsAt < SECOND ? 2L * size : size / 2;
            long queued = waiting.stream().mapToLong(ticket -> ticket.wanted).sum();
            next = (int) Math.min(fullSize, Math.max(predicted, Math.max(wanted, queued) - permits));
        }
        try {
            Duration wait = records.reserve(target, rate, next);
            synchronized (this) {
                size = next;
                startsAt = platform.nanoTime() + Math.max(0, wait.toNanos());
                reserved = true;
            }
        } finally {
            synchronized (this) {
                reserving = false;
            }
        }
    }
}
