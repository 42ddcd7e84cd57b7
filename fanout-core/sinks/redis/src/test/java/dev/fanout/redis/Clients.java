// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import java.time.Duration;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.UnifiedJedis;

/** Creates the tests' clients, whose classes differ between Jedis versions. */
final class Clients {

    private Clients() {}

    static UnifiedJedis single(int port) {
        String host = RedisServer.HOST;
        // snippet: redis-client
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setMaxWait(Duration.ofSeconds(5)); // the default waits indefinitely
        UnifiedJedis redis =
                RedisClient.builder().hostAndPort(host, port).poolConfig(pool).build();
        // end
        return redis;
    }

    static UnifiedJedis cluster(int port) {
        return RedisClusterClient.create(new HostAndPort(RedisServer.HOST, port));
    }
}
