// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.io.Resource;

/**
 * The properties that declare sinks. Invalid fields are ignored, because Kubernetes sets {@code FANOUT_KAFKA_PORT} for a
 * service of that name. {@link UnknownProperties} rejects such keys in files. Switches are bound as text, so that a
 * misspelled value fails the start too.
 *
 * @param opensearch Elasticsearch or OpenSearch indexes by the name of their child. Each has a stream, and optionally a mapping,
 *     settings and an index. Requires fanout-opensearch, and connects through spring.elasticsearch.*.
 * @param kafka Kafka topics by the name of their child. Each has a stream, and optionally a topic and a source. Requires
 *     fanout-kafka, and connects through spring.kafka.*.
 * @param indexPrefix Prefix of every index under fanout.opensearch, such as "staging-".
 */
@ConfigurationProperties(prefix = "fanout", ignoreInvalidFields = true)
public record SinkProperties(
        @DefaultValue Map<String, OpenSearch> opensearch,
        @DefaultValue Map<String, Kafka> kafka,
        @DefaultValue("") String indexPrefix) {

    /** Merges the spellings of each name. */
    public SinkProperties {
        opensearch = RelaxedNames.merge(opensearch);
        kafka = RelaxedNames.merge(kafka);
    }

    /**
     * Returns whether a key names a sink, which may be turned off.
     *
     * @param key a key of another map, such as the audits
     * @return whether it does
     */
    public boolean declares(String key) {
        return Stream.concat(opensearch.keySet().stream(), kafka.keySet().stream())
                .anyMatch(name -> RelaxedNames.matches(key, name));
    }

    /** The properties that every sink has. */
    public interface Sink {

        @Nullable
        String stream();

        @Nullable
        String fromHistory();

        String dropBehind();
    }

    /**
     * An index that holds each entity's newest payload.
     *
     * @param stream Stream or documents to index.
     * @param index Alias for searches. By default the child's name.
     * @param mapping JSON file with the mapping. By default the server derives the mapping from the documents.
     * @param settings JSON file with the index settings, such as analyzers.
     * @param plainId Whether a document's _id is the entity's id alone.
     * @param existingIndex Whether the application creates the index.
     * @param shared Whether several databases write to the index, as shards do. By default the first one owns it.
     * @param onMappingChange What a change does that needs a rebuild: "report" or "rebuild".
     * @param fromHistory Whether a new sink first receives the stream's history. By default it does, and of documents always. With true, the status also
     *     reports a sink that has run before and lacks earlier events.
     * @param dropBehind Whether the stream's retention may remove events that the sink has not read. By default they wait.
     * @param enabled Whether this process declares the sink.
     */
    public record OpenSearch(
            @Nullable String stream,
            @Nullable String index,
            @Nullable Resource mapping,
            @Nullable Resource settings,
            @DefaultValue("false") String plainId,
            @DefaultValue("false") String existingIndex,
            @DefaultValue("false") String shared,
            @DefaultValue("report") String onMappingChange,
            @Nullable String fromHistory,
            @DefaultValue("false") String dropBehind,
            @DefaultValue("true") String enabled)
            implements Sink {}

    /**
     * A topic that receives every event.
     *
     * @param stream Stream or documents to publish.
     * @param topic Topic, in which {type} and {tenant} stand for those of the entity. By default the child's name.
     * @param source Value of the header ce_source.
     * @param tombstonePayloads Whether the record of a deleted entity has the event's payload. In a compacted topic, a
     *     record with a null value follows it. With false, every topic gets one record with a null value.
     * @param fromHistory Whether a new sink first receives the stream's history. A sink of documents always does.
     * @param dropBehind Whether the stream's retention may remove events that the sink has not read. By default they wait.
     * @param enabled Whether this process declares the sink.
     */
    public record Kafka(
            @Nullable String stream,
            @Nullable String topic,
            @DefaultValue("/fanout") String source,
            @DefaultValue("true") String tombstonePayloads,
            @DefaultValue("false") String fromHistory,
            @DefaultValue("false") String dropBehind,
            @DefaultValue("true") String enabled)
            implements Sink {}
}
