// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.tests.torture.History.End;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Three processes append to one durable PostgreSQL, run the engine on it and work off a queue, while faults strike one after another.
 * What was appended, delivered, claimed and reported goes to files outside the database, and {@link Checker} and {@link LineChecker}
 * judge it.
 *
 * <p>{@code -Dfanout.torture} says for how long ({@code PT80S} by default; the profile {@code torture} says ten minutes), and
 * {@code -Dfanout.torture.seed} which faults strike whom in which order (1 by default; {@code random} draws and prints a seed).
 * Each run injects all kinds of faults, round by round, one in 40 seconds at the least, and fails if fewer of a kind
 * struck a batch in flight.
 */
@Tag("long")
@Tag("core")
class TortureTest {

    private static final Logger LOG = LoggerFactory.getLogger(TortureTest.class);

    private static final Duration LENGTH = Duration.parse(System.getProperty("fanout.torture", "PT80S"));
    private static final Duration PER_ROUND = Duration.ofSeconds(40);
    private static final int PLANNED = (int) Math.max(1, LENGTH.dividedBy(PER_ROUND));
    private static final Duration CONVERGENCE = Duration.ofMinutes(3);
    private static final int MOST_FINDINGS = 30;

    private final long seed = chooseSeed();
    private final Path directory = Path.of("target", "torture", Long.toString(seed));
    private final SplittableRandom random = new SplittableRandom(seed);
    // somebody's transaction whose connection is gone must not keep its locks for ever
    private final EmbeddedPostgres server = EmbeddedPostgres.builder()
            .durable()
            .set("idle_in_transaction_session_timeout", "10s")
            .start();
    private final TestDatabase database = server.createDatabase();
    private Recorder recorder;
    private Faults faults;

    private static long chooseSeed() {
        String wanted = System.getProperty("fanout.torture.seed", "1");
        long seed = wanted.equals("random") ? new Random().nextLong(Long.MAX_VALUE) : Long.parseLong(wanted);
        System.out.println("-Dfanout.torture.seed=" + seed);
        return seed;
    }

    @BeforeEach
    void start() throws IOException {
        delete(directory);
        Files.createDirectories(directory);
        database.execute(Cast.TABLE);
        Actors.join(database);
        recorder = new Recorder(directory, "driver");
        faults = new Faults(server, database, directory, recorder, random);
        faults.startNodes();
    }

    @AfterEach
    void stop() throws IOException {
        faults.close();
        recorder.close();
        server.close();
    }

    @Test
    void nothing_is_lost_doubled_or_out_of_order_and_no_repeat_is_without_a_cause_whatever_is_killed_stopped_or_cut()
            throws IOException {
        try {
            torture();
            faults.quiet();
            new Rest(database).await(CONVERGENCE);
            faults.stopNodes();
            judge();
        } catch (Throwable failure) {
            Files.writeString(directory.resolve("output"), faults.output() + "server:\n" + server.log());
            throw new AssertionError(
                    failure.getMessage() + "\nThe run's files: " + directory.toAbsolutePath()
                            + "\nThe same faults again: mvn verify -Ptorture -pl fanout-postgres/tests -am"
                            + " -Dtest=TortureTest -Dsurefire.failIfNoSpecifiedTests=false -Dfanout.torture=" + LENGTH
                            + " -Dfanout.torture.seed=" + seed,
                    failure);
        }
        delete(directory);
    }

    /** In rounds of all kinds, each round in another order. A slow machine takes longer for the planned ones, up to a limit. */
    private void torture() {
        long begun = System.nanoTime();
        for (int rounds = 0; !isOver(rounds, System.nanoTime() - begun); rounds++) {
            List<Fault> round = new ArrayList<>(Arrays.asList(Fault.values()));
            Collections.shuffle(round, new Random(random.nextLong()));
            for (Fault fault : round) {
                letRun(Duration.ofMillis(random.nextInt(200, 2_000)));
                faults.inject(fault);
            }
            if (rounds == 0) {
                Actors.joinLate(database);
            }
        }
    }

    private static boolean isOver(int rounds, long elapsed) {
        return elapsed >= LENGTH.toNanos()
                && (rounds >= PLANNED || elapsed >= LENGTH.multipliedBy(3).toNanos());
    }

    private static void letRun(Duration length) {
        long until = System.nanoTime() + length.toNanos();
        for (long left = length.toNanos(); left > 0; left = until - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    private void judge() throws IOException {
        HistoryFiles files = read();
        History history = files.history();
        Map<Fault, Integer> injected = files.faultsInFlight();
        String summary = summary(history, injected);
        LOG.info(summary);
        Files.writeString(directory.resolveSibling(seed + ".summary"), summary + "\n");

        List<String> findings = new ArrayList<>(Checker.check(history, Cast.CHILDREN));
        findings.addAll(LineChecker.check(history, Actors.LINES, Claimer.LEASE));
        assertThat(findings.stream().limit(MOST_FINDINGS))
                .as("%d findings. %s", findings.size(), summary)
                .isEmpty();
        new Rest(database).assertAccountedFor();
        for (Fault fault : Fault.values()) {
            assertThat(injected.getOrDefault(fault, 0))
                    .as("faults injected: %s. %s", fault, summary)
                    .isGreaterThanOrEqualTo(PLANNED);
        }
    }

    /** The files, and the effects that are in the database because they belong there. */
    private HistoryFiles read() throws IOException {
        HistoryFiles files = HistoryFiles.read(directory);
        for (String child : Cast.CHILDREN.keySet()) {
            database.column(Cast.EFFECTS, child).forEach(line -> files.effect(child, line));
        }
        return files;
    }

    private String summary(History history, Map<Fault, Integer> injected) {
        return "seed=" + seed + " length=" + LENGTH + " transactions="
                + history.transactions().size()
                + " unknown=" + count(history, End.UNKNOWN) + " rolledBack=" + count(history, End.ROLLED_BACK)
                + " attempts=" + history.attempts().size() + " effects="
                + history.effects().size() + " repeats="
                + Checker.repeats(history, Cast.CHILDREN)
                + " items=" + LineChecker.items(history) + " handedOut="
                + history.handOuts().size()
                + " causes=" + history.causes().size() + " faults=" + injected;
    }

    private static long count(History history, End end) {
        return history.transactions().stream().filter(one -> one.end() == end).count();
    }

    private static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            files.forEach(file -> {
                try {
                    Files.delete(file);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
        Files.delete(directory);
    }
}
