// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.type.ClassMetadata;
import org.springframework.core.type.classreading.SimpleMetadataReaderFactory;

/** Compares the tables of attributes in configuration.md with the starter's annotations. */
class AnnotationTablesTest {

    private static final String PAGE = "docs/reference/configuration.md";
    private static final String REQUIRED = "required";

    /** Stands for an empty default. The page says in words what applies then. */
    private static final String IN_WORDS = "(in words)";

    @ParameterizedTest
    @MethodSource("annotations")
    void the_page_names_every_attribute_and_its_table_has_the_defaults(Class<?> annotation) throws IOException {
        Map<String, String> declared = Arrays.stream(annotation.getDeclaredMethods())
                .collect(Collectors.toMap(Method::getName, AnnotationTablesTest::defaultOf));
        String heading = "### Attributes of `@" + annotation.getSimpleName() + "`";

        Map<String, String> table = table(heading);
        String introduction = String.join(
                " ", section(heading).takeWhile(line -> !line.startsWith("|")).toList());
        // An optional attribute needs no row if the text above the table says what it is like.
        declared.entrySet()
                .removeIf(attribute -> !table.containsKey(attribute.getKey())
                        && !attribute.getValue().equals(REQUIRED)
                        && introduction.contains("`" + attribute.getKey() + "`"));

        assertThat(table).as("'%s' in %s", heading, PAGE).containsExactlyInAnyOrderEntriesOf(declared);
    }

    /** Scans the package, so that a new annotation needs a table too. */
    static List<Class<?>> annotations() throws IOException, ClassNotFoundException {
        Map<String, Class<?>> found = new TreeMap<>();
        var readers = new SimpleMetadataReaderFactory();
        for (Resource file :
                new PathMatchingResourcePatternResolver().getResources("classpath*:dev/fanout/spring/boot/*.class")) {
            ClassMetadata type = readers.getMetadataReader(file).getClassMetadata();
            if (type.isAnnotation() && !type.hasEnclosingClass()) {
                found.put(type.getClassName(), Class.forName(type.getClassName()));
            }
        }
        assertThat(found).containsValue(FanoutHandler.class);
        return List.copyOf(found.values());
    }

    private static String defaultOf(Method attribute) {
        Object value = attribute.getDefaultValue();
        if (value == null) {
            return REQUIRED;
        }
        boolean isEmpty = value instanceof Object[] array ? array.length == 0 : value.equals("");
        return isEmpty ? IN_WORDS : "`" + value + "`";
    }

    /** Returns the defaults by attribute, and no entry if the page lacks the heading. */
    private static Map<String, String> table(String heading) throws IOException {
        return section(heading)
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.split(" ?\\| ?", -1))
                .collect(Collectors.toMap(
                        cells -> cells[1].replace("`", ""),
                        cells -> cells[2].equals(REQUIRED) || cells[2].matches("`[^`]*`") ? cells[2] : IN_WORDS));
    }

    private static Stream<String> section(String heading) throws IOException {
        return page().stream()
                .dropWhile(line -> !line.equals(heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"));
    }

    private static List<String> page() throws IOException {
        return Files.readAllLines(Path.of("../..").resolve(PAGE));
    }
}
