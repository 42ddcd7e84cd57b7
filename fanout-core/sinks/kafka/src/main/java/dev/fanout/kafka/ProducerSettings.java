// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.RoundRobinPartitioner;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Completes the application's producer settings, and refuses those that could lose or reorder records. */
final class ProducerSettings {

    private ProducerSettings() {}

    static Map<String, Object> complete(Map<String, ?> given, Duration maxBlock) {
        Map<String, Object> settings = new HashMap<>(given);
        settings.putIfAbsent(ProducerConfig.ACKS_CONFIG, "all");
        // With idempotence set explicitly, the client refuses conflicting settings instead of turning it off.
        settings.putIfAbsent(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
        // The engine has already formed the batch.
        settings.putIfAbsent(ProducerConfig.LINGER_MS_CONFIG, 0);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, maxBlock.toMillis());
        settings.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        settings.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
        try {
            check(new ProducerConfig(settings));
        } catch (ConfigException invalid) {
            throw new IllegalArgumentException(
                    "invalid settings for KafkaSink's idempotent producer: " + invalid.getMessage(), invalid);
        }
        return settings;
    }

    private static void check(ProducerConfig config) {
        if (config.getList(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG).isEmpty()) {
            throw new IllegalArgumentException("the producer settings name no broker: set bootstrap.servers");
        }
        refuse(
                !config.getBoolean(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG),
                "enable.idempotence=false",
                "a retry could reorder records");
        refuse(
                config.getString(ProducerConfig.TRANSACTIONAL_ID_CONFIG) != null,
                ProducerConfig.TRANSACTIONAL_ID_CONFIG,
                "the sink uses no Kafka transactions");
        String spread = "an entity's records must stay in one partition";
        refuse(
                config.getBoolean(ProducerConfig.PARTITIONER_IGNORE_KEYS_CONFIG),
                "partitioner.ignore.keys=true",
                spread);
        refuse(
                RoundRobinPartitioner.class.equals(config.getClass(ProducerConfig.PARTITIONER_CLASS_CONFIG)),
                "partitioner.class=RoundRobinPartitioner",
                spread);
    }

    private static void refuse(boolean present, String setting, String reason) {
        if (present) {
            throw new IllegalArgumentException("remove the producer setting " + setting + ": " + reason);
        }
    }
}
