// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.testkit.memory.MemoryStore;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each case needs a new JVM, because other tests have set the property in this one. */
@Tag("long")
class TestPropertyTest {

    @ParameterizedTest
    @ValueSource(strings = {"named server", "embedded server", "Drained"})
    void the_testkit_declares_the_jvm_a_test(String use) {
        assertThat(valuesAround(ChildJvm.running(User.class).arguments(use))).isEqualTo("null, then true");
    }

    @Test
    void the_testkit_keeps_a_value_that_the_user_has_set() {
        ChildJvm.Builder user = ChildJvm.running(User.class).property("dev.fanout.test", "false");

        assertThat(valuesAround(user.arguments("named server"))).isEqualTo("false, then false");
    }

    private static String valuesAround(ChildJvm.Builder user) {
        try (ChildJvm jvm = user.start()) {
            return jvm.awaitLine("values: (.*)", Duration.ofMinutes(2)).group(1);
        }
    }

    static final class User {

        private User() {}

        public static void main(String[] arguments) {
            String before = System.getProperty("dev.fanout.test");
            switch (arguments[0]) {
                case "named server" -> {
                    // Nothing connects to it.
                    System.setProperty("fanout.test.jdbcUrl", "jdbc:postgresql://127.0.0.1/unused");
                    PostgresServer.start().close();
                }
                case "embedded server" -> EmbeddedPostgres.start().close();
                default -> {
                    try (var fanout = Fanout.builder(MemoryStore.create()).build()) {
                        Drained.await(fanout, Duration.ofMinutes(1));
                    }
                }
            }
            System.out.println("values: " + before + ", then " + System.getProperty("dev.fanout.test"));
        }
    }
}
