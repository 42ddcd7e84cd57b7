// SPDX-License-Identifier: Apache-2.0
package com.example.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.lang.reflect.Parameter;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.type.filter.AnnotationTypeFilter;

/** Runs an application with the README's properties, and compares configuration.md with the properties. */
@FanoutTest
@Tag("long")
class SpringPagesTest {

    /** Stands for a default that is no literal. The page describes such a default in words. */
    private static final String IN_WORDS = "(in words)";

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void the_example_delivers_with_the_documented_properties(
            TestDatabase database, CapturedOutput output, @TempDir Path directory) throws IOException {
        List<String> properties = properties("README.md");
        Path file = Files.write(directory.resolve("application.properties"), properties);
        database.execute("drop schema if exists fanout cascade");
        database.execute("create table orders (id text primary key, email text)");

        try (ConfigurableApplicationContext context = SpringApplication.from(DemoApplication::main)
                .run(
                        "--spring.config.location=" + file.toUri(),
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password())
                .getApplicationContext()) {
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(output.getOut())
                            .contains("Mailed: ada@example.com", "Reserved: teapot in fanout.delivery"));
            // fanout's threads are daemons, so an application without a web server would exit before the delivery.
            assertThat(context.getEnvironment().getProperty("spring.main.keep-alive"))
                    .isEqualTo("true");
        }
        assertThat(output.getOut()).containsOnlyOnce("Mailed: ada@example.com").containsOnlyOnce("Reserved: teapot");
        assertThat(database.column("select id from orders")).containsExactly("42");
    }

    @Test
    void the_reference_lists_every_property_with_its_default() throws Exception {
        Map<String, String> declared = new TreeMap<>();
        var scanner = new ClassPathScanningCandidateComponentProvider(false);
        scanner.addIncludeFilter(new AnnotationTypeFilter(ConfigurationProperties.class));
        for (BeanDefinition candidate : scanner.findCandidateComponents("dev.fanout.spring.boot")) {
            Class<?> type = Class.forName(candidate.getBeanClassName());
            String prefix = AnnotatedElementUtils.getMergedAnnotation(type, ConfigurationProperties.class)
                    .prefix();
            collect(prefix, type, declared);
        }

        List<String> page = page("docs/reference/configuration.md");
        Map<String, String> documented = defaults(page);

        // The page gives these defaults in words. ConfigurationTest compares them with the engine's, and
        // FanoutPropertiesTest compares the engine's with the properties'.
        for (String heading : List.of("## Settings", "## Lag limits")) {
            Set<String> names = defaults(section(page, heading)).keySet();
            assertThat(declared.keySet()).containsAll(names);
            names.forEach(declared::remove);
            names.forEach(documented::remove);
        }

        assertThat(documented).isNotEmpty().containsExactlyInAnyOrderEntriesOf(declared);
    }

    private static List<String> section(List<String> page, String heading) {
        return page.stream()
                .dropWhile(line -> !line.equals(heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .toList();
    }

    /** Returns the defaults in the tables of these lines, by property name. */
    private static Map<String, String> defaults(List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith("| `fanout."))
                .map(line -> line.split(" ?\\| ?", -1))
                .collect(Collectors.toMap(
                        cells -> cells[1].replace("`", ""),
                        cells -> cells[2].matches("`[^`]*`") ? cells[2].replace("`", "") : IN_WORDS));
    }

    private static void collect(String prefix, Class<?> record, Map<String, String> defaults) {
        RecordComponent[] components = record.getRecordComponents();
        Parameter[] parameters = record.getConstructors()[0].getParameters();
        for (int i = 0; i < components.length; i++) {
            String name = prefix + "." + DataObjectPropertyName.toDashedForm(components[i].getName());
            Class<?> type = components[i].getType();
            if (type == Map.class) {
                Class<?> value =
                        ResolvableType.forType(components[i].getGenericType()).resolveGeneric(1);
                collect(name + ".<name>", value, defaults);
            } else if (type.isRecord()) {
                collect(name, type, defaults);
            } else {
                DefaultValue literal = parameters[i].getAnnotation(DefaultValue.class);
                String value = literal == null ? "" : String.join(",", literal.value());
                defaults.put(name, value.isEmpty() ? IN_WORDS : literal.value()[0]);
            }
        }
    }

    private static List<String> properties(String page) throws IOException {
        return page(page).stream()
                .dropWhile(line -> !line.equals("```properties"))
                .skip(1)
                .takeWhile(line -> !line.equals("```"))
                .toList();
    }

    private static List<String> page(String path) throws IOException {
        return Files.readAllLines(Path.of("../..", path));
    }
}
