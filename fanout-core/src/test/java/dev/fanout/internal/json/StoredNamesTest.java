// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import org.junit.jupiter.api.Test;

class StoredNamesTest {

    private final Codec jackson2 = new Jackson2Codec();
    private final Codec jackson3 = new Jackson3Codec();

    static class Contact {
        private String eMailAddress = "";

        @JsonAlias("emailAddress")
        public String getEMailAddress() {
            return eMailAddress;
        }

        public void setEMailAddress(String eMailAddress) {
            this.eMailAddress = eMailAddress;
        }
    }

    enum Labelled {
        PAID;

        @Override
        public String toString() {
            return "Paid in full";
        }
    }

    enum Named {
        PAID;

        @JsonValue
        String json() {
            return name();
        }

        @Override
        public String toString() {
            return "Paid in full";
        }
    }

    @Test
    void anAliasOnTheGetterReadsTheNameOfJackson2() {
        Contact contact = new Contact();
        contact.setEMailAddress("a");

        assertThat(jackson3.decode(jackson2.encode(contact), Contact.class))
                .usingRecursiveComparison()
                .isEqualTo(contact);
        assertThat(jackson3.encode(contact)).contains("eMailAddress");
    }

    @Test
    void anEnumWithItsOwnToStringNeedsJsonValue() {
        String stored = jackson2.encode(Labelled.PAID);

        assertThat(jackson3.encode(Labelled.PAID)).isEqualTo("\"Paid in full\"");
        assertThatThrownBy(() -> jackson3.decode(stored, Labelled.class)).isInstanceOf(CodecException.class);
        assertThat(jackson3.decode(stored, Named.class)).isEqualTo(Named.PAID);
        assertThat(jackson3.encode(Named.PAID)).isEqualTo(stored).isEqualTo(jackson2.encode(Named.PAID));
    }
}
