// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.StartRefusedException;
import dev.fanout.opensearch.OpenSearchSink;
import dev.fanout.spring.boot.internal.SinkProperties;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.transport.OpenSearchTransport;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.Resource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Creates a search sink. Loaded only if its module is on the class path. */
final class OpenSearchSinks {

    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(20);
    private static final String MAPPING_CONTEXT =
            "org.springframework.data.elasticsearch.core.mapping.SimpleElasticsearchMappingContext";

    private OpenSearchSinks() {}

    static Object create(ConfiguredSink sink, String index, SinkProperties.OpenSearch values, HostSettings host) {
        OpenSearchClient client = client(sink, host);
        boolean isExisting = ConfiguredSink.isOn(sink + ".existing-index", values.existingIndex());
        // The name of an existing index may have characters that a sink's name may not.
        String name = isExisting ? index.replaceAll("[.@]", "-").replaceFirst("^-", "") : index;
        String origin = host.text("fanout.index-prefix").isBlank() ? ".index" : ".index with fanout.index-prefix";
        OpenSearchSink.Builder builder =
                sink.check(origin, () -> OpenSearchSink.builder(client, name).document(Event::payload));
        Duration timeout = host.value(host.searchPrefix() + "socket-timeout", Duration.class, DEFAULT_TIMEOUT);
        if (timeout.compareTo(DEFAULT_TIMEOUT) > 0) {
            builder.requestTimeout(timeout.toDays() > 0 ? Duration.ofDays(1) : timeout);
        }
        if (ConfiguredSink.isOn(sink + ".plain-id", values.plainId())) {
            builder.id(EntityRef::id);
        } else {
            warnOfRepository(sink, index, host);
        }
        if (ConfiguredSink.isOn(sink + ".shared", values.shared())) {
            builder.shared();
        }
        switch (values.onMappingChange().strip().toLowerCase(Locale.ROOT)) {
            case "rebuild" -> builder.rebuildOnMappingChange();
            case "report" -> {}
            default ->
                throw StartRefusedException.of(sink + ".on-mapping-change is unknown", "set it to report or rebuild");
        }
        if (isExisting) {
            if (values.mapping() != null
                    || values.settings() != null
                    || !values.onMappingChange().strip().equalsIgnoreCase("report")) {
                throw StartRefusedException.of(
                        sink + ".existing-index leaves the index to the application",
                        "remove mapping, settings and on-mapping-change");
            }
            return builder.existingIndex(index).build();
        }
        // Only build() parses the files, so each is followed by a call that can name its property.
        sink.check(".mapping", () -> build(values.mapping(), builder::mapping));
        return sink.check(".settings", () -> build(values.settings(), builder::settings));
    }

    /** Spring Data reads {@code _id} into the entity's id, and its own failure cannot name the property. */
    private static void warnOfRepository(ConfiguredSink sink, String index, HostSettings host) {
        try {
            Object context = host.has(MAPPING_CONTEXT)
                    ? host.bean(ClassUtils.resolveClassName(
                            MAPPING_CONTEXT, host.beans().getBeanClassLoader()))
                    : null;
            for (Object entity :
                    context == null ? List.of() : (Collection<?>) get(context, "getPersistentEntities", List.of())) {
                if (!get(entity, "getIdProperty", "").equals("")
                        && get(get(entity, "getIndexCoordinates", ""), "getIndexName", "")
                                .equals(index)) {
                    LoggerFactory.getLogger(OpenSearchSinks.class)
                            .warn(
                                    "{} reads the index '{}', whose ids have the form tenant:type:id. For findById or a numeric id, set {}.plain-id=true",
                                    get(entity, "getName", ""),
                                    index,
                                    sink);
                }
            }
        } catch (RuntimeException unreadable) {
            // An index name may depend on the request, and this is only advice.
        }
    }

    /** Calls a getter of Spring Data, which this module does not compile against. Returns the default in place of null. */
    private static Object get(Object target, String getter, Object standard) {
        Method method = ClassUtils.getMethod(target.getClass(), getter, new Class<?>[0]);
        ReflectionUtils.makeAccessible(method);
        return Objects.requireNonNullElse(ReflectionUtils.invokeMethod(method, target), standard);
    }

    private static OpenSearchClient client(ConfiguredSink sink, HostSettings host) {
        OpenSearchClient client = host.bean(OpenSearchClient.class);
        if (client != null) {
            return client;
        }
        OpenSearchTransport transport = host.bean(OpenSearchTransport.class);
        return new OpenSearchClient(transport != null ? transport : sink.own(ElasticsearchTransport.create(host)));
    }

    private static OpenSearchSink build(@Nullable Resource file, Function<String, OpenSearchSink.Builder> setter) {
        if (file == null) {
            return setter.apply("{}").build();
        }
        try {
            // getContentAsString would replace invalid bytes, and so rename a field silently.
            CharBuffer json = UTF_8.newDecoder().decode(ByteBuffer.wrap(file.getContentAsByteArray()));
            return setter.apply(json.toString()).build();
        } catch (IllegalArgumentException invalid) {
            throw new IllegalArgumentException(file + ": " + invalid.getMessage(), invalid);
        } catch (CharacterCodingException undecodable) {
            throw new IllegalArgumentException(
                    file + " has another encoding than UTF-8; save it as UTF-8", undecodable);
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    "cannot read " + file + "; name a JSON file, such as classpath:mapping.json", unreadable);
        }
    }
}
