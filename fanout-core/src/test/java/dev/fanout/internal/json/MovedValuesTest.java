// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static dev.fanout.internal.json.StoredValuesTest.upcast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Codec;
import dev.fanout.Upcaster;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Jackson 2 sets final fields itself unless a builder creates the object, so most of these classes have builders. */
class MovedValuesTest {

    private static final LocalDate DAY = LocalDate.of(2020, 1, 1);
    private static final UUID ID = new UUID(0, 7);
    private static final String OWN = """
            "day":"2020-01-01","user":"ada","shipped":"2020-01-01","weekday":"MONDAY","node":3,"host":"old",
            "id":"%s","fee":1,"notes":["old"]""".formatted(ID);
    private static final Upcaster RENAME = Upcaster.ofMap("sent", 1, order -> order.put("total", order.remove("sum")));

    static Stream<Codec> codecs() {
        return Stream.of(new Jackson2Codec(), new Jackson3Codec());
    }

    abstract static class Base {
        public final LocalDate day = LocalDate.now(ZoneOffset.UTC);
        public final String user = Thread.currentThread().getName();
        public final List<String> notes = new ArrayList<>();
    }

    static final class Placed extends Base {
        public final int total;

        @JsonCreator
        Placed(@JsonProperty("total") int total) {
            this.total = total;
        }
    }

    record Customer(String name, String city) {}

    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Order.Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Order.Builder.class)
    static final class Order extends Base {
        public final LocalDate shipped = LocalDate.now(ZoneOffset.UTC);
        public final DayOfWeek weekday = DayOfWeek.valueOf("FRIDAY");
        public final int node = Integer.parseInt("9");
        public final String host = String.valueOf(node);
        public final UUID id = UUID.randomUUID();
        public final long fee;

        Order(Builder from) {
            fee = from.total.longValue() * 2 - from.discount + (from.express ? 100 : 0) + from.items.size();
            notes.add("fee " + fee);
        }

        static final class Builder {
            public BigDecimal total = BigDecimal.ZERO;
            public int discount;
            public boolean express;
            public boolean paid;
            public String currency;
            public Customer customer;
            public List<Customer> items = List.of();

            public Order build() {
                return new Order(this);
            }
        }
    }

    record Orders(List<Order> orders) {}

    /** Decodes the upcast of one document to another. Each {@code @} stands for the fields that an order sets itself. */
    private static <P> P decode(Codec codec, String old, String now, Class<P> type) {
        return upcast(codec, json(old), Upcaster.ofJson("sent", 1, _ -> json(now)))
                .as(type);
    }

    private static String json(String shorthand) {
        return shorthand.replace('\'', '"').replace("@", OWN);
    }

    private static void assertStored(Order order) {
        assertThat(order)
                .extracting("day", "user", "shipped", "weekday", "node", "host", "id", "fee", "notes")
                .containsExactly(DAY, "ada", DAY, DayOfWeek.MONDAY, 3, "old", ID, 1L, List.of("old"));
    }

    private static Stream<Arguments> withEachCodec(String table) {
        return codecs().flatMap(codec -> table.lines()
                .map(row -> Stream.concat(
                        Stream.of(codec), Stream.of(row.split("\\|")).map(String::strip)))
                .map(cells -> Arguments.of(cells.toArray())));
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aRenameKeepsTheDateOfABaseClass(Codec codec) {
        String log = RestoredValuesTest.logOf(
                () -> assertThat(upcast(codec, json("{'sum':5,@}"), RENAME).as(Placed.class))
                        .extracting("total", "day")
                        .containsExactly(5, DAY));

        assertThat(log).doesNotContain("WARN");
    }

    static Stream<Arguments> moves() {
        return withEachCodec("""
                {'sum':5,@} | {'total':5,@}
                {'sum':5.50,@} | {@,'total':5.5}
                {'sum':1234567890.12345678901234567890,@} | {'total':1234567890.12345678901234567890,@}
                {'sum':5,'off':5,@} | {'total':5,'discount':5,@}
                {'sum':5,'fax':'1',@} | {'total':5,@}
                {'sum':5,'currency':null,@} | {'total':5,'customer':null,@}
                {'sum':5,'total':2,@} | {'total':5,'discount':2,@}
                {'price':{'sum':5},@} | {'price':{},'total':5,@}
                {'total':{'amount':5},@} | {'total':5,@}
                {'name':'Bo','town':'Oslo',@} | {'customer':{'name':'Bo','city':'Oslo'},@}
                {'customer':'Bo',@} | {'customer':{'name':'Bo'},@}
                {'customer':{'name':'Bo','sum':5},@} | {'customer':{'name':'Bo'},'total':5,@}
                {'customer':{'name':'Bo','fax':'1'},@} | {'customer':{'name':'Bo'},@}
                {'sum':5,'customer':{'name':'Bo','fax':'1'},@} | {'total':5,'customer':{'name':'Bo'},@}
                {'lines':[{'who':'Bo'},{'who':'Al'}],@} | {'items':[{'name':'Bo'},{'name':'Al'}],@}
                {'sum':5,'meta':{@}} | {'total':5,@}
                {'sum':5,@} | {'total':5,'unknown':2,@}
                """);
    }

    @ParameterizedTest
    @MethodSource("moves")
    void anUpcasterThatChangesNoValueChangesNoField(Codec codec, String old, String now) {
        String log = RestoredValuesTest.logOf(() -> assertStored(decode(codec, old, now, Order.class)));

        assertThat(log).doesNotContain("WARN");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aChainOfMovesChangesNoField(Codec codec) {
        assertStored(upcast(
                        codec,
                        json("{'sum':5,'name':'Bo','fax':'1',@}"),
                        RENAME,
                        Upcaster.ofMap("sent", 2, order -> order.put("customer", Map.of("name", order.remove("name")))),
                        Upcaster.ofMap("sent", 3, order -> order.remove("fax")),
                        Upcaster.rename("sent", 4, "placed", 1))
                .as(Order.class));
    }

    static Stream<Arguments> changes() {
        return withEachCodec("""
                {'total':5,@} | {'total':500,@} | 1000
                {'sum':5,@} | {'total':500,@} | 1000
                {'sum':5,@} | {'total':6.12345678901234567890123,@} | 12
                {'sum':5,@} | {'total':3,@} | 6
                {'sum':5,'discount':2,@} | {'total':5,'discount':5,@} | 5
                {'sum':5,'discount':2,@} | {'total':5,@} | 10
                {'sum':5,'discount':2,'old':4,@} | {'total':5,'discount':4,@} | 6
                {'total':5,'discount':2,@} | {'total':2,'discount':5,@} | -1
                {'total':5,'discount':2,'unit':'EUR',@} | {'total':2,'discount':5,'currency':'EUR',@} | -1
                {'total':5,'gift':true,@} | {'total':5,'gift':true,'express':true,@} | 110
                {'sum':5,'paid':true,@} | {'total':5,'paid':true,'express':true,@} | 110
                {'lines':[{'name':'Bo'},{'name':'Al'}],'sum':5,@} | {'items':[{'name':'Bo'}],'total':5,@} | 11
                {'lines':[{'name':'Bo'}],'sum':5,@} | {'items':[],'total':5,@} | 10
                """);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aFieldThatFollowsFromAChangedValueIsComputedAnew(Codec codec, String old, String now, long fee) {
        assertThat(decode(codec, old, now, Order.class))
                .extracting("fee", "notes", "id")
                .containsExactly(fee, List.of("fee " + fee), ID);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aBaseClassWithoutArgumentsKeepsItsValuesAfterAnyChange(Codec codec, String old, String now) {
        assertThat(decode(codec, old, now, Order.class))
                .extracting("day", "user")
                .containsExactly(DAY, "ada");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void anAddedValueAndARenameKeepEveryDate(Codec codec) {
        Upcaster add = Upcaster.ofMap("sent", 1, order -> order.put("currency", "EUR"));

        assertThat(upcast(codec, json("{'sum':5,@}"), add, RENAME).as(Order.class))
                .extracting("day", "shipped")
                .containsExactly(DAY, DAY);
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aCopiedValueKeepsEveryDate(Codec codec) {
        assertThat(decode(codec, "{'sum':5,@}", "{'sum':5,'total':5,@}", Order.class))
                .extracting("day", "shipped")
                .containsExactly(DAY, DAY);
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aChangeInOneElementLeavesTheOthersAlone(Codec codec) {
        List<Order> orders = decode(
                        codec,
                        "{'orders':[{'sum':5,@},{'sum':500,@},{'sum':7,@}]}",
                        "{'orders':[{'total':500,@},{'total':50000,@},{'total':7,@}]}",
                        Orders.class)
                .orders();

        assertThat(orders).extracting("fee").containsExactly(1000L, 100_000L, 1L);
        assertStored(orders.get(2));
    }

    record Envelope(Order order) {}

    @ParameterizedTest
    @MethodSource("codecs")
    void aValueMayMoveIntoTheObjectFromOutside(Codec codec) {
        assertStored(decode(codec, "{'sum':5,'order':{@}}", "{'order':{'total':5,@}}", Envelope.class)
                .order());
    }

    static final class Edited {
        private LocalDate edited;

        public void setTotal(int total) {
            edited = LocalDate.now(ZoneOffset.UTC);
        }

        public LocalDate getDay() {
            return edited;
        }
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void aRenameKeepsAFieldThatASetterSets(Codec codec) {
        String old = codec.encode(Map.of("sum", 5, "day", DAY));

        assertThat(upcast(codec, old, RENAME).as(Edited.class).getDay()).isEqualTo(DAY);
    }
}
