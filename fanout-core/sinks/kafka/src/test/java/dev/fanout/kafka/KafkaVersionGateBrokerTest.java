// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.event;
import static dev.fanout.kafka.TestRecords.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.Events;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class KafkaVersionGateBrokerTest {

    private final Broker broker = Broker.shared();

    @Test
    void a_new_instance_restores_the_gates_from_the_changelog(@TempDir Path directory) {
        String input = broker.createTopic("placed-orders", 1);
        broker.createTopic("placed-orders-gated", 1);
        Event tombstone = Events.tombstone(EntityRef.of("asset", "a"), 2);

        send(broker, input, 0, event("a", 1), event("a", 1), tombstone);
        runUntil(tombstone, directory.resolve("first"));
        send(broker, input, 0, event("a", 1), tombstone, event("b", 1));
        runUntil(event("b", 1), directory.resolve("second"));

        assertThat(output()).containsExactly(event("a", 1), tombstone, event("b", 1));
    }

    private void runUntil(Event last, Path state) {
        StreamsBuilder streams = new StreamsBuilder();
        streams.stream("placed-orders", Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .processValues(KafkaVersionGate.records(Stores.persistentKeyValueStore("gate")))
                .to("placed-orders-gated", Produced.valueSerde(Serdes.ByteArray()));
        Properties config = new Properties();
        config.putAll(broker.clientSettings());
        config.put("application.id", "gate-test");
        config.put("processing.guarantee", "exactly_once_v2");
        config.put("state.dir", state.toString());
        config.put("session.timeout.ms", 4_000);
        config.put("heartbeat.interval.ms", 500);
        try (KafkaStreams application = new KafkaStreams(streams.build(), config)) {
            application.start();
            await().atMost(Duration.ofMinutes(2))
                    .pollInterval(Duration.ofMillis(500))
                    .until(() -> output().contains(last));
        }
    }

    private List<Event> output() {
        return broker.read("placed-orders-gated").stream()
                .map(KafkaRecords::decode)
                .toList();
    }
}
