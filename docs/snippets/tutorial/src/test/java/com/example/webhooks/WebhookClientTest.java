// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Authenticator;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.ssl.SSLContexts;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.http.client.FilteredHostException;

/** Runs the webhook recipe's client. Every URL names a port of this test, and every host resolves to loopback. */
@Tag("long")
class WebhookClientTest {

    @AutoClose
    private final Receiver receiver = new Receiver();

    @AutoClose
    private final WebhookClient client = Loopback.client();

    WebhookClientTest() throws IOException {}

    @ParameterizedTest
    @ValueSource(strings = {Loopback.HOST, "localhost", "127.0.0.1", "2130706433", "[::ffff:127.0.0.1]"})
    void loopback_is_refused_before_a_connection_unless_it_is_allowed(String host) throws IOException {
        try (WebhookClient strict = Loopback.client(Loopback.DNS, WebhookClient.PUBLIC, Loopback.TLS)) {
            assertThatThrownBy(() -> post(strict, urlWith(Loopback.HOST, host)))
                    .isInstanceOf(FilteredHostException.class);
        }

        assertThat(post(client, receiver.url("acme"))).isEqualTo(204);
        assertThat(receiver.connections).hasSize(1);
    }

    @Test
    void each_new_connection_is_checked() throws IOException {
        Set<InetAddress> exempt = new HashSet<>(Set.of(Loopback.ADDRESS));
        try (WebhookClient changing = Loopback.client(Loopback.DNS, exempt::contains, Loopback.TLS);
                StallingServer server = new StallingServer("HTTP/1.1 204 No Content\r\nConnection: close")) {
            assertThat(post(changing, server.url("acme"))).isEqualTo(204);
            exempt.clear();

            assertThatThrownBy(() -> post(changing, server.url("acme"))).isInstanceOf(FilteredHostException.class);
            assertThat(server.requests).hasValue(1);
        }
    }

    @Test
    void the_bean_refuses_loopback_more_often_than_its_pool_has_connections() throws IOException {
        try (WebhookClient bean = new WebhookClient()) {
            for (int call = 0; call < 20; call++) {
                assertThatThrownBy(() -> post(bean, urlWith(Loopback.HOST, "127.0.0.1")))
                        .isInstanceOf(FilteredHostException.class);
            }
        }
        assertThat(receiver.connections).isEmpty();
    }

    @Test
    void a_host_with_both_kinds_of_address_is_called_only_at_the_allowed_one() throws IOException {
        InetAddress refused = InetAddress.ofLiteral("127.0.0.2");
        try (ServerSocket other = new ServerSocket(receiver.url("acme").getPort(), 1, refused);
                var both =
                        Loopback.client(Loopback.resolver(refused, Loopback.ADDRESS), Loopback.ALLOWED, Loopback.TLS)) {
            assertThat(post(both, receiver.url("acme"))).isEqualTo(204);
            assertNoConnection(other);
        }
    }

    @Test
    void the_jvms_proxy_is_not_used() throws IOException {
        ProxySelector before = ProxySelector.getDefault();
        try (ServerSocket proxy = new ServerSocket(0, 1, Loopback.ADDRESS)) {
            ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress(Loopback.ADDRESS, proxy.getLocalPort())));
            try (WebhookClient direct = Loopback.client()) {
                assertThat(post(direct, receiver.url("acme"))).isEqualTo(204);
            }
            assertNoConnection(proxy);
        } finally {
            ProxySelector.setDefault(before);
        }
    }

    @Test
    void a_challenge_gets_none_of_the_jvms_credentials() throws IOException {
        Authenticator before = Authenticator.getDefault();
        Authenticator.setDefault(new Authenticator() {
            @Override
            protected PasswordAuthentication getPasswordAuthentication() {
                return new PasswordAuthentication("shop", "s3cret".toCharArray());
            }
        });
        try (StallingServer server = new StallingServer(
                "HTTP/1.1 401 No\r\nWWW-Authenticate: Basic realm=\"a\"\r\nContent-Length: 0\r\nConnection: close")) {
            assertThat(post(client, server.url("acme"))).isEqualTo(401);
            assertThat(server.requests).hasValue(1);
        } finally {
            Authenticator.setDefault(before);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"http://", "HTTP://", "ftp://", "//", "https:/", "https:"})
    void only_https_with_a_host_is_called(String start) {
        assertThatThrownBy(() -> post(client, urlWith("https://", start)))
                .hasMessage("the endpoint's URL must start with https:// and a host");
        assertThat(receiver.connections).isEmpty();
    }

    @Test
    void a_certificate_must_be_trusted_and_name_the_host() throws IOException {
        assertThatThrownBy(() -> post(client, urlWith(Loopback.HOST, "other.customer.test")))
                .isInstanceOf(SSLException.class);
        try (var wary = Loopback.client(Loopback.DNS, Loopback.ALLOWED, SSLContexts.createDefault())) {
            assertThatThrownBy(() -> post(wary, receiver.url("acme"))).isInstanceOf(SSLException.class);
        }

        assertThat(receiver.calls("acme")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 302, 303, 307, 308})
    void a_redirect_is_not_followed(int status) throws IOException {
        receiver.answer("acme", status);

        assertThat(post(client, receiver.url("acme"))).isEqualTo(status);
        assertThat(receiver.calls("redirected")).isEmpty();
    }

    @Test
    void a_login_in_the_url_is_sent_and_the_next_customer_on_that_host_gets_no_login_or_cookie() throws IOException {
        receiver.logins.put("acme", "Basic YWRhOnBAc3M=");

        assertThat(post(client, urlWith("//", "//ada:p%40ss@"))).isEqualTo(204);
        assertThat(post(client, receiver.url("bolt"))).isEqualTo(204);
        assertThat(receiver.calls("bolt").get(0).headers()).doesNotContainKeys("Authorization", "Cookie");
    }

    @Test
    void oversized_headers_end_the_call() throws IOException {
        try (StallingServer server = new StallingServer("HTTP/1.1 204 No Content\r\nLong: " + "x".repeat(100_000))) {
            assertThatThrownBy(() -> post(client, server.url("acme"))).isInstanceOf(MessageConstraintException.class);
        }
    }

    @Test
    void the_deadline_covers_the_tls_handshake() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, Loopback.ADDRESS)) {
            assertThatThrownBy(() -> post(client, Loopback.url(silent.getLocalPort(), "acme")))
                    .hasMessage("no complete response within 15 s");
        }
    }

    private static void assertNoConnection(ServerSocket server) throws IOException {
        server.setSoTimeout(1);
        assertThatThrownBy(server::accept).isInstanceOf(SocketTimeoutException.class);
    }

    private URI urlWith(String part, String replacement) {
        return URI.create(receiver.url("acme").toString().replace(part, replacement));
    }

    private static int post(WebhookClient client, URI url) throws IOException {
        return client.post(url, Map.of(), new byte[] {'1'}).getCode();
    }
}
