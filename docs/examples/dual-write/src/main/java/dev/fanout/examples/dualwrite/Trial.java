// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the workload against one approach, which has its own database, proxies and processes. */
final class Trial implements AutoCloseable {

    private final Plan plan;
    private final Approach approach;
    private final TestDatabase database;
    private final Path log;
    private final Map<Replica, FaultProxy> proxies = new LinkedHashMap<>();
    private final NavigableMap<Long, Failure> phases = new TreeMap<>();
    private final Queue<Signal> signals = new ConcurrentLinkedQueue<>();
    private final Queue<ApplicationProcess> processes = new ConcurrentLinkedQueue<>();
    private ApplicationProcess active;
    private final Queue<ApplicationProcess> standbys = new ArrayDeque<>();
    private int unconfirmedCommits;

    Trial(Plan plan, Approach approach, TestDatabase database, List<RedisServer> servers, Path directory)
            throws IOException {
        this.plan = plan;
        this.approach = approach;
        this.database = database;
        this.log = Files.writeString(directory.resolve(approach.name().toLowerCase(Locale.ROOT) + ".log"), "");
        Tables.create(database, plan.storeCounts());
        for (Replica replica : Replica.all(approach, plan.storeCounts())) {
            proxies.put(replica, new FaultProxy(servers.get(replica.index()).port(), plan.seed() + replica.index()));
        }
        active = launch();
    }

    /** Starts the application, and a standby for each kill, so that no JVM starts during the observation. */
    void prepare() throws IOException, InterruptedException {
        active.await(Application.READY, 1);
        active.send(Application.START);
        for (int i = 0; i < plan.cycles(); i++) {
            ApplicationProcess standby = launch();
            standby.await(Application.READY, 1);
            standbys.add(standby);
        }
    }

    /** Sends each step at its time, whether or not earlier writes have finished, and waits for the approach to settle. */
    void run(List<Workload.Step> steps, long start) throws IOException, InterruptedException {
        for (Workload.Step step : steps) {
            TimeUnit.MICROSECONDS.sleep(start + step.at() * 1_000L - Clock.now());
            switch (step.action()) {
                case Workload.Begin(Failure failure) -> phases.put(Clock.now(), failure);
                case Workload.Send(List<Write> writes, List<Integer> dropReplyOf) -> {
                    for (int store : dropReplyOf) {
                        writes.forEach(write -> proxiesOf(store).forEach(proxy -> proxy.dropReplyTo(write.id())));
                    }
                    send(writes);
                }
                case Workload.Network(int store, boolean cut) ->
                    proxiesOf(store).forEach(proxy -> proxy.cut(cut));
                case Workload.Kill(List<Write> writes) -> kill(writes);
            }
        }
        Thread.sleep(plan.tail());
        active.send(Application.SETTLE);
        active.await(Application.SETTLED, 1);
    }

    private void kill(List<Write> writes) throws IOException, InterruptedException {
        // The cut holds the window between the commit and the store write open, equally for every approach.
        proxies.values().forEach(proxy -> proxy.cut(true));
        send(writes);
        active.await(Application.COMMITTED, unconfirmedCommits);
        active.kill();
        unconfirmedCommits = 0;
        proxies.values().forEach(proxy -> proxy.cut(false));
        active = standbys.remove();
        active.send(Application.START);
    }

    private void send(List<Write> writes) throws IOException {
        active.send(writes.stream().map(Write::line).collect(Collectors.joining("\n")));
        unconfirmedCommits += writes.size() * plan.storeCounts().size();
    }

    private Stream<FaultProxy> proxiesOf(int store) {
        return proxies.entrySet().stream()
                .filter(entry -> entry.getKey().index() == store)
                .map(Map.Entry::getValue);
    }

    private ApplicationProcess launch() throws IOException {
        ApplicationProcess process = new ApplicationProcess(
                List.of(
                        approach.name(),
                        database.jdbcUrl(),
                        database.user(),
                        database.password(),
                        "" + plan.lease(),
                        plan.storeCounts().stream().map(String::valueOf).collect(Collectors.joining(",")),
                        proxies.values().stream()
                                .map(proxy -> "" + proxy.port())
                                .collect(Collectors.joining(","))),
                log,
                signals::add);
        processes.add(process);
        return process;
    }

    void stop() {
        processes.forEach(ApplicationProcess::kill);
    }

    /** Lets the oracle compare each table with its stores. Call it after {@link #stop}. */
    List<Result> results(Function<Replica, List<Change>> storeChanges, long end) throws SQLException {
        List<Result> results = new ArrayList<>();
        long start = phases.firstKey();
        for (int stores : plan.storeCounts()) {
            List<Change> table = Tables.changes(database, Replica.table(stores));
            List<Divergence> divergences = new ArrayList<>();
            List<Long> lags = new ArrayList<>();
            for (Replica replica : Replica.all(approach, List.of(stores))) {
                List<Signal> ofStore = signals.stream()
                        .filter(signal -> signal.store().equals(replica.name()))
                        .toList();
                Oracle.Findings findings = Oracle.compare(table, storeChanges.apply(replica), phases, ofStore, end);
                // Slow writes of a JVM that is warming up are not part of the observation.
                findings.divergences().stream()
                        .filter(divergence -> divergence.start() >= start || divergence.stillWrong())
                        .forEach(divergences::add);
                lags.addAll(findings.lags());
            }
            long writes = table.stream().filter(change -> change.at() >= start).count();
            results.add(new Result(approach, stores, writes, end - start, divergences, lags));
        }
        return results;
    }

    @Override
    public void close() {
        stop();
        proxies.values().forEach(FaultProxy::close);
    }
}
