// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.kafka.KafkaTarget;
import dev.fanout.opensearch.OpenSearchTarget;
import dev.fanout.rabbitmq.RabbitTarget;
import dev.fanout.redis.RedisTarget;
import java.util.List;
import java.util.concurrent.Callable;

/** Compares each sink with a plain loop. The property {@code bench.sinks} selects parts, with commas between their names. */
final class SinksFigure implements Figure {

    private static final List<String> PARTS = List.of("kafka", "kafka-latency", "opensearch", "rabbitmq", "redis");

    @Override
    public String name() {
        return "sinks";
    }

    @Override
    public void measure(Bench bench) {
        String property = System.getProperty("bench.sinks", "");
        List<String> selected = property.isBlank() ? PARTS : List.of(property.split(","));
        if (!PARTS.containsAll(selected)) {
            throw new IllegalArgumentException(
                    "bench.sinks=" + property + " names an unknown part: use some of " + PARTS);
        }
        try {
            measure(bench, selected, "kafka", KafkaTarget::new);
            measure(bench, selected, "opensearch", OpenSearchTarget::new);
            measure(bench, selected, "rabbitmq", RabbitTarget::new);
            measure(bench, selected, "redis", RedisTarget::new);
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static void measure(Bench bench, List<String> selected, String name, Callable<SinkTarget> start)
            throws Exception {
        boolean drain = selected.contains(name);
        boolean latency = selected.contains(name + "-latency");
        if (!drain && !latency) {
            return;
        }
        SinkTarget target = start.call();
        try {
            if (drain) {
                SinkDrain.measure(bench, "sinks." + name, target);
            }
            if (latency) {
                SinkLatency.measure(bench, "sinks." + name, target);
            }
        } finally {
            target.stop();
        }
    }
}
