// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Answers the requests of Docker's API with which Testcontainers starts and stops one container. It runs nothing. */
final class FakeDockerDaemon implements AutoCloseable {

    static final int MAPPED_PORT = 45432;

    private static final String CONTAINER = """
            {"Id": "c1", "Name": "/c1", "Image": "i1", "Config": {"ExposedPorts": {"5432/tcp": {}}},
             "State": {"Running": true, "Status": "running", "StartedAt": "2020-01-01T00:00:00Z"},
             "NetworkSettings": {"Ports": {"5432/tcp": [{"HostIp": "127.0.0.1", "HostPort": "%d"}]}}}
            """.formatted(MAPPED_PORT);

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final List<String> requests = new CopyOnWriteArrayList<>();

    /** Fails each request whose path matches the regular expression. */
    FakeDockerDaemon(String failing) throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                answer(exchange, failing);
            }
        });
        server.start();
    }

    String address() {
        return "tcp://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Returns the method, the path and the body of each request. */
    List<String> requests() {
        return List.copyOf(requests);
    }

    private void answer(HttpExchange exchange, String failing) throws IOException {
        String path = exchange.getRequestURI().getPath().replaceFirst("^/v[\\d.]+", "");
        requests.add(exchange.getRequestMethod() + " " + path + " "
                + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
        byte[] body = path.endsWith("/logs") ? log() : json(path).getBytes(UTF_8);
        exchange.sendResponseHeaders(path.matches(failing) ? 500 : 200, body.length);
        exchange.getResponseBody().write(body);
    }

    private static String json(String path) {
        return switch (path) {
            case "/info" -> "{\"OSType\": \"linux\", \"MemTotal\": 1, \"Labels\": []}";
            case "/version" -> "{\"Version\": \"28.0.0\", \"ApiVersion\": \"1.44\", \"Arch\": \"amd64\"}";
            case "/images/json", "/containers/json" -> "[]";
            case "/images/postgres:17/json", "/images/i1/json" ->
                "{\"Id\": \"i1\", \"Created\": \"2020-01-01T00:00:00Z\", \"Architecture\": \"amd64\"}";
            case "/containers/create" -> "{\"Id\": \"c1\"}";
            case "/containers/c1/json" -> CONTAINER;
            default -> "{}";
        };
    }

    /** One frame of Docker's multiplexed stream, with what the official image logs for its two starts. */
    private static byte[] log() {
        byte[] text = "LOG:  database system is ready to accept connections\n"
                .repeat(2)
                .getBytes(UTF_8);
        return ByteBuffer.allocate(8 + text.length)
                .put(new byte[] {2, 0, 0, 0})
                .putInt(text.length)
                .put(text)
                .array();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
