// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compiles the example in the Javadoc of the package {@code dev.fanout}. */
@Tag("long")
class PackageExampleTest {

    private static final Path PACKAGE_INFO = Path.of("../../fanout-core/src/main/java/dev/fanout/package-info.java");

    @Test
    void the_example_compiles_as_the_body_of_a_method(@TempDir Path directory) throws IOException {
        Matcher example = Pattern.compile("(?s)<pre>\\{@code(.*?)}</pre>").matcher(Files.readString(PACKAGE_INFO));
        assertThat(example.find()).isTrue();
        String body = example.group(1).replaceAll("(?m)^ \\*", "");
        Path source = Files.writeString(directory.resolve("Example.java"), """
                import dev.fanout.*;
                import dev.fanout.postgres.PostgresStore;
                import java.sql.Connection;
                import java.time.Duration;
                import java.util.Map;

                class Example {
                    static void run(javax.sql.DataSource dataSource) throws Exception {%s}
                }
                """.formatted(body));

        var errors = new ByteArrayOutputStream();
        String[] arguments = {"-proc:none", "-cp", System.getProperty("java.class.path"), source.toString()};
        int exitCode = ToolProvider.getSystemJavaCompiler().run(null, errors, errors, arguments);

        assertThat(exitCode).as("exit code after %s", errors.toString(UTF_8)).isZero();
    }
}
