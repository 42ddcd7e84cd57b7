// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Creates a Kafka sink. It calls the builder by name, because the sink's module has a test dependency on this one. */
final class KafkaSinks {

    private KafkaSinks() {}

    static Object create(
            ConfiguredSink sink, String topic, String source, boolean tombstonePayloads, HostSettings host) {
        Map<String, Object> ofFactory =
                host.has("org.springframework.kafka.core.ProducerFactory") ? FromProducerFactory.settings(host) : null;
        Map<String, Object> settings = ofFactory != null ? ofFactory : settings(host);
        Method start = ClassUtils.getMethod(sink.type(), "builder", Map.class, String.class);
        Object builder = sink.check(".topic", () -> call(start, null, settings, topic));
        sink.check(
                ".source",
                () -> call(ClassUtils.getMethod(builder.getClass(), "source", String.class), builder, source));
        if (!tombstonePayloads) {
            call(ClassUtils.getMethod(builder.getClass(), "tombstonePayloads", boolean.class), builder, false);
        }
        return sink.own((AutoCloseable) call(ClassUtils.getMethod(builder.getClass(), "build"), builder));
    }

    /** Reads the basic settings without Boot's Kafka support, and refuses those that only that support can translate. */
    private static Map<String, Object> settings(HostSettings host) {
        for (String group : List.of("spring.kafka.ssl", "spring.kafka.jaas", "spring.kafka.producer")) {
            if (!map(host, group).isEmpty()) {
                throw needsBootSupport(group + ".*");
            }
        }
        Map<String, Object> settings = new HashMap<>(map(host, "spring.kafka.properties"));
        List<String> servers =
                List.of(host.value("spring.kafka.bootstrap-servers", String[].class, new String[] {"localhost:9092"}));
        settings.putIfAbsent("bootstrap.servers", servers);
        String protocol = host.text("spring.kafka.security.protocol");
        if (!protocol.isEmpty()) {
            settings.put("security.protocol", protocol);
        }
        if (host.has("org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails")) {
            FromConnectionDetails.override(settings, host);
        }
        return settings;
    }

    private static Map<String, String> map(HostSettings host, String prefix) {
        return host.binder()
                .bind(prefix, Bindable.mapOf(String.class, String.class))
                .orElseGet(Map::of);
    }

    private static IllegalArgumentException needsBootSupport(String setting) {
        return new IllegalArgumentException(
                setting + " needs Boot's Kafka support;" + " add the dependency spring-boot-starter-kafka");
    }

    private static Object call(Method method, @Nullable Object target, Object... arguments) {
        return Objects.requireNonNull(ReflectionUtils.invokeMethod(method, target, arguments));
    }

    /** Loaded only if Spring Kafka is on the class path. */
    private static final class FromProducerFactory {

        static @Nullable Map<String, Object> settings(HostSettings host) {
            ProducerFactory<?, ?> factory = host.bean(ProducerFactory.class);
            return factory == null ? null : factory.getConfigurationProperties();
        }
    }

    /** Reads details such as those of a {@code @ServiceConnection}. Loaded only if Boot's Kafka module is on the class path. */
    private static final class FromConnectionDetails {

        static void override(Map<String, Object> settings, HostSettings host) {
            KafkaConnectionDetails details = host.bean(KafkaConnectionDetails.class);
            if (details == null) {
                return;
            }
            KafkaConnectionDetails.Configuration producer = details.getProducer();
            if (producer.getSslBundle() != null) {
                throw needsBootSupport("the SSL bundle of the connection details");
            }
            settings.put("bootstrap.servers", producer.getBootstrapServers());
            String protocol = producer.getSecurityProtocol();
            if (protocol != null && !protocol.isEmpty()) {
                settings.put("security.protocol", protocol);
            }
        }
    }
}
