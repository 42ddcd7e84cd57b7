// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Commits, and then writes to all stores in parallel. Each store write has a timeout and three attempts, with exponential
 * backoff and jitter. A write that fails every attempt is logged, and does not fail the request.
 */
final class DualWrites implements Application.Contender {

    private static final int ATTEMPTS = 3;

    /** Writes a value, or deletes it if it is empty, unless the store has seen a newer version. */
    private static final String WRITE_IF_NEWER = """
            if tonumber(redis.call('GET', KEYS[2]) or 0) >= tonumber(ARGV[1]) then return 0 end
            redis.call('SET', KEYS[2], ARGV[1])
            if ARGV[2] == '' then redis.call('DEL', KEYS[1]) else redis.call('SET', KEYS[1], ARGV[2]) end
            return 1
            """;

    private static final Logger LOG = LoggerFactory.getLogger(DualWrites.class);

    private final Approach approach;
    private final DataSource pool;
    private final Map<Replica, UnifiedJedis> stores;
    private final ExecutorService writers = Executors.newCachedThreadPool();
    private final @Nullable Auditing shadow;

    DualWrites(Approach approach, DataSource pool, Map<Replica, UnifiedJedis> stores, Duration lease) {
        this.approach = approach;
        this.pool = pool;
        this.stores = stores;
        this.shadow = approach == Approach.SHADOW ? Auditing.shadow(pool, stores, lease) : null;
    }

    @Override
    public void start() {
        if (approach == Approach.SWEEP) {
            stores.forEach(
                    (replica, redis) -> Application.repeat(Plan.CHECK_INTERVAL, () -> Sweep.run(pool, replica, redis)));
        }
        if (shadow != null) {
            shadow.start();
        }
    }

    @Override
    public void handle(String table, Write write, Runnable committed) throws Exception {
        Tables.Row row;
        try (Connection tx = pool.getConnection()) {
            tx.setAutoCommit(false);
            row = Tables.write(tx, table, write);
            tx.commit();
        }
        committed.run();
        List<Callable<Boolean>> calls = new ArrayList<>();
        stores.forEach((replica, redis) -> {
            if (replica.table().equals(table)) {
                calls.add(() -> writeWithRetries(replica, redis, write, row));
            }
        });
        for (Future<Boolean> call : writers.invokeAll(calls)) {
            call.get();
        }
    }

    @Override
    public void settle() throws Exception {
        if (approach == Approach.SWEEP) {
            for (Map.Entry<Replica, UnifiedJedis> store : stores.entrySet()) {
                Sweep.run(pool, store.getKey(), store.getValue());
            }
        }
        if (shadow != null) {
            shadow.awaitPass();
        }
    }

    private boolean writeWithRetries(Replica replica, UnifiedJedis redis, Write write, Tables.Row row)
            throws InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                if (approach == Approach.VERSIONED) {
                    redis.eval(
                            WRITE_IF_NEWER,
                            List.of(Write.KEY_PREFIX + write.id(), "version:" + write.id()),
                            List.of("" + row.version(), Objects.requireNonNullElse(row.value(), "")));
                } else {
                    apply(redis, write.kind(), write.id(), row.value());
                }
                return true;
            } catch (JedisException failure) {
                if (attempt == ATTEMPTS) {
                    LOG.error("Could not write {} to {}: {}", write.id(), replica.name(), failure.toString());
                    Signal.emit(replica, write.id());
                    return false;
                }
                long backoff = Plan.BACKOFF.toMillis() << (attempt - 1);
                Thread.sleep(backoff / 2 + ThreadLocalRandom.current().nextLong(backoff));
            }
        }
    }

    /** The unconditional effect of a write. Items are idempotent, and counters are not. */
    static void apply(UnifiedJedis redis, Write.Kind kind, String id, @Nullable String value) {
        String key = Write.KEY_PREFIX + id;
        switch (kind) {
            case PUT -> redis.set(key, Objects.requireNonNull(value));
            case INCREMENT -> redis.incrBy(key, 1);
            case DELETE -> redis.del(key);
        }
    }
}
