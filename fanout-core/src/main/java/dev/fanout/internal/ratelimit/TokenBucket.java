// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.RateLimitRecords;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Holds one process's permits for one limit. Thread-safe, and never blocks for a permit.
 *
 * <p>The store keeps a schedule per limit, as in the generic cell rate algorithm. An empty bucket reserves the next
 * interval of that schedule, and receives the interval's permits when it starts. Intervals do not overlap, so the rate
 * holds for any number of processes and across restarts.
 *
 * <p>A full reservation covers a fifth of a second, or one permit if that takes longer. A saturated limit therefore costs
 * five writes a second, whatever the rate and the number of processes. A process with little traffic reserves less,
 * about once a second, so that it holds few unused permits.
 *
 * <p>A process that stops loses its reservation. Below five permits a second, a bucket therefore reserves an interval only
 * when that is about to start: otherwise a crash loop would reserve ever later intervals, and use none. After each interval
 * that goes to another process, the bucket asks 100 ms earlier, so that the processes take turns.
 *
 * <p>Callers that wait are served in order of arrival, with equal shares.
 */
public final class TokenBucket {

    private static final int RESERVATIONS_PER_SECOND = 5;

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /** A waiting caller asks at least every second. One that stays silent for this long has stopped. */
    private static final long ABANDONED_AFTER = 3 * SECOND;

    /** Permits expire this long after the start of their interval. Used later, they would add to those of other intervals. */
    private static final long EXPIRE_AFTER = 2 * SECOND;

    private static final Duration LEAD_PER_TURN = Duration.ofMillis(100);
    private static final Duration TIMER_TOLERANCE = Duration.ofMillis(20);

    /** After this many refusals a bucket accepts any interval, or nodes that reserve further ahead could starve it. */
    private static final int MAX_REFUSALS = 16;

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
    private long expiresAt;
    private int refusals;
    private long retryAt;

    private boolean expiredUnused;

    /** A caller's place in the queue, and the permits that are set aside for it. Guarded by the bucket's lock. */
    public static final class Ticket {
        private int wanted;
        private int granted;
        private long askedAt;
        private long expiresAt;
    }

    TokenBucket(Target target, Rate rate, RateLimitRecords records, Platform platform) {
        this.target = target;
        this.rate = rate;
        this.records = records;
        this.platform = platform;
        long reservations = RESERVATIONS_PER_SECOND * rate.period().toSeconds();
        this.fullSize = (int) ((rate.events() + reservations - 1) / reservations);
        this.startsAt = platform.nanoTime();
        this.retryAt = startsAt;
        this.expiresAt = startsAt;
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
        if (!hasPassed(ticket.expiresAt)) {
            add(ticket.granted - taken);
        }
        ticket.granted = 0;
        waiting.remove(ticket);
        return taken;
    }

    /** Drops the permits that were set aside for a caller, if it has returned too late. */
    public synchronized void dropExpired(Ticket ticket) {
        if (hasPassed(ticket.expiresAt)) {
            ticket.granted = 0;
        }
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
        return reserving ? RESERVING_WAIT : Duration.ofNanos(Math.max(0, retryAt - platform.nanoTime()));
    }

    /** Returns whether a request would make a reservation. */
    public synchronized boolean needsReservation() {
        refill();
        return permits <= 0 && !reserved && !reserving && hasPassed(retryAt);
    }

    synchronized boolean isUnused() {
        long now = platform.nanoTime();
        return now - retryAt > EVICT_AFTER && now - startsAt > EVICT_AFTER;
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

    private boolean hasPassed(long time) {
        return platform.nanoTime() - time >= 0;
    }

    private void refill() {
        if (reserved && hasPassed(startsAt)) {
            reserved = false;
            expiredUnused = false;
            add(size);
            expiresAt = startsAt + EXPIRE_AFTER;
        }
        if (permits > 0 && hasPassed(expiresAt)) {
            permits = 0;
            expiredUnused = true;
            retryAt = platform.nanoTime();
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
            ticket.expiresAt = expiresAt;
            permits -= ticket.granted;
            tickets.remove();
        }
    }

    /** Queries the store outside the lock, so that other callers need not wait for it. */
    private void reserve(int wanted) {
        int next;
        long age;
        boolean cancels;
        Duration horizon;
        synchronized (this) {
            if (!needsReservation()) {
                return;
            }
            reserving = true;
            age = platform.nanoTime() - startsAt;
            // A claim that found no due item must not cost the rest of a long interval.
            cancels = expiredUnused && age < rate.period().toNanos() / rate.events();
            expiredUnused = false;
            horizon = rate.eventsPerSecond() >= RESERVATIONS_PER_SECOND || refusals >= MAX_REFUSALS
                    ? null
                    : lead().plus(TIMER_TOLERANCE);
            long predicted = age < SECOND ? 2L * size : size / 2;
            long queued = waiting.stream().mapToLong(ticket -> ticket.wanted).sum();
            next = (int) Math.min(fullSize, Math.max(predicted, Math.max(wanted, queued) - permits));
        }
        try {
            if (cancels) {
                records.cancel(target, Duration.ofNanos(age - SECOND));
            }
            Duration wait = horizon == null
                    ? records.reserve(target, rate, next)
                    : records.reserve(target, rate, next, horizon);
            synchronized (this) {
                if (horizon != null && wait.compareTo(horizon) > 0) {
                    refusals++;
                    retryAt = platform.nanoTime() + wait.minus(lead()).toNanos();
                } else {
                    refusals = 0;
                    size = next;
                    startsAt = platform.nanoTime() + Math.max(0, wait.toNanos());
                    reserved = true;
                }
            }
        } finally {
            synchronized (this) {
                reserving = false;
            }
        }
    }

    /** Returns how long before the start of an interval this bucket asks for it. */
    private Duration lead() {
        return LEAD_PER_TURN.multipliedBy(Math.max(0, refusals - 1));
    }
}
