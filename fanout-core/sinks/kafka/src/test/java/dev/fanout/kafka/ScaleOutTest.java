// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two databases, each with an engine in its own process, feed one topic. Two consumer processes apply it to a store of
 * files. A producer, a consumer and the broker receive SIGKILL in turn while both shards append.
 */
@Tag("long")
@FanoutTest
class ScaleOutTest {

    private static final int STEP = 40;

    @TempDir
    Path directory;

    private final Broker broker = Broker.shared();
    private final String topic = broker.createTopic(4);
    private final Map<String, Process> processes = new LinkedHashMap<>();

    @Test
    void the_derived_store_equals_both_primaries_after_each_kind_of_process_is_killed(TestDatabase east)
            throws Exception {
        Files.createDirectory(directory.resolve("entities"));
        Files.createFile(directory.resolve("first.log"));
        Files.createFile(directory.resolve("second.log"));
        try (TestDatabase west = east.server().createDatabase()) {
            try {
                startShard("east", east);
                startShard("west", west);
                startMember("first");
                startMember("second");
                awaitFlow();

                kill("east");
                awaitDeliveries("first", "west");
                startShard("east", east);
                awaitAppends(east);
                awaitFlow();

                kill("first");
                awaitAppends(east);
                startMember("first");
                awaitFlow();

                broker.kill();
                awaitAppends(east);
                awaitAppends(west);
                broker.restart();
                awaitFlow();

                stopAppends("east");
                stopAppends("west");
                Set<String> events = primaries(east, west, """
                        select tenant || '-' || id || ' ' || generate_series(1, version) from fanout.entity""");
                until("every event is delivered", () -> delivered().containsAll(events));

                assertThat(delivered()).isEqualTo(events);
                assertThat(stored())
                        .isEqualTo(primaries(east, west, """
                                select concat_ws(' ', tenant || '-' || id, version,
                                                 case when deleted then 'deleted' else state::text end)
                                from fanout.entity"""))
                        .anyMatch(row -> row.startsWith("east") && row.endsWith("deleted"))
                        .anyMatch(row -> row.startsWith("west") && row.endsWith("deleted"));
            } catch (Exception | AssertionError failure) {
                for (String name : processes.keySet()) {
                    System.err.println("Output of " + name + ":\n" + output(name));
                }
                throw failure;
            } finally {
                processes.keySet().forEach(this::kill);
            }
        }
    }

    private void startShard(String tenant, TestDatabase database) throws IOException {
        start(tenant, ScaleOutProcesses.Shard.class, tenant, database.jdbcUrl(), database.user(), database.password());
    }

    private void startMember(String name) throws IOException {
        start(name, ScaleOutProcesses.Member.class, directory.toString(), name);
    }

    private void start(String name, Class<?> program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName(),
                broker.bootstrapServers(),
                topic));
        command.addAll(List.of(arguments));
        processes.put(
                name,
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(
                                directory.resolve(name + ".out").toFile()))
                        .start());
    }

    private void kill(String name) {
        processes.get(name).destroyForcibly().onExit().join();
    }

    private void stopAppends(String tenant) throws IOException {
        processes.get(tenant).getOutputStream().write('\n');
        processes.get(tenant).getOutputStream().flush();
        until(tenant + " stops appending", () -> output(tenant).contains(ScaleOutProcesses.STOPPED));
    }

    /** Waits until both consumers apply further events of both shards. */
    private void awaitFlow() throws IOException {
        for (String member : List.of("first", "second")) {
            awaitDeliveries(member, "east");
            awaitDeliveries(member, "west");
        }
    }

    private void awaitDeliveries(String member, String tenant) throws IOException {
        long target = deliveries(member, tenant) + STEP / 4;
        until(member + " applies events of " + tenant, () -> deliveries(member, tenant) >= target);
    }

    private void awaitAppends(TestDatabase shard) {
        String count = "select count(*) from fanout.event";
        long target = shard.number(count) + STEP;
        until("the shard appends", () -> shard.number(count) >= target);
    }

    private long deliveries(String member, String tenant) throws IOException {
        return log(member).stream().filter(line -> line.startsWith(tenant)).count();
    }

    private Set<String> delivered() throws IOException {
        Set<String> events = new HashSet<>(log("first"));
        events.addAll(log("second"));
        return events;
    }

    private Set<String> stored() throws IOException {
        Set<String> rows = new HashSet<>();
        try (Stream<Path> files = Files.list(directory.resolve("entities"))) {
            for (Path file : files.toList()) {
                String[] fields = Files.readString(file).split(" ", -1);
                rows.add(file.getFileName() + " " + Event.versionOf(Long.parseLong(fields[0])) + " " + fields[1]);
            }
        }
        return rows;
    }

    private List<String> log(String member) throws IOException {
        return Files.readAllLines(directory.resolve(member + ".log"));
    }

    private String output(String name) throws IOException {
        return Files.readString(directory.resolve(name + ".out"));
    }

    private static Set<String> primaries(TestDatabase east, TestDatabase west, String query) {
        Set<String> rows = new HashSet<>(east.column(query));
        rows.addAll(west.column(query));
        return rows;
    }

    private static void until(String what, Callable<Boolean> condition) {
        await(what)
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(250))
                .until(condition);
    }
}
