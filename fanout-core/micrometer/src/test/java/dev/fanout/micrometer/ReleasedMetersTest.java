// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks what dashboards and alerts depend on: the names, types, units and tags of the released meters. Additions
 * pass. After a release, copy {@code target/released-meters.txt} over the resource.
 */
@FanoutTest
class ReleasedMetersTest {

    private static final String PINS = "released-meters.txt";

    @Test
    void released_meters_and_tags_remain(TestDatabase database) throws Exception {
        database.reset();
        MeterRegistry registry = new SimpleMeterRegistry();
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(DefaultMeterObservationHandler.builder(registry)
                        .includeActiveObservationLongTaskTimer(true)
                        .build());
        Set<String> actual = new TreeSet<>();

        try (FanoutMetrics metrics = new FanoutMetrics(Duration.ofMillis(50), Tags.empty());
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(database.pool(4))).stream(
                                "orders", s -> s.entities("order").partitions(1))
                        .child("view", c -> c.of("orders").projection(event -> Outcome.applied()))
                        .child("work", c -> c.of("orders").queue())
                        .addListener(metrics.listener())
                        .interceptor(new ObservationInterceptor(observations))
                        .build()) {
            metrics.bind(fanout, registry);
            fanout.queue("work").register(InstanceSpec.of("first"));
            fanout.start();
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to("order", "1").event("order.placed", Map.of("n", 1))));
            // These meters appear after the first delivery or status query.
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> Stream.of("fanout.process", "fanout.queue.depth")
                                    .allMatch(name -> registry.find(name).meter() != null)
                            && registry.find("fanout.pending.messages").meters().size() >= 2);
            registry.forEachMeter(meter -> describe(meter.getId(), actual));
        }

        Files.write(Path.of("target", PINS), actual);
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(PINS), PINS)) {
            List<String> released = new String(in.readAllBytes(), UTF_8).lines().toList();
            assertThat(released).isNotEmpty();
            assertThat(released.stream().filter(line -> !actual.contains(line)))
                    .as("released, but now missing")
                    .isEmpty();
        }
    }

    private static void describe(Meter.Id id, Set<String> lines) {
        lines.add(id.getName() + " " + id.getType() + (id.getBaseUnit() == null ? "" : " in " + id.getBaseUnit()));
        for (Tag tag : id.getTags()) {
            lines.add(id.getName() + " tag " + tag.getKey() + "=" + tag.getValue());
        }
    }
}
