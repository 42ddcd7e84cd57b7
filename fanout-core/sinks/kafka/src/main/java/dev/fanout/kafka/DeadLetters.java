// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.internal.runtime.Throwables;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Copies records to a dead-letter topic, with the header names and encodings that Spring for Apache Kafka uses. */
record DeadLetters(Producer<byte[], byte[]> producer, String group, String topic) {

    private static final String PREFIX = "kafka_dlt-";
    private static final int MAX_TEXT = 4_000;

    static DeadLetters open(Map<String, Object> consumerConfig, String group, String topic) {
        Map<String, Object> config = new HashMap<>(consumerConfig);
        config.keySet()
                .removeIf(key -> ConsumerConfig.configNames().contains(key)
                        && !ProducerConfig.configNames().contains(key));
        config.remove(ProducerConfig.INTERCEPTOR_CLASSES_CONFIG); // They are consumer interceptors.
        config.remove(ProducerConfig.TRANSACTIONAL_ID_CONFIG);
        config.put(ProducerConfig.ACKS_CONFIG, "all");
        // Dead letters can repeat anyway, and an idempotent producer has error states that it never leaves.
        config.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
        config.putIfAbsent(ProducerConfig.LINGER_MS_CONFIG, 0);
        config.putIfAbsent(ProducerConfig.MAX_BLOCK_MS_CONFIG, 10_000);
        // The copy is larger than the original. Let the topic's limit decide.
        config.putIfAbsent(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 32 << 20);
        return new DeadLetters(
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer()), group, topic);
    }

    /** Returns after the broker's acknowledgement, or throws {@link FanoutException}. */
    void send(ConsumerRecord<byte[], byte[]> record, Throwable cause) {
        try {
            producer.send(copy(record, cause)).get();
        } catch (ExecutionException | InterruptedException | RuntimeException e) {
            throw new FanoutException(
                    "Check that the topic " + topic + " exists, is writable and accepts a record of this size: "
                            + (e instanceof ExecutionException ? e.getCause() : e),
                    e);
        }
    }

    void close() {
        producer.close(Duration.ZERO);
    }

    private ProducerRecord<byte[], byte[]> copy(ConsumerRecord<byte[], byte[]> record, Throwable cause) {
        // The copy gets a new timestamp. With the original's, retention could delete it at once.
        ProducerRecord<byte[], byte[]> copy = new ProducerRecord<>(topic, record.key(), record.value());
        Headers headers = copy.headers();
        record.headers().forEach(headers::add);
        String trace = Fanout.describeFailure(cause);
        String message = cause.getCause() == null
                ? Throwables.text(cause)
                        .replaceFirst("^" + Pattern.quote(cause.getClass().getName()) + "(: )?", "")
                : trace.lines().findFirst().orElse("");
        Throwable nested = cause.getCause() == null ? cause : cause.getCause();
        Map<String, byte[]> values = Map.of(
                "original-topic", text(record.topic()),
                "original-partition",
                        ByteBuffer.allocate(Integer.BYTES)
                                .putInt(record.partition())
                                .array(),
                "original-offset", int64(record.offset()),
                "original-timestamp", int64(record.timestamp()),
                "original-timestamp-type", text(record.timestampType().toString()),
                "original-consumer-group", text(group),
                "exception-fqcn", text(cause.getClass().getName()),
                "exception-cause-fqcn", text(nested.getClass().getName()),
                "exception-message", text(message),
                "exception-stacktrace", text(trace));
        values.forEach((name, value) -> headers.remove(PREFIX + name).add(PREFIX + name, value));
        return copy;
    }

    private static byte[] int64(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static byte[] text(@Nullable String value) {
        return value == null
                ? new byte[0]
                : value.substring(0, Math.min(value.length(), MAX_TEXT)).getBytes(UTF_8);
    }
}
