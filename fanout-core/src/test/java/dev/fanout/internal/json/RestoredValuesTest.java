// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import dev.fanout.Codec;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** The classes are written out as Lombok and the Kotlin compiler generate them. */
class RestoredValuesTest {

    private static final AtomicInteger COUNTER = new AtomicInteger();

    /** Also Lombok's {@code @Getter}, and Kotlin's {@code val} in a base class. */
    abstract static class Base {
        private final UUID eventId = UUID.randomUUID();
        private final Instant occurredAt = Instant.ofEpochSecond(COUNTER.incrementAndGet(), 123_456_789);

        public final UUID getEventId() {
            return eventId;
        }

        public final Instant getOccurredAt() {
            return occurredAt;
        }
    }

    static final class OnlyInherited extends Base {}

    /** Lombok's {@code @Value}, or a Kotlin data class. */
    static final class Value extends Base {
        private final BigDecimal total;
        private final boolean isPaid;

        @JsonCreator
        Value(@JsonProperty("total") BigDecimal total) {
            this(total, false);
        }

        Value(BigDecimal total, boolean isPaid) {
            this.total = total;
            this.isPaid = isPaid;
        }

        public BigDecimal getTotal() {
            return total;
        }

        public boolean isPaid() {
            return isPaid;
        }
    }

    /** Lombok's {@code @SuperBuilder} with {@code @Jacksonized}. A builder omits initialized final fields. */
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Built.BuilderImpl.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Built.BuilderImpl.class)
    static final class Built extends Base {
        private final String customer;

        Built(Builder<?, ?> builder) {
            this.customer = builder.customer;
        }

        public String getCustomer() {
            return customer;
        }

        abstract static class Builder<C extends Base, B extends Builder<C, B>> {
            private String customer = "";

            public B customer(String name) {
                customer = name;
                return self();
            }

            abstract B self();

            public abstract C build();
        }

        @com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder(withPrefix = "")
        @tools.jackson.databind.annotation.JsonPOJOBuilder(withPrefix = "")
        static final class BuilderImpl extends Builder<Built, BuilderImpl> {
            @Override
            BuilderImpl self() {
                return this;
            }

            @Override
            public Built build() {
                return new Built(this);
            }
        }
    }

    static class Collected<T> {
        private final List<T> lines = new ArrayList<>();

        public List<T> getLines() {
            return lines;
        }
    }

    static final class Basket extends Collected<Identifier> {}

    static final class Converted {
        private final UUID id = UUID.randomUUID();
        private final Instant created = Instant.ofEpochSecond(COUNTER.incrementAndGet());
        private final LocalDate day = LocalDate.ofEpochDay(COUNTER.incrementAndGet());

        public String getId() {
            return id.toString();
        }

        public Instant getOccurredAt() {
            return created;
        }

        @JsonFormat(pattern = "dd.MM.yyyy")
        public LocalDate getDay() {
            return day;
        }
    }

    /** A marker interface and an identifier, as in jMolecules. */
    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Shipped.class))
    interface DomainEvent {}

    record Identifier(UUID id) {}

    static final class Shipped extends Base implements DomainEvent {
        public final Identifier parcel = new Identifier(UUID.randomUUID());
    }

    record Envelope(List<DomainEvent> events, Map<String, Value> values, Built built, int last) {}

    static final class Flattened extends Base {
        @JsonUnwrapped(prefix = "cause_")
        public OnlyInherited metadata = new OnlyInherited();
    }

    /** Spring Data's {@code AbstractAggregateRoot} keeps its events in a transient field. */
    static final class Aggregate extends Base {
        private final transient List<Object> domainEvents = new ArrayList<>();

        Collection<Object> domainEvents() {
            return domainEvents;
        }
    }

    interface Price {
        int getCents();
    }

    static final class Derived extends Base {
        private final int quantity;
        private final Price price;
        private final int euros;

        @JsonCreator
        Derived(@JsonProperty("quantity") int quantity) {
            this.quantity = quantity;
            this.price = () -> quantity * 100;
            this.euros = quantity;
        }

        public int getQuantity() {
            return quantity;
        }

        public Price getPrice() {
            return price;
        }

        public int getEuros() {
            return euros * 2;
        }

        public int getCalls() {
            return COUNTER.incrementAndGet();
        }
    }

    static final class Unreadable extends Base {
        public String name = "pump";
        private final int seed = COUNTER.incrementAndGet();

        public Price getPrice() {
            return () -> seed;
        }
    }

    static final class Noted extends Base {
        private final @Nullable String note = UUID.randomUUID().toString();

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public final int attempt = COUNTER.incrementAndGet();

        public Optional<String> getNote() {
            return Optional.ofNullable(note);
        }
    }

    static Stream<Codec> codecs() {
        return Stream.of(new Jackson2Codec(), new Jackson3Codec());
    }

    static Stream<Arguments> shapes() {
        Basket basket = new Basket();
        basket.getLines().add(new Identifier(UUID.randomUUID()));
        Value value = new Value(new BigDecimal("12345678901234567890.10"), true);
        Built built = new Built.BuilderImpl().customer("ada").build();
        List<Object> events = List.of(
                new OnlyInherited(),
                value,
                built,
                basket,
                new Converted(),
                new Shipped(),
                new Flattened(),
                new Aggregate(),
                new Envelope(List.of(new Shipped(), new Shipped()), Map.of("a", value), built, 7));
        Codec snakeCase = Codec.jackson3(JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build());
        return Stream.concat(codecs(), Stream.of(snakeCase))
                .flatMap(codec -> events.stream().map(event -> Arguments.of(codec, event)));
    }

    @ParameterizedTest
    @MethodSource("shapes")
    void decodesThePublishedValues(Codec codec, Object event) {
        String json = codec.encode(event);
        codec.checkDecodable(event.getClass());

        String log = logOf(() ->
                assertThat(codec.encode(codec.decode(json, event.getClass()))).isEqualTo(json));

        assertThat(log).doesNotContain("WARN");
    }

    @Test
    void readsWhatTheOtherJacksonVersionWrote() {
        Value event = new Value(BigDecimal.TEN);

        assertThat(new Jackson3Codec().decode(new Jackson2Codec().encode(event), Value.class))
                .usingRecursiveComparison()
                .isEqualTo(event);
    }

    @Test
    void keepsDerivedValuesAndLeavesTheApplicationsMapperAlone() {
        JsonMapper mapper = new JsonMapper();
        Codec codec = Codec.jackson3(mapper);
        Derived event = new Derived(3);
        String json = codec.encode(event);
        codec.checkDecodable(Derived.class);

        String log = logOf(() -> {
            Derived copy = Objects.requireNonNull(codec.decode(json, Derived.class));
            assertThat(copy.getEventId()).isEqualTo(event.getEventId());
            assertThat(copy.getPrice().getCents()).isEqualTo(300);
            assertThat(copy.getEuros()).isEqualTo(6);
        });

        assertThat(log).doesNotContain("WARN");
        assertThat(mapper.readValue(json, Derived.class).getEventId()).isNotEqualTo(event.getEventId());
    }

    @Test
    void restoresNullAndKeepsAbsentAndReadOnlyProperties() {
        Noted copy = Objects.requireNonNull(new Jackson3Codec().decode("{\"note\":null,\"attempt\":-1}", Noted.class));

        assertThat(copy.getNote()).isEmpty();
        assertThat(copy.attempt).isPositive();
        assertThat(copy.getEventId()).isNotNull();
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void warnsOnceAboutAValueThatCannotBeRestored(Codec codec) {
        Unreadable event = new Unreadable();
        String json = codec.encode(event);

        String log = logOf(() -> {
            codec.decode(json, Unreadable.class);
            assertThat(Objects.requireNonNull(codec.decode(json, Unreadable.class))
                            .getEventId())
                    .isEqualTo(event.getEventId());
        });

        assertThat(log)
                .containsOnlyOnce("$Unreadable has another value of 'price'")
                .contains("setter");
    }

    static final class Fluent {
        private final String id = "1";

        public int getLength() {
            return id.length();
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void stillRefusesAClassOfWhichNoFieldCanBeSet(Codec codec) {
        assertThatThrownBy(() -> codec.checkDecodable(Fluent.class))
                .hasMessageContaining("would set none of the fields");
    }

    @Test
    void theApplicationsModifiersStillReceiveTheBeanDeserializer() {
        List<String> seen = new ArrayList<>();
        var module2 = new com.fasterxml.jackson.databind.module.SimpleModule()
                .setDeserializerModifier(new BeanDeserializerModifier() {
                    private static final long serialVersionUID = 1L;

                    @Override
                    public JsonDeserializer<?> modifyDeserializer(
                            com.fasterxml.jackson.databind.DeserializationConfig config,
                            com.fasterxml.jackson.databind.BeanDescription bean,
                            JsonDeserializer<?> deserializer) {
                        seen.add(deserializer.getClass().getSimpleName());
                        return deserializer;
                    }
                });
        var module3 = new SimpleModule().setDeserializerModifier(new ValueDeserializerModifier() {
            private static final long serialVersionUID = 1L;

            @Override
            public ValueDeserializer<?> modifyDeserializer(
                    DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
                seen.add(deserializer.getClass().getSimpleName());
                return deserializer;
            }
        });
        for (Codec codec : List.of(
                Codec.jackson2(new ObjectMapper()
                        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                        .findAndRegisterModules()
                        .registerModule(module2)),
                Codec.jackson3(JsonMapper.builder().addModule(module3).build()))) {
            seen.clear();
            assertThat(Objects.requireNonNull(codec.decode("{\"total\":1,\"paid\":true}", Value.class))
                            .isPaid())
                    .isTrue();
            assertThat(seen).containsOnlyOnce("BeanDeserializer").doesNotContain("Restoring");
        }
    }

    static String logOf(Runnable work) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            work.run();
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8);
    }
}
