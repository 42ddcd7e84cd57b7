// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.CUSTOM;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.fanout.Codec;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/** A null arrives as null, although {@code @JsonInclude} omits nulls and the field has an initial value. */
@ParameterizedClass
@ValueSource(ints = {2, 3})
class AnnotatedNullsTest {

    private final int jackson;
    private final Codec codec;

    AnnotatedNullsTest(int jackson) {
        this.jackson = jackson;
        this.codec = jackson == 2 ? new Jackson2Codec() : new Jackson3Codec();
    }

    public static class Consent {
        public Boolean mail = true;
        public String note;
    }

    @JsonInclude(NON_NULL)
    public static class NonNull extends Consent {}

    public static class Inheriting extends NonNull {}

    @JsonInclude(NON_EMPTY)
    public static class NonEmpty extends Consent {}

    @JsonInclude(NON_ABSENT)
    public static class NonAbsent extends Consent {}

    @JsonInclude(NON_DEFAULT)
    public static class NonDefault extends Consent {}

    @JsonInclude(NON_NULL)
    interface MixIn {}

    public static class OnProperty {
        @JsonInclude(NON_NULL)
        public Boolean mail = true;

        @JsonInclude(NON_NULL)
        public String note;
    }

    @JsonInclude(NON_NULL)
    public static class Created {
        public final String id;
        public Boolean mail = true;

        @JsonCreator
        Created(@JsonProperty("id") String id) {
            this.id = id;
        }
    }

    @JsonInclude(NON_NULL)
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Builder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = Builder.class)
    public static class Built {
        public final Boolean mail;

        Built(Boolean mail) {
            this.mail = mail;
        }
    }

    public static class Builder {
        private Boolean mail = true;

        public Builder withMail(Boolean mail) {
            this.mail = mail;
            return this;
        }

        public Built build() {
            return new Built(mail);
        }
    }

    @JsonInclude(NON_NULL)
    record Sparse(Boolean mail) {}

    public static final class Everything {
        @Override
        public boolean equals(Object other) {
            return true;
        }

        @Override
        public int hashCode() {
            return 0;
        }
    }

    @JsonInclude(NON_NULL)
    public static class Filtered {
        @JsonInclude(value = CUSTOM, valueFilter = Everything.class)
        public Boolean mail = true;
    }

    @Test
    void an_annotated_class_writes_only_the_null_that_replaces_an_initial_value() {
        for (Consent consent :
                List.of(new NonNull(), new Inheriting(), new NonEmpty(), new NonAbsent(), new NonDefault())) {
            consent.mail = null;

            assertThat(codec.encode(consent)).isEqualTo("{\"mail\":null}");
            assertThat(codec.decode(codec.encode(consent), consent.getClass()).mail)
                    .isNull();
        }
    }

    @Test
    void so_does_an_annotated_property() {
        OnProperty consent = new OnProperty();
        consent.mail = null;

        assertThat(codec.encode(consent)).isEqualTo("{\"mail\":null}");
    }

    @Test
    void so_does_a_mix_in() {
        Object mapper = jackson == 2
                ? new ObjectMapper().addMixIn(Consent.class, MixIn.class)
                : JsonMapper.builder().addMixIn(Consent.class, MixIn.class).build();
        Consent consent = new Consent();
        consent.mail = null;

        assertThat(Codec.basedOn(mapper).encode(consent)).isEqualTo("{\"mail\":null}");
    }

    @Test
    void a_null_survives_the_initial_values_of_a_creator_and_a_builder() {
        Created created = new Created(null);
        created.mail = null;

        assertThat(codec.encode(created)).isEqualTo("{\"mail\":null}");
        assertThat(codec.decode(codec.encode(new Built(null)), Built.class).mail)
                .isNull();
    }

    @Test
    void a_record_and_a_custom_filter_omit_their_nulls() {
        Filtered filtered = new Filtered();
        filtered.mail = null;

        assertThat(codec.encode(new Sparse(null))).isEqualTo("{}");
        assertThat(codec.encode(filtered)).isEqualTo("{}");
    }

    @JsonInclude(NON_NULL)
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = CopyingBuilder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = CopyingBuilder.class)
    public static class Tagged {
        public List<String> tags;
        public String note;
    }

    public static class CopyingBuilder {
        private List<String> tags;
        private String note = "none";

        public CopyingBuilder withTags(List<String> value) {
            tags = List.copyOf(value);
            return this;
        }

        public CopyingBuilder withNote(String value) {
            note = value;
            return this;
        }

        public Tagged build() {
            Tagged built = new Tagged();
            built.tags = tags;
            built.note = note;
            return built;
        }
    }

    @Test
    void a_builder_gets_only_the_nulls_that_replace_its_defaults() {
        String json = codec.encode(new Tagged());

        assertThat(json).isEqualTo("{\"note\":null}");
        assertThat(codec.decode(json, Tagged.class)).hasAllNullFieldsOrProperties();
    }

    record Changes(@JsonInclude(content = NON_NULL) Map<String, String> values) {}

    @Test
    void a_maps_null_value_arrives() {
        Changes cleared = new Changes(Collections.singletonMap("phone", null));

        assertThat(codec.decode(codec.encode(cleared), Changes.class)).isEqualTo(cleared);
    }

    @JsonInclude(NON_NULL)
    @com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = FlaggingBuilder.class)
    @tools.jackson.databind.annotation.JsonDeserialize(builder = FlaggingBuilder.class)
    public record Noted(String note) {}

    public static class FlaggingBuilder {
        private String note;
        private boolean isSet;

        public FlaggingBuilder withNote(String value) {
            note = value;
            isSet = true;
            return this;
        }

        public Noted build() {
            return new Noted(isSet ? note : "none");
        }
    }

    @Test
    void a_null_replaces_a_default_that_a_builder_applies_last() {
        assertThat(codec.decode(codec.encode(new Noted(null)), Noted.class)).isEqualTo(new Noted(null));
    }
}
