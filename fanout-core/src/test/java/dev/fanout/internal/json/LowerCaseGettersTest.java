// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Codec;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LowerCaseGettersTest {

    private final Codec jackson2 = new Jackson2Codec();
    private final Codec jackson3 = new Jackson3Codec();

    static class Contact {
        public int id = 1;
        private @Nullable String eMail;

        public @Nullable String geteMail() {
            return eMail;
        }

        public void seteMail(String eMail) {
            this.eMail = eMail;
        }
    }

    static class Ignored extends Contact {
        @JsonIgnore
        @Override
        public @Nullable String geteMail() {
            return super.geteMail();
        }
    }

    static class Annotated extends Contact {
        @JsonProperty("eMail")
        @Override
        public @Nullable String geteMail() {
            return super.geteMail();
        }
    }

    static class Renamed extends Contact {
        public @Nullable String getAddress() {
            return geteMail();
        }
    }

    static class Book {
        public int id = 1;
        private boolean eBook;
        private Number xSize = 0;

        public boolean iseBook() {
            return eBook;
        }

        public Number getxSize() {
            return xSize;
        }
    }

    static class Cached {
        public int id = 1;
        private @Nullable String eTag;

        public String geteTag() {
            if (eTag == null) {
                eTag = "v" + id;
            }
            return eTag;
        }
    }

    record Nested(Map<String, List<Contact>> contacts) {}

    @Test
    void jackson2StoresTheFieldAndJackson3RefusesToLoseIt() {
        Contact contact = filled(new Contact());
        for (Object payload : List.of(contact, new Nested(Map.of("a", List.of(contact))))) {
            assertThat(jackson2.encode(payload)).contains("secret");
            assertThatThrownBy(() -> jackson3.encode(payload))
                    .hasMessageContainingAll("[eMail]", "geteMail()", "@JsonProperty")
                    .hasMessageNotContaining("secret");
        }
    }

    @Test
    void aFieldWithoutASetterIsRefusedToo() {
        Book book = new Book();
        book.eBook = true;
        book.xSize = 2;
        assertThat(jackson2.encode(book)).contains("eBook", "xSize");
        assertThatThrownBy(() -> jackson3.encode(book)).hasMessageContaining("[eBook, xSize]");
    }

    @Test
    void aPayloadThatLosesNothingIsAccepted() {
        Cached cached = new Cached();
        assertThat(cached.geteTag()).isEqualTo("v1");
        for (Codec codec : List.of(jackson2, jackson3)) {
            assertThat(codec.encode(List.of(new Contact(), new Book(), cached, filled(new Ignored()))))
                    .doesNotContain("secret");
            assertThat(codec.encode(filled(new Annotated()))).contains("secret");
            assertThat(codec.encode(filled(new Renamed()))).contains("secret");
        }
    }

    static class Derived {
        public final String id;
        private final String eTag;

        private Derived(String prefix, int number) {
            id = prefix + number;
            eTag = "v" + id;
        }

        public String geteTag() {
            return eTag;
        }
    }

    static class Rule {
        public String regex = "a";
        private @Nullable Pattern mPattern;
        private @Nullable Clock mClock;

        public Pattern getmPattern() {
            if (mPattern == null) {
                mPattern = Pattern.compile(regex);
            }
            return mPattern;
        }

        public @Nullable Clock getmClock() {
            return mClock;
        }

        public void setmClock(Clock mClock) {
            this.mClock = mClock;
        }
    }

    static class Numbered {
        static final AtomicInteger CREATED = new AtomicInteger();
        public int number = CREATED.incrementAndGet();
        private final String eTag = "v" + number;

        public String geteTag() {
            return eTag;
        }
    }

    @Test
    void aFieldThatMayBeNoContentWarnsOnce() {
        Rule rule = new Rule();
        rule.setmClock(Clock.systemUTC());
        assertThat(rule.getmPattern()).isNotNull();
        Numbered numbered = new Numbered();
        List<Object> payloads = List.of(new Derived("a", 1), rule, numbered, filled(new Renamed()));
        assertThat(TypeInfoCheckTest.log(jackson3, payloads))
                .contains("Derived.eTag", "Rule.mPattern", "Rule.mClock", "Numbered.eTag", "Renamed.eMail");
        assertThat(TypeInfoCheckTest.log(jackson3, payloads)).isEmpty();
        assertThat(Numbered.CREATED).hasValue(numbered.number);
    }

    @Test
    void aStoredOrIgnoredFieldDoesNotWarn() {
        assertThat(TypeInfoCheckTest.log(jackson2, filled(new Contact()))).isEmpty();
        assertThat(TypeInfoCheckTest.log(jackson3, filled(new Ignored()), filled(new Annotated())))
                .isEmpty();
    }

    private static Contact filled(Contact contact) {
        contact.seteMail("secret");
        return contact;
    }
}
