// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowSetup.pick;

import dev.fanout.EntityRef;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Layout;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/**
 * The events of a {@link FlowPhase}, with their call times and failures. Times are nanoseconds since the first append.
 *
 * <p>A workload has only a few hundred events, so that a seed is cheap. Its calls are long instead, so that the engine's
 * latencies are small beside the whole run.
 */
final class FlowWorkload {

    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1_000 * MILLISECOND;
    static final long MINUTE = 60 * SECOND;
    static final long NEVER = Long.MAX_VALUE / 4;

    /** Longer than the handler timeout. A consumer has none, so its call then succeeds. */
    static final long HANG = 70 * SECOND;

    private static final long TICK = SECOND / 2;

    /** What an event depends on. */
    enum Role {
        /** Succeeds, also in an outage. */
        INDEPENDENT,
        /** Fails during the outage. */
        DEPENDENT,
        /** The first call hangs, and the next succeeds. */
        HANGING,
        /** Always fails. */
        CULPRIT
    }

    /** An event. Its number is its payload, and its index in {@link #jobs()}. */
    record Job(int number, int entity, int pool, long arrival, long nanos, Role role) {}

    private final FlowSetup setup;
    private final Random random;
    private final List<Job> jobs = new ArrayList<>();
    private final String shape;
    private int entities;
    private boolean transientFailure;
    private boolean skipsIndependent;
    private long failureNanos;
    private long outageFrom = NEVER;
    private long outageUntil = NEVER;
    private long observeUntil;

    FlowWorkload(FlowSetup setup, Random random) {
        this.setup = setup;
        this.random = random;
        this.transientFailure = random.nextInt(3) > 0;
        this.shape = switch (setup.property()) {
            case NO_IDLE_THREAD -> unevenCalls();
            case ISOLATION -> failingEntities();
            case BACKOFF -> longOutage();
            case RECOVERY -> endingOutage();
            case BOUNDED_FATE, TRUE_STATUS -> poisonEvents();
        };
        jobs.sort(Comparator.comparingLong(Job::arrival));
        for (int i = 0; i < jobs.size(); i++) {
            Job job = jobs.get(i);
            jobs.set(i, new Job(i, job.entity(), job.pool(), job.arrival(), job.nanos(), job.role()));
        }
    }

    private String unevenCalls() {
        int events = 40 + 14 * setup.threads();
        long mean = meanCall(events, random.nextLong(8 * SECOND, 25 * SECOND));
        int slowOneIn = pick(random, List.of(5, 20, 50));
        int hanging = random.nextInt(6) == 0 ? random.nextInt(events / 2) : -1;
        long period = random.nextBoolean() ? 0 : 6 * SECOND;
        entities = pick(random, List.of(2, 3 * setup.threads(), events, 10 * events));
        for (int i = 0; i < events; i++) {
            long nanos = random.nextInt(slowOneIn) == 0 ? mean * slowOneIn / 2 : around(mean / 2);
            add(
                    random.nextInt(entities),
                    period * i / events,
                    Math.min(nanos, 20 * SECOND),
                    i == hanging ? Role.HANGING : Role.INDEPENDENT);
        }
        return "one call in " + slowOneIn + " is slow" + (hanging < 0 ? "" : ", and one hangs");
    }

    private String failingEntities() {
        int events = 50 + 10 * setup.threads();
        long duration = random.nextLong(20 * SECOND, 40 * SECOND);
        boolean backlog = random.nextBoolean();
        long mean = meanCall(events, backlog ? duration : duration * 4 / 10);
        int culprits = 1 + random.nextInt(Math.min(24, 3 * setup.threads()));
        failureNanos = pick(random, List.of(0L, 200 * MILLISECOND, 2 * SECOND, 5 * SECOND));
        entities = pick(random, List.of(4 * setup.threads(), 10 * events));
        for (int i = 0; i < events; i++) {
            if (i % 2 == 1 && i / 2 < culprits) {
                add(entities + i / 2, 0, 0, Role.CULPRIT);
            } else {
                add(random.nextInt(entities), backlog ? 0 : duration * i / events, around(mean), Role.INDEPENDENT);
            }
        }
        for (int i = random.nextInt(2 * culprits); i > 0; i--) {
            add(entities + random.nextInt(culprits), random.nextLong(duration), 0, Role.CULPRIT);
        }
        return culprits + " entities fail beside " + (backlog ? "a backlog" : "steady traffic");
    }

    private String longOutage() {
        int events = pick(random, List.of(12, 60, 250, 250, 500));
        long period = random.nextInt(3) == 0 ? 2 * MINUTE : 0;
        failureNanos = pick(random, List.of(0L, 0L, 0L, 50 * MILLISECOND, 5 * SECOND));
        entities = pick(random, List.of(events, 10 * events));
        outageFrom = random.nextBoolean() ? 0 : 2 * SECOND;
        observeUntil = outageFrom + 2 * MINUTE;
        for (int i = 0; outageFrom > 0 && i < 10; i++) {
            add(random.nextInt(entities), 0, 0, Role.INDEPENDENT);
        }
        for (int i = 0; i < events; i++) {
            add(random.nextInt(entities), outageFrom + period * (20 * i / events) / 20, 0, Role.DEPENDENT);
        }
        return "every call fails";
    }

    private String endingOutage() {
        int events = 40 + 10 * setup.threads();
        outageFrom = random.nextBoolean() ? 0 : 2 * SECOND;
        outageUntil = outageFrom + random.nextLong(5 * SECOND, 45 * SECOND);
        failureNanos = pick(random, List.of(0L, 0L, 100 * MILLISECOND, 2 * SECOND));
        entities = pick(random, List.of(4 * setup.threads(), 10 * events));
        long period = outageUntil + (random.nextBoolean() ? 0 : 10 * SECOND);
        long mean = meanCall(events, period / 2);
        int extent = random.nextInt(3);
        // While other events succeed, a failure that is not transient parks its entity until an operator acts.
        transientFailure |= extent > 0 || outageFrom > 0;
        skipsIndependent = extent == 1 && random.nextBoolean();
        for (int i = 0; i < events; i++) {
            int entity = random.nextInt(entities);
            boolean needsNoCall = extent == 1 && i % 10 == 9;
            boolean independent = needsNoCall || (extent == 2 && entity % 3 == 0);
            add(
                    entity,
                    period * i / events,
                    needsNoCall ? 0 : around(mean),
                    independent ? Role.INDEPENDENT : Role.DEPENDENT);
        }
        return List.of("a total outage", "every tenth event needs no call", "a third of the entities are unaffected")
                .get(extent);
    }

    private String poisonEvents() {
        boolean quiet = setup.pools() == 1 && random.nextBoolean();
        entities = 20;
        if (quiet) {
            observeUntil = 100 * SECOND;
            int events = pick(random, List.of(2, 2, 3, 8));
            int culprit = random.nextInt(events);
            for (int i = 0; i < events; i++) {
                add(i, 0, 0, i == culprit ? Role.CULPRIT : Role.INDEPENDENT);
            }
            return "one poison event, and no later traffic";
        }
        observeUntil = 100 * SECOND;
        failureNanos = pick(random, List.of(0L, 0L, 100 * MILLISECOND));
        int culprits = 1 + random.nextInt(3);
        for (long at = 0; at < 40 * SECOND; at += at < 4 * SECOND ? TICK : 2 * SECOND) {
            add(random.nextInt(entities), at, 0, Role.INDEPENDENT);
        }
        for (int i = 0; i < culprits; i++) {
            for (int event = random.nextInt(2); event < 2; event++) {
                add(entities + i, random.nextLong(2 * SECOND), 0, Role.CULPRIT);
            }
        }
        return culprits + " entities fail beside steady traffic";
    }

    /** Returns the call time with which all threads need the given time for the events. */
    private long meanCall(int events, long nanos) {
        return nanos * setup.threads() / events;
    }

    private long around(long nanos) {
        return random.nextLong(nanos / 2, nanos * 3 / 2);
    }

    /** Arrivals are rounded, so that one transaction appends several events. */
    private void add(int entity, long arrival, long nanos, Role role) {
        int pool = (int) Long.remainderUnsigned(Layout.Stream.hash(ref(entity), Partitioner.ENTITY), setup.pools());
        jobs.add(new Job(0, entity, pool, arrival / TICK * TICK, nanos, role));
    }

    static EntityRef ref(int entity) {
        return EntityRef.of("asset", "e" + entity);
    }

    /** Returns the events in the order of their arrival. */
    List<Job> jobs() {
        return jobs;
    }

    boolean fails(Job job, long now) {
        return job.role() == Role.CULPRIT || (job.role() == Role.DEPENDENT && now >= outageFrom && now < outageUntil);
    }

    /** Returns whether the event can succeed at some time. */
    boolean isDeliverable(Job job) {
        return job.role() != Role.CULPRIT && (job.role() != Role.DEPENDENT || outageUntil != NEVER);
    }

    boolean isSkipped(Job job) {
        return skipsIndependent && job.role() == Role.INDEPENDENT;
    }

    boolean isTransient() {
        return transientFailure;
    }

    long failureNanos() {
        return failureNanos;
    }

    long outageFrom() {
        return outageFrom;
    }

    long outageUntil() {
        return outageUntil;
    }

    /** Returns the time until which the run continues although every deliverable event is done. */
    long observeUntil() {
        return observeUntil;
    }

    static String seconds(long nanos) {
        return nanos >= NEVER ? "never" : Math.round(nanos / 1e6) / 1e3 + " s";
    }

    @Override
    public String toString() {
        return shape + "; " + jobs.size() + " events of "
                + jobs.stream().mapToInt(Job::entity).distinct().count() + " entities arrive until "
                + seconds(jobs.get(jobs.size() - 1).arrival()) + " and need "
                + seconds(jobs.stream().mapToLong(Job::nanos).sum()) + "; a failure takes " + seconds(failureNanos)
                + " and is " + (transientFailure ? "" : "not ") + "transient"
                + (outageFrom == NEVER ? "" : "; outage from " + seconds(outageFrom) + " until " + seconds(outageUntil))
                + (skipsIndependent ? "; events without a call are skipped" : "");
    }
}
