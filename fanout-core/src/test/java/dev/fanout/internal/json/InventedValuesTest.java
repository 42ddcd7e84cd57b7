// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import dev.fanout.Codec;
import dev.fanout.Upcaster;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Jackson 2 sets final fields itself unless a builder creates the object, so its cases use a builder. */
class InventedValuesTest {

    private static final String ID = "00000000-0000-0000-0000-000000000007";

    private final Codec codec = new Jackson3Codec();

    static Stream<Codec> codecs() {
        return Stream.of(new Jackson2Codec(), new Jackson3Codec());
    }

    private static <P> P upcast(Codec codec, String old, String json, Class<P> type) {
        return StoredValuesTest.upcast(codec, old, Upcaster.ofJson("sent", 1, _ -> json))
                .as(type);
    }

    static final class Vat {
        static final Vat STANDARD = new Vat();

        public final int percent = Integer.parseInt("21");
        public final UUID id = UUID.randomUUID();
        public final List<String> notes = new ArrayList<>();

        @JsonCreator
        static Vat of(@JsonProperty("code") String code) {
            return STANDARD;
        }
    }

    @Test
    void leavesASharedInstanceAlone() {
        String before = codec.encode(Vat.STANDARD);

        Vat vat = codec.decode("{\"code\":\"S\",\"percent\":19,\"notes\":[\"old\"],\"id\":\"" + ID + "\"}", Vat.class);

        assertThat(vat).isSameAs(Vat.STANDARD);
        assertThat(codec.encode(vat)).isEqualTo(before);
    }

    static final class Line {
        public final UUID id = UUID.randomUUID();
        public final long total;
        public final boolean free;
        public final LocalDate due;
        public final List<String> warnings;
        public final int version = Integer.parseInt("2");

        @JsonCreator
        Line(@JsonProperty("quantity") int quantity, @JsonProperty("cents") int cents) {
            total = (long) quantity * cents;
            free = total == 0;
            due = LocalDate.ofEpochDay(quantity);
            warnings = free ? List.of("free") : List.of();
        }
    }

    @Test
    void keepsComputedValuesAndConstantsAfterAnUpcast() {
        String stale =
                "\"total\":20,\"free\":true,\"due\":\"2020-01-01\",\"warnings\":[\"free\"],\"version\":1,\"id\":\"" + ID
                        + "\"}";

        Line line = upcast(
                codec, "{\"quantity\":2,\"euros\":10," + stale, "{\"quantity\":2,\"cents\":1000," + stale, Line.class);

        assertThat(line).usingRecursiveComparison().ignoringFields("id").isEqualTo(new Line(2, 1000));
        assertThat(line.id).hasToString(ID);
        assertThat(upcast(
                                codec,
                                "{\"quantity\":2,\"euros\":10," + stale,
                                "{\"quantity\":0,\"cents\":1000," + stale,
                                Line.class)
                        .total)
                .isZero();
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Card.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Card.Builder.class)
    static final class Card {
        static final Card NONE = new Card("none");

        public final UUID id = UUID.randomUUID();
        private final String number;
        private final String token = UUID.randomUUID().toString();
        private String session = UUID.randomUUID().toString();

        Card(String number) {
            this.number = number;
        }

        public String getNumber() {
            return "****" + number.substring(number.length() - 4);
        }

        public String getToken() {
            return "****" + token.substring(token.length() - 4);
        }

        @JsonProperty
        public String getSession() {
            return session;
        }

        @JsonIgnore
        public void setSession(String session) {
            this.session = session;
        }

        static final class Builder {
            private String digits;

            public Builder withDigits(String value) {
                digits = value;
                return this;
            }

            public Card build() {
                return digits == null ? NONE : new Card(digits);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void setsNeitherAMaskedNorAnIgnoredProperty(Codec either) {
        Card card = either.decode(
                "{\"digits\":\"12345678\",\"number\":\"****0000\",\"token\":\"****wxyz\",\"session\":\"old\",\"id\":\""
                        + ID + "\"}",
                Card.class);

        assertThat(card.number).isEqualTo("12345678");
        assertThat(card.token).doesNotContain("*");
        assertThat(card.session).isNotEqualTo("old");
        assertThat(card.id).hasToString(ID);
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void leavesTheSharedInstanceOfABuilderAlone(Codec either) {
        assertThat(either.decode("{\"id\":\"" + ID + "\"}", Card.class).id.toString())
                .isNotEqualTo(ID);
    }

    static final class Stamped {
        public final LocalDate day = LocalDate.now(ZoneId.systemDefault());
        public final long millis = System.currentTimeMillis();
        public final Instant second = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        public final List<String> tags = new ArrayList<>();
        public final String name;

        @JsonCreator
        Stamped(@JsonProperty("name") String name) {
            this.name = name;
        }
    }

    @Test
    void restoresATimeOnWhichTwoDecodingsAgreeAndAnUnfilledList() {
        String json =
                "{\"name\":\"a\",\"day\":\"2020-01-01\",\"millis\":5,\"second\":\"2020-01-01T00:00:00Z\",\"tags\":[\"x\"]}";
        for (int i = 0; i < 200; i++) { // until both decodings fall into one millisecond
            assertThat(codec.decode(json, Stamped.class))
                    .extracting("day", "millis", "second", "tags")
                    .containsExactly(LocalDate.of(2020, 1, 1), 5L, Instant.parse("2020-01-01T00:00:00Z"), List.of("x"));
        }
    }

    private static final ThreadLocal<String> USER = new ThreadLocal<>();

    static final class Address {
        public String city;

        static Address in(String city) {
            Address address = new Address();
            address.city = city;
            return address;
        }
    }

    static final class Plain {
        public final List<String> tags = new ArrayList<>(List.of("new"));
        public final Address address = new Address();
        public final String at = Instant.now().truncatedTo(ChronoUnit.SECONDS) + " UTC";
        public final int shard = ThreadLocalRandom.current().nextInt(4);
        public final String user = USER.get();
        public final int tenant;

        Plain() {
            this(1L);
        }

        private Plain(long tenant) {
            this.tenant = (int) tenant;
        }
    }

    static final class Created {
        public final List<String> tags = Collections.synchronizedList(new ArrayList<>(List.of("new")));
        public final Address address = new Address();
        public final String at = Instant.now().truncatedTo(ChronoUnit.SECONDS) + " UTC";
        public final int shard = ThreadLocalRandom.current().nextInt(4);
        public final String user = Objects.requireNonNullElse(USER.get(), "system");
        public final UUID tenant;

        @JsonCreator
        Created(@JsonProperty("tenant") UUID tenant) {
            this.tenant = Objects.requireNonNull(tenant);
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void restoresChangedDefaultsAndValuesFromTheEnvironment(Codec either) {
        String json = "{\"tags\":[\"new\",\"vip\"],\"address\":{\"city\":\"Oslo\"},\"at\":\"2020-01-01T00:00:00Z UTC\","
                + "\"shard\":2,\"user\":\"ada\",\"tenant\":";
        Object[] stored = {List.of("new", "vip"), "Oslo", "2020-01-01T00:00:00Z UTC", 2, "ada"};
        for (int i = 0; i < 100; i++) { // until two decodings agree on the shard
            Plain plain = either.decode(json + "7}", Plain.class);
            Created created = either.decode(json + '"' + ID + "\"}", Created.class);

            assertThat(plain.tenant).isEqualTo(7);
            for (Object decoded : List.of(plain, created)) {
                assertThat(decoded)
                        .extracting("tags", "address.city", "at", "shard", "user")
                        .containsExactly(stored);
            }
        }
    }

    enum Speed {
        SLOW,
        FAST
    }

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Parcel.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Parcel.Builder.class)
    static final class Parcel {
        public final Speed speed;
        public final Address address;
        public final List<String> words;
        public final String size;
        public final String carrier;
        public final LocalDate due;
        public final String user = USER.get();

        Parcel(Builder from) {
            speed = from.speed;
            address = Address.in(from.city);
            words = new ArrayList<>(List.of(from.city));
            size = from.grams > 5000 ? "large" : "small";
            carrier = from.speed == Speed.FAST ? "air" : "road";
            due = LocalDate.parse(from.sent).plusDays(3);
        }

        static final class Builder {
            public Speed speed;
            public String city;
            public int grams;
            public String sent;

            public Parcel build() {
                return new Parcel(this);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void keepsComputedTextsAndMutableValuesAfterAnUpcast(Codec either) {
        String json = """
                {"speed":"SLOW","city":"Oslo","grams":2000,"sent":"2020-01-31","address":{"city":"old"},"words":["old"],
                 "size":"old","carrier":"old","due":"1999-01-01","user":"ada"}""";

        assertThat(either.decode(json, Parcel.class).user).isEqualTo("ada");
        String old = json.replace("SLOW", "FAST")
                .replace("Oslo", "Rome")
                .replace("2000", "9000")
                .replace("01-31", "01-01");
        assertThat(upcast(either, old, json, Parcel.class))
                .extracting("address.city", "words", "size", "carrier", "due", "user")
                .containsExactly("Oslo", List.of("Oslo"), "small", "road", LocalDate.of(2020, 2, 3), "ada");
    }

    @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
    static final class Link {
        static final AtomicInteger CREATED = new AtomicInteger();

        public final int number = CREATED.incrementAndGet();
        public Link next;
    }

    @Test
    void restoresNestedObjectsWithIdsInPolynomialTime() {
        Link first = null;
        for (int i = 0; i < 20; i++) {
            Link link = new Link();
            link.next = first;
            first = link;
        }
        String json = codec.encode(first);
        int before = Link.CREATED.get();

        assertThat(codec.encode(codec.decode(json, Link.class))).isEqualTo(json);
        assertThat(Link.CREATED.get() - before).isLessThan(20 * 20);
    }
}
