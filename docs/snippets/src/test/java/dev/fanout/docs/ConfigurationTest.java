// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Limits;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Compares the tables of configuration.md with the code. Each section is named after the class that it describes. */
@FanoutTest
class ConfigurationTest {

    private static final Path PAGE = Path.of("..", "reference", "configuration.md");
    private static final int MIB = 1 << 20;

    @Test
    void each_section_lists_exactly_the_options_of_its_class() throws IOException {
        for (Class<?> type : List.of(
                Settings.class,
                LagLimits.class,
                FanoutBuilder.class,
                PostgresStore.Builder.class,
                StreamSpec.class,
                ChildSpec.class,
                InstanceSpec.class,
                ConsumerSpec.class)) {
            assertThat(documented(type).keySet())
                    .as("options of %s", type)
                    .containsExactlyInAnyOrderElementsOf(options(type));
        }
    }

    @Test
    void every_setting_and_lag_limit_shows_its_default() throws Exception {
        assertDefaults(LagLimits.defaults(), options(LagLimits.class).toArray(String[]::new));
        assertDefaults(
                Settings.defaults(),
                options(Settings.class).stream()
                        .filter(option -> !option.equals("batchBytes") && !option.equals("memoryBytes"))
                        .toArray(String[]::new));
        assertThat(documented(Settings.class)).containsEntry("batchBytes", "a fifth of the maximum heap");
        assertThat(documented(Settings.class))
                .containsEntry("memoryBytes", "an eighth of the maximum heap, at most 256 MiB");
        assertThat(Settings.defaults().memoryBytes())
                .isEqualTo(Math.min(256L << 20, Runtime.getRuntime().maxMemory() / 8));
        assertThat(Settings.defaults().batchBytes())
                .isEqualTo(Runtime.getRuntime().maxMemory() / 5);
    }

    @Test
    void the_specs_show_their_defaults() throws Exception {
        assertDefaults(ConsumerSpec.of(item -> Outcome.applied()), "concurrency", "lease");
        assertDefaults(StreamSpec.named("assets"), "partitions", "partitioner", "lane");
        assertDefaults(InstanceSpec.of("reviewer"), "policy", "inFlight", "depthLimit");
        ChildSpec<?> child = ChildSpec.named("search");
        assertDefaults(child, "delay", "concurrency");
        assertThat(documented(ChildSpec.class))
                .containsEntry("fromBeginning", child.isFromBeginning() ? "on" : "off")
                .containsEntry("latestOnly", child.isLatestOnly() ? "on" : "off");
    }

    @Test
    void the_default_store_migrates_the_documented_schema(TestDatabase database) throws IOException {
        Map<String, String> defaults = documented(PostgresStore.Builder.class);
        String schema = defaults.get("schema");
        database.execute("drop schema if exists " + schema + " cascade");

        Fanout.builder(PostgresStore.of(database.pool(2))).stream("assets", s -> s.entities("asset"))
                .build()
                .close();

        assertThat(database.number("select count(*) from " + schema + ".event")).isZero();
        assertThat(defaults).containsEntry("migration", MigrationMode.MIGRATE.name());
    }

    @Test
    void the_limits_are_those_of_the_code() throws IOException {
        assertThat(Files.readString(PAGE))
                .contains(
                        "across all processes | " + Limits.CHILDREN + " |",
                        "`fanout.shutdown-timeout` | `" + Fanout.CLOSE_TIMEOUT.toSeconds() + "s` |",
                        "up to " + format(StreamSpec.LONGEST_RETENTION),
                        "up to " + format(ChildSpec.LONGEST_DELAY),
                        "up to " + format(ConsumerSpec.LONGEST_LEASE));
    }

    @Test
    void the_example_installs_its_own_schema(TestDatabase database) {
        DataSource dataSource = database.pool(2);
        // snippet: configure
        var store = PostgresStore.builder(dataSource).schema("shop_events").build();
        var fanout = Fanout.builder(store)
                .settings(Settings.defaults().attempts(10))
                .lagLimits(LagLimits.defaults().late(Duration.ofSeconds(10)))
                .stream("assets", s -> s.entities("asset").partitions(8))
                .build();
        // end
        fanout.close();
        assertThat(database.number("select count(*) from shop_events.event")).isZero();
    }

    private static void assertDefaults(Object defaults, String... options) throws Exception {
        Map<String, String> documented = documented(defaults.getClass());
        for (String option : options) {
            Object value = defaults.getClass().getMethod(option).invoke(defaults);
            assertThat(documented).containsEntry(option, format(value));
        }
    }

    /** Returns the names of the public instance methods that return their own class. */
    private static Set<String> options(Class<?> type) {
        return Arrays.stream(type.getMethods())
                .filter(method -> method.getReturnType() == type && !Modifier.isStatic(method.getModifiers()))
                .map(Method::getName)
                .collect(Collectors.toSet());
    }

    /** Returns the "Default" column of the class's section, by option and without backticks. */
    private static Map<String, String> documented(Class<?> type) throws IOException {
        String heading = "## " + type.getCanonicalName().replace(type.getPackageName() + ".", "");
        return Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals(heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.replace("`", "").split("\\|", -1))
                .collect(Collectors.toMap(cells -> cells[1].strip(), cells -> cells[2].strip()));
    }

    private static String format(Object value) {
        if (value instanceof Duration duration) {
            return formatDuration(duration);
        }
        if (value instanceof Number number && !(value instanceof Double)) {
            long n = number.longValue();
            if (n == Integer.MAX_VALUE) {
                return "unlimited";
            }
            return n > 0 && n % MIB == 0 ? n / MIB + " MiB" : String.format(Locale.ROOT, "%,d", n);
        }
        return value.equals(List.of()) ? "none" : value.toString();
    }

    private static String formatDuration(Duration duration) {
        if (duration.toMillisPart() != 0) {
            return duration.toMillis() + " ms";
        }
        if (duration.isZero() || duration.toSecondsPart() != 0) {
            return duration.toSeconds() + " s";
        }
        if (duration.toMinutesPart() != 0) {
            return duration.toMinutes() + " min";
        }
        if (duration.toHoursPart() != 0) {
            return duration.toHours() + " h";
        }
        return format(duration.toDays()) + (duration.toDays() == 1 ? " day" : " days");
    }
}
