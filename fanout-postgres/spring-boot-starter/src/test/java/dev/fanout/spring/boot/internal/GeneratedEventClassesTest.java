// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.Codec;
import dev.fanout.spring.boot.BootJackson;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutCodecAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Uses Boot's mapper on classes as Lombok and Kotlin generate them. */
@FanoutTest
@ExtendWith(OutputCaptureExtension.class)
@ParameterizedClass
@EnumSource(BootJackson.class)
class GeneratedEventClassesTest {

    private static final String PAID = "{\"id\":\"1\",\"paid\":true}";

    private final BootJackson jackson;
    private final boolean isJackson2;
    private final ApplicationContextRunner runner;

    GeneratedEventClassesTest(BootJackson jackson) {
        this.jackson = jackson;
        this.isJackson2 = jackson == BootJackson.JACKSON_2;
        this.runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FanoutCodecAutoConfiguration.class))
                .withConfiguration(jackson.configuration());
    }

    /** Lombok's {@code @Value}. */
    @FanoutEvent(type = "order.placed")
    static final class Placed {
        private final String id;
        private final boolean isPaid;

        public Placed(String id, boolean isPaid) {
            this.id = id;
            this.isPaid = isPaid;
        }

        public String getId() {
            return id;
        }

        public boolean isPaid() {
            return isPaid;
        }
    }

    /** Has the remedy, and an alias with the same effect. */
    @FanoutEvent(type = "order.placed")
    static final class Annotated {
        @JsonProperty("paid")
        private final boolean isPaid;

        @JsonAlias("sent")
        private final boolean isSent;

        public Annotated(@JsonProperty("paid") boolean isPaid, @JsonAlias("sent") boolean isSent) {
            this.isPaid = isPaid;
            this.isSent = isSent;
        }

        public boolean isPaid() {
            return isPaid;
        }

        public boolean isSent() {
            return isSent;
        }
    }

    /** Jackson 2 writes {@code email}. */
    static final class Registered {
        private final String id;
        private final String eMail;

        public Registered(String id, String eMail) {
            this.id = id;
            this.eMail = eMail;
        }

        public String getId() {
            return id;
        }

        public String getEMail() {
            return eMail;
        }
    }

    /** Has both remedies. */
    static final class Remedied {
        private final String eMail;
        private final int count;

        public Remedied(String eMail, int count) {
            this.eMail = eMail;
            this.count = count;
        }

        @JsonAlias("email")
        public String getEMail() {
            return eMail;
        }

        @JsonProperty("count")
        @SuppressWarnings("IdentifierName")
        public int getCount$shop() {
            return count;
        }
    }

    /** Kotlin's {@code internal val count}. */
    @SuppressWarnings("IdentifierName")
    static final class Counted {
        private final String id;
        private final int count;

        public Counted(String id, int count) {
            this.id = id;
            this.count = count;
        }

        public String getId() {
            return id;
        }

        public int getCount$shop() {
            return count;
        }
    }

    /** Has the remedy, and {@code private val secret}. */
    @SuppressWarnings("IdentifierName")
    static final class Hidden {
        private final String id;
        private final int count;
        private final String secret;

        public Hidden(String id, int count, String secret) {
            this.id = id;
            this.count = count;
            this.secret = secret;
        }

        public String getId() {
            return id;
        }

        @JsonProperty("count")
        public int getCount$shop() {
            return count;
        }

        @Override
        public String toString() {
            return secret;
        }
    }

    @FanoutEvent(type = "order.viewed")
    record View(Placed order) {}

    static class Mail {
        @FanoutHandler("mail")
        void mail(Placed order) {}
    }

    /** Has the accessors that IDEs generate. */
    static final class Subscribed {
        public int id = 1;
        private String eMail = "";

        public String geteMail() {
            return eMail;
        }

        public void seteMail(String eMail) {
            this.eMail = eMail;
        }
    }

    sealed interface Movement {}

    record Charge(int cents) implements Movement {}

    record Booked(Movement movement) {}

    @Test
    void a_lower_case_getter_and_a_missing_type_id_lose_nothing_silently() {
        Subscribed subscribed = new Subscribed();
        subscribed.seteMail("a");
        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);
            if (isJackson2) {
                assertThat(codec.encode(subscribed)).contains("eMail");
            } else {
                assertThatThrownBy(() -> codec.encode(subscribed)).hasMessageContaining("[eMail]");
            }
            assertThatThrownBy(() -> codec.encode(new Booked(new Charge(1))))
                    .hasMessageContainingAll("Booked.movement", "@JsonTypeInfo");
        });
    }

    @Test
    void anEventWithIsPaidDecodesOrFailsTheStart(TestDatabase database) {
        runner.withConfiguration(
                        AutoConfigurations.of(FanoutAutoConfiguration.class, FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, database::dataSource)
                .withBean(Mail.class)
                .run(context -> {
                    if (isJackson2) {
                        assertThat(context.getBean(Codec.class).decode(PAID, Placed.class))
                                .returns(true, Placed::isPaid);
                    } else {
                        assertThat(context)
                                .getFailure()
                                .hasMessageContainingAll("mail", "'isPaid'", "[id, paid]", "@JsonProperty");
                    }
                });
    }

    @Test
    void anEventThatDecodesIsAccepted() {
        runner.run(context -> assertRoundTrip(context.getBean(Codec.class), new Annotated(true, true)));
        runner.withPropertyValues(jackson.property("deserialization.fail-on-null-for-primitives=false"))
                .run(context -> assertRoundTrip(context.getBean(Codec.class), new Placed("1", true)));
    }

    @Test
    void aNestedClassGetsOneWarning(CapturedOutput output) {
        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);
            codec.checkDecodable(View.class);
            codec.checkDecodable(View.class);

            assertThat(codec.decode("{\"order\":{\"isPaid\":true}}", View.class))
                    .returns(true, view -> view.order().isPaid());
            assertThat(output.getAll().lines().filter(line -> line.contains("$View cannot be decoded")))
                    .hasSize(isJackson2 ? 0 : 1);
        });
    }

    @Test
    void aNameThatJackson2StoredGetsOneWarningWhoseRemedyReadsIt(CapturedOutput output) {
        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);
            codec.checkDecodable(Registered.class);
            codec.decode("{\"id\":\"1\",\"email\":\"a\"}", Registered.class);

            if (!isJackson2) {
                assertThat(codec.decode("{\"count\":1,\"email\":\"a\"}", Remedied.class))
                        .returns("a", Remedied::getEMail);
            }
            assertThat(output.getAll().lines().filter(line -> line.contains("getEMail()")))
                    .hasSize(isJackson2 ? 0 : 1)
                    .allMatch(line -> line.contains("$Registered.") && line.contains("@JsonAlias(\"email\")"));
        });
    }

    @Test
    void anInternalValGetsAWarningAndALostPrivateValIsRefused(CapturedOutput output) {
        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);

            codec.checkDecodable(Counted.class);
            assertRoundTrip(codec, new Remedied("a", 2));

            assertThat(output)
                    .containsOnlyOnce("@get:JsonProperty(\"count\")")
                    .contains("$Counted cannot read 'count'");
            assertThatThrownBy(() -> codec.encode(new Hidden("1", 2, "s"))).hasMessageContaining("[secret]");
        });
    }

    private static void assertRoundTrip(Codec codec, Object event) {
        codec.checkDecodable(event.getClass());
        Object decoded = codec.decode(codec.encode(event), event.getClass());
        assertThat(decoded).usingRecursiveComparison().isEqualTo(event);
    }
}
