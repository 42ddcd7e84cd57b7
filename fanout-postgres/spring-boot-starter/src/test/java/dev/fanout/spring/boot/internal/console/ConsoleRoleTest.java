// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.testkit.memory.MemoryStore;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Runs the console in Tomcat with the manual's two properties, but without its filter chain. */
@Tag("long")
class ConsoleRoleTest {

    private static final String WEB =
            "FanoutConsole|ServletWebServerFactory|TomcatServletWebServer|DispatcherServlet|WebMvc";
    private static final String SECURED = WEB + "|Security|ServletWebSecurity|SecurityFilter|UserDetailsService";

    @EnableAutoConfiguration
    static class Shop {
        @Bean
        Fanout<?> fanout() {
            return Fanout.builder(MemoryStore.create()).build();
        }
    }

    @Test
    void an_anonymous_visitor_on_loopback_can_neither_read_nor_act() throws Exception {
        try (ConfigurableApplicationContext shop = start(WEB)) {
            for (String path : List.of("", "/", "/parked", "/assets/console.css")) {
                assertForbidden(send(shop, "GET", path));
            }
            assertForbidden(send(shop, "POST", "/actions/discard"));
            assertThat(send(shop, "HEAD", "/").statusCode()).isEqualTo(403);
        }
    }

    @Test
    void a_user_whom_boots_default_chain_admits_needs_the_role() throws Exception {
        try (ConfigurableApplicationContext shop = start(SECURED)) {
            assertForbidden(send(shop, "GET", "/", "Authorization", login()));
        }
        try (ConfigurableApplicationContext shop = start(SECURED, "fanout.console.role=CUSTOMER")) {
            assertThat(send(shop, "GET", "/assets/console.css", "Authorization", login())
                            .statusCode())
                    .isEqualTo(200);
        }
    }

    @Test
    void a_path_parameter_is_refused_before_spring_security_fails_on_it() throws Exception {
        try (ConfigurableApplicationContext shop = start(SECURED, "fanout.console.role=CUSTOMER")) {
            assertThat(send(shop, "GET", ";x").statusCode()).isEqualTo(403);
            assertThat(send(shop, "GET", ";x/parked").statusCode()).isEqualTo(403);
            assertThat(send(shop, "GET", "/assets/console.css", "Authorization", login())
                            .statusCode())
                    .isEqualTo(200);
        }
        try (ConfigurableApplicationContext shop = start(SECURED, "fanout.console.protected-by-gateway=true")) {
            assertThat(send(shop, "GET", ";x").statusCode()).isEqualTo(404);
        }
    }

    private static void assertForbidden(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(403);
        assertThat(response.body()).contains("OPERATOR", "fanout.console.role", "fanout.console.protected-by-gateway");
    }

    private static String login() {
        return "Basic " + Base64.getEncoder().encodeToString("user:secret".getBytes(UTF_8));
    }

    private static ConfigurableApplicationContext start(String needed, String... properties) {
        String unneeded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(".*\\.(" + needed + ")AutoConfiguration"))
                .collect(Collectors.joining(","));
        return new SpringApplicationBuilder(Shop.class)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude=" + unneeded,
                        "spring.security.user.password=secret",
                        "spring.security.user.roles=CUSTOMER",
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "fanout.console.enabled=true",
                        "fanout.console.writable=true")
                .properties(properties)
                .run();
    }

    private static HttpResponse<String> send(
            ConfigurableApplicationContext shop, String method, String path, String... header) throws Exception {
        String port = shop.getEnvironment().getRequiredProperty("local.server.port");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/fanout" + path))
                .method(method, BodyPublishers.noBody());
        return HttpClient.newHttpClient()
                .send((header.length == 0 ? request : request.headers(header)).build(), BodyHandlers.ofString());
    }
}
