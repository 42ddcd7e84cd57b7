// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.ProjectionContract;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** The derived store is what a consumer that compares gate versions reads from the topic. */
@Tag("long")
class KafkaSinkContractTest extends ProjectionContract {

    private final Broker broker = Broker.shared();
    private final Map<Integer, Long> lastOffsetsBeforeReset = new HashMap<>();
    private String topic;
    private KafkaSink sink;

    @AfterEach
    void closeSink() {
        if (sink != null) {
            sink.close();
        }
    }

    @Override
    protected Projection projection() {
        closeSink();
        topic = broker.createTopic(2);
        sink = KafkaSink.builder(broker.clientSettings(), topic)
                .timeout(Duration.ofSeconds(6))
                .build();
        return new Projection() {
            @Override
            public Outcome apply(Event event) throws InterruptedException {
                return sink.apply(event);
            }

            // The sink keeps the topic, so the consumer empties its own store and continues at the end.
            @Override
            public void reset() {
                sink.reset();
                broker.read(topic).forEach(record -> lastOffsetsBeforeReset.put(record.partition(), record.offset()));
            }
        };
    }

    @Override
    protected Event event(EntityRef entity, long version) {
        return Events.of(entity, version, "asset.renamed", "name " + version);
    }

    @Override
    protected Object read(EntityRef entity) {
        return readAll().get(entity);
    }

    @Override
    protected Map<EntityRef, String> readAll() {
        Map<EntityRef, Event> newest = new HashMap<>();
        broker.read(topic).stream()
                .filter(record -> record.offset() > lastOffsetsBeforeReset.getOrDefault(record.partition(), -1L))
                .map(KafkaRecords::decode)
                .forEach(event -> newest.merge(
                        event.entity(), event, (old, next) -> next.gateVersion() > old.gateVersion() ? next : old));
        Map<EntityRef, String> store = new HashMap<>();
        newest.values().stream()
                .filter(event -> !event.deleted())
                .forEach(event -> store.put(event.entity(), event.payload().json()));
        return store;
    }

    @Override
    protected void breakStore() {
        broker.kill();
    }

    @Override
    protected void mendStore() {
        broker.restart();
    }
}
