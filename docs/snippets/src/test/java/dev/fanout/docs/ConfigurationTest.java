// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Compares the tables of configuration.md and the defaults in the builders' Javadoc with the code. */
@FanoutTest
class ConfigurationTest {

    private static final Path PAGE = Path.of("..", "reference", "configuration.md");
    private static final Path API = Path.of("../../fanout-core/src/main/java/dev/fanout");
    private static final int MIB = 1 << 20;

    /** A section of the page, whose properties with this prefix are the options of one class. */
    private record Section(String heading, String prefix) {}

    private static final Map<Class<?>, Section> SECTIONS = Map.of(
            Settings.class, new Section("## Settings", "fanout."),
            LagLimits.class, new Section("## Lag limits", "fanout.lag."),
            StreamSpec.class, new Section("## Streams", "fanout.streams.<name>."));

    @Test
    void each_section_lists_exactly_the_options_of_its_class() throws IOException {
        for (Class<?> type : SECTIONS.keySet()) {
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
        StreamSpec stream = StreamSpec.named("assets");
        assertDefaults(stream, "partitions", "lane");
        assertThat(documented(StreamSpec.class).get("partitioner"))
                .isEqualToIgnoringCase(stream.partitioner().name());

        ConsumerSpec consumer = ConsumerSpec.of(item -> Outcome.applied());
        assertThat(source(ConsumerSpec.class))
                .contains(
                        "1 to 1,000; default " + consumer.concurrency() + " ",
                        "at most a day; default " + consumer.lease().toSeconds() + " seconds");
        InstanceSpec instance = InstanceSpec.of("reviewer");
        assertThat(source(InstanceSpec.class))
                .contains(
                        "default {@link Policy#" + instance.policy() + "}",
                        "With the default of " + instance.inFlight() + ",",
                        "By default there is no limit.");
        assertThat(format(instance.depthLimit())).isEqualTo("unlimited");
        ChildSpec<?> child = ChildSpec.named("search");
        assertThat(source(ChildSpec.class)).contains("1 to 256; default " + child.concurrency() + " ");
        assertThat(child.delay()).isZero();
        assertThat(child.isFromBeginning()).isFalse();
        assertThat(child.isLatestOnly()).isFalse();
    }

    @Test
    void the_default_store_migrates_the_documented_schema(TestDatabase database) throws IOException {
        Map<String, String> defaults = documented(new Section("## Spring Boot properties", "fanout."));
        String schema = defaults.get("schema");
        database.execute("drop schema if exists " + schema + " cascade");

        Fanout.builder(PostgresStore.of(database.pool(2))).stream("assets", s -> s.entities("asset"))
                .build()
                .close();

        assertThat(database.number("select count(*) from " + schema + ".event")).isZero();
        assertThat(defaults.get("migration")).isEqualToIgnoringCase(MigrationMode.MIGRATE.name());
    }

    @Test
    void the_limits_are_those_of_the_code() throws IOException {
        assertThat(Files.readString(PAGE))
                .contains(
                        "can have " + Limits.CHILDREN + " handlers",
                        "`fanout.shutdown-timeout` | `" + Fanout.CLOSE_TIMEOUT.toSeconds() + "s` |",
                        "up to " + format(StreamSpec.LONGEST_RETENTION),
                        "such as `\"3d\"`, up to " + format(ChildSpec.LONGEST_DELAY),
                        "gets them, up to " + format(ConsumerSpec.LONGEST_LEASE));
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

    private static Map<String, String> documented(Class<?> type) throws IOException {
        return documented(SECTIONS.get(type));
    }

    /** Returns the section's "Default" column, by the option's name in Java and without backticks. */
    private static Map<String, String> documented(Section section) throws IOException {
        return Files.readAllLines(PAGE).stream()
                .dropWhile(line -> !line.equals(section.heading()))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("| `" + section.prefix()))
                .map(line -> line.replace("`", "").split("\\|", -1))
                .collect(Collectors.toMap(
                        cells -> camelCase(
                                cells[1].strip().substring(section.prefix().length())),
                        cells -> cells[2].strip()));
    }

    private static String camelCase(String dashed) {
        return Pattern.compile("-(.)")
                .matcher(dashed)
                .replaceAll(letter -> letter.group(1).toUpperCase(Locale.ROOT));
    }

    /** Returns the class's source, with each Javadoc comment on one line. */
    private static String source(Class<?> type) throws IOException {
        return Files.readString(API.resolve(type.getSimpleName() + ".java")).replaceAll("\\s+\\* +", " ");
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
