// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.ChildJvm;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.test.context.TestContextManager;

@Tag("long")
class TestPropertyTest {

    @Test
    void a_spring_test_without_an_annotation_of_fanout_is_declared_a_test_before_its_context_starts() {
        try (ChildJvm jvm = ChildJvm.running(OwnDatabase.class).start()) {
            assertThat(jvm.awaitLine("values: (.*)", Duration.ofMinutes(2)).group(1))
                    .isEqualTo("null, then true");
        }
    }

    /** Runs in a new JVM, because other tests have set the property in this one. */
    static final class OwnDatabase {

        private OwnDatabase() {}

        public static void main(String[] arguments) {
            String before = System.getProperty("dev.fanout.test");
            new TestContextManager(OwnDatabase.class);
            System.out.println("values: " + before + ", then " + System.getProperty("dev.fanout.test"));
        }
    }
}
