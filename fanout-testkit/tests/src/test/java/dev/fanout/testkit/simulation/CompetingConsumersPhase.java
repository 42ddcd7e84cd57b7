// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowSetup.pick;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Endpoints.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.LongFunction;

/**
 * Lets two or three processes compete for one queue, and checks {@code store_down}. It must not begin while new items succeed and under
 * three quarters of the instances fail. It must show in an outage of all calls, and end when items succeed again.
 *
 * <p>The process that enqueues sees new items first, so the others often get only the items that fail.
 */
public final class CompetingConsumersPhase implements LongFunction<Optional<String>> {

    /** Returns the first violation. */
    @Override
    public Optional<String> apply(long seed) {
        boolean backsOff = InstanceFlowPhase.backsOffByInstance(seed);
        try (Endpoints scene = new Endpoints(seed, c -> backsOff ? c.backOffByInstance() : c)) {
            Run run = new Run(seed, scene);
            // Under backOffByInstance, a deferral would rest its instance for the whole run.
            return run.run(!backsOff).map(violation -> "seed " + seed + ": " + violation + " (" + run.setup + ")");
        }
    }

    private static final class Run {
        private static final int SECONDS_TO_REPORT = 45;

        /** A consumer checks its report every ten seconds, and the status is read every two. */
        private static final int SECONDS_TO_WITHDRAW = 14;

        private final Endpoints scene;
        private final Random random;
        private final List<Endpoint> dead;
        private final List<Endpoint> healthy;
        private final int itemsPerSecond;
        private final String setup;
        private boolean outage;
        private int entities;

        Run(long seed, Endpoints scene) {
            this.scene = scene;
            this.random = new Random((seed + 1) * 0xd6e8feb86659fd93L);
            int instances = pick(random, List.of(1, 1, 4, 20, 100));
            int threads = pick(random, List.of(2, 2, 8));
            int replicas = pick(random, List.of(2, 2, 3));
            boolean named = instances == 1 && random.nextBoolean();
            List<Endpoint> all = scene.register("t", instances, 1, instances == 1 ? 8 : pick(random, List.of(1, 8)));
            this.dead = all.subList(0, Math.min(instances * 6 / 10, pick(random, List.of(0, 2, 12, 12, 30))));
            this.healthy = all.subList(dead.size(), instances);
            this.itemsPerSecond = pick(random, List.of(1, 2, 5));
            this.setup = "%d replicas, %d threads, %d of %d instances dead, %d items/s%s"
                    .formatted(replicas, threads, dead.size(), instances, itemsPerSecond, named ? ", named" : "");
            List<Fanout<MemoryTransaction>> engines = new ArrayList<>(List.of(scene.fanout));
            while (engines.size() < replicas) {
                engines.add(scene.another());
            }
            ConsumerSpec spec = ConsumerSpec.of(scene::handle).concurrency(threads);
            all.forEach(one -> scene.answers.put(one, item -> answer(one, item)));
            engines.forEach(engine -> engine.queue(Endpoints.QUEUE)
                    .consume(
                            named
                                    ? spec.instance(
                                            all.get(0).tenant(), all.get(0).id())
                                    : spec));
        }

        private Outcome answer(Endpoint endpoint, Queue.Item item) {
            String entity = item.event().entity().id();
            if (outage || dead.contains(endpoint) || entity.startsWith("poison")) {
                return scene.refuse(item);
            }
            return entity.equals("deferred") ? Outcome.retry(Duration.ofHours(1)) : scene.accept(item);
        }

        Optional<String> run(boolean defers) {
            if (defers) {
                scene.send(healthy.get(0), "deferred");
            }
            for (int second = 0; second < 120; second += 2) {
                if (second < 60 && random.nextInt(8) == 0) {
                    Endpoint instance = pick(random, healthy);
                    for (int left = 1 + random.nextInt(3); left > 0; left--) {
                        scene.send(instance, "poison" + entities++);
                    }
                }
                if (random.nextInt(6) == 0) {
                    scene.send(dead.subList(0, random.nextInt(dead.size() + 1)), 1);
                }
                if (runTwoSeconds()) {
                    return Optional.of("FALSE_OUTAGE: store_down began after " + second + " s");
                }
            }
            outage = true;
            scene.send(healthy, 1);
            int second = 0;
            while (!runTwoSeconds()) {
                second += 2;
                if (second > SECONDS_TO_REPORT) {
                    return Optional.of("SILENT_OUTAGE: no store_down after " + second + " s");
                }
            }
            outage = false;
            int delivered = scene.delivered.size();
            for (second = 0; scene.delivered.size() == delivered; second += 2) {
                if (second > 120) {
                    return Optional.of("NO_RECOVERY: no item succeeded for " + second + " s");
                }
                boolean _ = runTwoSeconds();
            }
            for (second = 0; second < 60; second += 2) {
                if (runTwoSeconds() && second >= SECONDS_TO_WITHDRAW) {
                    return Optional.of("STALE_OUTAGE: store_down showed " + second + " s after the first success");
                }
            }
            return Optional.empty();
        }

        /** Sends new items to the healthy instances, and returns whether the status shows an outage afterwards. */
        private boolean runTwoSeconds() {
            for (int i = 0; i < 2 * itemsPerSecond; i++) {
                scene.send(pick(random, healthy), "job" + entities++);
                scene.pass(Endpoints.SECOND.dividedBy(itemsPerSecond));
            }
            return scene.problems().stream().anyMatch(problem -> problem.kind().equals("store_down"));
        }
    }
}
