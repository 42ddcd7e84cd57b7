// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.UnifiedJedis;

/** Creates the tests' clients, whose classes differ between Jedis versions. */
final class Clients {

    private Clients() {}

    static UnifiedJedis single(int port) {
        return RedisClient.create(RedisServer.HOST, port);
    }

    static UnifiedJedis cluster(int port) {
        return RedisClusterClient.create(new HostAndPort(RedisServer.HOST, port));
    }
}
