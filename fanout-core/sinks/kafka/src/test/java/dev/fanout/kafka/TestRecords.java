// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.Events;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates and sends records in the sink's layout. */
final class TestRecords {

    private TestRecords() {}

    static Event event(String id, long version) {
        return Events.of(EntityRef.of("asset", id), version, "asset.renamed", "name " + version);
    }

    /** Returns the id and the version, such as {@code a2}. */
    static String label(Event event) {
        return event.entity().id() + event.version();
    }

    static ProducerRecord<byte[], byte[]> record(String topic, int partition, Event event) {
        ProducerRecord<byte[], byte[]> record =
                KafkaSink.builder(Map.of(), topic).layout().encode(event);
        return new ProducerRecord<>(topic, partition, record.key(), record.value(), record.headers());
    }

    /** Returns a tombstone with a payload. */
    static Event deletion(EntityRef entity, long version) {
        Event event = Events.of(entity, version, "asset.scrapped", "worn");
        return new Event(
                event.id(), entity, version, event.type(), event.payload(), Map.of(), event.occurredAt(), true);
    }

    /** Returns the null record that follows a deletion in a compacted topic. */
    static ProducerRecord<byte[], byte[]> followUp(String topic, Event deletion) {
        RecordLayout layout = KafkaSink.builder(Map.of(), topic).layout();
        return layout.followUp(deletion, layout.encode(deletion));
    }

    /** Returns a record such as Debezium's outbox router writes. */
    static ProducerRecord<byte[], byte[]> debezium(String topic) {
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, "42".getBytes(UTF_8), "1".getBytes(UTF_8));
        record.headers().add("id", UUID.randomUUID().toString().getBytes(UTF_8));
        return record;
    }

    static void send(Broker broker, String topic, int partition, Event... events) {
        send(
                broker,
                List.of(events).stream()
                        .map(event -> record(topic, partition, event))
                        .toList());
    }

    static void send(Broker broker, List<ProducerRecord<byte[], byte[]>> records) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", broker.bootstrapServers(), "max.in.flight.requests.per.connection", 1);
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (Future<RecordMetadata> sent :
                    records.stream().map(producer::send).toList()) {
                assertThat(sent).succeedsWithin(Duration.ofMinutes(2));
            }
        }
    }
}
