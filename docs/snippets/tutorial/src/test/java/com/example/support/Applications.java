// SPDX-License-Identifier: Apache-2.0
package com.example.support;

import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts the beans of a recipe as a Spring Boot application. */
public final class Applications {

    public static final Duration PATIENCE = Duration.ofSeconds(90);

    @EnableAutoConfiguration
    static class Defaults {}

    private Applications() {}

    /** Returns an application with these beans, and without a web server or the shop's properties. */
    public static SpringApplicationBuilder of(TestDatabase database, Class<?>... beans) {
        return new SpringApplicationBuilder(Defaults.class)
                .sources(beans)
                .properties(
                        "spring.config.name=none",
                        "spring.main.web-application-type=none",
                        "spring.datasource.url=" + database.jdbcUrl(),
                        "spring.datasource.username=" + database.user(),
                        "spring.datasource.password=" + database.password(),
                        "spring.datasource.hikari.minimum-idle=1");
    }

    /** Publishes the events in one transaction. */
    public static void publish(ApplicationContext application, Object... events) {
        application
                .getBean(TransactionTemplate.class)
                .executeWithoutResult(transaction -> List.of(events).forEach(application::publishEvent));
    }

    /** Returns the lines of the first block of properties on a page below {@code docs}. */
    public static String[] properties(String page) {
        return block(page, "properties").lines().toArray(String[]::new);
    }

    /** Returns the lines of every block of properties on a page below {@code docs}. */
    public static String[] allProperties(String page) {
        return blocks(page, "properties").flatMap(String::lines).toArray(String[]::new);
    }

    /** Returns the first code block of a language on a page below {@code docs}. */
    public static String block(String page, String language) {
        return blocks(page, language).findFirst().orElseThrow();
    }

    private static Stream<String> blocks(String page, String language) {
        try {
            return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                    .matcher(Files.readString(Path.of("..", "..", page)))
                    .results()
                    .map(block -> block.group(1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
