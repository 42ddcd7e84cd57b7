// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import jakarta.json.JsonObject;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.opensearch.client.json.jackson.JacksonJsonpMapper;

/** Checks the bytes of a document, which are stored data. */
class DocumentEncoderTest {

    private final DocumentEncoder standard = encoder(new DocumentKeys(null, null, null));
    private final DocumentEncoder custom = encoder(new DocumentKeys(EntityRef::id, EntityRef::id, "assets"));

    @Test
    void a_document_and_a_tombstone_keep_their_layout_and_checksum() {
        EntityRef pump = EntityRef.of("asset", "pump");

        assertThat(lines(standard, pump, "{\"name\": \"one\", \"sizes\": [1, 2.5]}") + lines(custom, pump, null))
                .isEqualTo("""
                {"index":{"_id":"default:asset:pump","version_type":"external","version":7}}
                {"fanout":{"stamp":"7:7:623b327acebe8e05","tenant":"default","type":"asset","id":"pump"},\
                "name": "one", "sizes": [1, 2.5]}
                {"index":{"_id":"pump","routing":"pump","version_type":"external","version":7,"pipeline":"_none"}}
                {"fanout":{"stamp":"7:7:5e6c8d6a4a40c7d5","tenant":"default","type":"asset","id":"pump",\
                "sink":"assets","deleted":true}}
                """);
    }

    @Test
    void special_characters_are_escaped_as_by_a_json_generator_and_match_the_checksum() {
        for (char c = 1; c < 256; c++) {
            EntityRef entity = new EntityRef("a\"b", "c\\d", "e" + c + "\uD83D\uDE00");
            for (String content : Arrays.asList("{\"size\":1}", "{}", null)) {
                assertConsistent(standard, entity, content);
                assertConsistent(custom, entity, content);
            }
        }
    }

    @Test
    void local_headers_reach_no_document() {
        Event event = new Event(
                UUID.randomUUID(),
                EntityRef.of("asset", "pump"),
                1,
                "asset.renamed",
                Payload.of("1", Codec.defaultCodec()),
                Map.of("origin", "shop", "MDC-user", "alice", "local-auth-user", "alice"),
                Instant.EPOCH,
                false);
        DocumentEncoder encoder =
                new DocumentEncoder(Event::headers, new JacksonJsonpMapper(), new DocumentKeys(null, null, null));

        assertThat(encoder.content(event)).isEqualTo("{\"origin\":\"shop\"}");
        assertThat(encoder.encode(event).ifBelow(1))
                .asString(UTF_8)
                .contains("shop")
                .doesNotContain("alice");
    }

    private static void assertConsistent(DocumentEncoder encoder, EntityRef entity, String content) {
        List<String> lines = lines(encoder, entity, content).lines().toList();
        JsonObject action = IndexDefinition.parse("action", lines.get(0));
        JsonObject document = IndexDefinition.parse("document", lines.get(1));

        assertThat(lines).containsExactly(action.toString(), document.toString());
        assertThat(action.getJsonObject("index"))
                .containsAllEntriesOf(encoder.keys().locate(entity).toJson().build());
        assertThat(Stamp.parse(document.getValue("/fanout/stamp")).checksum())
                .isEqualTo(Stamp.checksum(JSON.createPointer("/fanout/stamp").remove(document)));
    }

    private static String lines(DocumentEncoder encoder, EntityRef entity, String content) {
        return new String(encoder.encode(entity, 7, content).ifBelow(7), UTF_8);
    }

    private static DocumentEncoder encoder(DocumentKeys keys) {
        return new DocumentEncoder(Event::payload, new JacksonJsonpMapper(), keys);
    }
}
