// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.CUSTOM;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import dev.fanout.Codec;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** The default codec and a codec that is based on a mapper keep the values that Jackson would omit. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class InclusionTest {

    private static final String CLEARED = "{\"active\":false,\"name\":\"\",\"note\":null,\"roles\":[]}";
    private static final String CLEARED_WITHOUT_NULL = "{\"active\":false,\"name\":\"\",\"roles\":[]}";
    private static final JsonInclude.Value SPARSE = JsonInclude.Value.construct(NON_EMPTY, NON_EMPTY);

    private final int jackson;

    InclusionTest(int jackson) {
        this.jackson = jackson;
    }

    @JsonPropertyOrder(alphabetic = true)
    public static class User {
        public boolean active = true;
        public String name = "Ada";
        public String note;
        public List<String> roles = List.of("USER");
    }

    @JsonInclude(NON_EMPTY)
    public static class SparseUser extends User {}

    @JsonInclude(NON_DEFAULT)
    public static class DefaultUser extends User {}

    @JsonInclude(NON_NULL)
    public static class NonNullUser extends User {}

    @JsonInclude(NON_EMPTY)
    interface SparseMixIn {}

    record Properties(
            @JsonInclude(NON_EMPTY) String a,
            @JsonInclude(NON_DEFAULT) int b,
            @JsonInclude(NON_ABSENT) AtomicReference<String> c,

            @JsonInclude(value = NON_EMPTY, content = NON_EMPTY)
            Map<String, String> d,

            @JsonInclude(NON_EMPTY) String e) {}

    record Attributes(Map<String, String> values) {}

    public static class Labels extends HashMap<String, String> {
        private static final long serialVersionUID = 1L;
    }

    public interface Box<T> {}

    record TextBox(String text) implements Box<String> {}

    record Parcel(Box<String> box) {}

    public static final class Secret {
        @Override
        public boolean equals(Object other) {
            return "secret".equals(other);
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    record Filtered(
            @JsonInclude(value = CUSTOM, valueFilter = Secret.class)
            String a,

            @JsonInclude(content = CUSTOM, contentFilter = Secret.class)
            Map<String, String> b,

            @JsonInclude(value = NON_EMPTY, content = CUSTOM, contentFilter = Secret.class)
            AtomicReference<String> c) {}

    public static class Patch {
        public AtomicReference<String> nick;

        @JsonSetter(nulls = Nulls.FAIL)
        public String note;

        private List<String> tags;

        public List<String> getTags() {
            return tags;
        }

        public void setTags(List<String> tags) {
            this.tags = List.copyOf(tags);
        }
    }

    public static class NotedPatch extends Patch {
        public NotedPatch() {
            note = "initial";
        }
    }

    public static class Created {
        public String note;

        public Created() {}

        @JsonCreator
        public Created(@JsonProperty("id") String id) {
            note = "initial";
        }

        public String getId() {
            return "1";
        }
    }

    public static class Unconstructable {
        public String note;

        public Unconstructable() {
            throw new UnsupportedOperationException();
        }

        Unconstructable(String note, int unused) {
            this.note = note;
        }
    }

    record Marked(@JsonInclude(NON_NULL) String a, String b) {}

    @ParameterizedTest
    @EnumSource(names = {"NON_NULL", "NON_ABSENT", "NON_EMPTY", "NON_DEFAULT"})
    void the_default_inclusion_still_omits_a_null_that_a_new_instance_has(Include include) {
        Codec codec = Codec.basedOn(mapper(JsonInclude.Value.construct(include, include)));
        Patch cleared = new Patch();
        cleared.nick = new AtomicReference<>();
        cleared.setTags(List.of());

        assertThat(codec.encode(new Patch())).isEqualTo("{}");
        for (Patch patch : List.of(new Patch(), cleared)) {
            assertThat(codec.decode(codec.encode(patch), Patch.class))
                    .usingRecursiveComparison()
                    .isEqualTo(patch);
        }
    }

    @Test
    void every_other_null_is_written() {
        Codec codec = Codec.basedOn(mapper(SPARSE));
        Patch patch = new NotedPatch();
        patch.note = null;
        Created created = new Created();

        assertThat(codec.encode(patch)).isEqualTo("{\"note\":null}");
        assertThat(codec.decode(codec.encode(created), Created.class).note).isNull();
        assertThat(codec.encode(new Unconstructable(null, 0))).isEqualTo("{\"note\":null}");
        assertThat(codec.encode(new Marked(null, null))).isEqualTo("{\"b\":null}");
        assertThat(defaultCodec().encode(cleared(new User()))).isEqualTo(CLEARED);
    }

    @ParameterizedTest
    @EnumSource(names = {"NON_NULL", "NON_ABSENT", "NON_EMPTY", "NON_DEFAULT"})
    void the_default_inclusion_is_ignored(Include include) {
        Object mapper = mapper(JsonInclude.Value.construct(include, include));
        Codec codec = Codec.basedOn(mapper);
        User withoutRoles = new User();
        withoutRoles.roles = null;

        assertThat(codec.encode(cleared(new User()))).isEqualTo(CLEARED_WITHOUT_NULL);
        assertKept(mapper, Collections.singletonMap("a", null), "{\"a\":null}");
        assertThat(codec.encode(new Attributes(Map.of("a", "")))).isEqualTo("{\"values\":{\"a\":\"\"}}");
        assertThat(codec.decode(codec.encode(withoutRoles), User.class).roles).isNull();
    }

    @Test
    void config_overrides_are_ignored() {
        Labels labels = new Labels();
        labels.put("a", "");

        assertKept(overriding(User.class), cleared(new User()), CLEARED);
        assertKept(overriding(List.class), cleared(new User()), CLEARED);
        assertKept(overriding(String.class), cleared(new User()), CLEARED);
        assertKept(overriding(String.class), labels, "{\"a\":\"\"}");
        assertKept(overriding(Map.class), labels, "{\"a\":\"\"}");
        assertKept(overriding(Map.class), new Attributes(Map.of("a", "")), "{\"values\":{\"a\":\"\"}}");
        assertKept(overriding(TextBox.class), new Parcel(new TextBox("")), "{\"box\":{\"text\":\"\"}}");
    }

    @Test
    void an_inclusion_that_a_module_sets_is_ignored() {
        Object mapper = mapper(
                two -> two.registerModule(new com.fasterxml.jackson.databind.module.SimpleModule("sparse") {
                    @Override
                    public void setupModule(com.fasterxml.jackson.databind.Module.SetupContext context) {
                        context.configOverride(User.class).setInclude(SPARSE);
                    }
                }),
                three -> three.addModule(new SimpleModule("sparse") {
                    @Override
                    public void setupModule(tools.jackson.databind.JacksonModule.SetupContext context) {
                        ((MapperBuilder<?, ?>) context.getOwner()).changeDefaultPropertyInclusion(any -> SPARSE);
                    }
                }));

        assertKept(mapper, cleared(new User()), jackson == 2 ? CLEARED : CLEARED_WITHOUT_NULL);
    }

    @Test
    @SuppressWarnings("deprecation")
    void features_that_drop_values_are_ignored() {
        Object mapper = mapper(
                two -> two.disable(
                                SerializationFeature.WRITE_EMPTY_JSON_ARRAYS,
                                SerializationFeature.WRITE_NULL_MAP_VALUES)
                        .configure(JsonNodeFeature.WRITE_NULL_PROPERTIES, false)
                        .configure(JsonNodeFeature.READ_NULL_PROPERTIES, false),
                three -> three.disable(tools.jackson.databind.SerializationFeature.WRITE_EMPTY_JSON_ARRAYS)
                        .disable(tools.jackson.databind.cfg.JsonNodeFeature.WRITE_NULL_PROPERTIES)
                        .disable(tools.jackson.databind.cfg.JsonNodeFeature.READ_NULL_PROPERTIES));
        Codec codec = Codec.basedOn(mapper);
        Class<?> tree =
                jackson == 2 ? com.fasterxml.jackson.databind.JsonNode.class : tools.jackson.databind.JsonNode.class;

        assertKept(mapper, cleared(new User()), CLEARED);
        assertKept(mapper, codec.decode(CLEARED, tree), CLEARED);
        assertThat(codec.encode(Collections.singletonMap("a", null))).isEqualTo("{\"a\":null}");
    }

    @ParameterizedTest
    @EnumSource(names = {"SKIP", "FAIL"})
    void a_null_is_read_whatever_the_mapper_does_with_nulls(Nulls nulls) {
        JsonSetter.Value handling = JsonSetter.Value.construct(nulls, nulls);
        Codec codec = Codec.basedOn(mapper(
                two -> two.setDefaultSetterInfo(handling), three -> three.changeDefaultNullHandling(any -> handling)));

        assertThat(codec.decode("{\"roles\":null}", User.class).roles).isNull();
        assertThat(codec.decode("{\"values\":{\"a\":null}}", Attributes.class).values())
                .containsKey("a");
    }

    @Test
    void annotations_and_mix_ins_omit_only_nulls() {
        Properties properties = new Properties("", 0, new AtomicReference<>(), Map.of("k", ""), null);
        String json = "{\"a\":\"\",\"b\":0,\"c\":null,\"d\":{\"k\":\"\"}}";

        for (Codec codec : List.of(defaultCodec(), Codec.basedOn(mapper(SPARSE)))) {
            assertThat(codec.encode(cleared(new SparseUser()))).isEqualTo(CLEARED_WITHOUT_NULL);
            assertThat(codec.encode(cleared(new DefaultUser()))).isEqualTo(CLEARED_WITHOUT_NULL);
            assertThat(codec.encode(properties)).isEqualTo(json);
        }
        assertKept(
                mapper(
                        two -> two.addMixIn(User.class, SparseMixIn.class),
                        three -> three.addMixIn(User.class, SparseMixIn.class)),
                cleared(new User()),
                CLEARED_WITHOUT_NULL);
    }

    @Test
    void non_default_on_a_class_still_writes_a_null_that_replaces_an_initial_value() {
        User user = new DefaultUser();
        user.roles = null;

        assertThat(write(mapper(JsonInclude.Value.empty()), user)).isEqualTo("{\"roles\":null}");
        assertThat(defaultCodec().encode(user)).isEqualTo("{\"active\":true,\"name\":\"Ada\",\"roles\":null}");
    }

    @Test
    void non_null_and_custom_write_what_jackson_writes() {
        Object mapper = mapper(JsonInclude.Value.empty());
        Filtered filtered = new Filtered("secret", Map.of("k", "secret"), new AtomicReference<>("secret"));
        User user = cleared(new NonNullUser());

        for (Codec codec : List.of(defaultCodec(), Codec.basedOn(mapper))) {
            assertThat(codec.encode(filtered))
                    .isEqualTo(write(mapper, filtered))
                    .doesNotContain("secret");
            assertThat(codec.encode(user)).isEqualTo(write(mapper, user)).doesNotContain("null");
        }
    }

    @Test
    void a_custom_filter_of_the_mapper_still_hides_its_values() {
        Codec codec = Codec.basedOn(mapper(JsonInclude.Value.construct(CUSTOM, ALWAYS, Secret.class, null)));

        assertThat(codec.encode(new TextBox("secret"))).isEqualTo("{}");
    }

    @Test
    void a_declared_codec_writes_what_its_mapper_writes() {
        Object mapper = mapper(SPARSE);
        Codec codec = jackson == 2 ? Codec.jackson2(mapper) : Codec.jackson3(mapper);

        for (User user : List.of(new User(), new SparseUser(), new DefaultUser())) {
            assertThat(codec.encode(cleared(user)))
                    .isEqualTo(write(mapper, user))
                    .doesNotContain("note");
        }
    }

    /** Also checks that the mapper still omits a value. It writes last, so that no cached serializer hides a change. */
    private static void assertKept(Object mapper, Object value, String json) {
        assertThat(Codec.basedOn(mapper).encode(value)).isEqualTo(json);
        assertThat(write(mapper, value)).hasSizeLessThan(json.length());
    }

    private static String write(Object mapper, Object value) {
        try {
            return mapper instanceof ObjectMapper two
                    ? two.writeValueAsString(value)
                    : ((JsonMapper) mapper).writeValueAsString(value);
        } catch (java.io.IOException failure) {
            throw new AssertionError(failure);
        }
    }

    private static User cleared(User user) {
        user.active = false;
        user.name = "";
        user.roles = List.of();
        return user;
    }

    private Codec defaultCodec() {
        return jackson == 2 ? new Jackson2Codec() : new Jackson3Codec();
    }

    private Object overriding(Class<?> type) {
        return mapper(
                two -> two.configOverride(type).setInclude(SPARSE).setIncludeAsProperty(SPARSE),
                three -> three.withConfigOverride(
                        type, override -> override.setInclude(SPARSE).setIncludeAsProperty(SPARSE)));
    }

    private Object mapper(JsonInclude.Value inclusion) {
        return mapper(
                two -> two.setDefaultPropertyInclusion(inclusion),
                three -> three.changeDefaultPropertyInclusion(any -> inclusion));
    }

    private Object mapper(Consumer<ObjectMapper> two, UnaryOperator<JsonMapper.Builder> three) {
        if (jackson == 3) {
            return three.apply(JsonMapper.builder()).build();
        }
        ObjectMapper mapper = new ObjectMapper();
        two.accept(mapper);
        return mapper;
    }
}
