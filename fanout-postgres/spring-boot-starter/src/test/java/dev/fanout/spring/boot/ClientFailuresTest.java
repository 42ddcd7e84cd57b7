// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static dev.fanout.FailureKind.LIKELY_OUTAGE;
import static dev.fanout.FailureKind.UNSPECIFIC;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.FailureKind;
import jakarta.mail.MessagingException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mail.MailSendException;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSenderImpl;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** Classifies what real HTTP and mail clients throw when they call a scripted server. */
class ClientFailuresTest {

    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    private final URI uri = URI.create("http://127.0.0.1:" + server.getLocalPort() + "/");

    ClientFailuresTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    @ParameterizedTest
    @CsvSource({
        "408,LIKELY_OUTAGE",
        "429,LIKELY_OUTAGE",
        "502,LIKELY_OUTAGE",
        "503,LIKELY_OUTAGE",
        "504,LIKELY_OUTAGE",
        "400,UNSPECIFIC",
        "401,UNSPECIFIC",
        "404,UNSPECIFIC",
        "409,UNSPECIFIC",
        "500,UNSPECIFIC",
        "599,UNSPECIFIC"
    })
    void an_http_status_decides(int status, FailureKind kind) {
        serve((in, socket) -> {
            assertThat(in.lines().takeWhile(header -> !header.isEmpty()).toList())
                    .isNotEmpty();
            reply(socket, "HTTP/1.1 " + status + " No\r\nContent-Length: 0\r\nConnection: close\r\n");
        });

        assertThat(springClients()).map(ClientFailuresTest::kindOf).containsOnly(kind);
    }

    @Test
    void a_request_without_a_response_is_transient() throws IOException {
        assertThat(kindOf(() -> send(Duration.ofMillis(50)))).isEqualTo(LIKELY_OUTAGE);

        serve((in, socket) -> {});
        assertThat(springClients()).map(ClientFailuresTest::kindOf).containsOnly(LIKELY_OUTAGE);
        assertThat(kindOf(() -> send(Duration.ofMinutes(1)))).isEqualTo(LIKELY_OUTAGE);
        assertThat(FailureKind.of(new ResourceAccessException("I/O error"))).isEqualTo(LIKELY_OUTAGE);
    }

    @Test
    void a_refused_connection_is_transient() throws IOException {
        server.close();

        assertThat(springClients()).map(ClientFailuresTest::kindOf).containsOnly(LIKELY_OUTAGE);
        assertThat(kindOf(() -> send(Duration.ofMinutes(1)))).isEqualTo(LIKELY_OUTAGE);
        assertThat(kindOf(this::sendMail)).isEqualTo(LIKELY_OUTAGE);
    }

    /** The server gives the replies in order, and then closes the connection. */
    @ParameterizedTest
    @CsvSource({
        "421, LIKELY_OUTAGE",
        "220 250, LIKELY_OUTAGE",
        "220 250 250, LIKELY_OUTAGE",
        "220 250 421, LIKELY_OUTAGE",
        "220 250 250 421 250 221, LIKELY_OUTAGE",
        "220 250 451 250 221, LIKELY_OUTAGE",
        "220 250 250 450 250 221, LIKELY_OUTAGE",
        "220 250 250 250 451 250 221, LIKELY_OUTAGE",
        "220 250 250 550 250 221, UNSPECIFIC",
        "220 250 250 550, UNSPECIFIC",
        "220 250 553 250 221, UNSPECIFIC"
    })
    void a_mail_server_that_goes_away_is_transient_and_a_rejected_address_is_not(String replies, FailureKind kind) {
        serve((in, socket) -> {
            for (String code : replies.split(" ", -1)) {
                reply(socket, code + " reply");
                in.readLine();
            }
        });

        assertThat(kindOf(this::sendMail)).isEqualTo(kind);
    }

    @Test
    void the_failure_of_a_single_message_is_found_outside_the_cause_chain() {
        MessagingException failure = new MessagingException("not sent", new MessagingException("rejected"));
        MailSendException thrown = new MailSendException(Map.of("message", failure));
        assertThat(FailureKind.of(thrown)).isEqualTo(UNSPECIFIC);

        failure.setNextException(new SocketException("reset"));
        assertThat(FailureKind.of(thrown)).isEqualTo(LIKELY_OUTAGE);
    }

    private static FailureKind kindOf(ThrowingCallable call) {
        return FailureKind.of(Objects.requireNonNull(catchThrowable(call), "the call succeeded"));
    }

    @SuppressWarnings("removal") // Applications still use RestTemplate.
    private List<ThrowingCallable> springClients() {
        return List.of(
                () -> new RestTemplate().getForObject(uri, String.class),
                () -> RestClient.create().get().uri(uri).retrieve().toBodilessEntity(),
                () -> WebClient.create()
                        .get()
                        .uri(uri)
                        .retrieve()
                        .toBodilessEntity()
                        .block());
    }

    private void send(Duration timeout) throws Exception {
        HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(uri).timeout(timeout).build(), BodyHandlers.discarding());
    }

    private void sendMail() {
        JavaMailSenderImpl sender = new JavaMailSenderImpl();
        sender.setHost(uri.getHost());
        sender.setPort(uri.getPort());
        sender.getJavaMailProperties().put("mail.smtp.localhost", "localhost");
        sender.getJavaMailProperties().put("mail.from", "shop@example.com");
        SimpleMailMessage message = new SimpleMailMessage();
        message.setFrom("shop@example.com");
        message.setTo("customer@example.com");
        message.setText("Thank you");
        sender.send(message);
    }

    private interface Script {
        void run(BufferedReader in, Socket socket) throws IOException;
    }

    private void serve(Script script) {
        Thread thread = new Thread(() -> {
            while (!server.isClosed()) {
                try (Socket socket = server.accept()) {
                    script.run(new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)), socket);
                } catch (IOException closed) {
                    // The client or the test has closed its socket.
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    private static void reply(Socket socket, String line) throws IOException {
        socket.getOutputStream().write((line + "\r\n").getBytes(US_ASCII));
    }
}
