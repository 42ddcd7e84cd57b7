// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Projection;
import dev.fanout.benchmarks.SinkTarget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import redis.clients.jedis.AbstractPipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.UnifiedJedis;

/** A server without persistence. The plain client pipelines one script call per row, which compares versions. */
public final class RedisTarget implements SinkTarget {

    private static final String PREFIX = "orders:default:" + ENTITY_TYPE + ":";

    private static final String SCRIPT = """
            local held = redis.call('HGET', KEYS[1], 'version')
            if held and tonumber(held) >= tonumber(ARGV[1]) then
              return 0
            end
            return redis.call('HSET', KEYS[1], 'version', ARGV[1], 'value', ARGV[2])
            """;

    private final Path directory;
    private final RedisServer server;
    private final UnifiedJedis jedis;

    public RedisTarget() throws IOException {
        directory = Files.createTempDirectory("fanout-redis");
        server = new RedisServer(directory);
        jedis = Clients.single(server.port());
    }

    @Override
    public Workload workload() {
        return new Workload(30_000, 30_000, number -> PAYLOAD, 1_000, false);
    }

    @Override
    public Projection openSink() {
        return RedisSink.builder(jedis, "orders").build();
    }

    @Override
    public SinkTarget.Client openClient() {
        String sha = jedis.scriptLoad(SCRIPT);
        return rows -> {
            try (AbstractPipeline pipeline = jedis.pipelined()) {
                for (Row row : rows) {
                    pipeline.evalsha(sha, 1, PREFIX + row.entityId(), Long.toString(row.version()), row.payload());
                }
            }
        };
    }

    @Override
    public void verifyAndClear(int events) {
        List<Response<String>> values;
        try (AbstractPipeline pipeline = jedis.pipelined()) {
            values = IntStream.range(0, events)
                    .mapToObj(number -> pipeline.hget(PREFIX + "order-" + number, "value"))
                    .toList();
        }
        long stored =
                values.stream().filter(value -> PAYLOAD.equals(value.get())).count();
        assertThat(stored).as("stored values").isEqualTo(events);
        jedis.flushAll();
    }

    @Override
    public void stop() throws IOException {
        jedis.close();
        server.close();
        Files.delete(directory.resolve("server.log"));
        Files.delete(directory);
    }
}
