// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClient;

class RedisSinkBuilderTest {

    @Test
    void invalid_options_are_refused() throws Exception {
        try (RedisClient client = RedisClient.create(RedisServer.HOST, RedisServer.freePort())) {
            assertThatThrownBy(() -> RedisSink.builder(client, "")).hasMessageContaining("name is empty");
            RedisSink.Builder builder = RedisSink.builder(client, "assets");
            assertThatThrownBy(() -> builder.tombstoneTtl(Duration.ofNanos(999_999)))
                    .hasMessageContaining("tombstoneTtl");
            assertThatThrownBy(() -> builder.tombstoneTtl(Duration.ofSeconds(Long.MAX_VALUE)))
                    .hasMessageContaining("tombstoneTtl");
            assertThatThrownBy(() -> builder.maxValueBytes(0)).hasMessageContaining("maxValueBytes");
            assertThatThrownBy(() -> builder.waitForReplicas(0, Duration.ofSeconds(1)))
                    .hasMessageContaining("1 or more");
            assertThatThrownBy(() -> builder.waitForReplicas(1, Duration.ofNanos(1)))
                    .hasMessageContaining("timeout");
        }
    }
}
