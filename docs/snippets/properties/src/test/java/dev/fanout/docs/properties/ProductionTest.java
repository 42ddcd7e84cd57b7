// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.properties;

import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.web.server.Shutdown;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.mail.MailSendException;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSenderImpl;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Runs an application with the properties of the tutorial and of production.md, and applies that page's pod to it. */
@Tag("long")
@FanoutTest
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProductionTest {

    private static final String PAGE = "docs/guide/production.md";

    /** How much longer than its timeout fanout's shutdown can take, according to scaling.md. */
    private static final Duration SHUTDOWN_OVERRUN = Duration.ofSeconds(4);

    /** How long a start waits for an upgrade of the schema, according to upgrading.md. */
    private static final Duration UPGRADE_WAIT = Duration.ofSeconds(30);

    private final Map<String, String> properties = new HashMap<>();
    private final JsonNode pod = JsonMapper.shared()
            .valueToTree(new Yaml().load(Block.of(PAGE, "yaml").getFirst().text()))
            .required("spec");
    private final JsonNode container = pod.required("containers").required(0);

    private Shop shop;
    private ConfigurableApplicationContext context;

    @BeforeAll
    void start(TestDatabase database) throws IOException {
        database.execute("drop schema if exists fanout cascade");
        database.execute("create role shop_owner login superuser password '" + Shop.OWNER_PASSWORD + "'");
        for (String page : List.of("docs/guide/getting-started.md", "docs/guide/mail.md", PAGE)) {
            Block.of(page, "properties").forEach(block -> properties.putAll(block.properties()));
        }
        shop = new Shop(database);
        context = shop.with(properties).run();
    }

    @AfterAll
    void stop(TestDatabase database) throws IOException {
        if (context != null) {
            context.close();
        }
        shop.close();
        database.reset();
        database.execute("drop role shop_owner");
    }

    @Test
    void every_probe_passes_while_the_overall_health_is_down() throws IOException {
        // The mail server hangs up.
        assertThat(status("/actuator/health")).isEqualTo(HTTP_UNAVAILABLE);

        assertThat(probe("startupProbe")).isEqualTo(HTTP_OK);
        assertThat(probe("livenessProbe")).isEqualTo(HTTP_OK);
        assertThat(probe("readinessProbe")).isEqualTo(HTTP_OK);
    }

    @Test
    void only_the_readiness_probe_fails_while_the_application_refuses_traffic() throws IOException {
        AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
        try {
            assertThat(probe("readinessProbe")).isEqualTo(HTTP_UNAVAILABLE);
            assertThat(probe("livenessProbe")).isEqualTo(HTTP_OK);
        } finally {
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
        }
    }

    @Test
    void the_grace_period_covers_the_waits_for_requests_and_for_fanout() {
        assertThat(context.getBean(ServerProperties.class).getShutdown()).isEqualTo(Shutdown.GRACEFUL);
        Duration requests = context.getBean(LifecycleProperties.class).getTimeoutPerShutdownPhase();
        Duration fanout = context.getBean(FanoutProperties.class).shutdownTimeout();

        assertThat(Duration.ofSeconds(
                        pod.required("terminationGracePeriodSeconds").asLong()))
                .isGreaterThan(requests.plus(fanout).plus(SHUTDOWN_OVERRUN));
    }

    @Test
    void the_startup_probe_outlasts_the_wait_for_an_upgrade() {
        JsonNode probe = container.required("startupProbe");
        Duration period = Duration.ofSeconds(probe.required("periodSeconds").asLong());

        assertThat(period.multipliedBy(probe.required("failureThreshold").asLong()))
                .isGreaterThan(UPGRADE_WAIT);
    }

    @Test
    void prometheus_can_scrape_the_application() throws IOException {
        assertThat(status("/actuator/prometheus")).isEqualTo(HTTP_OK);
    }

    @Test
    void the_mail_client_uses_both_timeouts() {
        var sockets = new RecordingSockets();
        var sender = new JavaMailSenderImpl();
        JavaMailSenderImpl configured = context.getBean(JavaMailSenderImpl.class);
        sender.setHost(configured.getHost());
        sender.setPort(configured.getPort());
        sender.getJavaMailProperties().putAll(configured.getJavaMailProperties());
        sender.getJavaMailProperties().put("mail.smtp.socketFactory", sockets);

        assertThatExceptionOfType(MailSendException.class).isThrownBy(() -> sender.send(new SimpleMailMessage()));

        assertThat(sockets.timeouts)
                .containsExactly(
                        properties.get("spring.mail.properties.mail.smtp.connectiontimeout"),
                        properties.get("spring.mail.properties.mail.smtp.timeout"));
    }

    @Test
    void the_check_of_the_keys_finds_misspelled_and_deprecated_ones() {
        var block = new Block(PAGE, 1, """
                spring.mail.hots=localhost
                server.error.include-message=always
                spring.ssl.bundle.pem.search.truststore.certificat=file:ca.crt
                spring.datasource.hikari.data-source-properties.sockettimeout=60
                spring.datasource.url=jdbc:postgresql:shop?prepareTreshold=0
                """);

        assertThat(Keys.faults(block, context))
                .containsExactlyInAnyOrder(
                        "nothing reads spring.mail.hots",
                        "server.error.include-message is deprecated",
                        "nothing reads spring.ssl.bundle.pem.search.truststore.certificat",
                        "nothing reads spring.datasource.hikari.data-source-properties.sockettimeout",
                        "the driver has no parameter prepareTreshold");
    }

    /** Requests a probe's path. The test's port stands for the one that the properties leave to Boot. */
    private int probe(String name) throws IOException {
        JsonNode request = container.required(name).required("httpGet");
        assertThat(request.required("port").asString()).isEqualTo(properties.getOrDefault("server.port", "8080"));
        assertThat(properties).doesNotContainKey("management.server.port");
        return status(request.required("path").asString());
    }

    private int status(String path) throws IOException {
        String port = context.getEnvironment().getRequiredProperty("local.server.port");
        var connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setRequestProperty("Connection", "close");
        try {
            return connection.getResponseCode();
        } finally {
            connection.disconnect();
        }
    }

    /** Records each socket's timeout for connecting, and then its timeout for reading. */
    private static final class RecordingSockets extends SocketFactory {

        final List<String> timeouts = new ArrayList<>();

        @Override
        public Socket createSocket() {
            return new Socket() {
                @Override
                public void connect(SocketAddress address, int timeout) throws IOException {
                    timeouts.add(Integer.toString(timeout));
                    timeouts.add(Integer.toString(getSoTimeout()));
                    super.connect(address, timeout);
                }
            };
        }

        @Override
        public Socket createSocket(String host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
            throw new UnsupportedOperationException();
        }
    }
}
