// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EventTypeTest {

    private static final EventType<String> NAMED = EventType.of("order.named", String.class);
    private static final Append APPEND = Append.to("order", "1");

    @Test
    void a_typed_append_equals_an_untyped_one() {
        assertThat(APPEND.event(NAMED, "a")
                        .event(EventType.deletionOf("order"), null)
                        .events())
                .isEqualTo(APPEND.event("order.named", "a").deleted().events());
        assertThatThrownBy(() -> APPEND.event(NAMED, null)).hasMessageContaining("Void.class");
    }

    @Test
    void a_name_from_a_generic_method_is_not_ambiguous() {
        assertThat(APPEND.event(column("order.named"), "a").events()).hasSize(1);
    }

    @Test
    void a_name_is_exact() {
        assertThat(Filter.of(NAMED, EventType.of("a*b", Void.class))).isEqualTo(Filter.type("order.named", "a\\*b"));
        assertThatThrownBy(() -> EventType.of("order.*", String.class)).hasMessageContaining("pattern");
    }

    @Test
    void an_event_of_another_type_is_not_decoded() {
        Payload payload = Payload.of("\"a\"", Codec.defaultCodec());
        Event paid =
                new Event(new UUID(0, 1), APPEND.entity(), 1, "order.paid", payload, Map.of(), Instant.EPOCH, false);

        assertThatThrownBy(() -> NAMED.decode(paid)).hasMessageContaining("matches(event)");
    }

    @Test
    void handlers_exclude_other_targets_in_either_order() {
        ChildSpec<Object> child = ChildSpec.named("mail");
        ChildSpec<Object> typed = child.on(NAMED, (name, event) -> {});
        Projection projection = event -> Outcome.applied();

        assertThatThrownBy(() -> typed.projection(projection)).hasMessageContaining("already drives");
        assertThatThrownBy(() -> child.projection(projection).onReset(() -> {})).hasMessageContaining("already drives");
        assertThatThrownBy(() -> typed.on(NAMED, (name, event, tx) -> {})).hasMessageContaining("only some");
        assertThatThrownBy(() -> typed.onReset(tx -> {})).hasMessageContaining("only some");
        assertThatThrownBy(() -> typed.onReset(() -> {}).onReset(() -> {})).hasMessageContaining("already has");
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <V> V column(Object value) {
        return (V) value;
    }
}
