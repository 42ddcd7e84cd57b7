// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.combination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.core.ThrowingRunnable;
import tools.jackson.databind.json.JsonMapper;

/** Two {@link Replica} processes that reach the database through a proxy, and an operator who reaches it directly. */
final class Cluster implements AutoCloseable {

    /** The tenants that all features share. They use the same ids, so a row in the wrong tenant differs from the model. */
    static final List<String> TENANTS = List.of("acme", "bolt", "core");

    private static final Duration PATIENCE = Duration.ofMinutes(8);
    private static final JsonMapper JSON = new JsonMapper();

    final TestDatabase database;

    private final TcpProxy proxy;
    private final Fanout<Connection> operator;
    private final List<ChildJvm> replicas = new ArrayList<>();
    private final List<ChildJvm> everStarted = new ArrayList<>();
    private List<String> beans = List.of();
    private int release = 1;
    private int gates;
    private Optional<Instant> deployedAt = Optional.empty();

    Cluster(TestDatabase database) {
        this.database = database;
        this.operator = Fanout.builder(PostgresStore.of(database.pool(2))).build();
        this.proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        database.execute("""
                create table request (no bigserial primary key, tenant text not null, class text not null, json text not null);
                create table closed_gate (name text primary key)""");
    }

    void start(List<String> beanClasses) {
        beans = beanClasses;
        replicas.add(startReplica());
        replicas.add(startReplica());
        replicas.forEach(Cluster::awaitReady);
    }

    Fanout<Connection> operator() {
        return operator;
    }

    List<Status.Problem> problems() {
        return operator.inspect().problems(operator.status());
    }

    Instant now() {
        return operator.inspect().databaseTime().orElseThrow();
    }

    /** Returns when the last replica of the first release ended. */
    Optional<Instant> deployedAt() {
        return deployedAt;
    }

    /** Lets some replica publish the event with this current tenant, exactly once and in the order of these calls. */
    void publish(String tenant, Record event) {
        database.execute(
                "insert into request (tenant, class, json) values (?, ?, ?)",
                tenant,
                event.getClass().getName(),
                JSON.writeValueAsString(event));
    }

    void awaitAppended() {
        eventually(() -> assertThat(database.column("select no from request")).isEmpty());
    }

    /** Closes a new gate, and returns its name. */
    String closeGate(String prefix) {
        String name = prefix + "-" + ++gates;
        database.execute("insert into closed_gate values (?)", name);
        return name;
    }

    void openGates() {
        database.execute("delete from closed_gate");
    }

    void awaitCallAt(String gate) {
        eventually(() -> assertThat(replicaAt(gate)).as("a call at %s", gate).isPresent());
    }

    private Optional<ChildJvm> replicaAt(String gate) {
        return replicas.stream()
                .filter(replica -> replica.output().contains(Gate.announcement(gate)))
                .findFirst();
    }

    /** Sends SIGKILL to the replica whose call waits at the gate, and replaces it. */
    void killReplicaAt(String gate) {
        ChildJvm victim = replicaAt(gate).orElseThrow();
        victim.kill();
        replicas.remove(victim);
        replicas.add(startReplica());
        awaitReady(replicas.getLast());
    }

    /** Resets the replicas' connections, and refuses new ones for a while. */
    void cutOffDatabase(Duration length) {
        proxy.refuse();
        LockSupport.parkNanos(length.toNanos());
        proxy.resume();
    }

    /** Starts the next release beside the running one, and then stops the old replicas with SIGTERM, one after the other. */
    void deploy() {
        release++;
        List<ChildJvm> old = List.copyOf(replicas);
        old.forEach(_ -> replicas.add(startReplica()));
        for (int i = 0; i < old.size(); i++) {
            awaitReady(replicas.get(old.size() + i));
            old.get(i).terminate();
            old.get(i).awaitExit(PATIENCE);
        }
        replicas.removeAll(old);
        deployedAt = Optional.of(now());
    }

    /** Repeats the assertion until it passes. Fails at once if a replica has ended by itself. */
    void eventually(ThrowingRunnable assertion) {
        await().atMost(PATIENCE)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .failFast("a replica has ended", () -> !replicas.stream().allMatch(ChildJvm::isAlive))
                .untilAsserted(assertion);
    }

    private ChildJvm startReplica() {
        ChildJvm replica = ChildJvm.running(Replica.class)
                .options("-Xmx192m", "-XX:+UseSerialGC")
                .arguments(
                        "--spring.main.banner-mode=off",
                        "--spring.main.sources=" + String.join(",", beans),
                        "--spring.datasource.url=" + proxy.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--spring.datasource.hikari.minimum-idle=2",
                        "--fanout.lease-length=6s",
                        "--fanout.retry-backoff=100ms",
                        "--fanout.retry-backoff-cap=1s",
                        "--fanout.shutdown-timeout=2s",
                        // On a busy machine, a call waits long at its gate, and a job's lease expires often.
                        "--fanout.handler-timeout=10m",
                        "--fanout.attempts=50",
                        "--release=" + release)
                .start();
        everStarted.add(replica);
        return replica;
    }

    private static void awaitReady(ChildJvm replica) {
        replica.awaitLine(Replica.READY, PATIENCE);
    }

    void printOutput() {
        everStarted.forEach(replica -> System.out.println(replica + ":\n" + replica.output()));
    }

    @Override
    public void close() {
        everStarted.forEach(ChildJvm::close);
        proxy.close();
        operator.close();
    }
}
