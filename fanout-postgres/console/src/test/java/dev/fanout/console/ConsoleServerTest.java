// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.testkit.memory.MemoryStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses a plain socket, because the JDK's HTTP clients do not send a chosen Host header. */
class ConsoleServerTest {

    private static final String TOKEN = "s3cret+&=;%";
    private static final String HOST = "Host: localhost:7000";
    private static final String BEARER = "Authorization: Bearer " + TOKEN;

    private final Fanout<?> fanout = Fanout.builder(MemoryStore.create()).build();
    private final Console console = Console.builder(fanout).build();
    private final ConsoleServer server = ConsoleServer.start(console, 0, TOKEN);

    @AfterEach
    void stop() {
        server.close();
        fanout.close();
    }

    @Test
    void the_login_address_exchanges_the_token_for_a_cookie_of_that_port() throws IOException {
        URI login = server.loginUri();
        String response = send("GET " + login.getRawPath() + "?" + login.getRawQuery(), "", HOST);

        assertThat(response)
                .startsWith("HTTP/1.1 303")
                .contains("Location: /\r\n", "HttpOnly", "SameSite=Lax")
                .doesNotContain("s3cret");
        String cookie = "Cookie: other=1; " + response.replaceAll("(?s).*(fanout_session_7000=[^;]+);.*", "$1");
        assertThat(send("GET /", "", HOST, cookie)).startsWith("HTTP/1.1 200");
        assertThat(send("GET /", "", "Host: localhost:7001", cookie)).startsWith("HTTP/1.1 401");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Accept: text/html",
                "Authorization: Bearer",
                "Authorization: Bearer s3cret",
                "Authorization: Basic " + TOKEN,
                "Cookie: fanout_session_7000="
            })
    void a_request_without_the_token_is_told_how_to_sign_in(String header) throws IOException {
        for (String request :
                new String[] {"GET /", "GET /assets/console.css", "POST /actions/pause", "GET /login?token=x"}) {
            assertThat(send(request, "", HOST, header))
                    .startsWith("HTTP/1.1 401")
                    .contains("/login?token=TOKEN")
                    .doesNotContain("s3cret", "fanout_session");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "LOCALHOST:1", "127.0.0.1:65535", "[::1]:9000"})
    void a_loopback_host_is_accepted_on_any_port(String host) throws IOException {
        assertThat(send("GET /", "", "Host: " + host, BEARER)).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "shop.example",
                "localhost.example",
                "127.0.0.1.example:80",
                "localhost\r\nHost: shop.example"
            })
    void another_host_is_refused_even_with_the_token(String host) throws IOException {
        assertThat(send("GET /", "", "Host: " + host, BEARER))
                .startsWith("HTTP/1.1 403")
                .contains("ssh -L " + server.port());
    }

    @Test
    void an_oversized_or_malformed_request_is_refused() throws IOException {
        assertThat(send("POST /actions/pause", "x".repeat(64 * 1024 + 1), HOST, BEARER))
                .startsWith("HTTP/1.1 413");
        assertThat(send("POST /actions/pause", "child=%zz", HOST, BEARER)).startsWith("HTTP/1.1 400");
    }

    @Test
    void a_head_request_gets_no_body() throws IOException {
        assertThat(send("HEAD /", "", HOST, BEARER)).startsWith("HTTP/1.1 200").endsWith("\r\n\r\n");
    }

    @Test
    void generated_tokens_differ() {
        try (ConsoleServer first = ConsoleServer.start(console, 0, null);
                ConsoleServer second = ConsoleServer.start(console, 0, null)) {
            assertThat(first.loginUri()).hasHost("127.0.0.1").hasPort(first.port());
            assertThat(first.loginUri().getQuery())
                    .matches("token=[\\w-]{43}")
                    .isNotEqualTo(second.loginUri().getQuery());
        }
    }

    @Test
    void a_taken_port_or_an_empty_token_fails_with_a_remedy() {
        assertThatThrownBy(() -> ConsoleServer.start(console, server.port(), null))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("choose another port");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ConsoleServer.start(console, 0, ""))
                .withMessageContaining("omit it");
    }

    private String send(String request, String body, String... headers) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getAllByName(server.loginUri().getHost())[0], server.port())) {
            socket.setSoTimeout(60_000);
            String message = request + " HTTP/1.1\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n"
                    + String.join("\r\n", headers) + "\r\n\r\n" + body;
            socket.getOutputStream().write(message.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
