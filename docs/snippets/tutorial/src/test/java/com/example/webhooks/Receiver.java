// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpServerConnection;
import org.apache.hc.core5.http.io.entity.EntityUtils;
import org.apache.hc.core5.http.message.BasicClassicHttpResponse;

/**
 * The customers' endpoints, on one loopback server with TLS. Each answers 204 unless the test has set another answer.
 * The JDK's HTTPS server would look up each client's name.
 */
final class Receiver implements Webhooks.Endpoints, AutoCloseable {

    record Call(String tenant, Headers headers, String body, int status) {}

    private record Answer(int status, String retryAfter) {}

    /** The tenants whose endpoint is on another server. */
    final Map<String, URI> elsewhere = new ConcurrentHashMap<>();

    /** The tenants' signing secrets. Each is random unless the test has set it. */
    final Map<String, String> secrets = new ConcurrentHashMap<>();

    /** The header {@code Authorization} that a tenant's endpoint requires. Without it, the answer is 401. */
    final Map<String, String> logins = new ConcurrentHashMap<>();

    /** How long a tenant's endpoint works before it answers. */
    final Map<String, Duration> delays = new ConcurrentHashMap<>();

    /** The tenants whose endpoint the sender has asked to remove. */
    final Set<String> removed = ConcurrentHashMap.newKeySet();

    /** Every connection that the server has accepted. */
    final List<Socket> connections = new CopyOnWriteArrayList<>();

    private final SecureRandom random = new SecureRandom();
    private final Map<String, Answer> answers = new ConcurrentHashMap<>();
    private final List<Call> calls = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ServerSocket server = Loopback.listen();

    Receiver() throws IOException {
        threads.execute(this::accept);
    }

    @Override
    public Webhooks.Endpoint find(String tenant, String instance) {
        return new Webhooks.Endpoint(elsewhere.getOrDefault(tenant, url(tenant)), secret(tenant));
    }

    @Override
    public void remove(String tenant, String instance) {
        removed.add(tenant);
    }

    URI url(String tenant) {
        return Loopback.url(server.getLocalPort(), tenant);
    }

    String secret(String tenant) {
        return secrets.computeIfAbsent(tenant, _ -> {
            byte[] key = new byte[32];
            random.nextBytes(key);
            return "whsec_" + Base64.getEncoder().encodeToString(key);
        });
    }

    void answer(String tenant, int status) {
        answer(tenant, status, "");
    }

    /** An empty {@code retryAfter} omits the header. */
    void answer(String tenant, int status, String retryAfter) {
        answers.put(tenant, new Answer(status, retryAfter));
    }

    List<Call> calls(String tenant) {
        return calls.stream().filter(call -> call.tenant().equals(tenant)).toList();
    }

    List<Call> accepted(String tenant) {
        return calls(tenant).stream().filter(call -> call.status() == 204).toList();
    }

    private void accept() {
        try {
            while (!server.isClosed()) {
                Socket socket = server.accept();
                connections.add(socket);
                threads.execute(() -> serve(socket));
            }
        } catch (IOException closed) {
            // The test has closed the server.
        }
    }

    private void serve(Socket socket) {
        try (socket;
                var connection = new DefaultBHttpServerConnection("https", Http1Config.DEFAULT)) {
            connection.bind(socket);
            for (var request = connection.receiveRequestHeader();
                    request != null;
                    request = connection.receiveRequestHeader()) {
                connection.receiveRequestEntity(request);
                connection.sendResponseHeader(receive(request));
                connection.flush();
            }
        } catch (IOException | HttpException | InterruptedException ended) {
            // The client or the test has closed the connection.
        }
    }

    private ClassicHttpResponse receive(ClassicHttpRequest request) throws IOException, InterruptedException {
        String tenant = request.getPath().substring(1);
        Headers headers = new Headers();
        request.headerIterator().forEachRemaining(header -> headers.add(header.getName(), header.getValue()));
        Answer answer = answers.getOrDefault(tenant, new Answer(204, ""));
        String login = logins.get(tenant);
        if (login != null && !login.equals(headers.getFirst("Authorization"))) {
            answer = new Answer(401, "");
        }
        String body = new String(EntityUtils.toByteArray(request.getEntity()), UTF_8);
        calls.add(new Call(tenant, headers, body, answer.status()));
        Thread.sleep(delays.getOrDefault(tenant, Duration.ZERO).toMillis()); // simulated work

        ClassicHttpResponse response = new BasicClassicHttpResponse(answer.status());
        response.setHeader("Content-Length", "0");
        response.setHeader("Location", url("redirected"));
        response.setHeader("Set-Cookie", "session=" + tenant);
        if (!answer.retryAfter().isEmpty()) {
            response.setHeader("Retry-After", answer.retryAfter());
        }
        return response;
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : connections) {
            socket.close();
        }
        threads.shutdownNow();
    }
}
