// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.math.BigDecimal;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

class PayloadClassesTest {

    static final List<Codec> codecs = List.of(
            new Jackson2Codec(),
            Codec.jackson2(new ObjectMapper().disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)),
            new Jackson3Codec());

    static class Fluent {
        private String id = "1";
        private String item = "secret";

        public String id() {
            return id;
        }

        public String item() {
            return item;
        }
    }

    static class PartlyFluent extends Fluent {
        public String getId() {
            return id();
        }
    }

    static class Deliberate {
        @JsonProperty
        String id = "1";

        @JsonIgnore
        String password = "secret";

        transient int cached;
    }

    static class Money {
        private final long cents = 150;

        long cents() {
            return cents;
        }

        public BigDecimal getAmount() {
            return BigDecimal.valueOf(cents, 2);
        }
    }

    static class Immutable {
        private final String id;

        Immutable(String id) {
            this.id = id;
        }

        Immutable(String id, int number) {
            this(id + number);
        }

        public String getId() {
            return id;
        }
    }

    static class Sku {
        private final String text;

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        Sku(String text) {
            this.text = text;
        }

        @JsonValue
        String text() {
            return text;
        }
    }

    static class SetterOnly {
        public String id = "1";
        private int quantity;

        public void setQuantity(int quantity) {
            this.quantity = quantity;
        }

        @Override
        public String toString() {
            return id + quantity;
        }
    }

    static class Labelled extends SetterOnly {
        public String getLabel() {
            return "#" + id;
        }
    }

    static class ParameterOnly {
        public final String id;
        private final int quantity;

        ParameterOnly(String id, int quantity) {
            this.id = id;
            this.quantity = quantity;
        }

        @Override
        public String toString() {
            return id + quantity;
        }
    }

    static class Stocked {
        public String id = "1";
        private boolean stock = true;

        public boolean hasStock() {
            return stock;
        }
    }

    static class OtherName {
        public String id = "1";
        private @Nullable String q;

        public @Nullable String getQuantity() {
            return q;
        }
    }

    static class Cached {
        public String id = "1";
        private @Nullable String text;
        private int hashCode;
        private @Nullable String password;
        private @Nullable Clock clock;

        public String getLabel() {
            if (text == null) {
                text = "#" + id;
            }
            return text;
        }

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        public void setPassword(String password) {
            this.password = password;
        }

        void setClock(Clock clock) {
            this.clock = clock;
        }

        @Override
        public int hashCode() {
            if (hashCode == 0) {
                hashCode = Objects.hash(id, password, clock);
            }
            return hashCode;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return this == other;
        }
    }

    static class AllIgnored {
        @JsonIgnore
        String password = "secret";
    }

    static class Animal {
        public String name = "a";
    }

    static class Dog extends Animal {
        public int volume = 3;
    }

    record Pet(Animal animal) {}

    record Kennel(Map<String, List<Animal>> animals) {}

    record TypedPet(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Animal animal) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Circle.class))
    static class Shape {}

    static class Circle extends Shape {
        public int radius = 2;
    }

    record Drawing(Shape shape, Object any) {}

    interface Untyped {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Empty.class))
    interface Typed {}

    record Empty() implements Typed {}

    record Nothing() {}

    record Holder(@Nullable Fluent value) {}

    record Lines(List<Immutable> lines) {}

    record Tree(UUID id, Sku sku, Typed one, List<Typed> many, Map<String, Tree> children, Object any) {}

    @ParameterizedTest
    @FieldSource("codecs")
    void refusesToWriteAnObjectThatLosesFields(Codec codec) {
        for (Object payload : List.of(new Fluent(), new Holder(new Fluent()), Map.of("a", List.of(new Fluent())))) {
            assertThatThrownBy(() -> ((BoundedEncoder) codec).encode(payload, 1000))
                    .isInstanceOf(CodecException.class)
                    .hasMessageContainingAll("[id, item]", "Fluent", "record")
                    .hasMessageNotContaining("secret");
        }
        assertThatThrownBy(() -> codec.encode(new PartlyFluent())).hasMessageContaining("[item]");
    }

    @ParameterizedTest
    @FieldSource("codecs")
    @SuppressWarnings("ReferenceEquality") // identity is meant
    void refusesAFieldThatHasNoGetter(Codec codec) {
        for (SetterOnly payload : List.of(new SetterOnly(), new Labelled())) {
            assertThat(codec.encode(payload)).contains("id");
            payload.setQuantity(5);
            // A strict mapper cannot read the computed property, so decoding fails instead.
            if (!(payload instanceof Labelled && codec == codecs.get(1))) {
                assertThatThrownBy(() -> codec.encode(List.of(payload))).hasMessageContaining("[quantity]");
            }
        }
        assertThatThrownBy(() -> ((BoundedEncoder) codec).encode(new ParameterOnly("1", 5), 1000))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("[quantity]");
        assertThatThrownBy(() -> codec.encode(new Stocked())).hasMessageContaining("[stock]");
    }

    @Test
    void writesCompleteJsonThatOnlyAnotherProgramCanRead() {
        OtherName renamed = new OtherName();
        renamed.q = "five";
        for (Codec codec : List.of(new Jackson2Codec(), new Jackson3Codec())) {
            assertThat(codec.encode(renamed)).contains("five");
            for (Object payload : List.of(new Pet(new Dog()), new Kennel(Map.of("a", List.of(new Dog()))))) {
                assertThat(codec.encode(payload)).contains("volume");
            }
        }
    }

    @ParameterizedTest
    @FieldSource("codecs")
    void writesCachesAndSubclassesThatLoseNothing(Codec codec) {
        Cached cached = new Cached();
        cached.setPassword("secret");
        cached.setClock(Clock.systemUTC());
        assertThat(cached.hashCode()).isNotZero();
        assertThat(codec.encode(cached)).isEqualTo("{\"id\":\"1\",\"label\":\"#1\"}");
        assertThat(codec.encode(new AllIgnored())).isEqualTo("{}");
        assertThat(codec.encode(new Pet(new Animal() {}))).contains("name");
        assertThat(codec.encode(new TypedPet(new Dog()))).contains("volume");
        assertThat(codec.encode(new Drawing(new Circle(), new Dog()))).contains("radius", "volume");
    }

    @ParameterizedTest
    @FieldSource("codecs")
    void writesWhatIsEmptyOrLeftOutOnPurpose(Codec codec) {
        assertThat(codec.encode(new Nothing())).isEqualTo("{}");
        assertThat(codec.encode(Map.of())).isEqualTo("{}");
        assertThat(codec.encode(new Holder(null))).isEqualTo("{\"value\":null}");
        assertThat(codec.encode(new Deliberate())).isEqualTo("{\"id\":\"1\"}");
        assertThat(codec.encode(new Money())).isEqualTo("{\"amount\":1.50}");
        assertThat(codec.encode(new Sku("a"))).isEqualTo("\"a\"");
    }

    @ParameterizedTest
    @FieldSource("codecs")
    void refusesToReadIntoAClassWithoutWritableFields(Codec codec) {
        assertThatThrownBy(() -> codec.decode("{\"id\":\"2\"}", Fluent.class))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("would set none of the fields [id, item]");
        assertThat(codec.decode("null", Fluent.class)).isNull();
    }

    @ParameterizedTest
    @FieldSource("codecs")
    void findsTypesThatCannotBeDecoded(Codec codec) {
        assertThatThrownBy(() -> codec.checkDecodable(Immutable.class)).hasMessageContaining("@JsonCreator");
        assertThatThrownBy(() -> codec.checkDecodable(Lines.class)).hasMessageContaining("$Immutable");
        assertThatThrownBy(() -> codec.checkDecodable(Untyped.class)).hasMessageContaining("@JsonTypeInfo");
        assertThatThrownBy(() -> codec.checkDecodable(Holder.class)).hasMessageContaining("[id, item]");
        for (Class<?> type : List.of(Tree.class, Empty.class, Typed.class, Deliberate.class, String.class, Map.class)) {
            assertThatCode(() -> codec.checkDecodable(type)).doesNotThrowAnyException();
        }
    }
}
