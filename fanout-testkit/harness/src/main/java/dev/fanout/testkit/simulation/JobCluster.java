// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs processes that consume one queue instance in virtual time, and checks each call against the rules of claiming ahead.
 *
 * <ul>
 *   <li>Running calls and manually claimed jobs never exceed {@code inFlight}.
 *   <li>An entity's jobs run one at a time, and in order.
 *   <li>Only a kill repeats a successful call, and only one that ended at most 100 ms earlier.
 *   <li>A claim ahead makes no job dead, and does not fail the documented check of {@link Queue.Item#attempt()}.
 * </ul>
 */
final class JobCluster implements AutoCloseable {

    static final String INSTANCE = "worker";
    static final Duration LEASE = Duration.ofSeconds(10);
    static final Duration ROUND_TRIP = Duration.ofMillis(1);

    /** An acknowledgement leaves within 100 ms, but may follow other requests of the same step. */
    static final Duration REPEATED = Duration.ofMillis(100).plus(ROUND_TRIP.multipliedBy(5));

    /** The example in the Javadoc of {@link Queue.Item#attempt()} gives up above this number. */
    static final int DOCUMENTED_ATTEMPTS = 3;

    static final String QUEUE = "jobs";
    private static final Set<String> SETTLING = Set.of("acknowledge", "giveBack", "hold");

    record Job(String entity, long version) {
        static Job of(Event event) {
            return new Job(event.entity().id(), event.version());
        }
    }

    record Call(Job job, int attempt, Replica replica) {}

    private record Success(Replica replica, long at) {}

    final List<Call> calls = new ArrayList<>();
    final List<String> violations = new ArrayList<>();
    final Fanout<MemoryTransaction> api;
    final Queue queue;

    Function<Job, Duration> callTime = _ -> Duration.ofMillis(1);

    /** Spends a call's time. The predicate sleeps, and returns false if the process was killed meanwhile. */
    BiConsumer<Queue.Item, Predicate<Duration>> work = (item, sleep) -> {
        boolean _ = sleep.test(callTime.apply(Job.of(item.event())));
    };

    Function<Queue.Item, Outcome> outcome = _ -> Outcome.applied();

    /** A long job has the items behind it released again and again, which uses up their attempts. */
    boolean hasLongJobs;

    /** The highest number of running calls and manually claimed jobs. */
    int peak;

    /** The requests that claim, acknowledge or release jobs. */
    int roundTrips;

    int claimsAhead;
    int givenBack;
    int killsAhead;
    int lostAhead;
    int repeats;

    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final Settings settings;
    private final int inFlight;
    private final Set<Job> done = new HashSet<>();
    private final Map<Job, Success> successes = new HashMap<>();
    private final Map<String, Replica> running = new HashMap<>();
    private final Map<Long, String> entities = new HashMap<>();

    /** How often each job was called or claimed for a free thread. Only those claims may count against it. */
    private final Map<Job, Integer> turns = new HashMap<>();

    private int appended;
    private int claimedManually;

    JobCluster(long seed, int inFlight, Settings settings) {
        this.scheduler = new CoroutineScheduler(new Random(seed));
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.settings = settings;
        this.inFlight = inFlight;
        this.api = engine(Storage.of(database.connect(world)));
        this.queue = api.queue(QUEUE);
        api.start();
        queue.register(InstanceSpec.of(INSTANCE).inFlight(inFlight));
        pass(Duration.ofSeconds(2));
    }

    private Fanout<MemoryTransaction> engine(Storage<MemoryTransaction> store) {
        return Fanout.builder(store.asStore()).settings(settings).codec(new IntegerCodec()).stream(
                        Child.ASSETS, stream -> stream.entities("asset").partitions(1))
                .child(QUEUE, child -> child.of(Child.ASSETS).queue())
                .build();
    }

    /** Appends jobs in one transaction, and lets them reach the queue. */
    void enqueue(int jobs, IntFunction<String> entity) {
        append(jobs, entity);
        pass(Duration.ofMillis(500));
    }

    /** Appends jobs in one transaction. The function gets the number of earlier jobs. */
    void append(int jobs, IntFunction<String> entity) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < jobs; i++) {
                api.append(tx, Append.to("asset", entity.apply(appended++)).event(Child.EVEN, 0));
            }
            tx.commit();
        }
    }

    Replica start(int threads) {
        Replica replica = new Replica(threads);
        replica.fanout
                .queue(QUEUE)
                .consume(ConsumerSpec.of(replica::handle)
                        .instance(INSTANCE)
                        .concurrency(threads)
                        .lease(LEASE));
        return replica;
    }

    /** Claims jobs without a consumer, holds them for some time, and acknowledges them. Returns their number. */
    int claimManually(int most, Duration time) {
        List<Queue.Item> items = queue.claim(INSTANCE, most, LEASE);
        claimedManually = items.size();
        checkLimit();
        for (Queue.Item item : items) {
            checkStart(Job.of(item.event()));
            done.add(Job.of(item.event()));
        }
        pass(time);
        claimedManually = 0;
        expect(queue.acknowledge(items).complete(), "a manual claim was lost within its lease");
        return items.size();
    }

    MemoryTransaction begin() {
        return database.begin();
    }

    void pass(Duration time) {
        scheduler.await(world, time.toNanos(), () -> false);
    }

    /** Returns whether a condition came true within a limit. */
    boolean passUntil(Duration limit, BooleanSupplier condition) {
        scheduler.await(world, limit.toNanos(), condition);
        return condition.getAsBoolean();
    }

    /** Runs until only dead jobs are left, and checks those. */
    void drain() {
        for (int i = 0; i < 600 && !isDrained(); i++) {
            pass(Duration.ofMillis(500));
        }
        expect(isDrained(), "jobs are left after five minutes: " + queue.depths(1));
        Set<Job> settled = new HashSet<>(done);
        for (Job job : dead()) {
            int had = turns.getOrDefault(job, 0);
            expect(
                    had >= settings.attempts(),
                    job + " is dead after " + had + " of " + settings.attempts() + " attempts");
            settled.add(job);
        }
        expect(settled.size() == appended, settled.size() + " of " + appended + " jobs are done or dead");
        expect(scheduler.failure() == null, "a task threw " + scheduler.failure());
    }

    private boolean isDrained() {
        return queue.depths(1).stream().allMatch(depth -> depth.items() == 0)
                && done.size() + dead().size() >= appended;
    }

    /** Returns the number of jobs that have succeeded. */
    int done() {
        return done.size();
    }

    List<Job> dead() {
        return queue.dead(INSTANCE, 10_000).stream()
                .map(dead -> Job.of(dead.item().event()))
                .toList();
    }

    private void checkLimit() {
        int now = running.size() + claimedManually;
        peak = Math.max(peak, now);
        expect(now <= inFlight, now + " jobs run at once with an inFlight of " + inFlight);
    }

    private void checkStart(Job job) {
        Job previous = new Job(job.entity(), job.version() - 1);
        expect(!running.containsKey(job.entity()), job + " starts beside another job of its entity");
        expect(
                job.version() == 1 || done.contains(previous) || dead().contains(previous),
                job + " overtakes its predecessor");
        Success earlier = successes.remove(job);
        if (earlier != null) {
            repeats++;
            expect(
                    earlier.replica().mayRepeat(earlier.at()),
                    job + " is repeated, although no kill followed its call in time");
        }
    }

    void expect(boolean holds, String violation) {
        if (!holds) {
            violations.add(violation);
        }
    }

    @Override
    public void close() {
        scheduler.close();
    }

    /** A process with one consumer. */
    final class Replica {
        private final int threads;
        private final CoroutineProcess process = scheduler.newProcess();
        private final MemoryStore store = database.connect(process);
        private final Claims claims = Storage.of(store).claims();
        final Fanout<MemoryTransaction> fanout;
        private final Set<Job> ahead = new HashSet<>();
        private long killedAt;
        private long lostAt = -LEASE.toNanos();
        private int responsesUntilLoss;

        private Replica(int threads) {
            this.threads = threads;
            this.fanout = engine(Parts.intercept(Storage.of(store), Claims.class, this::request));
        }

        /** Returns the number of jobs that it has claimed beyond its threads, and not started. */
        int ahead() {
            return ahead.size();
        }

        long calls() {
            return calls.stream().filter(call -> call.replica() == this).count();
        }

        void kill() {
            killsAhead += ahead.isEmpty() ? 0 : 1;
            killedAt = scheduler.now();
            running.values().removeIf(this::equals);
            process.kill();
            store.cut();
            store.close();
        }

        /** Closes the engine, and waits for that. */
        void stop() {
            fanout.close();
        }

        /** Lets the nth next request take effect, and then fail. */
        void loseResponse(int nth) {
            responsesUntilLoss = nth;
        }

        /** After a lost response, the acknowledgements wait for the consumer's backoff. */
        private boolean mayRepeat(long endedAt) {
            return process.isKilled()
                    && (killedAt - endedAt <= REPEATED.toNanos() || killedAt - lostAt < LEASE.toNanos() / 2);
        }

        private Outcome handle(Queue.Item item) {
            if (process.isKilled()) {
                return Outcome.applied();
            }
            Job job = Job.of(item.event());
            int had = turns.merge(job, ahead.remove(job) ? 1 : 0, Integer::sum);
            calls.add(new Call(job, item.attempt(), this));
            checkStart(job);
            expect(
                    hasLongJobs || item.attempt() <= DOCUMENTED_ATTEMPTS || had > 1,
                    job + " has attempt " + item.attempt() + " in its first turn");
            running.put(job.entity(), this);
            checkLimit();
            work.accept(item, time -> {
                process.sleep(time.toNanos());
                return !process.isKilled();
            });
            if (process.isKilled()) {
                return Outcome.applied();
            }
            running.remove(job.entity());
            Outcome result = outcome.apply(item);
            if (result.acknowledged()) {
                done.add(job);
                successes.put(job, new Success(this, scheduler.now()));
            }
            return result;
        }

        private @Nullable Object request(Parts.Call call) {
            boolean isClaim = call.name().startsWith("claim");
            if (!isClaim && !SETTLING.contains(call.name())) {
                return call.proceed();
            }
            roundTrips++;
            scheduler.await(process, ROUND_TRIP.toNanos(), () -> false);
            Object result = call.proceed();
            boolean isLost = --responsesUntilLoss == 0;
            if (isClaim) {
                claimed(jobs(UnreliableStore.claimsOf(result)), isLost);
            } else {
                List<Job> settled = jobs(call.argument(0));
                settled.forEach(ahead::remove);
                givenBack += call.name().equals("giveBack") ? settled.size() : 0;
            }
            if (isLost) {
                lostAt = scheduler.now();
                throw new StoreUnavailableException(
                        "the simulated connection was lost before the response arrived", null);
            }
            return result;
        }

        private void claimed(List<Job> jobs, boolean isLost) {
            jobs.stream().limit(threads).forEach(job -> turns.merge(job, 1, Integer::sum));
            if (jobs.size() > threads) {
                claimsAhead++;
                if (isLost) {
                    lostAhead++;
                } else {
                    ahead.addAll(jobs.subList(threads, jobs.size()));
                }
            }
        }

        private List<Job> jobs(List<Claim> some) {
            List<Claim> unknown = some.stream()
                    .filter(claim -> !entities.containsKey(claim.entityNo()))
                    .toList();
            claims.events(unknown, Long.MAX_VALUE)
                    .forEach(read ->
                            entities.put(read.entityNo(), read.event().entity().id()));
            return some.stream()
                    .map(claim -> new Job(entities.getOrDefault(claim.entityNo(), ""), claim.version()))
                    .toList();
        }
    }
}
