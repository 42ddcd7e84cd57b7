// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** The programs of {@link ScaleOutTest}. Each ends when its standard input closes, so none outlives the test. */
final class ScaleOutProcesses {

    static final String STOPPED = "The appends have stopped.";

    private static final Settings SETTINGS = Settings.defaults()
            .heartbeatInterval(Duration.ofMillis(500))
            .leaseLength(Duration.ofSeconds(3))
            .retryBackoff(Duration.ofMillis(100))
            .retryBackoffCap(Duration.ofSeconds(1));

    private ScaleOutProcesses() {}

    /** Returns a latch that opens at the first line of input. */
    private static CountDownLatch watchInput() {
        CountDownLatch line = new CountDownLatch(1);
        Thread watcher = new Thread(() -> {
            try {
                new BufferedReader(new InputStreamReader(System.in, UTF_8))
                        .lines()
                        .forEach(ignored -> line.countDown());
            } finally {
                Runtime.getRuntime().halt(0);
            }
        });
        watcher.start();
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        return line;
    }

    /** One shard's engine, which changes and deletes its tenant's assets until it reads a line. */
    static final class Shard {

        private Shard() {}

        public static void main(String[] args) throws Exception {
            CountDownLatch stop = watchInput();
            String tenant = args[2];
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(args[3]);
            pool.setUsername(args[4]);
            pool.setPassword(args[5]);
            pool.setMaximumPoolSize(5);
            KafkaSink sink = KafkaSink.builder(Map.of("bootstrap.servers", args[0]), args[1])
                    .source("/" + tenant)
                    .build();
            Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).settings(SETTINGS).stream(
                            "assets", s -> s.entities("asset"))
                    .child("kafka", c -> c.of("assets").fromBeginning().selfGated(sink))
                    .build();
            fanout.start();
            Random random = new Random();
            while (!stop.await(20, TimeUnit.MILLISECONDS)) {
                EntityRef asset = new EntityRef(tenant, "asset", String.valueOf(random.nextInt(100)));
                int value = random.nextInt(1_000_000);
                fanout.inTransaction(tx -> {
                    boolean exists = fanout.find(tx, asset)
                            .filter(entity -> !entity.deleted())
                            .isPresent();
                    Append append = Append.to(asset);
                    return fanout.append(
                            tx,
                            exists && value % 3 == 0
                                    ? append.deleted()
                                    : append.state(value).event("asset.changed", value));
                });
            }
            System.out.println(STOPPED);
        }
    }

    /** One member of the consumer group. It is given no database. */
    static final class Member {

        private Member() {}

        public static void main(String[] args) {
            watchInput();
            Map<String, Object> kafka =
                    Map.of("bootstrap.servers", args[0], "session.timeout.ms", 4_000, "heartbeat.interval.ms", 500);
            KafkaProjectionRunner.builder(kafka, "scale-out")
                    .topics(args[1])
                    .selfGated(new FileStore(Path.of(args[2]), args[3]))
                    .settings(SETTINGS)
                    .build()
                    .start();
        }
    }

    /**
     * A version-gated store that processes share: one file per entity, replaced under a file lock. Each process also
     * logs its deliveries, because a later version would hide a lost event.
     */
    record FileStore(Path directory, String member) implements Projection {

        @Override
        public synchronized Outcome apply(Event event) throws IOException {
            String name = event.entity().tenant() + "-" + event.entity().id();
            Path file = directory.resolve("entities").resolve(name);
            try (FileChannel lock =
                    FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                lock.lock();
                if (!Files.exists(file)
                        || Long.parseLong(Files.readString(file).split(" ", -1)[0]) < event.gateVersion()) {
                    String value = event.deleted() ? "deleted" : event.payload().json();
                    Path next = Files.writeString(directory.resolve("next"), event.gateVersion() + " " + value);
                    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
                }
                Files.writeString(
                        directory.resolve(member + ".log"),
                        name + " " + event.version() + "\n",
                        StandardOpenOption.APPEND);
            }
            return Outcome.applied();
        }
    }
}
