// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.testkit.EmbeddedPostgres;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Starts the servers, and runs all approaches at the same time so that they share the machine's load. */
final class Experiment {

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    private Experiment() {}

    /** Runs a plan, and writes the applications' logs to a directory. */
    static List<Result> run(Plan plan, Path directory) throws Exception {
        Experiment experiment = new Experiment();
        try {
            return experiment.measure(plan, Files.createDirectories(directory));
        } finally {
            for (AutoCloseable resource : experiment.resources) {
                resource.close();
            }
        }
    }

    private List<Result> measure(Plan plan, Path directory) throws Exception {
        List<RedisServer> servers = new ArrayList<>();
        List<StoreLog> logs = new ArrayList<>();
        for (int i = 0; i < plan.stores(); i++) {
            servers.add(closeLater(new RedisServer()));
            logs.add(closeLater(new StoreLog(servers.get(i).port())));
        }
        EmbeddedPostgres postgres = closeLater(
                EmbeddedPostgres.builder().set("track_commit_timestamp", "on").start());
        List<Trial> trials = new ArrayList<>();
        for (Approach approach : plan.approaches()) {
            trials.add(closeLater(new Trial(plan, approach, postgres.createDatabase(), servers, directory)));
        }

        inParallel(trials, Trial::prepare);
        List<Workload.Step> steps = Workload.of(plan);
        long start = Clock.now();
        inParallel(trials, trial -> trial.run(steps, start));
        trials.forEach(Trial::stop);
        long end = Clock.now();

        List<Map<Integer, List<Change>>> changes = new ArrayList<>();
        for (StoreLog log : logs) {
            changes.add(log.finish());
        }
        List<Result> results = new ArrayList<>();
        for (Trial trial : trials) {
            results.addAll(trial.results(
                    replica -> checked(
                            replica,
                            changes.get(replica.index()).getOrDefault(replica.database(), List.of()),
                            servers.get(replica.index())),
                    end));
        }
        return results;
    }

    /** Refuses a recorded history that does not lead to what the store really holds. */
    private static List<Change> checked(Replica replica, List<Change> changes, RedisServer server) {
        if (!Oracle.contents(changes).equals(server.contents(replica))) {
            throw new IllegalStateException(
                    "The oracle missed a change of " + replica + ", so the results are invalid");
        }
        return changes;
    }

    private interface Task {
        void run(Trial trial) throws Exception;
    }

    private static void inParallel(List<Trial> trials, Task task) throws InterruptedException, ExecutionException {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            CompletionService<Trial> finished = new ExecutorCompletionService<>(threads);
            for (Trial trial : trials) {
                var _ = finished.submit(() -> {
                    task.run(trial);
                    return trial;
                });
            }
            for (int i = 0; i < trials.size(); i++) {
                finished.take().get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
