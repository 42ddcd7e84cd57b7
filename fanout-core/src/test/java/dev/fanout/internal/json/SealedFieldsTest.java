// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.JsonDeserializer;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;

/** A payload is refused if its JSON would not say which subtype of a sealed type a field holds. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class SealedFieldsTest {

    private static final Charge CHARGE = new Charge(500);

    private final Codec codec;

    SealedFieldsTest(int jackson) {
        this.codec = jackson == 2 ? new Jackson2Codec() : new Jackson3Codec();
    }

    sealed interface Movement {}

    interface Open {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Fee.class))
    sealed interface Tagged {}

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(using = Reader2.class)
    @tools.jackson.databind.annotation.JsonDeserialize(using = Reader3.class)
    sealed interface Custom {}

    record Charge(int cents) implements Movement, Open {}

    record Refund(int cents) implements Movement {}

    record Fee(int cents) implements Tagged {}

    record Tip(int cents) implements Custom {}

    abstract static sealed class Account {
        public int number = 1;
    }

    static final class Savings extends Account {}

    enum Sign {
        PLUS {
            @Override
            int factor() {
                return 1;
            }
        };

        abstract int factor();
    }

    record Booked(Movement movement) {}

    record Grouped(Map<String, List<Movement>> movements) {}

    record Box<T>(T content) {}

    record Boxed(Box<Movement> box) {}

    record Opened(Account account) {}

    record Noted(Open open) {}

    record Complete(Tagged tagged, Custom custom, Sign sign) {}

    record Converted(Booked booked) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Converted of(Map<String, Object> json) {
            return new Converted(new Booked(new Charge(json.size())));
        }
    }

    public static class Reader2 extends JsonDeserializer<Custom> {
        @Override
        public Custom deserialize(
                com.fasterxml.jackson.core.JsonParser parser,
                com.fasterxml.jackson.databind.DeserializationContext context)
                throws IOException {
            return new Tip(context.readTree(parser).get("cents").asInt());
        }
    }

    public static class Reader3 extends ValueDeserializer<Custom> {
        @Override
        public Custom deserialize(JsonParser parser, DeserializationContext context) {
            return new Tip(context.readTree(parser).get("cents").asInt());
        }
    }

    @Test
    void every_value_is_refused() {
        assertThat(codec.encode(new Booked(null))).isEqualTo("{\"movement\":null}");

        assertRefused(new Booked(CHARGE), "Booked.movement");
        assertRefused(new Booked(new Refund(500)), "Booked.movement");
    }

    @Test
    void a_nested_value_and_a_sealed_class_are_refused() {
        assertRefused(List.of(new Booked(CHARGE)), "Booked.movement");
        assertRefused(new Grouped(Map.of("a", List.of(CHARGE))), "Grouped.movements");
        assertRefused(new Boxed(new Box<>(CHARGE)), "Boxed.box");
        assertRefused(new Opened(new Savings()), "Opened.account");
    }

    @Test
    void an_enclosing_creator_excuses_only_its_own_payload() {
        assertThat(codec.encode(new Converted(new Booked(CHARGE)))).contains("500");

        assertRefused(new Booked(CHARGE), "Booked.movement");
    }

    @Test
    void another_interface_and_a_subtype_as_the_payload_are_written() {
        assertThat(codec.encode(new Noted(CHARGE))).isEqualTo("{\"open\":{\"cents\":500}}");
        assertThat(codec.encode(CHARGE)).isEqualTo("{\"cents\":500}");
    }

    @Test
    void a_type_id_a_deserializer_and_an_enum_with_bodies_are_written() {
        Complete complete = new Complete(new Fee(1), new Tip(Sign.PLUS.factor()), Sign.PLUS);

        assertThat(codec.decode(codec.encode(complete), Complete.class)).isEqualTo(complete);
    }

    private void assertRefused(Object payload, String field) {
        assertThatThrownBy(() -> codec.encode(payload))
                .isInstanceOf(CodecException.class)
                .hasMessageContainingAll(field, "@JsonTypeInfo")
                .hasMessageNotContaining("500");
    }

    public static sealed class Parcel {
        public int grams = 1;
    }

    public static final class Pallet extends Parcel {
        public int layers = 2;
    }

    public static sealed class Letter {
        public int grams = 1;
    }

    public static final class Postcard extends Letter {}

    record Sent(List<Parcel> parcels) {}

    record Posted(Letter letter, Tagged fee, Custom tip, Sign sign) {}

    record Later(Map<String, Sent> byDay) {}

    record Maybe(Optional<Movement> movement) {}

    record Chosen(Movement movement) {
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static Chosen of(Map<String, Object> json) {
            return new Chosen(CHARGE);
        }
    }

    @Test
    void a_class_shows_without_a_value_whether_a_sealed_field_would_lose_its_class() {
        PropertyNames names = (PropertyNames) codec;

        for (Class<?> type : List.of(Maybe.class, Sent.class, Later.class)) {
            assertThatThrownBy(() -> names.checkSealedFields(type)).hasMessageContaining("would lose its class");
        }
        List.of(Posted.class, Chosen.class).forEach(names::checkSealedFields);
    }

    @Test
    void a_concrete_sealed_class_is_refused_only_for_a_subclass_with_further_properties() {
        assertThat(codec.encode(new Sent(List.of(new Parcel())))).contains("grams");
        assertThat(codec.encode(new Posted(new Postcard(), null, null, null))).contains("grams");

        assertThatThrownBy(() -> codec.encode(new Sent(List.of(new Pallet()))))
                .hasMessageContaining("Sent.parcels would lose its class");
    }

    record Id<T>(String value) {
        boolean names(T entity) {
            return entity.toString().equals(value);
        }
    }

    record Referring(Id<Movement> id, Class<? extends Movement> kind) {}

    public static class Converting {
        private Movement movement;

        public Movement getMovement() {
            return movement;
        }

        public void setMovement(Map<String, Integer> json) {
            movement = new Charge(json.get("cents"));
        }
    }

    @Test
    void a_type_argument_without_a_value_and_a_setter_that_converts_lose_nothing() {
        PropertyNames names = (PropertyNames) codec;

        assertThatCode(() -> List.of(Referring.class, Converting.class).forEach(names::checkSealedFields))
                .doesNotThrowAnyException();
    }
}
