// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that {@code fallback} and {@code onGap} find a function under the names that Kotlin compiles it to. */
@FanoutTest
@Tag("long")
class KotlinNamesTest {

    static final List<String> CALLS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    /** The suffixes are those of an internal function, of one that takes a value class, and of both. */
    @ParameterizedTest
    @CsvSource({"1, $shop_service", "2, -a_Bc-12", "3, -a_Bc-12$shop"})
    void a_mangled_function_is_found_by_its_kotlin_name(int no, String suffix, TestDatabase database) throws Exception {
        CALLS.clear();
        database.reset();
        try (HikariDataSource pool = database.pool(6)) {
            Applications.runner(pool, compiled(no, suffix)).run(context -> {
                Fanout<Connection> fanout = Applications.engine(context);
                fanout.inTransaction(tx ->
                        fanout.append(tx, Append.to("order", "7").event("order.placed", Map.of("id", "7"))));

                await().atMost(Applications.TIMEOUT)
                        .untilAsserted(() -> assertThat(CALLS).contains("cleared", "failed 7"));
            });
        }
    }

    /** Defines a copy of {@link KotlinBean0} with a suffix on its methods' names, because Java allows no hyphen in them. */
    private static Class<?> compiled(int no, String suffix) throws Exception {
        try (InputStream in = KotlinNamesTest.class.getResourceAsStream("KotlinBean0.class")) {
            String bytes = new String(Objects.requireNonNull(in).readAllBytes(), ISO_8859_1);
            for (String name : List.of("failed", "clear")) {
                bytes = bytes.replace(constant(name + "Mangled"), constant(name + suffix));
            }
            return MethodHandles.lookup()
                    .defineClass(bytes.replace("KotlinBean0", "KotlinBean" + no).getBytes(ISO_8859_1));
        }
    }

    /** A class file stores a name behind its length. */
    private static String constant(String name) {
        return (char) name.length() + name;
    }
}
