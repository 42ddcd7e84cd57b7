// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.SinkProperties;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * A sink that the properties declare. It has the annotation that its bean would have, so both declare the same child. The sink
 * is created after the engine, because a client bean may depend on the engine.
 */
public final class ConfiguredSink {

    private final String key;
    private final Class<?> type;
    private final FanoutProjection annotation;
    private final Function<ConfiguredSink, Object> creator;
    private final boolean declaresStart;
    private @Nullable Object instance;
    private @Nullable AutoCloseable owned;

    private ConfiguredSink(
            String module,
            String name,
            SinkProperties.Sink values,
            Class<?> type,
            Function<ConfiguredSink, Object> creator) {
        String stream = values.stream();
        String fromHistory = values.fromHistory();
        this.key = "fanout." + module + "." + name;
        this.type = type;
        this.creator = creator;
        this.declaresStart = fromHistory != null;
        if (stream == null || stream.isBlank()) {
            throw StartRefusedException.of(
                    key + ".stream is missing", "set it to the name of a stream or of documents");
        }
        // Each event replaces its entity's whole document, so an index needs only the newest one.
        Map<String, Object> attributes = Map.ofEntries(
                Map.entry("name", name),
                Map.entry("stream", stream.strip()),
                Map.entry("selfGated", true),
                Map.entry("latestOnly", module.equals("opensearch")),
                Map.entry("fromHistory", fromHistory != null && isOn(key + ".from-history", fromHistory)),
                Map.entry("dropBehind", isOn(key + ".drop-behind", values.dropBehind())));
        this.annotation =
                MergedAnnotation.of(FanoutProjection.class, attributes).synthesize();
    }

    /**
     * Reads the properties. Creates no sink and no bean.
     *
     * @param properties the declarations
     * @param appendOnly whether the process only appends, and so may lack the sinks' modules
     * @param beans the application's beans
     * @param environment has the connection properties
     * @return the sinks
     */
    public static List<ConfiguredSink> all(
            SinkProperties properties,
            boolean appendOnly,
            ConfigurableListableBeanFactory beans,
            Environment environment) {
        List<ConfiguredSink> sinks = new ArrayList<>();
        if (beans.getBeanNamesForType(Fanout.class, true, false).length == 0) {
            return sinks; // A child context inherits the properties, but its parent's engine runs the sinks.
        }
        HostSettings host = new HostSettings(beans, Binder.get(environment));
        Map<String, String> indexes = new HashMap<>();
        properties.opensearch().forEach((name, values) -> {
            if (!isOn("fanout.opensearch." + name + ".enabled", values.enabled())) {
                return;
            }
            String index = properties.indexPrefix().strip()
                    + Objects.requireNonNullElse(values.index(), name).strip();
            String other = indexes.putIfAbsent(index, name);
            if (other != null) {
                throw StartRefusedException.of(
                        "fanout.opensearch." + other + " also writes to the index '" + index + "'",
                        "set fanout.opensearch." + name + ".index to another one");
            }
            Class<?> type = load(beans, "opensearch", "OpenSearchSink", name, appendOnly);
            if (type != null) {
                sinks.add(new ConfiguredSink(
                        "opensearch", name, values, type, sink -> OpenSearchSinks.create(sink, index, values, host)));
            }
        });
        properties.kafka().forEach((name, values) -> {
            Class<?> type = isOn("fanout.kafka." + name + ".enabled", values.enabled())
                    ? load(beans, "kafka", "KafkaSink", name, appendOnly)
                    : null;
            if (type != null) {
                String topic = Objects.requireNonNullElse(values.topic(), name).strip();
                boolean tombstonePayloads =
                        isOn("fanout.kafka." + name + ".tombstone-payloads", values.tombstonePayloads());
                sinks.add(new ConfiguredSink(
                        "kafka",
                        name,
                        values,
                        type,
                        sink -> KafkaSinks.create(sink, topic, values.source().strip(), tombstonePayloads, host)));
            }
        });
        return sinks;
    }

    static boolean isOn(String key, String value) {
        if (!value.strip().matches("(?i)true|on|yes|1|false|off|no|0")) {
            throw StartRefusedException.of(
                    key + " is '" + FanoutException.oneLine(value) + "'", "set it to true or false");
        }
        return value.strip().matches("(?i)true|on|yes|1");
    }

    private static @Nullable Class<?> load(
            ConfigurableListableBeanFactory beans, String module, String simpleName, String name, boolean optional) {
        String className = "dev.fanout." + module + "." + simpleName;
        if (ClassUtils.isPresent(className, beans.getBeanClassLoader())) {
            return ClassUtils.resolveClassName(className, beans.getBeanClassLoader());
        }
        if (optional) {
            return null;
        }
        throw StartRefusedException.of(
                "fanout." + module + "." + name + " declares a sink, but its module is missing",
                "add the dependency dev.fanout:fanout-" + module);
    }

    /**
     * Returns the sink's class.
     *
     * @return the class
     */
    public Class<?> type() {
        return type;
    }

    /**
     * Returns the declaration of the sink's child.
     *
     * @return the annotation
     */
    public FanoutProjection annotation() {
        return annotation;
    }

    /** {@return whether the properties say where a new sink starts} */
    public boolean declaresStart() {
        return declaresStart;
    }

    /**
     * Creates the sink on first use, without contacting its server.
     *
     * @return the sink
     */
    public synchronized Object instance() {
        if (instance == null) {
            instance = check("", () -> creator.apply(this));
        }
        return instance;
    }

    /**
     * Closes the sink's own client, but never one of the application.
     *
     * @throws Exception if the client fails to close
     */
    public synchronized void close() throws Exception {
        if (owned != null) {
            owned.close();
        }
    }

    synchronized <C extends AutoCloseable> C own(C client) {
        owned = client;
        return client;
    }

    /** Names the property whose value a builder rejects. */
    <V> V check(String property, Supplier<V> step) {
        try {
            return step.get();
        } catch (IllegalArgumentException rejected) {
            throw new StartRefusedException(key + property + ": " + rejected.getMessage());
        }
    }

    /** Returns the prefix of the sink's properties. */
    @Override
    public String toString() {
        return key;
    }
}
