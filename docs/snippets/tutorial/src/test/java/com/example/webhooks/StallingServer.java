// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** A loopback server that answers each request with headers, and never sends the body that they announce. */
final class StallingServer implements AutoCloseable {

    /** The request lines that have received headers. */
    final Set<String> stalled = ConcurrentHashMap.newKeySet();

    /** The request lines whose connection has ended. */
    final Set<String> disconnected = ConcurrentHashMap.newKeySet();

    final AtomicInteger requests = new AtomicInteger();

    private final ServerSocket server = Loopback.listen();
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final String head;

    StallingServer() throws IOException {
        this("HTTP/1.1 200 OK\r\nContent-Length: 2");
    }

    /** Answers with this status line and these headers. */
    StallingServer(String head) throws IOException {
        this.head = head;
        threads.execute(this::accept);
    }

    URI url(String tenant) {
        return Loopback.url(server.getLocalPort(), tenant);
    }

    private void accept() {
        try {
            while (!server.isClosed()) {
                Socket socket = server.accept();
                sockets.add(socket);
                threads.execute(() -> stall(socket));
            }
        } catch (IOException closed) {
            // The test has closed the server.
        }
    }

    private void stall(Socket socket) {
        String request = null;
        try (socket) {
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
            request = in.readLine();
            if (request != null) {
                requests.incrementAndGet();
                socket.getOutputStream().write((head + "\r\n\r\n").getBytes(US_ASCII));
                stalled.add(request);
                in.transferTo(Writer.nullWriter());
            }
        } catch (IOException reset) {
            // A reset also ends the connection.
        }
        if (request != null) {
            disconnected.add(request);
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        threads.shutdown();
    }
}
