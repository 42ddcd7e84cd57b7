// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * The process under test. It takes writes on standard input and runs each against one table per store count. It
 * reports commits and signals on standard output, and logs to standard error.
 */
final class Application {

    static final String START = "start";
    static final String SETTLE = "settle";
    static final String READY = "ready";
    static final String COMMITTED = "committed";
    static final String SETTLED = "settled";

    private static final int TIMEOUT_MILLIS = 500;
    private static final Logger LOG = LoggerFactory.getLogger(Application.class);

    private Application() {}

    /** The code that differs between the approaches. */
    interface Contender {

        /** Starts the background work. Until then the process is a standby. */
        void start();

        /** Commits a write, runs {@code committed}, and returns when the request is finished. */
        void handle(String table, Write write, Runnable committed) throws Exception;

        /** Waits until the background work has seen all finished requests. */
        void settle() throws Exception;
    }

    /** Takes the approach, the JDBC URL, user and password, the lease, the store counts and the stores' ports. */
    public static void main(String[] args) {
        try {
            run(args);
            System.exit(0);
        } catch (Exception failure) {
            abort(failure);
        }
    }

    private static void run(String[] args) throws Exception {
        Approach approach = Approach.valueOf(args[0]);
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(args[1]);
        pool.setUsername(args[2]);
        pool.setPassword(args[3]);
        pool.setMaximumPoolSize(8);
        pool.setMinimumIdle(3);
        Duration lease = Duration.ofMillis(Long.parseLong(args[4]));
        List<Integer> storeCounts = numbers(args[5]);
        List<Integer> ports = numbers(args[6]);
        Map<Replica, UnifiedJedis> stores = new LinkedHashMap<>();
        for (Replica replica : Replica.all(approach, storeCounts)) {
            stores.put(replica, connect(replica, ports.get(stores.size())));
        }
        Contender contender = approach.usesOutbox()
                ? new Outbox(approach, pool, stores, lease)
                : new DualWrites(approach, pool, stores, lease);
        warmUp(pool, stores);
        System.out.println(READY);

        ExecutorService requests = Executors.newCachedThreadPool();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            if (line.equals(START)) {
                contender.start();
            } else if (line.equals(SETTLE)) {
                requests.shutdown();
                if (requests.awaitTermination(1, TimeUnit.MINUTES)) {
                    contender.settle();
                    System.out.println(SETTLED);
                }
            } else {
                Write write = Write.parse(line);
                storeCounts.forEach(count -> requests.execute(() -> handle(contender, Replica.table(count), write)));
            }
        }
    }

    /** Loads the drivers' classes, so that a standby serves its first requests about as fast as the later ones. */
    private static void warmUp(DataSource pool, Map<Replica, UnifiedJedis> stores) throws SQLException {
        for (Map.Entry<Replica, UnifiedJedis> store : stores.entrySet()) {
            try (Connection tx = pool.getConnection()) {
                tx.setAutoCommit(false);
                Tables.write(tx, store.getKey().table(), new Write(Write.Kind.PUT, "warmup", 0));
                tx.rollback();
            }
            try {
                store.getValue().ping();
            } catch (JedisException timedOut) {
                // The machine is busy while the JVMs start.
            }
        }
    }

    private static void handle(Contender contender, String table, Write write) {
        try {
            contender.handle(table, write, () -> System.out.println(COMMITTED));
        } catch (Exception failure) {
            abort(failure);
        }
    }

    /** Runs a task in the background, with a pause between its runs. */
    static void repeat(Duration pause, Callable<?> task) {
        Threads.start("background", () -> {
            try {
                while (true) {
                    task.call();
                    Thread.sleep(pause);
                }
            } catch (Exception failure) {
                abort(failure);
            }
        });
    }

    /** A failure that was not injected would distort the results, so it ends the experiment. */
    private static void abort(Exception failure) {
        LOG.error("Unexpected failure", failure);
        Runtime.getRuntime().halt(1);
    }

    private static UnifiedJedis connect(Replica replica, int port) {
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setMaxTotal(64);
        pool.setMaxWait(Duration.ofSeconds(5));
        pool.setJmxEnabled(false);
        return RedisClient.builder()
                .hostAndPort(RedisServer.HOST, port)
                .clientConfig(DefaultJedisClientConfig.builder()
                        .resp2()
                        .database(replica.database())
                        .timeoutMillis(TIMEOUT_MILLIS)
                        .build())
                .poolConfig(pool)
                .build();
    }

    private static List<Integer> numbers(String list) {
        return Arrays.stream(list.split(",", -1)).map(Integer::valueOf).toList();
    }
}
