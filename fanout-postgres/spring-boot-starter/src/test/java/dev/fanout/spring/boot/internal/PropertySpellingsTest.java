// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.internal.console.ConsoleProperties;
import dev.fanout.spring.boot.internal.monitoring.HealthProperties;
import dev.fanout.spring.boot.internal.monitoring.MetricsProperties;
import dev.fanout.spring.boot.internal.sinks.ConfiguredSink;
import dev.fanout.testkit.memory.MemoryStore;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.ConfigurationClassPostProcessor;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/** Each spelling of a released property gives the same result as the usual one, or a message that names the property. */
@ExtendWith(OutputCaptureExtension.class)
class PropertySpellingsTest {

    private static final List<Object> TRUE = List.of("true", true, "TRUE ", "on", "yes", "1");
    private static final List<Object> FALSE = List.of("false", false, "false ", "OFF", "no", "0");
    private static final Class<?>[] CONFIGURATIONS = Configurations.getClasses(
            AutoConfigurations.of(ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                    .filter(name -> name.startsWith("dev.fanout.spring"))
                    .map(name -> ClassUtils.resolveClassName(name, null))
                    .toArray(Class<?>[]::new)));

    /** The type of an enumerated property is one of its constants. */
    record Property(String name, boolean enumerated, String type) {

        List<Object> spellings() {
            if (enumerated) {
                String lower = type.toLowerCase(Locale.ROOT);
                return List.of(lower.replace('_', '-'), type, lower + " ", lower.replace("_", ""));
            }
            return switch (type) {
                case "Boolean" -> TRUE;
                case "Integer" -> List.of("16", 16, "16 ", "+16", "0x10");
                case "Double" -> List.of("0.5", 0.5, ".5 ", "5e-1");
                case "DataSize" -> List.of("2KB", 2048, "2048", "2048B", "2 KB ");
                case "Duration" -> List.of("2m", "120S", "PT2M", "pt2m", "+120000ms", Duration.ofMinutes(2));
                case "List" -> List.of("1s,2s", "1s, 2s ", List.of("1s", "2s"));
                case "Resource" -> List.of("classpath:a.json", "classpath:/a.json");
                case "String" -> List.of("12", 12);
                default -> throw new AssertionError("add the spellings of " + type);
            };
        }
    }

    static Stream<Property> released() throws IOException {
        return new ClassPathResource("released-properties.txt", PropertySpellingsTest.class)
                .getContentAsString(UTF_8)
                .lines()
                .map(line -> line.split(" ", 3))
                .filter(words -> !words[1].equals("defaults"))
                .map(words -> new Property(words[0], words[1].equals("accepts"), words[2]));
    }

    /** Binding is slow, so all properties of a type are set together. */
    static Collection<List<Property>> byType() throws IOException {
        return released().collect(Collectors.groupingBy(Property::type)).values();
    }

    @ParameterizedTest
    @MethodSource("byType")
    void spellings_bind_alike_and_a_missing_unit_is_refused(List<Property> properties, CapturedOutput output) {
        List<String> names = properties.stream()
                .map(property -> property.name().replace(".tables", ".tables[0].key"))
                .toList();
        List<Object> spellings = properties.get(0).spellings();
        Object usual = spellings.get(0);
        List<Object> expected = bind(environment(values(names, usual)));
        for (Object spelling : spellings.subList(1, spellings.size())) {
            assertThat(bind(environment(values(names, spelling))))
                    .as("'%s'", spelling)
                    .isEqualTo(expected);
        }
        List<String> variables = names.stream()
                .map(name ->
                        name.replaceAll("[-\\]]", "").replaceAll("[.\\[]", "_").toUpperCase(Locale.ROOT))
                .toList();
        MockEnvironment system = new MockEnvironment();
        system.getPropertySources()
                .addFirst(new SystemEnvironmentPropertySource("systemEnvironment", values(variables, usual)));
        assertThat(bind(system)).isEqualTo(expected);
        assertThat(output.getAll()).doesNotContain("as one key");

        if (properties.get(0).type().equals("Duration")) {
            for (String name : names) {
                for (Object bare : List.<Object>of("120000", 120_000, "${unset:120000}")) {
                    assertThatThrownBy(() -> bind(environment(Map.of(name, bare))))
                            .isInstanceOf(StartRefusedException.class)
                            .hasMessageContaining(name + ": 120000 has no unit");
                }
            }
        }
    }

    @Test
    void spellings_of_booleans_define_the_same_beans() throws IOException {
        for (List<Object> spellings : List.of(TRUE, FALSE)) {
            assertSameBeans(List.of("fanout.enabled"), spellings);
            List<String> others = new ArrayList<>(List.of("management.health.fanout.enabled"));
            released()
                    .filter(property -> property.type().equals("Boolean")
                            && !property.name().equals("fanout.enabled"))
                    .forEach(property -> others.add(property.name()));
            assertSameBeans(others, spellings);
        }
    }

    @Test
    void spellings_of_flyway_define_the_callback() {
        for (String spelling : List.of("flyway ", "FLY_WAY")) {
            assertThat(beans(List.of("fanout.migration"), spelling)).contains("fanoutFlywayCallback");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "maybe"})
    void an_invalid_switch_is_left_to_its_properties_class(String value) {
        List<String> switches =
                List.of("fanout.enabled", "fanout.metrics.enabled", "fanout.console.enabled", "fanout.migration");
        assertThat(beans(switches, value)).contains("fanout", "fanoutMetrics").isEqualTo(beans(List.of(), value));
        assertThatThrownBy(() -> bind(environment(Map.of("fanout.enabled", value))))
                .hasMessageContaining("fanout.enabled");
    }

    @Test
    void the_switches_of_sinks_are_strings_with_the_same_spellings() {
        Stream.concat(TRUE.stream(), FALSE.stream())
                .forEach(spelling -> assertThat(ReflectionTestUtils.<Boolean>invokeMethod(
                                ConfiguredSink.class, "isOn", "key", spelling.toString()))
                        .isEqualTo(TRUE.contains(spelling)));
    }

    @Test
    void each_step_of_a_schedule_needs_a_unit_but_zero_does_not() {
        bind(environment(Map.of("fanout.linger", "0")));

        assertThatThrownBy(() -> bind(environment(Map.of("fanout.retry-schedule", "1s, 30"))))
                .hasMessageContaining("fanout.retry-schedule: 30 has no unit");
        assertThatThrownBy(() ->
                        bind(environment(Map.of("fanout.retry-schedule[0]", "1s", "fanout.retry-schedule[1]", 40))))
                .hasMessageContaining("fanout.retry-schedule[1]: 40 has no unit");
    }

    @Test
    void an_application_with_ambiguous_keys_starts_and_warns(CapturedOutput output) {
        withOwnEngine()
                .withPropertyValues("fanout.mdc-keys=a b,c;d,e\nf")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output.getAll())
                .containsOnlyOnce("fanout.mdc-keys: 'a b'")
                .contains("fanout.mdc-keys: 'c;d'", "fanout.mdc-keys: 'e\\nf'");
    }

    @Test
    void a_missing_unit_refuses_the_start_before_the_database_is_used() {
        // This data source has no URL, so any use of it would cause another failure.
        ApplicationContextRunner withDataSource =
                withoutEngine().withBean(DataSource.class, DriverManagerDataSource::new);

        for (ApplicationContextRunner runner : List.of(withOwnEngine(), withDataSource)) {
            runner.withPropertyValues("fanout.stream-retention=30")
                    .run(
                            context -> assertThat(context)
                                    .getFailure()
                                    .rootCause()
                                    .hasMessage(
                                            "fanout.stream-retention: 30 has no unit; write 30s for seconds, or 30ms for milliseconds"));
        }
    }

    @Test
    void a_missing_unit_does_not_matter_without_an_engine() {
        for (ApplicationContextRunner runner :
                List.of(withoutEngine(), withOwnEngine().withPropertyValues("fanout.enabled=false"))) {
            runner.withPropertyValues("fanout.stream-retention=30")
                    .run(context -> assertThat(context).hasNotFailed());
        }
    }

    private static ApplicationContextRunner withoutEngine() {
        return new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(FanoutAutoConfiguration.class));
    }

    private static ApplicationContextRunner withOwnEngine() {
        return withoutEngine()
                .withBean(
                        Fanout.class, () -> Fanout.builder(MemoryStore.create()).build());
    }

    private static void assertSameBeans(List<String> names, List<Object> spellings) {
        List<String> expected = beans(names, spellings.get(0));
        spellings.stream()
                .skip(1)
                .forEach(spelling -> assertThat(beans(names, spelling))
                        .as("%s='%s'", names, spelling)
                        .isEqualTo(expected));
    }

    /** Evaluates the conditions of all auto-configurations, and creates no bean. */
    private static List<String> beans(List<String> names, Object value) {
        try (var context = new AnnotationConfigApplicationContext()) {
            context.setEnvironment(environment(values(names, value)));
            context.register(DataSource.class, MeterRegistry.class, EventAppender.class);
            context.register(CONFIGURATIONS);
            var processor = new ConfigurationClassPostProcessor();
            processor.setEnvironment(context.getEnvironment());
            processor.processConfigBeanDefinitions(context.getDefaultListableBeanFactory());
            return List.of(context.getBeanDefinitionNames());
        }
    }

    private static List<Object> bind(MockEnvironment environment) {
        UnknownProperties.reject(environment);
        Binder binder = Binder.get(environment);
        FanoutProperties properties = binder.bindOrCreate("fanout", FanoutProperties.class);
        AmbiguousValues.check(properties, environment);
        return List.of(
                properties,
                binder.bindOrCreate("fanout", SinkProperties.class),
                binder.bindOrCreate("fanout.console", ConsoleProperties.class),
                binder.bindOrCreate("fanout.health", HealthProperties.class),
                binder.bindOrCreate("fanout.metrics", MetricsProperties.class));
    }

    private static Map<String, Object> values(List<String> names, Object value) {
        return names.stream().collect(Collectors.toMap(name -> name, name -> value));
    }

    /** {@code withPropertyValues} would trim the values, and YAML also yields numbers and booleans. */
    private static MockEnvironment environment(Map<String, Object> values) {
        MockEnvironment environment = new MockEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("test", values));
        return environment;
    }
}
