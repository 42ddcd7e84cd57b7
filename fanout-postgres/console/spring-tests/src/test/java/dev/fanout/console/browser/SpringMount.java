// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import dev.fanout.Fanout;
import java.util.stream.Collectors;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;

/** Mounts the console in Tomcat, under a context path and behind Spring Security's form login and CSRF protection. */
final class SpringMount implements Mount {

    private static final String NEEDED = "FanoutConsole|TomcatServletWebServer|DispatcherServlet|WebMvc"
            + "|Security|ServletWebSecurity|SecurityFilter|UserDetailsService";

    private final ConfigurableApplicationContext context;

    @EnableAutoConfiguration
    static class Shop {}

    /** Registers the engine as a singleton, which Spring does not close. */
    SpringMount(Fanout<?> fanout) {
        String unneeded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(".*\\.(" + NEEDED + ")AutoConfiguration"))
                .collect(Collectors.joining(","));
        context = new SpringApplicationBuilder(Shop.class)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("fanout", fanout))
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude=" + unneeded,
                        "spring.security.user.password=secret",
                        "spring.security.user.roles=OPERATOR",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "server.shutdown=immediate",
                        "server.servlet.context-path=/shop",
                        "fanout.console.enabled=true",
                        "fanout.console.writable=true",
                        "fanout.console.show-payloads=true")
                .run();
    }

    @Override
    public String url() {
        return "http://127.0.0.1:" + context.getEnvironment().getRequiredProperty("local.server.port") + "/shop/fanout";
    }

    @Override
    public void logIn(Chromium browser) {
        browser.open("/");
        browser.type("#username", "user");
        browser.type("#password", "secret");
        browser.press("button[type=submit]");
    }

    @Override
    public void close() {
        context.close();
    }
}
