// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.console.Console;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.console.ConsoleProperties;
import dev.fanout.spring.boot.internal.console.ConsoleRuntimeHints;
import dev.fanout.spring.boot.internal.console.ConsoleServlet;
import jakarta.servlet.Filter;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnNotWebApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;

/**
 * Serves the web console in a servlet application if {@code fanout.console.enabled} is true. The application's security filters
 * authenticate its users, who need the role {@code fanout.console.role}.
 */
@AutoConfiguration(after = FanoutAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@EnableConfigurationProperties(ConsoleProperties.class)
public final class FanoutConsoleAutoConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(FanoutConsoleAutoConfiguration.class);
    private static final String CONSOLE = "dev.fanout.console.Console";
    private static final String ENABLED = "fanout.console.enabled";

    FanoutConsoleAutoConfiguration() {}

    @Bean
    @Lazy(false)
    @ConditionalOnMissingClass(CONSOLE)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnSwitch(name = ENABLED)
    InitializingBean fanoutConsoleDependencyCheck() {
        return () -> {
            throw StartRefusedException.of(
                    ENABLED + " is true, but the console is not on the class path:",
                    "add the dependency dev.fanout:fanout-console");
        };
    }

    @Bean
    @Lazy(false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnSwitch(name = ENABLED)
    InitializingBean fanoutConsoleWebFluxCheck() {
        return () -> {
            throw StartRefusedException.of(
                    ENABLED + " is true, but the console cannot be mounted in a WebFlux application:",
                    "remove the property and run the command 'fanout console' instead");
        };
    }

    /** Does not fail, because tests and workers often share the web application's configuration. */
    @Bean
    @ConditionalOnNotWebApplication
    @ConditionalOnSwitch(name = ENABLED)
    InitializingBean fanoutConsoleWebServerCheck() {
        return () -> LOG.info("The fanout console is not served, because this application has no web server. "
                + "Add spring-boot-starter-web, or run the command 'fanout console'.");
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = CONSOLE)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnSwitch(name = ENABLED)
    @ImportRuntimeHints(ConsoleRuntimeHints.class)
    static class Mount {

        @Bean
        Console fanoutConsole(Fanout<?> fanout, ConsoleProperties properties) {
            return Console.builder(fanout)
                    .writable(properties.writable())
                    .showPayloads(properties.showPayloads())
                    .build();
        }

        /** Resolves the console late. Otherwise the engine and all projections would be created while the container starts. */
        @Bean
        ServletRegistrationBean<ConsoleServlet> fanoutConsoleServlet(
                ObjectProvider<Console> console, ConsoleProperties properties) {
            return new ServletRegistrationBean<>(
                    new ConsoleServlet(SingletonSupplier.of(console::getObject), properties),
                    properties.mountPath() + "/*");
        }

        @Bean
        FilterRegistrationBean<Filter> fanoutConsolePathFilter(ServletRegistrationBean<ConsoleServlet> console) {
            var registration = new FilterRegistrationBean<>(
                    Objects.requireNonNull(console.getServlet()).pathFilter());
            registration.setUrlPatterns(console.getUrlMappings());
            registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
            return registration;
        }
    }
}
