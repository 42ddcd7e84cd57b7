// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.fanout.Codec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Which subclasses keep their properties when Jackson 2 and 3 decode them as their base class. */
class SubclassPropertiesTest {

    public static class Payment {
        public String id = "1";
    }

    public static class CardPayment extends Payment {
        public String card = "4242";
    }

    public static class CashPayment extends Payment {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    interface Name {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Payment.class)
    interface NameOrBase {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, defaultImpl = Payment.class)
    interface SimpleNameOrBase {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = CardPayment.class, name = "card"))
    interface Listed {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
    @JsonSubTypes(@JsonSubTypes.Type(CardPayment.class))
    interface Deduced {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    interface ClassName {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.MINIMAL_CLASS)
    interface MinimalClassName {}

    @Test
    void a_type_id_that_does_not_select_the_subclass_loses_its_properties() {
        for (Class<?> mixIn : List.of(Name.class, NameOrBase.class, SimpleNameOrBase.class)) {
            assertLoses(true, CardPayment.class, mixIn);
        }
    }

    @Test
    void a_type_id_that_selects_the_subclass_loses_nothing() {
        for (Class<?> mixIn : List.of(Listed.class, Deduced.class, ClassName.class, MinimalClassName.class)) {
            assertLoses(false, CardPayment.class, mixIn);
        }
    }

    @Test
    void a_subclass_without_further_properties_passes_unless_its_type_id_fails_to_decode() {
        assertLoses(false, CashPayment.class, NameOrBase.class);
        assertLoses(true, CashPayment.class, Name.class);
    }

    public static class Open {
        public String id = "1";
        private final Map<String, Object> others = new HashMap<>();

        @JsonAnySetter
        public void put(String name, Object value) {
            others.put(name, value);
        }

        Map<String, Object> remaining() {
            return others;
        }
    }

    public static class Extended extends Open {
        public String card = "4242";
    }

    @Test
    void a_base_class_with_an_any_setter_loses_nothing() {
        for (Codec codec : List.of(Codec.jackson2(new ObjectMapper()), Codec.jackson3(new JsonMapper()))) {
            assertThat(((PropertyNames) codec).losesProperties(Extended.class, Open.class))
                    .isFalse();
            assertThat(codec.decode(codec.encode(new Extended()), Open.class))
                    .extracting(Open::remaining)
                    .isEqualTo(Map.of("card", "4242"));
        }
    }

    private static void assertLoses(boolean expected, Class<?> subclass, Class<?> mixIn) {
        Codec jackson2 = Codec.jackson2(new ObjectMapper().addMixIn(Payment.class, mixIn));
        Codec jackson3 = Codec.jackson3(
                JsonMapper.builder().addMixIn(Payment.class, mixIn).build());
        for (Codec codec : List.of(jackson2, jackson3)) {
            assertThat(((PropertyNames) codec).losesProperties(subclass, Payment.class))
                    .as("%s with %s", codec.getClass().getSimpleName(), mixIn.getSimpleName())
                    .isEqualTo(expected);
        }
    }
}
