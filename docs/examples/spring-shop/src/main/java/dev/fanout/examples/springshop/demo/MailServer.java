// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop.demo;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.json.JsonMapper;

/** Stands for a mail provider's HTTP API, and records the recipients. */
final class MailServer implements AutoCloseable {

    private static final String HOST = "127.0.0.1";

    private final Set<String> recipients = ConcurrentHashMap.newKeySet();
    private final int port;
    private HttpServer server;

    MailServer() throws IOException {
        server = listen(0);
        port = server.getAddress().getPort();
    }

    String address() {
        return "http://" + HOST + ":" + port;
    }

    Set<String> recipients() {
        return Set.copyOf(recipients);
    }

    /** Accepts connections again after {@link #close}, on the same port. */
    void restart() throws IOException {
        server = listen(port);
    }

    @Override
    public void close() {
        server.stop(0);
    }

    private HttpServer listen(int at) throws IOException {
        HttpServer started =
                HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral(HOST), at), 0, "/", this::receive);
        started.start();
        return started;
    }

    private void receive(HttpExchange request) throws IOException {
        try (request) {
            recipients.add(JsonMapper.shared()
                    .readTree(request.getRequestBody())
                    .required("to")
                    .asString());
            request.sendResponseHeaders(204, -1);
        }
    }
}
