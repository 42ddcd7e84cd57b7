// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import io.debezium.processors.spi.PostProcessor;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.data.Struct;

/**
 * Holds a connector at its first record. If only the handler waited, the connector would decode half of a drain's
 * backlog into its queue before the clock starts. The class is public because Debezium instantiates it.
 */
public final class DebeziumStartGate implements PostProcessor {

    private static final Map<String, CompletableFuture<Void>> GATES = new ConcurrentHashMap<>();

    private volatile CompletableFuture<Void> released = new CompletableFuture<>();

    static void install(Properties settings, String slot, CompletableFuture<Void> released) {
        GATES.put(slot, released);
        settings.setProperty("post.processors", "gate");
        settings.setProperty("post.processors.gate.type", DebeziumStartGate.class.getName());
        settings.setProperty("post.processors.gate.slot", slot);
    }

    @Override
    public void configure(Map<String, ?> properties) {
        released = Objects.requireNonNull(GATES.get(String.valueOf(properties.get("slot"))));
    }

    @Override
    public void apply(Object key, Struct value) {
        released.join();
    }

    @Override
    public void close() {}
}
