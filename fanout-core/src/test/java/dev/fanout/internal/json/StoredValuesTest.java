// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.Upcaster;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/** Jackson 2 sets final fields itself unless a builder creates the object, so these classes have builders. */
class StoredValuesTest {

    private static final UUID ID = new UUID(0, 7);
    private static final String INVOICE = """
            {"days":14,"due":"2025-03-15","fee":3,"id":"%s","day":"2025-03-01","millis":5,"seconds":6,"date":7,
             "second":"1970-01-01T00:00:00Z"}""".formatted(ID);
    private static final Upcaster EXTEND = Upcaster.ofMap("sent", 1, invoice -> invoice.put("days", 30));
    private static final Upcaster RENAME = Upcaster.rename("sent", 1, "issued", 1);

    static Stream<Codec> codecs() {
        return Stream.of(new Jackson2Codec(), new Jackson3Codec());
    }

    static Payload upcast(Codec codec, String json, Upcaster... chain) {
        Event event = new Event(
                ID, EntityRef.of("invoice", "1"), 1, "sent", Payload.of(json, codec), Map.of(), Instant.EPOCH, false);
        for (Upcaster upcaster : chain) {
            event = upcaster.apply(event, codec);
        }
        return event.payload();
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Invoice.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Invoice.Builder.class)
    static final class Invoice {
        public final UUID id = UUID.randomUUID();
        public final LocalDate day = LocalDate.now(ZoneId.systemDefault());
        public final Instant second = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        public final long millis = second.toEpochMilli();
        public final long seconds = second.getEpochSecond();
        public final Date date = Date.from(second);
        public final int days;
        public final LocalDate due;
        public final int fee;

        Invoice(int days) {
            this.days = days;
            due = day.plusDays(days);
            fee = days * 2;
        }

        static final class Builder {
            public int days;

            public Invoice build() {
                return new Invoice(days);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aStoredValueReplacesAComputedOneAlsoAfterARename(Codec codec) {
        String log = RestoredValuesTest.logOf(() -> assertThat(
                        Stream.of(Payload.of(INVOICE, codec), upcast(codec, INVOICE, RENAME)))
                .allSatisfy(payload -> assertThat(payload.as(Invoice.class))
                        .extracting("due", "fee", "id")
                        .containsExactly(LocalDate.of(2025, 3, 15), 3, ID)));

        assertThat(log).doesNotContain("WARN");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void restoresIdsAndTimesAfterAnUpcastAndWarnsOnceAboutOtherFields(Codec codec) {
        String log = RestoredValuesTest.logOf(() -> {
            Invoice extended = upcast(codec, INVOICE, EXTEND).as(Invoice.class);
            Invoice renamed = upcast(codec, INVOICE, EXTEND, RENAME).as((Type) Invoice.class);

            assertThat(Stream.of(extended, renamed))
                    .allSatisfy(invoice -> assertThat(invoice)
                            .extracting("fee", "id", "day", "second", "millis", "seconds", "date.time")
                            .containsExactly(60, ID, LocalDate.of(2025, 3, 1), Instant.EPOCH, 5L, 6L, 7L));
        });

        assertThat(log).containsOnlyOnce("'fee'").containsOnlyOnce("'due'").contains("upcast");
        assertThat(codec.decode(INVOICE, Invoice.class).fee).isEqualTo(3);
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Offer.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Offer.Builder.class)
    static final class Offer {
        public final Instant at = Instant.now();
        public final BigDecimal price = new BigDecimal("2E+2");
        public final Set<Object> ids = new LinkedHashSet<>(List.of(1L, 2L));
        public final Instant expires;

        Offer(int days) {
            expires = at.plus(days, ChronoUnit.DAYS);
        }

        static final class Builder {
            public int days;

            public Offer build() {
                return new Offer(days);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void recomputesOnlyATimeThatDependsOnAChangedInput(Codec codec) {
        Offer offer =
                upcast(codec, "{\"days\":1,\"at\":0,\"expires\":86400}", EXTEND).as(Offer.class);

        assertThat(offer.at).isEqualTo(Instant.EPOCH);
        assertThat(offer.expires).isAfter(Instant.now());
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void keepsAComputedValueThatEqualsTheStoredOne(Codec codec) {
        assertThat(codec.decode("{\"price\":200,\"ids\":[2,1]}", Offer.class))
                .extracting("price", "ids")
                .containsExactly(new BigDecimal("2E+2"), Set.of(1L, 2L));
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void restoresEveryFieldIfAnUpcasterChangesNoInput(Codec codec) {
        for (String key : List.of("note", "days")) {
            Upcaster upcaster = Upcaster.ofMap("sent", 1, invoice -> invoice.putIfAbsent(key, 1));

            assertThat(upcast(codec, INVOICE, upcaster).as(Invoice.class))
                    .extracting("due", "fee")
                    .containsExactly(LocalDate.of(2025, 3, 15), 3);
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aValueThatAnUpcasterSetsWins(Codec codec) {
        Upcaster upcaster = Upcaster.ofMap("sent", 1, invoice -> invoice.putAll(Map.of("days", 30, "fee", 9)));

        assertThat(upcast(codec, INVOICE, upcaster).as(Invoice.class).fee).isEqualTo(9);
    }

    static final class Product {
        static final Map<Integer, Product> BY_ID = new HashMap<>();

        public int id;
        public String name;

        @JsonCreator
        static Product of(@JsonProperty("id") int id, @JsonProperty("name") String name) {
            Product product = new Product();
            product.id = id;
            product.name = name;
            return BY_ID.computeIfAbsent(id, _ -> product);
        }
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Order.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Order.Builder.class)
    static final class Order {
        public final LocalDate day = LocalDate.now(ZoneId.systemDefault());
        public final Product product;
        private int price;

        Order(Product product) {
            this.product = product;
        }

        public int getPrice() {
            return price * 100;
        }

        static final class Builder {
            public Product product;

            public Order build() {
                return new Order(product);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void passesOnlyStoredValuesToACreator(Codec codec) {
        String order = "{\"day\":\"2025-03-01\",\"product\":{\"id\":%d,\"name\":\"%s\"}}";
        Product.BY_ID.clear();

        codec.decode(order.formatted(2, "piano"), Order.class);
        upcast(codec, order.formatted(2, "piano"), EXTEND).as(Order.class);

        assertThat(codec.decode(order.formatted(1, "pencil"), Order.class).product.name)
                .isEqualTo("pencil");
        assertThat(Product.BY_ID).containsOnlyKeys(1, 2);
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void warnsInsteadOfSettingANumberThatItsGetterConverts(Codec codec) {
        String log = RestoredValuesTest.logOf(() ->
                assertThat(codec.decode("{\"price\":300}", Order.class).price).isZero());

        assertThat(log).containsOnlyOnce("'price'");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTimeKeepsItsOffsetAndItsRegionOnlyIfTheMapperWritesIt(boolean writesRegion) {
        ZonedDateTime time = ZonedDateTime.parse("2025-07-01T00:30+02:00[Europe/Berlin]");
        ObjectMapper mapper2 = new ObjectMapper()
                .findAndRegisterModules()
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .configure(SerializationFeature.WRITE_DATES_WITH_ZONE_ID, writesRegion);
        JsonMapper mapper3 = JsonMapper.builder()
                .configure(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID, writesRegion)
                .build();

        assertThat(Stream.of(Codec.jackson2(mapper2), Codec.jackson3(mapper3)))
                .allSatisfy(codec -> assertThat(codec.decode(codec.encode(time), ZonedDateTime.class))
                        .hasToString(writesRegion ? time.toString() : "2025-07-01T00:30+02:00"));
    }
}
