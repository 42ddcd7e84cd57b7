// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.Settings;
import dev.fanout.internal.runtime.AsyncCalls;
import java.time.Duration;

/**
 * Decides whether a free handler thread makes a first attempt, makes a retry, or waits. Not thread-safe.
 *
 * <p><b>Isolation.</b> A quarter of the threads is reserved for retries, and first attempts have priority on the others.
 * With fewer than four threads, a cooldown after each retry keeps retries to that share of the time. Beyond the reserve,
 * a retry needs an idle thread and a token. Each retry takes one token per entity, a success adds two, and a failure
 * removes all. As in TCP's slow start, a backlog of retries therefore drains at full speed once the target has recovered.
 * A consumer's calls can take hours, so there a retry also takes an idle thread if none has started for a while. A retry that fails slowly
 * suggests a target that hangs, and makes that a minute until one succeeds.
 *
 * <p><b>Back-off.</b> This is a circuit breaker whose calls are the probes. After {@value #FREE_FAILURES} failures in a
 * row, the pause before the n-th further call is (n/100)² times {@code retryBackoff}, and at most ten times. With the
 * default that allows about 120 calls in the first minute, and six a minute after an hour. First attempts and retries
 * are counted apart, so that entities that are known to fail do not delay a new one.
 *
 * <p>For the same reason, a tenant that is not failing waits only for the failures of such tenants. Its calls still count as
 * first attempts, so in an outage they replace the probes of the failing tenants instead of adding to them.
 */
public final class CallBudget {

    /** What a free thread does next. */
    public enum Turn {
        FIRST_ATTEMPT,
        RETRY,
        WAIT
    }

    /** What a call shows about the target. */
    public enum Evidence {
        SUCCESS,
        FAILURE,
        /** The call has failed, but the event is known to be at fault. */
        REJECTION,
        /** The handler may not have called the target. */
        NONE
    }

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /** Retries leave the threads free for this long after a first attempt, because another may follow. */
    private static final long CONTENTION = 60 * SECOND;

    private static final long IDLE_THREAD_INTERVAL = SECOND / 4;

    private static final int FREE_FAILURES = 64;
    private static final int MAX_FREE_FAILURES = 1_000;

    /** This many failures in a row suggest an outage, or a run of events for one dead endpoint. */
    private static final int SUSPICIOUS_FAILURES = 8;

    /** A batch of retries that contains a poison event fails as a whole, so it needs several successes before it. */
    private static final int TOKENS_FOR_BATCHES = 8;

    private final int threads;
    private final int reserved;
    private final int maxRetryTokens;
    private final double backoffNanos;
    private final double maxPauseNanos;
    private final Breaker firstAttempts = new Breaker();
    private final Breaker retries = new Breaker();
    private final Breaker otherTenants = new Breaker();

    private boolean otherTenantWaits;
    private boolean lendsIdleThreads;
    private boolean retryHung;
    private int runningRetries;
    private int retryTokens;

    /** A failed retry that kept a first attempt waiting suspends the use of tokens until this time. */
    private long tokensUsableFrom;

    /** Until this time, retries leave the reserved threads to first attempts that are ready or may follow. */
    private long cooldownUntil;

    private long contendedUntil;

    /** Creates the budget of a handler that runs up to {@code threads} calls at a time. */
    public CallBudget(int threads, Settings settings, long now) {
        this.threads = threads;
        this.reserved = Math.max(1, threads / 4);
        this.maxRetryTokens = threads == 1 ? settings.slabRecords() : threads;
        this.backoffNanos = (double) AsyncCalls.nanos(settings.retryBackoff());
        this.maxPauseNanos = Math.min(10 * backoffNanos, (double) AsyncCalls.nanos(settings.retryBackoffCap()));
        this.tokensUsableFrom = now;
        this.cooldownUntil = now;
        this.contendedUntil = now;
    }

    /** Chooses the next call, given which kinds are ready. */
    public Turn next(boolean hasFirstAttempt, boolean hasRetry, long now) {
        boolean mayBegin = hasFirstAttempt && firstAttemptIn(now) <= 0;
        boolean mayRetry = hasRetry && retries.remaining(now) <= 0;
        // A retry's failure would not count before another call has succeeded.
        boolean yields = mayBegin && firstAttempts.failures == 1 && firstAttempts.paused;
        boolean coolingDown = yields || (cooldownUntil - now > 0 && (contendedUntil - now > 0 || mayBegin));
        if (mayRetry && runningRetries < reserved && !coolingDown) {
            return Turn.RETRY;
        }
        if (mayBegin) {
            return Turn.FIRST_ATTEMPT;
        }
        return mayRetry && idleThreadIn(now) <= 0 ? Turn.RETRY : Turn.WAIT;
    }

    /** Lets a retry take an idle thread without a token, while the reserved ones are busy. */
    public void lendIdleThreads() {
        lendsIdleThreads = true;
    }

    private long idleThreadIn(long now) {
        if (retryTokens > 0) {
            return tokensUsableFrom - now;
        }
        long interval = retryHung ? CONTENTION : IDLE_THREAD_INTERVAL;
        return lendsIdleThreads && runningRetries >= reserved
                ? Math.max(tokensUsableFrom - now, retries.startedAt + interval - now)
                : Long.MAX_VALUE;
    }

    /** After {@link Turn#WAIT}, returns the nanoseconds until time alone may change that; {@link Long#MAX_VALUE} for never. */
    public long nextTurnIn(boolean hasFirstAttempt, boolean hasRetry, long now) {
        long first = hasFirstAttempt ? firstAttemptIn(now) : Long.MAX_VALUE;
        long onReserve =
                runningRetries >= reserved ? Long.MAX_VALUE : Math.min(cooldownUntil - now, contendedUntil - now);
        long retry =
                hasRetry ? Math.max(retries.remaining(now), Math.min(onReserve, idleThreadIn(now))) : Long.MAX_VALUE;
        return Math.max(0, Math.min(first, retry));
    }

    private long firstAttemptIn(long now) {
        return Math.min(firstAttempts.remaining(now), otherTenantWaits ? otherTenants.remaining(now) : Long.MAX_VALUE);
    }

    /** Sets whether, beside a failing tenant, one that is not failing has a first attempt ready. */
    public void setOtherTenantWaits(boolean waits) {
        otherTenantWaits = waits;
    }

    /** Returns whether first attempts pause, apart from those of such a tenant. */
    public boolean isBackingOff(long now) {
        return firstAttempts.remaining(now) > 0;
    }

    /** Records that a failed first attempt was not that of a failing tenant. */
    public void otherTenantFailed() {
        otherTenants.failures++;
    }

    /** Returns how many entities a handler of batches may retry in one call. */
    public int retriesPerCall() {
        return retryTokens < TOKENS_FOR_BATCHES ? 1 : retryTokens;
    }

    /** Returns whether the last first attempts have all failed. */
    public boolean isProbing() {
        return firstAttempts.failures >= SUSPICIOUS_FAILURES;
    }

    /** Records the start of a call. */
    public void started(Turn turn, int entities, long now) {
        breaker(turn).startedAt = now;
        breaker(turn).paused = true;
        if (turn == Turn.RETRY) {
            runningRetries++;
            retryTokens = Math.max(0, retryTokens - entities);
        } else {
            contendedUntil = now + CONTENTION;
            otherTenants.startedAt = otherTenantWaits ? now : otherTenants.startedAt;
            otherTenants.paused |= otherTenantWaits;
        }
    }

    /**
     * Records the end of a call.
     *
     * @param othersWait whether a first attempt is ready, and so may have waited for this thread
     */
    public void ended(Turn turn, int entities, Evidence evidence, boolean othersWait, long begun, long now) {
        switch (evidence) {
            case SUCCESS -> targetSucceeded();
            case FAILURE -> breaker(turn).failures++;
            case REJECTION, NONE -> {
                breaker(turn).paused = false;
                otherTenants.paused &= turn == Turn.RETRY;
            }
        }
        if (turn != Turn.RETRY) {
            return;
        }
        boolean failed = evidence == Evidence.FAILURE || evidence == Evidence.REJECTION;
        runningRetries--;
        retryHung = evidence != Evidence.SUCCESS && (retryHung || (failed && now - begun >= SECOND));
        retryTokens = failed ? 0 : Math.min(maxRetryTokens, retryTokens + 2 * entities);
        if (failed && othersWait) {
            tokensUsableFrom = (tokensUsableFrom - now > 0 ? tokensUsableFrom : now) + (now - begun) * 4 / threads;
        }
        // Retries that succeed may use half of the time. A share that went unused in the last second is still valid.
        long from = cooldownUntil - (begun - SECOND) > 0 ? cooldownUntil : begun - SECOND;
        cooldownUntil = (from - begun > 0 ? begun : from) + (now - begun) * (failed ? 4 : 2) * reserved / threads;
        contendedUntil = now;
    }

    /** Records that a call has succeeded, for example in another partition. */
    public void targetSucceeded() {
        firstAttempts.close();
        retries.close();
        otherTenants.close();
    }

    /**
     * Forgets failures, once between two successes. An ordered child takes its first sample five seconds late, and would otherwise
     * have used up the calls that need no pause.
     */
    public void discount(int failures) {
        firstAttempts.failures -= firstAttempts.shortened ? 0 : Math.min(failures, firstAttempts.failures);
        firstAttempts.shortened = true;
    }

    /** Lets first attempts pass a long run of failures without a pause, because an event beyond it has succeeded. */
    public void ruleOutOutage() {
        firstAttempts.free = MAX_FREE_FAILURES;
    }

    /** Ends the back-off of first attempts or of retries. */
    public void resume(Turn turn) {
        breaker(turn).failures = 0;
    }

    /** Lets the next retry start without a pause, because an operator has requested it or it passes a failing tenant. */
    public void skipRetryPause() {
        retries.paused = false;
    }

    /** Sets whether the failures may be a run of poison events that cannot be passed. The next 600 then pause less. */
    public void suspectPoison(boolean suspected) {
        firstAttempts.mayBePoison = suspected;
    }

    private Breaker breaker(Turn turn) {
        return turn == Turn.RETRY ? retries : firstAttempts;
    }

    private final class Breaker {
        private int failures;
        private int free = FREE_FAILURES;
        private long startedAt;
        private boolean paused;
        private boolean mayBePoison;
        private boolean shortened;

        long remaining(long now) {
            if (!paused || failures <= free) {
                return 0;
            }
            double n = (failures - free) / 100.0;
            double factor = mayBePoison && n < 6 ? Math.min(n * n, 0.6) : n * n;
            return startedAt + (long) Math.min(maxPauseNanos, backoffNanos * factor) - now;
        }

        /** A run of failures that ended in a success was no outage, so the next run may be twice as long. */
        void close() {
            free = Math.max(Math.max(FREE_FAILURES, free - 1), 2 * Math.min(failures, MAX_FREE_FAILURES / 2));
            failures = 0;
            shortened = false;
        }
    }
}
