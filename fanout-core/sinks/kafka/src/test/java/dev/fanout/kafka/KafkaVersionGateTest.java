// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static dev.fanout.kafka.TestRecords.event;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.testkit.Events;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.TestInputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.test.TestRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KafkaVersionGateTest {

    @TempDir
    Path directory;

    private final List<Event> passed = new ArrayList<>();
    private Consumer<Event> effect = passed::add;
    private TopologyTestDriver driver;
    private TestInputTopic<byte[], byte[]> input;

    @BeforeEach
    void start() {
        start(KafkaVersionGate.events(Stores.inMemoryKeyValueStore("gate")));
    }

    private void start(KafkaVersionGate<Event> gate) {
        StreamsBuilder streams = new StreamsBuilder();
        streams.stream("assets", Consumed.with(Serdes.ByteArray(), Serdes.ByteArray()))
                .processValues(gate)
                .foreach((key, event) -> effect.accept(event));
        Properties config = new Properties();
        config.put("state.dir", directory.toString());
        driver = new TopologyTestDriver(streams.build(), config);
        input = driver.createInputTopic("assets", new ByteArraySerializer(), new ByteArraySerializer());
    }

    @AfterEach
    void close() {
        driver.close();
    }

    @Test
    void repeated_and_stale_versions_are_dropped() {
        pipe(event("a", 1), event("a", 1), event("a", 3), event("a", 2), event("b", 1), event("a", 3));

        assertThat(passed).containsExactly(event("a", 1), event("a", 3), event("b", 1));
    }

    @Test
    void a_tombstone_keeps_its_gate() {
        Event tombstone = Events.tombstone(EntityRef.of("asset", "a"), 2);
        pipe(tombstone, event("a", 1), tombstone, event("a", 3));

        assertThat(passed).containsExactly(tombstone, event("a", 3));
    }

    @Test
    void the_null_record_that_follows_a_deletion_is_a_repeat() {
        Event deletion = TestRecords.deletion(EntityRef.of("asset", "a"), 2);
        ProducerRecord<byte[], byte[]> followUp = TestRecords.followUp("assets", deletion);
        pipe(deletion);
        input.pipeInput(new TestRecord<>(followUp.key(), followUp.value(), followUp.headers()));

        assertThat(passed).containsExactly(deletion);
    }

    @Test
    void a_lower_version_passes_after_a_database_restore() {
        pipe(event("a", 5), event("a", 4).in(100), event("a", 5).in(100), event("a", 6));

        assertThat(passed)
                .containsExactly(
                        event("a", 5), event("a", 4).in(100), event("a", 5).in(100));
    }

    @Test
    void tenants_and_types_have_separate_gates() {
        pipe(
                Events.of(new EntityRef("a/b", "c", "d"), 1, "created", 1),
                Events.of(new EntityRef("a", "b/c", "d"), 1, "created", 1),
                Events.of(new EntityRef("a", "b", "c/d"), 1, "created", 1));

        assertThat(passed).hasSize(3);
    }

    @Test
    void a_failed_effect_does_not_close_the_gate() {
        effect = event -> {
            throw new IllegalStateException("down");
        };
        assertThatThrownBy(() -> pipe(event("a", 1))).hasRootCauseMessage("down");

        assertThat(gates().get("default/asset/a")).isNull();
    }

    @Test
    void records_after_the_last_commit_pass_again_if_the_state_is_ahead_of_it() {
        pipe(event("a", 1), event("a", 2));
        List<KeyValue<String, byte[]>> state = new ArrayList<>();
        try (KeyValueIterator<String, byte[]> all = gates().all()) {
            all.forEachRemaining(state::add);
        }
        close();
        passed.clear();

        start(); // at offset 0 again
        gates().putAll(state);
        pipe(event("a", 1), event("a", 2), event("a", 1), event("a", 2));

        assertThat(passed).containsExactly(event("a", 1), event("a", 2));
    }

    @Test
    void a_foreign_record_fails() {
        assertThatThrownBy(() -> input.pipeInput(new byte[1], new byte[1]))
                .hasRootCauseInstanceOf(CodecException.class);
    }

    @Test
    void debezium_records_are_dropped_only_on_request() {
        ProducerRecord<byte[], byte[]> record = TestRecords.debezium("assets");
        TestRecord<byte[], byte[]> old = new TestRecord<>(record.key(), record.value(), record.headers());
        assertThatThrownBy(() -> input.pipeInput(old)).rootCause().hasMessageContaining("skipDebeziumRecords()");
        close();

        start(KafkaVersionGate.events(Stores.inMemoryKeyValueStore("gate")).skipDebeziumRecords());
        input.pipeInput(old);
        pipe(event("a", 1));

        assertThat(passed).containsExactly(event("a", 1));
    }

    private KeyValueStore<String, byte[]> gates() {
        return driver.getKeyValueStore("gate");
    }

    private void pipe(Event... events) {
        for (Event event : events) {
            ProducerRecord<byte[], byte[]> record = TestRecords.record("assets", 0, event);
            input.pipeInput(new TestRecord<>(record.key(), record.value(), record.headers()));
        }
    }
}
