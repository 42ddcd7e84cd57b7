// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.console.Console;
import dev.fanout.spring.boot.autoconfigure.FanoutConsoleAutoConfiguration;
import dev.fanout.testkit.memory.MemoryStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

@ExtendWith(OutputCaptureExtension.class)
class ConsoleConfigurationTest {

    private static final String ENABLED = "fanout.console.enabled=true";
    private static final AutoConfigurations CONSOLE = AutoConfigurations.of(FanoutConsoleAutoConfiguration.class);

    private final WebApplicationContextRunner servlet = new WebApplicationContextRunner()
            .withConfiguration(CONSOLE)
            .withBean(Fanout.class, () -> Fanout.builder(MemoryStore.create()).build());

    @Test
    void the_console_is_off_by_default() {
        servlet.run(context -> assertThat(context).doesNotHaveBean(ServletRegistrationBean.class));
    }

    @Test
    void the_console_is_read_only_by_default() {
        servlet.withPropertyValues(ENABLED).run(context -> {
            ServletRegistrationBean<?> registration = context.getBean(ServletRegistrationBean.class);
            assertThat(registration.getUrlMappings()).containsExactly("/fanout/*");

            MockHttpServletRequest request = new MockHttpServletRequest("POST", "/fanout/actions/pause");
            request.setPathInfo("/actions/pause");
            request.addUserRole("OPERATOR");
            MockHttpServletResponse response = new MockHttpServletResponse();
            registration.getServlet().service(request, response);
            assertThat(response.getStatus()).isEqualTo(403);
            assertThat(response.getContentAsString()).containsIgnoringCase("read-only");
        });
    }

    @ParameterizedTest
    @CsvSource({
        "writable=true,,403",
        "writable=true,CUSTOMER,403",
        "writable=true,OPERATOR,200",
        "role=SRE,OPERATOR,403",
        "role=SRE,SRE,200",
        "protected-by-gateway=true,,200"
    })
    void only_the_role_or_a_gateway_admits_a_request(String property, String role, int status) {
        servlet.withPropertyValues(ENABLED, "fanout.console." + property).run(context -> {
            MockHttpServletRequest request = new MockHttpServletRequest("GET", "/fanout/assets/console.css");
            request.setPathInfo("/assets/console.css");
            if (role != null) {
                request.addUserRole(role);
            }
            MockHttpServletResponse response = new MockHttpServletResponse();
            context.getBean(ServletRegistrationBean.class).getServlet().service(request, response);
            assertThat(response.getStatus()).isEqualTo(status);
        });
    }

    @Test
    void a_blank_role_is_refused() {
        servlet.withPropertyValues(ENABLED, "fanout.console.role=")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("name a role"));
    }

    @Test
    void enabling_it_without_the_jar_names_the_dependency() {
        WebApplicationContextRunner withoutJar = servlet.withClassLoader(new FilteredClassLoader(Console.class));

        withoutJar.run(context -> assertThat(context).hasNotFailed());
        withoutJar
                .withPropertyValues(ENABLED)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("add the dependency dev.fanout:fanout-console"));
    }

    @Test
    void another_spelling_of_true_mounts_it_or_refuses_the_start() {
        WebApplicationContextRunner enabled = servlet.withPropertyValues("fanout.console.enabled=yes");

        enabled.run(context -> assertThat(context).hasSingleBean(ServletRegistrationBean.class));
        enabled.withClassLoader(new FilteredClassLoader(Console.class))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageContaining("add the dependency dev.fanout:fanout-console"));
    }

    @Test
    void enabling_it_in_webflux_points_to_the_command_line() {
        new ReactiveWebApplicationContextRunner()
                .withConfiguration(CONSOLE)
                .withPropertyValues(ENABLED)
                .run(context -> assertThat(context).getFailure().hasMessageContainingAll("WebFlux", "fanout console"));
    }

    @Test
    void an_application_without_a_web_server_starts(CapturedOutput output) {
        new ApplicationContextRunner()
                .withConfiguration(CONSOLE)
                .withPropertyValues(ENABLED)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output.getAll()).contains("has no web server");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "/", "fanout", "/fanout/*", "/a/../b", "//a", "/a b"})
    void an_unusable_path_is_refused(String path) {
        servlet.withPropertyValues(ENABLED, "fanout.console.path=" + path)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("use a path below the root"));
    }

    @Test
    void a_misspelled_key_is_refused_while_the_console_is_off() {
        servlet.withPropertyValues("fanout.console.enable=true")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("fanout.console.enable"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "dev/fanout/console/assets/console.css",
                "dev/fanout/console/templates/layout.html",
                "META-INF/resources/webjars/uplot/1.6.30/dist/uPlot.min.css"
            })
    void the_hints_cover_the_resources(String resource) {
        RuntimeHints hints = new RuntimeHints();
        new ConsoleRuntimeHints().registerHints(hints, null);

        assertThat(Console.class.getResource("/" + resource)).isNotNull();
        assertThat(RuntimeHintsPredicates.resource().forResource(resource)).accepts(hints);
    }
}
