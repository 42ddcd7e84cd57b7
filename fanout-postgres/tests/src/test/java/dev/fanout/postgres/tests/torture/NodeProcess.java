// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.torture.Holds.Point;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Scanner;

/**
 * One process of a run: an application that appends and works off a queue, with the engine in it. It does what it is told on standard
 * input. Every third leaves claiming and settling to the engine, the others do it by hand.
 */
final class NodeProcess {

    private static final Duration CLOSING = Duration.ofSeconds(30);

    private final Recorder recorder;
    private final HikariDataSource pool;
    private final Holds holds = new Holds();
    private final Fanout<Connection> fanout;
    private final Appenders appenders;
    private final Worker worker;

    private NodeProcess(Path directory, String node, String url, String user, long seed) {
        recorder = new Recorder(directory, node);
        pool = pool(url, user, node);
        Witness store = new Witness(Storage.of(PostgresStore.of(pool)), recorder);
        boolean byHand = Integer.parseInt(node.substring(1)) % 3 > 0;
        fanout = new Cast(recorder, holds, directory, seed).engine(byHand ? store.plain() : store.witnessed());
        appenders = new Appenders(fanout, recorder, seed);
        Queue queue = fanout.queue(Actors.QUEUE);
        worker = byHand ? new Claimer(queue, recorder, holds, seed) : new Handler(queue, store, holds, seed);
    }

    public static void main(String[] arguments) {
        NodeProcess process = new NodeProcess(
                Path.of(arguments[0]), arguments[1], arguments[2], arguments[3], Long.parseLong(arguments[4]));
        process.fanout.start();
        process.appenders.start();
        process.worker.start();
        System.out.println("started");
        process.obey();
    }

    /** An application that does not wait for ever for a network that swallows what it says. */
    private static HikariDataSource pool(String url, String user, String node) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url + "&socketTimeout=10&loginTimeout=3&connectTimeout=3&ApplicationName=" + node);
        config.setUsername(user);
        config.setMaximumPoolSize(8);
        config.setConnectionTimeout(3_000);
        config.setInitializationFailTimeout(-1);
        // or a session that ends while HikariCP asks it for its isolation, the first time, breaks the pool for good
        config.setTransactionIsolation("TRANSACTION_READ_COMMITTED");
        return new HikariDataSource(config);
    }

    private void obey() {
        try (Scanner input = new Scanner(System.in, UTF_8)) {
            while (input.hasNextLine()) {
                obey(input.nextLine().split(" ", -1));
            }
        }
    }

    private void obey(String[] words) {
        switch (words[0]) {
            case "hold" -> holds.arm(Point.valueOf(words[1]), Integer.parseInt(words[2]));
            case "go" -> holds.release();
            case "quiet" -> aside(this::quiet);
            case "stop" -> aside(this::stop);
            default -> throw new IllegalArgumentException(String.join(" ", words));
        }
    }

    private interface Work {
        void run() throws Exception;
    }

    /** What it is told next may be what lets the work end. */
    private static void aside(Work work) {
        Runnable task = () -> {
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        };
        new Thread(task, "obeying").start();
    }

    private void quiet() throws InterruptedException {
        appenders.stop();
        System.out.println("quiet");
    }

    private void stop() throws Exception {
        appenders.stop();
        worker.stop();
        System.out.println("closed in time: " + fanout.close(CLOSING));
        pool.close();
        recorder.close();
        System.exit(0);
    }
}
