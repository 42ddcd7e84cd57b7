// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults of single topics, on a real broker. */
@Tag("long")
@FanoutTest
class KafkaSinkTopicsTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Broker broker = Broker.shared();
    private final String prefix = UUID.randomUUID() + "-";

    @Test
    void a_faulty_topic_parks_its_entities_while_other_tenants_continue(TestDatabase database) throws Exception {
        List.of("good", "hidden", "readonly").forEach(tenant -> broker.createTopic(prefix + tenant, 1));
        List<AclBinding> denials = List.of(
                broker.deny(prefix + "hidden", AclOperation.ALL), broker.deny(prefix + "readonly", AclOperation.WRITE));
        List<Append> appends = new ArrayList<>();
        for (String tenant : List.of("missing", "hidden", "readonly", "not valid", "good")) {
            // More entities than the engine would park by itself, and two versions of each.
            IntStream.range(0, 24)
                    .forEach(i -> appends.add(Append.to(new EntityRef(tenant, "order", "o" + i % 12))
                            .event("order.changed", i)));
        }
        database.reset();
        try (var pool = database.pool(6);
                KafkaSink sink = builder(prefix + "{tenant}").build();
                Fanout<Connection> fanout = start(pool, sink)) {
            fanout.inTransaction(tx -> fanout.append(tx, appends));

            await().atMost(PATIENCE)
                    .until(() -> fanout.children().parked("kafka").size() == 48
                            && broker.read(prefix + "good").size() == 24);
            Map<String, String> remedies = Map.of(
                    "missing", "create the topic, then requeue",
                    "hidden", "allow the producer to write",
                    "readonly", "allow the producer to write",
                    "not valid", "no valid name");
            for (ParkedEntity parked : fanout.children().parked("kafka")) {
                assertThat(parked.cause()).contains(remedies.get(parked.entity().tenant()));
            }

            broker.createTopic(prefix + "missing", 1);
            denials.forEach(broker::remove);
            fanout.children().requeue("kafka");
            await().atMost(PATIENCE)
                    .until(() -> fanout.children().parked("kafka").size() == 12);
        }
        for (String tenant : List.of("missing", "hidden", "readonly")) {
            assertThat(broker.read(prefix + tenant).stream()
                            .map(KafkaRecords::decode)
                            .filter(event -> event.entity().id().equals("o3"))
                            .map(Event::version))
                    .containsExactly(1L, 2L);
        }
    }

    @Test
    void a_topic_that_is_deleted_or_denied_while_in_use_parks_its_entities() throws Exception {
        List.of("good", "deleted", "denied").forEach(tenant -> broker.createTopic(prefix + tenant, 1));
        try (KafkaSink sink =
                builder(prefix + "{tenant}").timeout(Duration.ofSeconds(4)).build()) {
            for (String tenant : List.of("deleted", "denied")) {
                await().atMost(PATIENCE)
                        .until(() -> sink.apply(event(tenant, "1")).acknowledged());
            }
            Broker.join(broker.admin().deleteTopics(List.of(prefix + "deleted")).all());
            broker.deny(prefix + "denied", AclOperation.WRITE);

            for (String tenant : List.of("denied", "deleted")) {
                await().atMost(PATIENCE).until(() -> sink.apply(event(tenant, "1")) instanceof Outcome.Park);
            }
            await().atMost(PATIENCE).until(() -> sink.apply(event("good", "1")).acknowledged());
        }
    }

    @Test
    void partitions_that_were_added_before_the_start_show_in_the_status(TestDatabase database) throws Exception {
        String topic = broker.createTopic(prefix + "state", 2, Map.of("cleanup.policy", "compact"));
        try (KafkaSink sink = builder(topic).build()) {
            assertThat(sink.apply(events("default"))).hasSize(20).allMatch(Outcome::acknowledged);
        }
        addPartitions(topic);

        database.reset();
        try (var pool = database.pool(6);
                KafkaSink sink = builder(topic).build();
                Fanout<Connection> fanout = start(pool, sink)) {
            await().atMost(PATIENCE).until(() -> !fanout.status().problems().isEmpty());

            assertThat(fanout.status().isHealthy()).isFalse();
            assertThat(fanout.status().problems()).singleElement().satisfies(problem -> {
                assertThat(problem.kind()).isEqualTo("kafka_partitions_added");
                assertThat(problem.subject()).isEqualTo(topic);
                assertThat(problem.cause()).contains("erased");
            });
        }
    }

    @Test
    void only_topics_that_grew_and_may_be_compacted_are_reported() throws Exception {
        List<String> tenants = List.of("unchanged", "retained", "compacted", "unreadable", "unknown");
        for (String tenant : tenants) {
            broker.createTopic(
                    prefix + tenant, 2, Map.of("cleanup.policy", tenant.equals("retained") ? "delete" : "compact"));
        }
        broker.deny(prefix + "unreadable", AclOperation.READ);
        broker.deny(prefix + "unknown", AclOperation.DESCRIBE_CONFIGS);
        Map<String, Object> settings = new HashMap<>(broker.clientSettings());
        settings.put("metadata.max.age.ms", 200);
        try (KafkaSink sink = KafkaSink.builder(settings, prefix + "{tenant}").build()) {
            for (String tenant : tenants) {
                assertThat(sink.apply(events(tenant))).hasSize(20).allMatch(Outcome::acknowledged);
            }
            tenants.stream().skip(1).forEach(tenant -> addPartitions(prefix + tenant));

            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
                for (String tenant : tenants) {
                    sink.apply(event(tenant, "0"));
                }
                assertThat(sink.storeProblems())
                        .extracting(problem -> Map.entry(problem.subject(), problem.severity()))
                        .containsExactlyInAnyOrder(
                                Map.entry(prefix + "compacted", Status.Severity.ERROR),
                                Map.entry(prefix + "unreadable", Status.Severity.ERROR),
                                Map.entry(prefix + "unknown", Status.Severity.WARNING));
            });
        }
    }

    private void addPartitions(String topic) {
        Broker.join(broker.admin()
                .createPartitions(Map.of(topic, NewPartitions.increaseTo(3)))
                .all());
        broker.awaitLeaders(topic, 3);
    }

    private KafkaSink.Builder builder(String topic) {
        return KafkaSink.builder(broker.clientSettings(), topic);
    }

    private static Fanout<Connection> start(DataSource pool, KafkaSink sink) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "orders", s -> s.entities("order").partitions(1))
                .child("kafka", c -> c.of("orders").selfGated(sink))
                .build();
        fanout.start();
        return fanout;
    }

    private static List<Event> events(String tenant) {
        return IntStream.range(0, 20).mapToObj(id -> event(tenant, "" + id)).toList();
    }

    private static Event event(String tenant, String id) {
        return Events.of(new EntityRef(tenant, "order", id), 1, "order.changed", "x");
    }
}
