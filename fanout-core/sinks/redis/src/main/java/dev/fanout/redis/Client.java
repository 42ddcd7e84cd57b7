// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import dev.fanout.FanoutException;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.ScanIteration;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.providers.ClusterConnectionProvider;
import redis.clients.jedis.providers.PooledConnectionProvider;
import redis.clients.jedis.resps.ScanResult;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Runs pipelines and scans in the same way on a single server and on a cluster, with Jedis 7.4 or 8. */
final class Client {

    private static final Logger LOG = LoggerFactory.getLogger(Client.class);
    private static final int SCAN_COUNT = 1_000;

    /** The errors of a server that may no longer be the master. */
    private static final List<String> NOT_MASTER = List.of("READONLY", "MASTERDOWN", "NOREPLICAS");

    final UnifiedJedis jedis;
    private final @Nullable Object provider;

    // Called by reflection, because only the cluster client of Jedis 8 has it.
    private final @Nullable Method refreshTopology;

    // A cluster pipeline holds one connection while it borrows the next. Without a limit, many partitions could
    // exhaust the pools (8 connections per node by default) and deadlock.
    private final Semaphore pipelines = new Semaphore(4, true);

    Client(UnifiedJedis jedis) {
        this.jedis = jedis;
        this.refreshTopology = find(jedis.getClass(), "refreshClusterTopology");
        this.provider = provider(jedis);
    }

    @Nullable
    ClusterConnectionProvider cluster() {
        return provider instanceof ClusterConnectionProvider cluster ? cluster : null;
    }

    /** Returns a value that is equal for the keys that a pipeline sends to the same master. */
    Object master(byte[] key) {
        return provider instanceof ClusterConnectionProvider cluster
                ? String.valueOf(cluster.getNode(JedisClusterCRC16.getSlot(key)))
                : "";
    }

    /** Runs a write, and reconnects if it fails because the server is not the master. */
    <R> R onMaster(Supplier<R> write) {
        try {
            return write.get();
        } catch (JedisDataException failure) {
            String message = String.valueOf(failure.getMessage());
            if (NOT_MASTER.stream().anyMatch(message::contains)) {
                reconnect();
            }
            throw failure;
        }
    }

    /**
     * Closes the idle connections to a single address. They stay with the old master when a failover moves the address,
     * and Jedis keeps them because they work. Sentinel and cluster clients find the new master themselves.
     */
    void reconnect() {
        if (provider instanceof PooledConnectionProvider pooled) {
            pooled.getPool().clear();
        }
    }

    /**
     * Sends one command per item in a pipeline, and returns one reply per item.
     *
     * <p>The caller must repeat each failed command outside the pipeline. Only then does Jedis follow MOVED and ASK,
     * refresh its slot map after a failover, and report the exact error.
     */
    <I, R> List<Reply<R>> pipeline(List<I> items, BiFunction<AbstractPipeline, I, Response<? extends R>> command)
            throws InterruptedException {
        if (items.isEmpty()) {
            return new ArrayList<>();
        }
        List<Response<? extends R>> responses = new ArrayList<>(items.size());
        RuntimeException broken = null;
        pipelines.acquire();
        try (AbstractPipeline pipeline = jedis.pipelined()) {
            for (I item : items) {
                responses.add(command.apply(pipeline, item));
            }
        } catch (RuntimeException failure) {
            LOG.debug("A pipeline failed; its commands are repeated one by one", failure);
            responses.clear();
            broken = failure;
        } finally {
            pipelines.release();
        }
        List<Reply<R>> replies = new ArrayList<>(items.size());
        for (int i = 0; i < items.size(); i++) {
            replies.add(i < responses.size() ? Reply.of(responses.get(i)) : new Reply<>(null, broken));
        }
        return replies;
    }

    /** Runs scripts in a pipeline, and returns their replies. Repeats a failed call alone, and throws if it fails again. */
    List<@Nullable Object> run(List<Script.Call> calls) {
        try {
            return runInterruptibly(calls);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new FanoutException("interrupted while waiting for Redis", interrupted);
        }
    }

    List<@Nullable Object> runInterruptibly(List<Script.Call> calls) throws InterruptedException {
        return pipelineOrRepeat(calls, (pipeline, call) -> call.addTo(pipeline), this::runAlone);
    }

    /** Sends a {@link #pipeline}, repeats each failed command alone, and returns one result per item. */
    <I, R> List<@Nullable R> pipelineOrRepeat(
            List<I> items,
            BiFunction<AbstractPipeline, I, Response<? extends R>> command,
            Function<I, @Nullable R> alone)
            throws InterruptedException {
        List<Reply<R>> replies = pipeline(items, command);
        List<@Nullable R> results = new ArrayList<>();
        for (int i = 0; i < items.size(); i++) {
            results.add(replies.get(i).succeeded() ? replies.get(i).value() : alone.apply(items.get(i)));
        }
        return results;
    }

    @Nullable
    Object runAlone(Script.Call call) {
        return onMaster(() -> call.run(jedis));
    }

    /** Passes the keys of matching hashes on all nodes to the consumer, page by page. A key may occur repeatedly. */
    void scanHashes(String pattern, PageConsumer consumer) throws InterruptedException {
        if (cluster() == null) {
            // scanIteration never returns its connection to a provider that does not expose its pools.
            ScanParams params = new ScanParams().match(pattern).count(SCAN_COUNT);
            ScanResult<String> page = null;
            do {
                page = jedis.scan(page == null ? ScanParams.SCAN_POINTER_START : page.getCursor(), params, "hash");
                accept(consumer, page);
            } while (!page.isCompleteIteration());
            return;
        }
        if (refreshTopology != null) {
            // A stale node list would omit a new master, or include a failed one.
            invoke(refreshTopology);
        }
        ScanIteration scan = jedis.scanIteration(SCAN_COUNT, pattern, "hash");
        while (!scan.isIterationCompleted()) {
            accept(consumer, scan.nextBatch());
        }
    }

    private static void accept(PageConsumer consumer, ScanResult<String> page) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        consumer.accept(page.getResult());
    }

    static boolean isWrongType(RuntimeException failure) {
        // Redis 6 puts its own text before an error that a script raises.
        return String.valueOf(failure.getMessage()).contains("WRONGTYPE Operation");
    }

    private void invoke(Method method) {
        try {
            method.invoke(jedis);
        } catch (InvocationTargetException failure) {
            throw failure.getCause() instanceof RuntimeException cause
                    ? cause
                    : new FanoutException("cannot call " + method, failure.getCause());
        } catch (IllegalAccessException failure) {
            throw new FanoutException("cannot call " + method, failure);
        }
    }

    /** Reads a protected field, because only some client classes expose their pool or their slot map. */
    private static @Nullable Object provider(UnifiedJedis jedis) {
        try {
            Field field = UnifiedJedis.class.getDeclaredField("provider");
            field.setAccessible(true);
            return field.get(jedis);
        } catch (ReflectiveOperationException | InaccessibleObjectException failure) {
            throw new FanoutException("cannot read UnifiedJedis.provider: use Jedis 7.4 or 8", failure);
        }
    }

    private static @Nullable Method find(Class<?> type, String name) {
        try {
            return type.getMethod(name);
        } catch (NoSuchMethodException absent) {
            return null;
        }
    }

    /** The result of a pipelined command. A command that did not succeed may still have run. */
    record Reply<R>(@Nullable R value, @Nullable RuntimeException failure) {

        static <R> Reply<R> of(Response<? extends R> response) {
            try {
                return new Reply<>(response.get(), null);
            } catch (RuntimeException errorOrNoReply) {
                return new Reply<>(null, errorOrNoReply);
            }
        }

        boolean succeeded() {
            return failure == null;
        }
    }

    @FunctionalInterface
    interface PageConsumer {
        void accept(List<String> keys) throws InterruptedException;
    }
}
