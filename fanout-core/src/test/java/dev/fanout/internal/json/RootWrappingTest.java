// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** A mapper that wraps root values needs a declared codec, and never wraps an upcaster's map or tree. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class RootWrappingTest {

    private final int jackson;

    RootWrappingTest(int jackson) {
        this.jackson = jackson;
    }

    record Placed(String item) {}

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void a_codec_cannot_be_based_on_such_a_mapper(boolean wrap, boolean unwrap) {
        assertThatThrownBy(() -> Codec.basedOn(mapper(wrap, unwrap)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("wrap-root-value", "return Codec.basedOn(", "return Codec.jackson" + jackson);
    }

    @Test
    void a_declared_codec_wraps_and_unwraps() {
        Codec codec = declared(true, true);

        assertThat(codec.encode(new Placed("tea"))).isEqualTo("{\"Placed\":{\"item\":\"tea\"}}");
        assertThat(codec.decode("{\"Placed\": {\"item\": \"tea\"}}", Placed.class))
                .isEqualTo(new Placed("tea"));
        Object map = codec.decode(codec.encode(new HashMap<>(Map.of("a", 1))), HashMap.class);
        assertThat(map).isEqualTo(Map.of("a", 1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_upcasters_map_is_written_as_it_is(boolean unwrap) {
        String json =
                "{\"a\":[],\"b\":null,\"c\":\"\\\"\\\\\\n\\u001F\",\"d\":0.10000000000000000001,\"e\":{\"f\":[1,true]}";

        assertThat(upcast(Upcaster.ofMap("t", 1, map -> map.put("g", new Placed("tea"))), json + "}", unwrap))
                .isEqualTo(json + ",\"g\":{\"item\":\"tea\"}}");
        assertThat(upcast(Upcaster.of("t", 1, event -> List.of(Map.of(1, 2.5))), "{}", unwrap))
                .isEqualTo("[{\"1\":2.5}]");
        assertThat(upcast(Upcaster.of("t", 1, event -> event.payload().as(Map.class)), "{\"a\":1}", unwrap))
                .isEqualTo("{\"a\":1}");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_upcasters_tree_of_either_version_is_written_as_it_is(boolean unwrap) {
        String json = "{\"Placed\":{\"a\":[1,null,\"x\"]}";
        Upcaster two = Upcaster.of(
                "t",
                1,
                event -> event.payload()
                        .as(com.fasterxml.jackson.databind.node.ObjectNode.class)
                        .putPOJO("b", new Placed("tea")));
        Upcaster three = Upcaster.of(
                "t", 1, event -> event.payload().as(ObjectNode.class).putPOJO("b", new Placed("tea")));

        for (Upcaster upcaster : List.of(two, three)) {
            assertThat(upcast(upcaster, json + "}", unwrap)).isEqualTo(json + ",\"b\":{\"item\":\"tea\"}}");
        }
    }

    @Test
    void an_upcasters_object_is_written_by_the_codec() {
        assertThat(upcast(Upcaster.of("t", 1, event -> new Placed("tea")), "{}", true))
                .isEqualTo("{\"Placed\":{\"item\":\"tea\"}}");
    }

    @Test
    void an_upcasters_map_must_be_storable() {
        assertThatThrownBy(() -> upcast(Upcaster.ofMap("t", 1, map -> map.put("a", "\0")), "{}", false))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("NUL");
    }

    private String upcast(Upcaster upcaster, String json, boolean unwrap) {
        Codec codec = declared(true, unwrap);
        Event stored = new Event(
                new UUID(0, 1),
                EntityRef.of("order", "1"),
                1,
                "t",
                Payload.of(json, codec),
                Map.of(),
                Instant.EPOCH,
                false);
        return upcaster.apply(stored, codec).payload().json();
    }

    private Codec declared(boolean wrap, boolean unwrap) {
        return jackson == 2 ? Codec.jackson2(mapper(wrap, unwrap)) : Codec.jackson3(mapper(wrap, unwrap));
    }

    private Object mapper(boolean wrap, boolean unwrap) {
        return jackson == 2
                ? new ObjectMapper()
                        .configure(SerializationFeature.WRAP_ROOT_VALUE, wrap)
                        .configure(DeserializationFeature.UNWRAP_ROOT_VALUE, unwrap)
                : JsonMapper.builder()
                        .configure(tools.jackson.databind.SerializationFeature.WRAP_ROOT_VALUE, wrap)
                        .configure(tools.jackson.databind.DeserializationFeature.UNWRAP_ROOT_VALUE, unwrap)
                        .build();
    }
}
