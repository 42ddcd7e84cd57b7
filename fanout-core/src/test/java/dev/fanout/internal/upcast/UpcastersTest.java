// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.upcast;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import dev.fanout.internal.json.Jackson2Codec;
import dev.fanout.internal.json.Jackson3Codec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class UpcastersTest {

    private static final Codec CODEC = new Jackson3Codec();

    @Test
    void an_append_cannot_state_a_revision_beyond_the_chain() {
        Upcasters upcasters = chains(step("a", 1));
        Map<String, String> third = Map.of("fanout-revision", "3");

        assertThatThrownBy(() -> upcasters.stamp("a", third))
                .isInstanceOf(AppendRefusedException.class)
                .hasMessageContaining("above the current revision 2");
        assertThat(upcasters.stamp("without.upcasters", third)).isEqualTo(third);
    }

    @Test
    void a_chain_runs_from_the_stored_revision_whatever_the_order_of_registration() {
        Upcasters upcasters = chains(step("b", 1), step("a", 2).renameTo("b", 1), step("a", 1));
        Event stored = event("a", "[]", Map.of("trace", "t")).in(3).asReplayed();

        Event current = upcasters.upcast(stored);

        assertThat(current.payload().json()).isEqualTo("[[[[]]]]");
        assertThat(current.type()).isEqualTo(upcasters.finalType(stored)).isEqualTo("b");
        assertThat(current.headers()).isEqualTo(Map.of("trace", "t", "fanout-revision", "2"));
        assertThat(current)
                .usingRecursiveComparison()
                .ignoringFields("type", "payload", "headers")
                .isEqualTo(stored);
        assertThat(upcasters.upcast(current)).isSameAs(current);
        assertThat(upcasters.upcast(revision("a", "2")).payload().json()).isEqualTo("[[{}]]");
    }

    @Test
    void a_name_can_be_reused_at_its_next_revision() {
        Event current = chains(Upcaster.rename("a", 1, "b", 1), Upcaster.rename("b", 1, "a", 2))
                .upcast(event("a", "{}", Map.of()));

        assertThat(current.type() + current.revision()).isEqualTo("a2");
    }

    @Test
    void invalid_chains_are_refused() {
        assertRefused("two upcasters read 'a' revision 1", step("a", 1), Upcaster.rename("a", 1, "b", 1));
        assertRefused("no upcaster reads 'a' revision 1", step("a", 2));
        assertRefused("no upcaster reads 'a' revision 2", step("a", 1), step("a", 3));
        assertRefused("no upcaster reads 'b' revision 1", Upcaster.rename("a", 1, "b", 2));
        assertRefused("'a' revision 2, which no upcaster produces", Upcaster.rename("a", 1, "b", 1), step("a", 2));
        assertRefused("cycle", step("a", 1), Upcaster.rename("a", 2, "b", 1), Upcaster.rename("b", 1, "a", 1));
    }

    @Test
    void a_map_keeps_every_digit_and_null_with_both_jackson_versions() {
        String members = "\"price\":19.90,\"big\":123456789012345678901234567890,\"none\":null,"
                + "\"lines\":[{\"n\":-1,\"ok\":true,\"text\":\"a\\\"b\"},[],{}]";
        Upcaster upcaster = Upcaster.ofMap("a", 1, payload -> payload.put("currency", "EUR"));
        for (Codec codec : List.of(new Jackson2Codec(), CODEC)) {
            assertThat(upcaster.apply(event("a", "{" + members + "}", Map.of()), codec)
                            .payload()
                            .json())
                    .isEqualTo("{" + members + ",\"currency\":\"EUR\"}");
        }
    }

    @Test
    void a_function_can_edit_the_tree_of_either_jackson_version() {
        Upcasters upcasters = chains(
                Upcaster.of(
                        "a",
                        1,
                        event -> Objects.requireNonNull(
                                        event.payload().as(com.fasterxml.jackson.databind.node.ObjectNode.class))
                                .put("two", 2)),
                Upcaster.of(
                        "a",
                        2,
                        event -> Objects.requireNonNull(
                                        event.payload().as(tools.jackson.databind.node.ObjectNode.class))
                                .put("three", 3)));

        assertThat(upcasters.upcast(event("a", "{}", Map.of())).payload().json())
                .isEqualTo("{\"two\":2,\"three\":3}");
    }

    @Test
    void a_failure_names_the_upcaster_and_the_cause() {
        assertFails("returned null", Upcaster.of("a", 1, event -> null));
        assertFails("not JSON", Upcaster.ofJson("a", 1, json -> "{nonsense}"));
        assertFails("not a JSON object", Upcaster.ofMap("a", 1, Map::clear));
        assertFails("AssertionError: broken", Upcaster.of("a", 1, event -> {
            throw new AssertionError("broken");
        }));
    }

    @Test
    void a_newer_revision_is_unknown_with_or_without_upcasters() {
        assertThatThrownBy(() -> Upcasters.NONE.upcast(revision("a", "2")))
                .isInstanceOf(UnknownRevisionException.class);
        assertThatThrownBy(() -> chains(step("a", 1)).upcast(revision("a", "3")))
                .hasMessageContaining("has revision 3 of 'a', but this process knows it only up to revision 2");
        assertThat(Upcasters.NONE.upcast(revision("a", "1")).revision()).isOne();
    }

    @Test
    void a_malformed_revision_is_refused_on_append_and_undecodable_on_read() {
        for (String value : List.of("", "0", "-1", "1.5", "v2", "99999999999")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> Append.to("order", "1").header(Event.REVISION_HEADER, value));
            assertThatThrownBy(() -> Upcasters.NONE.upcast(revision("a", value)))
                    .isInstanceOf(CodecException.class)
                    .hasMessageContaining("invalid header fanout-revision");
        }
        assertThatIllegalArgumentException().isThrownBy(() -> step("a", 0));
    }

    private static void assertFails(String cause, Upcaster upcaster) {
        assertThatThrownBy(() -> chains(upcaster).upcast(event("a", "[]", Map.of())))
                .isInstanceOf(CodecException.class)
                .hasMessageContainingAll("upcaster from 'a' revision 1", cause);
    }

    private static void assertRefused(String message, Upcaster... upcasters) {
        assertThatThrownBy(() -> chains(upcasters))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining(message);
    }

    private static Upcasters chains(Upcaster... upcasters) {
        return Upcasters.of(List.of(upcasters), CODEC);
    }

    private static Upcaster step(String type, int revision) {
        return Upcaster.ofJson(type, revision, json -> "[" + json + "]");
    }

    private static Event revision(String type, String revision) {
        return event(type, "{}", Map.of(Event.REVISION_HEADER, revision));
    }

    private static Event event(String type, String json, Map<String, String> headers) {
        return new Event(
                new UUID(0, 1),
                EntityRef.of("order", "1"),
                1,
                type,
                Payload.of(json, CODEC),
                headers,
                Instant.EPOCH,
                false);
    }
}
