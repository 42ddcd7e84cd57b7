// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.kotlin;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.jetbrains.kotlin.cli.common.ExitCode;
import org.jetbrains.kotlin.cli.jvm.K2JVMCompiler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.transaction.support.TransactionTemplate;

/** Compiles the Kotlin of handlers.md, and runs it in a Spring Boot application. */
@Tag("long")
@FanoutTest
class KotlinExampleTest {

    /** What the page leaves to its reader. */
    private static final String APPLICATION = """
            package shop

            import dev.fanout.spring.boot.*
            import kotlinx.coroutines.*
            import org.springframework.boot.autoconfigure.SpringBootApplication
            import org.springframework.stereotype.Component

            @SpringBootApplication(proxyBeanMethods = false)
            class Application

            @Component
            class Mailer {
                val sent = java.util.concurrent.CopyOnWriteArrayList<String>()

                suspend fun send(customer: String) {
                    yield()
                    sent += customer
                }
            }
            """;

    @Test
    void the_handler_receives_a_data_class_and_calls_a_suspend_function(TestDatabase database, @TempDir Path directory)
            throws Exception {
        URL[] classes = {compile(APPLICATION + example(), directory).toUri().toURL()};
        try (var loader = new URLClassLoader(classes, getClass().getClassLoader());
                var application = new SpringApplicationBuilder(
                                new DefaultResourceLoader(loader), loader.loadClass("shop.Application"))
                        .run(
                                "--spring.datasource.url=" + database.jdbcUrl(),
                                "--spring.datasource.username=" + database.user(),
                                "--spring.datasource.password=" + database.password())) {
            Object order = loader.loadClass("shop.OrderPlaced")
                    .getConstructor(String.class, String.class)
                    .newInstance("7", "ada");

            application.getBean(TransactionTemplate.class).executeWithoutResult(_ -> application.publishEvent(order));
            Drained.await(application.getBean(Fanout.class), Duration.ofSeconds(90));

            assertThat(application.getBean("mailer")).extracting("sent").isEqualTo(List.of("ada"));
        }
    }

    private static String example() throws IOException {
        return Pattern.compile("(?s)```kotlin\n(.*?)```")
                .matcher(Files.readString(Path.of("../../reference/handlers.md")))
                .results()
                .map(block -> block.group(1))
                .collect(joining());
    }

    private static Path compile(String source, Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("Shop.kt"), source);
        Path classes = directory.resolve("classes");
        ExitCode result = new K2JVMCompiler()
                .exec(
                        System.err,
                        "-no-stdlib",
                        "-no-reflect",
                        "-jvm-target",
                        "25",
                        "-classpath",
                        System.getProperty("java.class.path"),
                        "-d",
                        classes.toString(),
                        file.toString());
        assertThat(result).isEqualTo(ExitCode.OK);
        return classes;
    }
}
