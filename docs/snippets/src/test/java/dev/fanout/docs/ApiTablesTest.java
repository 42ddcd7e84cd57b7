// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.FanoutListener;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the manual's tables of {@link Event} and {@link FanoutListener} with those types. */
class ApiTablesTest {

    @Test
    void the_table_lists_only_components_of_an_event() throws IOException {
        assertThat(namesInFirstColumn("handlers.md", "## Read the `Event`"))
                .isNotEmpty()
                .isSubsetOf(Arrays.stream(Event.class.getRecordComponents())
                        .map(RecordComponent::getName)
                        .toList());
    }

    @Test
    void the_table_lists_only_callbacks_of_a_listener() throws IOException {
        assertThat(namesInFirstColumn("monitoring.md", "## Listeners"))
                .isNotEmpty()
                .isSubsetOf(Arrays.stream(FanoutListener.class.getDeclaredMethods())
                        .filter(Method::isDefault)
                        .map(Method::getName)
                        .toList());
    }

    private static List<String> namesInFirstColumn(String page, String heading) throws IOException {
        return Files.readAllLines(Path.of("..", "reference", page)).stream()
                .dropWhile(line -> !line.equals(heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .filter(line -> line.startsWith("| `"))
                .flatMap(line -> Pattern.compile("`(\\w+)`")
                        .matcher(line.split("\\|", -1)[1])
                        .results())
                .map(name -> name.group(1))
                .toList();
    }
}
