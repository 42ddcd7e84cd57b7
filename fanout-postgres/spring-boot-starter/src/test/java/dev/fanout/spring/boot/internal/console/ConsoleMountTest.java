// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.CookieManager;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.sql.Connection;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.provisioning.InMemoryUserDetailsManager;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.util.HtmlUtils;

/** Runs the console in Tomcat, under a context path and behind Spring Security with its default CSRF protection. */
@Tag("long")
@FanoutTest
@ExtendWith(OutputCaptureExtension.class)
class ConsoleMountTest {

    private static final String CONSOLE = "/shop/fanout";
    private static final Pattern FORM = Pattern.compile("(?s)<form[^>]* action=\"([^\"]*)\".*?</form>");
    private static final Pattern FIELD = Pattern.compile("<input[^>]* name=\"([^\"]*)\"[^>]* value=\"([^\"]*)\"");
    private static final AtomicBoolean FIXED = new AtomicBoolean();

    private static ConfigurableApplicationContext context;

    private final HttpClient http =
            HttpClient.newBuilder().cookieHandler(new CookieManager()).build();

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Shop {

        // snippet: console-security
        @Bean
        @Order(1) // before the application's own chain
        SecurityFilterChain consoleSecurity(HttpSecurity http) throws Exception {
            return http.securityMatcher(request -> request.getServletPath().equals("/fanout"))
                    .authorizeHttpRequests(requests -> requests.anyRequest().hasRole("OPERATOR"))
                    .httpBasic(Customizer.withDefaults())
                    .build();
        }
        // end

        /** Accepts none of the console's logins, like the chain of a single-page application. */
        @Bean
        SecurityFilterChain applicationSecurity(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.requestMatchers("/error")
                            .permitAll()
                            .anyRequest()
                            .authenticated())
                    .build();
        }

        @Bean
        InMemoryUserDetailsManager users() {
            return new InMemoryUserDetailsManager(
                    User.withUsername("olga")
                            .password("{noop}secret")
                            .roles("OPERATOR")
                            .build(),
                    User.withUsername("carl")
                            .password("{noop}secret")
                            .roles("CUSTOMER")
                            .build());
        }

        @Bean
        FanoutCustomizer shipping() {
            return builder -> builder.child(
                    "shipping",
                    child -> child.of("orders")
                            .projection(event -> FIXED.get() ? Outcome.applied() : Outcome.park("no postcode")));
        }
    }

    @BeforeAll
    static void start(TestDatabase database) {
        String unneeded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.matches("(?i).*(jpa|jooq|actuate|metrics|tracing|observation).*"))
                .collect(Collectors.joining(","));
        context = new SpringApplicationBuilder(Shop.class)
                .properties(
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude=" + unneeded,
                        "spring.datasource.url=" + database.jdbcUrl(),
                        "spring.datasource.username=" + database.user(),
                        "spring.datasource.password=" + database.password(),
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "server.servlet.context-path=/shop",
                        "server.forward-headers-strategy=framework",
                        // Boot 4.2 ignores the prefix by default.
                        "server.request.header.forwarded.use-prefix=true",
                        "fanout.streams.orders.entities=order",
                        "fanout.console.enabled=true",
                        "fanout.console.path=/fanout/",
                        "fanout.console.writable=true")
                .run();
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @Test
    void the_applications_rules_decide_which_users_reach_the_console() throws Exception {
        for (String path : new String[] {"", "/", "/queues", "/assets/console.css"}) {
            assertThat(send(request(CONSOLE + path)).statusCode()).as(path).isEqualTo(401);
            assertThat(send(as("carl", CONSOLE + path)).statusCode()).as(path).isEqualTo(403);
            assertThat(send(as("olga", CONSOLE + path)).statusCode()).as(path).isEqualTo(200);
        }
    }

    @Test
    void a_form_passes_both_csrf_checks_and_the_audit_log_names_the_user(CapturedOutput output) throws Exception {
        @SuppressWarnings("unchecked")
        Fanout<Connection> fanout = context.getBean(Fanout.class);
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", "né 1").eventJson("order.placed", "{}")));
        await().atMost(Duration.ofSeconds(60))
                .until(() -> fanout.children().parked("shipping").size() == 1);
        FIXED.set(true);

        MatchResult form = FORM.matcher(
                        send(as("olga", CONSOLE + "/child?name=shipping")).body())
                .results()
                .filter(each ->
                        each.group(1).contains("requeue") && each.group(1).contains("n%C3%A9"))
                .findFirst()
                .orElseThrow();
        String action = HtmlUtils.htmlUnescape(form.group(1));
        Map<String, String> fields = FIELD.matcher(form.group())
                .results()
                .collect(Collectors.toMap(field -> field.group(1), field -> HtmlUtils.htmlUnescape(field.group(2))));
        for (String token : new String[] {"_csrf", "csrf"}) {
            Map<String, String> incomplete = new HashMap<>(fields);
            assertThat(incomplete.remove(token)).isNotNull();
            // Spring Security answers 401 if it refuses a request before HTTP Basic has authenticated it.
            assertThat(post(action, incomplete).statusCode()).as(token).isIn(401, 403);
        }
        HttpResponse<String> response = post(action, fields);

        assertThat(response.statusCode()).isEqualTo(303);
        assertThat(response.headers().firstValue("Location").orElseThrow()).startsWith(CONSOLE + "/");
        await().atMost(Duration.ofSeconds(60))
                .until(() -> fanout.children().parked("shipping").isEmpty());
        assertThat(output.getAll().lines()).anyMatch(line -> line.contains("audit") && line.contains("olga"));
    }

    @Test
    void links_and_cookies_follow_the_forwarded_headers() throws Exception {
        HttpResponse<String> page = send(as("olga", CONSOLE + "/child?name=shipping")
                .header("X-Forwarded-Proto", "https")
                .header("X-Forwarded-Prefix", "/outside"));

        assertThat(HtmlUtils.htmlUnescape(page.body()))
                .contains("\"/outside/fanout/assets/")
                .doesNotContain(CONSOLE);
        assertThat(page.headers().allValues("Set-Cookie"))
                .anySatisfy(cookie -> assertThat(cookie).contains("fanout_csrf", "Secure"))
                .anySatisfy(cookie -> assertThat(cookie).contains("JSESSIONID"));
    }

    private HttpResponse<String> post(String path, Map<String, String> fields) throws Exception {
        String body = fields.entrySet().stream()
                .map(field -> field.getKey() + "=" + URLEncoder.encode(field.getValue(), UTF_8))
                .collect(Collectors.joining("&"));
        return send(as("olga", path)
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(body)));
    }

    private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return http.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpRequest.Builder as(String user, String path) {
        String credentials = Base64.getEncoder().encodeToString((user + ":secret").getBytes(UTF_8));
        return request(path).header("Authorization", "Basic " + credentials);
    }

    private static HttpRequest.Builder request(String path) {
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }
}
