// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import jakarta.json.JsonObject;
import jakarta.json.JsonValue;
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
record DocumentEncoder(
        Function<? super Event, ? extends @Nullable Object> function, JsonpMapper mapper, DocumentKeys keys) {

    /** The field that holds the entity, the tombstone flag and the stamp. */
    static final String METADATA = "fanout";

    static final int MAX_ID_BYTES = 512;

    private static final Stamp.Path METADATA_PATH = Stamp.Path.ROOT.field(METADATA);
    private static final Stamp.Path TENANT_PATH = METADATA_PATH.field("tenant");
    private static final Stamp.Path TYPE_PATH = METADATA_PATH.field("type");
    private static final Stamp.Path ID_PATH = METADATA_PATH.field("id");
    private static final Stamp.Path SINK_PATH = METADATA_PATH.field(DocumentKeys.SINK);
    private static final Stamp.Path DELETED_PATH = METADATA_PATH.field("deleted");

    DocumentEncoder {
        Function<? super Event, ? extends @Nullable Object> ofUser = function;
        function = event -> ofUser.apply(event.withoutLocalHeaders());
    }

    /** The document function returned a value that can never be indexed. The message holds no payload. */
    static final class InvalidDocumentException extends FanoutException {

        private static final long serialVersionUID = 1L;

        InvalidDocumentException(String problem) {
            super("the document " + problem + ": correct the document function, then requeue");
        }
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
        boolean isTombstone = content == null;
        String json = content == null ? "{}" : content;
        long checksum = Stamp.checksum(parse(json)) + metadataChecksum(entity, isTombstone);
        String fields = fields(json);
        String rest = metadata(entity, isTombstone) + (fields.isEmpty() ? "}" : "},") + fields + "}\n";
        String id = keys.id(entity);
        String routing = keys.routing(entity);
        String address = "\"_id\":" + quoted(id) + (routing == null ? "" : ",\"routing\":" + quoted(routing));
        return new EncodedDocument(address, routing, gateVersion, isTombstone, checksum, rest.getBytes(UTF_8));
    }

    /** Returns the share of the sink's own fields in a document's checksum. MUST cover the same fields as {@link #metadata}. */
    long metadataChecksum(EntityRef entity, boolean isTombstone) {
        String sink = keys.sink();
        return METADATA_PATH.checksum(JsonValue.EMPTY_JSON_OBJECT)
                + TENANT_PATH.checksum(entity.tenant())
                + TYPE_PATH.checksum(entity.type())
                + ID_PATH.checksum(entity.id())
                + (sink == null ? 0 : SINK_PATH.checksum(sink))
                + (isTombstone ? DELETED_PATH.checksum(JsonValue.TRUE) : 0);
    }

    /** Returns the sink's own fields without braces. A JSON generator would cost more than parsing a small document. */
    private String metadata(EntityRef entity, boolean isTombstone) {
        String sink = keys.sink();
        return "\"tenant\":" + quoted(entity.tenant())
                + ",\"type\":" + quoted(entity.type())
                + ",\"id\":" + quoted(entity.id())
                + (sink == null ? "" : ",\"" + DocumentKeys.SINK + "\":" + quoted(sink))
                + (isTombstone ? ",\"deleted\":true" : "");
    }

    private static String quoted(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                return JSON.createValue(text).toString();
            }
        }
        return '"' + text + '"';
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
        for (String field : document.keySet()) {
            if (isReserved(field)) {
                throw new InvalidDocumentException("has the reserved field '" + METADATA + "'");
            }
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
