// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * One seed: every step of every feature, and every fault, in random order. The seed fixes the order and the events, but not the timing
 * of the replicas.
 */
final class Scenario {

    private final List<String> trace = new ArrayList<>();
    private final Cluster cluster;
    private final Random random;
    private final List<Feature> features;

    Scenario(Cluster cluster, long seed) {
        this.cluster = cluster;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.features = List.of(
                new Jobs(cluster, random),
                new ScheduledRuns(cluster),
                new FollowUps(cluster, random),
                new HeldTenant(cluster, random),
                new Erasures(cluster, random));
    }

    void run() {
        features.forEach(feature -> cluster.database.execute(feature.tables()));
        cluster.start(features.stream().map(feature -> feature.bean().getName()).toList());
        for (Feature.Step step : drawSteps()) {
            trace.add(step.name());
            features.forEach(Feature::write);
            step.action().run();
        }
        trace.add("compare");
        verify();
        cluster.eventually(
                () -> assertThat(cluster.problems()).noneMatch(problem -> problem.severity() == Status.Severity.ERROR));
    }

    String trace() {
        return String.join("\n  ", trace);
    }

    /** Interleaves the faults and the features' steps, and keeps each feature's order. */
    private List<Feature.Step> drawSteps() {
        List<Deque<Feature.Step>> sequences = new ArrayList<>();
        features.forEach(feature -> sequences.add(new ArrayDeque<>(feature.steps())));
        faults().forEach(fault -> sequences.add(new ArrayDeque<>(List.of(fault))));
        List<Deque<Feature.Step>> turns = new ArrayList<>();
        sequences.forEach(sequence -> turns.addAll(Collections.nCopies(sequence.size(), sequence)));
        Collections.shuffle(turns, random);
        return turns.stream().map(Deque::removeFirst).toList();
    }

    private List<Feature.Step> faults() {
        Duration outage = Duration.ofMillis(500 + random.nextInt(3_000));
        return List.of(
                fault("kill", gates -> cluster.killReplicaAt(gates.get(random.nextInt(gates.size())))),
                fault("outage of " + outage, _ -> cluster.cutOffDatabase(outage)),
                fault("deploy", _ -> cluster.deploy()));
    }

    /** Returns a step in which the fault meets a running call of each feature. The fault receives the gates of those calls. */
    private Feature.Step fault(String name, Consumer<List<String>> fault) {
        return new Feature.Step(name, () -> {
            List<String> gates = features.stream()
                    .flatMap(feature -> feature.blockCall().stream())
                    .toList();
            gates.forEach(cluster::awaitCallAt);
            features.forEach(Feature::write);
            fault.accept(gates);
            cluster.openGates();
            verify();
        });
    }

    private void verify() {
        features.forEach(feature -> cluster.eventually(feature::verify));
    }
}
