// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.benchmarks.SinkTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;

/** A topic of three partitions. The plain producer has the sink's settings. */
public final class KafkaTarget implements SinkTarget {

    private final Broker broker = Broker.shared();
    private String topic;
    private AutoCloseable sender;

    @Override
    public Workload workload() {
        return new Workload(
                30_000, 1_000, number -> PAYLOAD, Settings.defaults().slabRecords(), true);
    }

    @Override
    public Projection openSink() throws InterruptedException {
        topic = broker.createTopic(3);
        KafkaSink sink = KafkaSink.builder(broker.clientSettings(), topic).build();
        sender = sink;
        sink.apply(List.of()); // Creates the producer before the timing starts, as openClient does.
        return sink;
    }

    @Override
    public Client openClient() {
        topic = broker.createTopic(3);
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                ProducerSettings.complete(broker.clientSettings(), TIMEOUT, new ProducerRecord<>(topic, new byte[0])));
        sender = producer;
        return rows -> {
            List<Future<RecordMetadata>> sends = new ArrayList<>(rows.size());
            for (Row row : rows) {
                sends.add(producer.send(record(row)));
            }
            producer.flush();
            for (Future<RecordMetadata> send : sends) {
                send.get();
            }
        };
    }

    private ProducerRecord<byte[], byte[]> record(Row row) {
        byte[] key = bytes(KafkaRecords.key(EntityRef.of(ENTITY_TYPE, row.entityId())));
        byte[] version = bytes(Long.toString(row.version()));
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, key, bytes(row.payload()));
        record.headers()
                .add(HeaderNames.SPEC_VERSION, bytes("1.0"))
                .add(HeaderNames.ID, bytes(row.eventId()))
                .add(HeaderNames.SOURCE, bytes("/fanout"))
                .add(HeaderNames.TYPE, bytes(EVENT_TYPE))
                .add(HeaderNames.TIME, bytes(row.occurredAt().toString()))
                .add(HeaderNames.SUBJECT, bytes(row.entityId()))
                .add(HeaderNames.TENANT, bytes("default"))
                .add(HeaderNames.ENTITY_TYPE, bytes(ENTITY_TYPE))
                .add(HeaderNames.VERSION, version)
                .add(HeaderNames.GATE_VERSION, version)
                .add(HeaderNames.CONTENT_TYPE, bytes("application/json"));
        return record;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Override
    public void verifyAndClear(int events) throws Exception {
        sender.close();
        long ids = broker.read(topic).stream()
                .map(record ->
                        new String(record.headers().lastHeader(HeaderNames.ID).value(), UTF_8))
                .distinct()
                .count();
        assertThat(ids).as("distinct events in the topic").isEqualTo(events);
        Broker.join(broker.admin().deleteTopics(List.of(topic)).all());
    }

    @Override
    public void stop() {
        broker.kill();
    }
}
