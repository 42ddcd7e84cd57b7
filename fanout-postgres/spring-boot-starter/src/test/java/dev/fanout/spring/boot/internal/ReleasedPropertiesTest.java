// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.MigrationMode;
import java.io.InputStream;
import java.lang.reflect.Parameter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.util.ClassUtils;

/**
 * Checks the names, types, defaults and enumerated values of the released properties. Additions pass. After a release,
 * copy {@code target/released-properties.txt} over the resource.
 */
class ReleasedPropertiesTest {

    private static final String PINS = "released-properties.txt";

    private final Set<String> actual = new TreeSet<>();
    private final MockEnvironment everyProperty = new MockEnvironment();

    @Test
    void released_properties_remain_and_are_accepted_at_startup() throws Exception {
        ClassPathScanningCandidateComponentProvider scanner = new ClassPathScanningCandidateComponentProvider(false);
        scanner.addIncludeFilter(new AnnotationTypeFilter(ConfigurationProperties.class));
        for (BeanDefinition found : scanner.findCandidateComponents("dev.fanout.spring.boot")) {
            Class<?> type = Class.forName(found.getBeanClassName());
            describe(
                    AnnotatedElementUtils.getMergedAnnotation(type, ConfigurationProperties.class)
                            .prefix(),
                    ResolvableType.forClass(type));
        }

        Files.write(Path.of("target", PINS), actual);
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(PINS), PINS)) {
            List<String> released = new String(in.readAllBytes(), UTF_8).lines().toList();
            assertThat(released).isNotEmpty();
            assertThat(released.stream().filter(line -> !actual.contains(line)))
                    .as("released, but now missing")
                    .isEmpty();
        }
        UnknownProperties.reject(everyProperty);
    }

    @ParameterizedTest
    @EnumSource(MigrationMode.class)
    void the_migration_property_accepts_the_stores_constants(MigrationMode mode) {
        Binder binder = new Binder(new MapConfigurationPropertySource(Map.of("fanout.migration", mode)));

        assertThat(binder.bind("fanout", FanoutProperties.class).get().migration())
                .hasToString(mode.name());
    }

    private void describe(String name, ResolvableType type) throws NoSuchMethodException {
        Class<?> raw = ClassUtils.resolvePrimitiveIfNecessary(type.toClass());
        if (raw.isRecord()) {
            describeComponents(name, raw);
        } else if (raw == Map.class) {
            describe(name + ".example", type.getGeneric(1));
        } else {
            everyProperty.setProperty(name, "");
            if (raw.isEnum()) {
                Arrays.stream(raw.getEnumConstants()).forEach(constant -> actual.add(name + " accepts " + constant));
            } else {
                actual.add(name + " is " + raw.getSimpleName());
            }
        }
    }

    private void describeComponents(String prefix, Class<?> type) throws NoSuchMethodException {
        Class<?>[] components = Arrays.stream(type.getRecordComponents())
                .map(component -> component.getType())
                .toArray(Class<?>[]::new);
        for (Parameter parameter : type.getDeclaredConstructor(components).getParameters()) {
            String name = prefix + "." + DataObjectPropertyName.toDashedForm(parameter.getName());
            DefaultValue standard = parameter.getAnnotation(DefaultValue.class);
            if (standard != null && standard.value().length > 0) {
                actual.add(name + " defaults to " + String.join(",", standard.value()));
            }
            describe(name, ResolvableType.forType(parameter.getParameterizedType()));
        }
    }
}
