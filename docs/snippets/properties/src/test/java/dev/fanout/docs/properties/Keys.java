// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.properties;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.postgresql.PGProperty;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Finds the keys that nothing reads. Spring Boot and the JDBC driver ignore a misspelled or removed key. */
final class Keys {

    private static final String DRIVER = "spring.datasource.hikari.data-source-properties.";
    private static final String MAIL = "spring.mail.properties.";
    private static final Pattern URL_PARAMETER = Pattern.compile("[?&](\\w+)=");
    private static final Pattern OWN_PREFIX = Pattern.compile("@ConfigurationProperties\\(\"(.+?)\"\\)");

    /** Jakarta Mail has no list of its keys, so {@link ProductionTest} observes the effect of these. */
    private static final Set<String> MAIL_KEYS = Set.of("mail.smtp.connectiontimeout", "mail.smtp.timeout");

    private static final Set<String> DESCRIBED = new HashSet<>();
    private static final Set<String> DEPRECATED = new HashSet<>();

    static {
        try {
            for (URL file : Collections.list(
                    Keys.class.getClassLoader().getResources("META-INF/spring-configuration-metadata.json"))) {
                try (InputStream json = file.openStream()) {
                    for (JsonNode key : JsonMapper.shared().readTree(json).path("properties")) {
                        boolean deprecated = key.has("deprecation") || key.has("deprecated");
                        (deprecated ? DEPRECATED : DESCRIBED)
                                .add(key.get("name").asString());
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Keys() {}

    /** Returns what is wrong with a block's keys, given an application that has started with them. */
    static List<String> faults(Block block, ApplicationContext context) {
        List<String> faults = new ArrayList<>();
        block.properties().forEach((key, value) -> {
            if (DEPRECATED.stream().anyMatch(old -> (key + ".").startsWith(old + "."))) {
                faults.add(key + " is deprecated");
            } else if (!isRead(key, block, context)) {
                faults.add("nothing reads " + key);
            }
            if (value.startsWith("jdbc:")) {
                URL_PARAMETER
                        .matcher(value)
                        .results()
                        .map(parameter -> parameter.group(1))
                        .filter(name -> PGProperty.forName(name) == null)
                        .forEach(name -> faults.add("the driver has no parameter " + name));
            }
        });
        return faults;
    }

    private static boolean isRead(String key, Block block, ApplicationContext context) {
        // Spring binds any key of these two maps, and passes it on.
        if (key.startsWith(DRIVER)) {
            return PGProperty.forName(key.substring(DRIVER.length())) != null;
        }
        if (key.startsWith(MAIL)) {
            return MAIL_KEYS.contains(key.substring(MAIL.length()));
        }
        return DESCRIBED.contains(key)
                || context.getBean(BoundConfigurationProperties.class).get(ConfigurationPropertyName.of(key)) != null
                || isReadByThePage(key, block.page());
    }

    private static boolean isReadByThePage(String key, String page) {
        return Block.of(page, "java").stream()
                .map(Block::text)
                .anyMatch(code -> code.contains("${" + key + "}")
                        || OWN_PREFIX.matcher(code).results().anyMatch(own -> key.startsWith(own.group(1) + ".")));
    }
}
