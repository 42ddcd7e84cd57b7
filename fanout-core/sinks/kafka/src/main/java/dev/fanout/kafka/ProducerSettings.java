// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Completes the application's producer settings, and refuses those that could lose or reorder records. */
final class ProducerSettings {

    private ProducerSettings() {}

    /** The sample has a topic and a key such as the sink writes. */
    static Map<String, Object> complete(
            Map<String, ?> given, Duration maxBlock, ProducerRecord<byte[], byte[]> sample) {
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
            check(new ProducerConfig(settings), sample);
        } catch (ConfigException invalid) {
            throw new IllegalArgumentException(
                    "invalid settings for KafkaSink's idempotent producer: " + invalid.getMessage(), invalid);
        }
        return settings;
    }

    private static void check(ProducerConfig config, ProducerRecord<byte[], byte[]> sample) {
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
        Class<?> partitioner = config.getClass(ProducerConfig.PARTITIONER_CLASS_CONFIG);
        if (partitioner != null) {
            refuse(
                    isKeyless(partitioner) || spreadsOneKey(config, sample),
                    "partitioner.class=" + partitioner.getName(),
                    spread);
        }
    }

    /** Compares names, because only the 3.x clients have UniformStickyPartitioner. */
    private static boolean isKeyless(Class<?> partitioner) {
        return Stream.<Class<?>>iterate(partitioner, Objects::nonNull, Class::getSuperclass)
                .map(Class::getSimpleName)
                .anyMatch(Set.of("RoundRobinPartitioner", "UniformStickyPartitioner")::contains);
    }

    /** Tries a custom partitioner with one key and different values. */
    private static boolean spreadsOneKey(ProducerConfig config, ProducerRecord<byte[], byte[]> sample) {
        Node[] nodes = {new Node(0, "", 0)};
        List<PartitionInfo> partitions = IntStream.range(0, 12)
                .mapToObj(number -> new PartitionInfo(sample.topic(), number, nodes[0], nodes, nodes))
                .toList();
        Cluster cluster = new Cluster("", List.of(nodes), partitions, Set.of(), Set.of());
        try (Partitioner partitioner =
                config.getConfiguredInstance(ProducerConfig.PARTITIONER_CLASS_CONFIG, Partitioner.class)) {
            Set<Integer> chosen = new HashSet<>();
            for (int i = 0; i < 1_000; i++) {
                byte[] value = ("{\"n\":" + i + "}").getBytes(UTF_8);
                chosen.add(partitioner.partition(sample.topic(), sample.key(), sample.key(), value, value, cluster));
            }
            return chosen.size() > 1;
        } catch (RuntimeException unsuitableSample) {
            return false; // The partitioner may accept only the application's own keys.
        }
    }

    private static void refuse(boolean present, String setting, String reason) {
        if (present) {
            throw new IllegalArgumentException("remove the producer setting " + setting + ": " + reason);
        }
    }
}
