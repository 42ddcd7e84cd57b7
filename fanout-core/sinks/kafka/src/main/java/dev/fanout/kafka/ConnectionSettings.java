// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Derives the settings of the clients that inspect topics from those of the application's producer or consumer. */
final class ConnectionSettings {

    private ConnectionSettings() {}

    /** Keeps addresses and credentials, and the keys that Kafka does not define, which security plug-ins read. */
    static Map<String, Object> admin(Map<String, Object> given) {
        Map<String, Object> settings = new HashMap<>(given);
        settings.keySet()
                .removeIf(key -> !AdminClientConfig.configNames().contains(key)
                        && (ProducerConfig.configNames().contains(key)
                                || ConsumerConfig.configNames().contains(key)));
        settings.remove(AdminClientConfig.CLIENT_ID_CONFIG); // JMX needs a different id for each client.
        settings.remove(AdminClientConfig.RETRIES_CONFIG);
        settings.remove(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG);
        return settings;
    }

    /** Returns the settings of a consumer without a group. */
    static Map<String, Object> consumer(Map<String, Object> given, boolean createsTopics) {
        Map<String, Object> settings = admin(given);
        settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, createsTopics);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, 64 * 1024);
        return settings;
    }
}
