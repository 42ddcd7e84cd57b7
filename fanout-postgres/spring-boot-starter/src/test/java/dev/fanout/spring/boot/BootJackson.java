// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.context.ApplicationContext;

/** The two JSON mappers that Spring Boot can configure for an application. */
public enum BootJackson {
    JACKSON_2("spring.jackson2.", "jackson2ObjectMapper"),
    JACKSON_3("spring.jackson.", "jacksonJsonMapper");

    private final String prefix;
    private final String beanName;

    BootJackson(String prefix, String beanName) {
        this.prefix = prefix;
        this.beanName = beanName;
    }

    @SuppressWarnings("removal") // Boot deprecates its support for Jackson 2, but applications still use it.
    public AutoConfigurations configuration() {
        return switch (this) {
            case JACKSON_2 ->
                AutoConfigurations.of(org.springframework.boot.jackson2.autoconfigure.Jackson2AutoConfiguration.class);
            case JACKSON_3 -> AutoConfigurations.of(JacksonAutoConfiguration.class);
        };
    }

    /** Prepends the prefix of this mapper's properties. */
    public String property(String assignment) {
        return prefix + assignment;
    }

    public Object mapper(ApplicationContext context) {
        return context.getBean(beanName);
    }
}
