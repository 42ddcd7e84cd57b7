// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.stream.JsonGenerator;
import jakarta.json.stream.JsonParser;
import java.io.StringReader;
import java.io.StringWriter;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.json.JsonpMapper;

/** Builds an event's document from the user's function and the sink's own fields. */
final class DocumentEncoder {

    /** The field that holds the entity, the tombstone flag and the stamp. */
    static final String METADATA = "fanout";

    static final int MAX_ID_BYTES = 512;

    private final Function<? super Event, ? extends @Nullable Object> function;
    private final JsonpMapper mapper;
    private final DocumentKeys keys;

    DocumentEncoder(
            Function<? super Event, ? extends @Nullable Object> function, JsonpMapper mapper, DocumentKeys keys) {
        this.keys = keys;
        this.function = function;
        this.mapper = mapper;
    }

    /** The document function returned a value that can never be indexed. The message holds no payload. */
    static final class InvalidDocumentException extends FanoutException {

        private static final long serialVersionUID = 1L;

        InvalidDocumentException(String problem) {
            super("the document " + problem + ": correct the document function, then requeue");
        }
    }

    DocumentKeys keys() {
        return keys;
    }

    EncodedDocument encode(Event event) {
        Object document = event.deleted() ? null : function.apply(event);
        return encode(event.entity(), event.gateVersion(), document == null ? null : json(document));
    }

    /** Returns an event's document without the sink's fields, or null if it has none. */
    @Nullable
    String content(Event event) {
        Object document = function.apply(event);
        // The encoding replaces half of a surrogate pair, as it does in a write.
        return document == null ? null : new String(json(document).getBytes(UTF_8), UTF_8);
    }

    /** Null content gives a tombstone. */
    EncodedDocument encode(EntityRef entity, long gateVersion, @Nullable String content) {
        JsonObject metadata = metadata(entity, content == null);
        String json = content == null ? "{}" : content;
        long checksum = Stamp.checksum(parse(json)) + checksum(metadata);
        String fields = fields(json);
        String rest = metadata.toString().substring(1) + (fields.isEmpty() ? "" : ",") + fields + "}\n";
        return new EncodedDocument(
                fields(keys.address(entity).build().toString()),
                keys.routing(entity),
                gateVersion,
                content == null,
                checksum,
                rest.getBytes(UTF_8));
    }

    /** Returns the share of the sink's own fields in a document's checksum. */
    long metadataChecksum(EntityRef entity, boolean isTombstone) {
        return checksum(metadata(entity, isTombstone));
    }

    private static long checksum(JsonObject metadata) {
        return Stamp.checksum(JSON.createObjectBuilder().add(METADATA, metadata).build());
    }

    private JsonObject metadata(EntityRef entity, boolean isTombstone) {
        JsonObjectBuilder builder = JSON.createObjectBuilder()
                .add("tenant", entity.tenant())
                .add("type", entity.type())
                .add("id", entity.id());
        String sink = keys.sink();
        if (sink != null) {
            builder.add(DocumentKeys.SINK, sink);
        }
        return (isTombstone ? builder.add("deleted", true) : builder).build();
    }

    /** A digest has no colon, so it cannot equal a readable id. */
    static String id(EntityRef entity) {
        String id = escaped(entity.tenant()) + ":" + escaped(entity.type()) + ":" + entity.id();
        byte[] bytes = id.getBytes(UTF_8);
        try {
            return bytes.length <= MAX_ID_BYTES
                    ? id
                    : HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every Java platform has SHA-256", impossible);
        }
    }

    /** OpenSearch reads a dotted name as a path, so {@code fanout.tenant} would add a second tenant. */
    static boolean isReserved(String field) {
        return field.equals(METADATA) || field.startsWith(METADATA + ".");
    }

    private String json(Object document) {
        if (document instanceof Payload payload) {
            return payload.json();
        }
        if (document instanceof String json) {
            return json;
        }
        StringWriter json = new StringWriter();
        try (JsonGenerator generator = mapper.jsonProvider().createGenerator(json)) {
            mapper.serialize(document, generator);
        }
        return json.toString();
    }

    /** Returns the text between the braces on one line. Valid JSON has line breaks only between tokens. */
    private static String fields(String json) {
        return json.substring(json.indexOf('{') + 1, json.lastIndexOf('}'))
                .replace('\n', ' ')
                .replace('\r', ' ')
                .strip();
    }

    static JsonObject parse(String json) {
        JsonObject document;
        try (JsonParser parser = JSON.createParser(new StringReader(json))) {
            document = parser.next() == JsonParser.Event.START_OBJECT ? parser.getObject() : null;
            document = parser.hasNext() ? null : document;
        } catch (RuntimeException malformed) {
            document = null; // the parser's message may quote the payload
        }
        if (document == null) {
            throw new InvalidDocumentException("is not a JSON object");
        }
        if (document.keySet().stream().anyMatch(DocumentEncoder::isReserved)) {
            throw new InvalidDocumentException("has the reserved field '" + METADATA + "'");
        }
        return document;
    }

    static String unescaped(String name) {
        return name.replace("%3A", ":").replace("%25", "%");
    }

    private static String escaped(String name) {
        return name.replace("%", "%25").replace(":", "%3A");
    }
}
