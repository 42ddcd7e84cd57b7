// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

class StoredNamesTest {

    private final Codec jackson2 = new Jackson2Codec();
    private final Codec jackson3 = new Jackson3Codec();

    static class Contact {
        private final UUID xId = UUID.randomUUID();
        private String eMailAddress = "";

        public UUID getXId() {
            return xId;
        }

        public String getEMailAddress() {
            return eMailAddress;
        }

        @JsonAlias("mail")
        public void setEMailAddress(String eMailAddress) {
            this.eMailAddress = eMailAddress;
        }
    }

    static class TwoAddresses extends Contact {
        @JsonAlias("emailAddress")
        public String other = "";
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
    void jackson3ReadsTheNamesOfJackson2() {
        Contact contact = new Contact();
        contact.setEMailAddress("a");

        assertThat(jackson3.decode(jackson2.encode(contact), Contact.class))
                .usingRecursiveComparison()
                .isEqualTo(contact);
        assertThat(jackson3.encode(contact)).contains("eMailAddress");
    }

    @Test
    void theOldNameFollowsTheNamingStrategy() {
        Codec snake = new Jackson3Codec(JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build());

        assertThat(snake.decode("{\"email_address\":\"a\"}", Contact.class)).returns("a", Contact::getEMailAddress);
    }

    @Test
    void theApplicationsAliasesKeepTheirMeaning() {
        assertThat(jackson3.decode("{\"mail\":\"a\"}", Contact.class)).returns("a", Contact::getEMailAddress);
        assertThat(jackson3.decode("{\"emailAddress\":\"a\"}", TwoAddresses.class))
                .returns("", Contact::getEMailAddress)
                .returns("a", both -> both.other);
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
