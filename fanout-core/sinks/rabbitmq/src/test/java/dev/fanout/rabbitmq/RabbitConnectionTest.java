// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.ConnectionFactory;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.testkit.Events;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** Tests TLS and rotated credentials with the manual's set-ups. */
@Tag("long")
class RabbitConnectionTest {

    /** Reaches the broker, whose certificate names only its IP address. */
    private static final String WRONG_HOST = "localhost";

    private static final String REFUSAL = "do not verify the host name";

    private final AnnotationConfigApplicationContext spring = new AnnotationConfigApplicationContext();
    private final String user = "user-" + UUID.randomUUID();
    private final Event event = Events.of(EntityRef.of("login", "a"), 1, "login.tried", "x");
    private Broker broker;

    @BeforeEach
    void bind() throws Exception {
        broker = Broker.shared();
        broker.bind("shop", "logins", Map.of(), "login");
        broker.drain("logins");
    }

    @AfterEach
    void closeSpring() {
        spring.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_verified_connection_publishes(boolean boot) throws Exception {
        try (RabbitSink sink = tlsSink(boot, Broker.HOST, true)) {
            assertPublishes(sink);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_untrusted_certificate_is_an_outage(boolean boot) throws Exception {
        try (RabbitSink sink = tlsSink(boot, Broker.HOST, false)) {
            assertOutage(sink, "certification path", "trust store");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_wrong_host_name_is_an_outage(boolean boot) throws Exception {
        try (RabbitSink sink = tlsSink(boot, WRONG_HOST, true)) {
            assertOutage(sink, "matching " + WRONG_HOST, "host name");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {Broker.HOST, WRONG_HOST})
    void tls_without_the_host_name_check_is_refused(String host) throws Exception {
        ConnectionFactory factory = tlsFactory(host, broker.sslContext());
        factory.setSocketConfigurator(socket -> {}); // replaces the configurator that checks the host name
        try (RabbitSink sink = RabbitSink.builder(factory, "shop").build()) {
            assertOutage(sink, REFUSAL, "enableHostnameVerification()");
        }
    }

    /** Whether these set-ups verify the certificate depends on the client's version. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_bare_uri_never_accepts_an_untrusted_certificate(boolean boot) throws Exception {
        String uri = "amqps://" + Broker.HOST + ":" + broker.tlsPort;
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(uri);
        try (RabbitSink sink = boot
                ? springSink(Map.of("spring.rabbitmq.addresses", uri))
                : RabbitSink.builder(factory, "shop").build()) {
            assertRefusedOrRejected(sink, "certification path");
        }
    }

    /** Spring then trusts any certificate, which the sink cannot see. */
    @Test
    void disabled_validation_never_accepts_a_wrong_host_name() throws Exception {
        String uri = "amqps://" + WRONG_HOST + ":" + broker.tlsPort;
        RabbitSink sink = springSink(
                Map.of("spring.rabbitmq.addresses", uri, "spring.rabbitmq.ssl.validate-server-certificate", false));
        assertRefusedOrRejected(sink, "matching " + WRONG_HOST);
    }

    /** Spring Boot 3.5 omits the host name check for an SSL bundle. Newer clients add it themselves. */
    @Test
    void an_ssl_bundle_never_accepts_a_wrong_host_name() throws Exception {
        RabbitSink sink = springSink(Map.of(
                "spring.rabbitmq.addresses",
                "amqps://" + WRONG_HOST + ":" + broker.tlsPort,
                "spring.rabbitmq.ssl.bundle",
                "rabbit",
                "spring.ssl.bundle.pem.rabbit.truststore.certificate",
                broker.certificate()));
        assertRefusedOrRejected(sink, "matching " + WRONG_HOST);
    }

    @Test
    void credentials_that_are_rotated_in_spring_reach_the_sink() throws Exception {
        RabbitSink sink = springSink(
                Map.of("spring.rabbitmq.addresses", "amqp://" + user + ":expired@" + Broker.HOST + ":" + broker.port));
        assertOutage(sink, "correct the credentials");

        CachingConnectionFactory boot = spring.getBean(CachingConnectionFactory.class);
        boot.setUsername("guest");
        boot.setPassword("guest");

        assertPublishes(sink);
    }

    @Test
    void a_rotated_ssl_context_reaches_the_sink() throws Exception {
        ConnectionFactory factory = tlsFactory(Broker.HOST, SSLContext.getDefault());
        try (RabbitSink sink = RabbitSink.builder(factory, "shop").build()) {
            assertOutage(sink, "certification path");
            factory.useSslProtocol(broker.sslContext());
            assertPublishes(sink);
        }
    }

    @Test
    void a_sink_keeps_working_credentials_when_its_factory_is_reused() throws Exception {
        ConnectionFactory factory = broker.factory();
        try (RabbitSink sink = RabbitSink.builder(factory, "shop").build()) {
            factory.setUsername(user);
            assertPublishes(sink);
        }
    }

    @Test
    void a_sink_does_not_follow_its_factory_to_another_virtual_host() throws Exception {
        ConnectionFactory factory = broker.factory();
        factory.setVirtualHost("other");
        factory.setUsername(user);
        try (RabbitSink sink = RabbitSink.builder(factory, "shop").build()) {
            factory.setVirtualHost("/");
            factory.setUsername("guest");
            assertOutage(sink, "correct the credentials");
        }
    }

    private RabbitSink tlsSink(boolean boot, String host, boolean trusted) throws Exception {
        if (!boot) {
            SSLContext context = trusted ? broker.sslContext() : SSLContext.getDefault();
            return RabbitSink.builder(tlsFactory(host, context), "shop").build();
        }
        Map<String, Object> properties = new HashMap<>(Map.of(
                "spring.rabbitmq.host",
                host,
                "spring.rabbitmq.port",
                broker.tlsPort,
                "spring.rabbitmq.ssl.enabled",
                true));
        if (trusted) {
            properties.put(
                    "spring.rabbitmq.ssl.trust-store", broker.keyStore().toUri().toString());
            properties.put("spring.rabbitmq.ssl.trust-store-password", Broker.PASSWORD);
        }
        return springSink(properties);
    }

    private ConnectionFactory tlsFactory(String host, SSLContext sslContext) throws Exception {
        String uri = "amqps://" + host + ":" + broker.tlsPort;
        // snippet: rabbit-tls
        ConnectionFactory factory = new ConnectionFactory();
        factory.useSslProtocol(sslContext); // SSLContext.getDefault(), or one that trusts your CA
        factory.enableHostnameVerification();
        factory.setUri(uri); // amqps://user:password@host:5671/vhost
        // end
        return factory;
    }

    @ImportAutoConfiguration(SslAutoConfiguration.class)
    static class SslBundleConfiguration {}

    private RabbitSink springSink(Map<String, Object> properties) {
        spring.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
        spring.register(SslBundleConfiguration.class, RabbitPageTest.RabbitConfiguration.class);
        spring.refresh();
        return spring.getBean(RabbitSink.class);
    }

    private void assertPublishes(RabbitSink sink) throws Exception {
        assertThat(sink.apply(event)).isEqualTo(Outcome.applied());
        assertThat(broker.drain("logins")).hasSize(1);
    }

    private void assertOutage(RabbitSink sink, String... words) throws Exception {
        assertThat(sink.apply(event))
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause())
                                .isInstanceOf(OutageException.class)
                                .hasMessageContainingAll(words));
        assertThat(broker.drain("logins")).isEmpty();
    }

    /** The sink refuses settings without the host name check. With the check, the handshake rejects the certificate. */
    private void assertRefusedOrRejected(RabbitSink sink, String rejection) throws Exception {
        assertThat(sink.apply(event))
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause().getMessage()).containsAnyOf(REFUSAL, rejection));
        assertThat(broker.drain("logins")).isEmpty();
    }
}
