// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.ProxiedConnection;
import dev.fanout.testkit.internal.ProxyGate;
import dev.fanout.testkit.internal.ProxyGate.Flow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A loopback TCP proxy in front of a PostgreSQL server that counts round trips and injects network faults.
 *
 * <p>The data that a client sends at once counts as one round trip if its last message requests a response (Query,
 * Sync, FunctionCall or the end of a COPY). A {@code BEGIN} that the driver sends together with a statement therefore
 * adds none. The proxy cannot inspect TLS traffic, so {@link #jdbcUrl()} disables TLS. Thread-safe.
 */
public final class TcpProxy implements AutoCloseable {

    private final String targetUrl;
    private final ServerSocket listener;
    private final ProxyGate gate = new ProxyGate();
    private final Set<ProxiedConnection> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong roundTrips = new AtomicLong();
    private final Thread acceptor = new Thread(this::acceptAll, "fanout-testkit-proxy");
    private volatile InetSocketAddress target;
    private volatile boolean refusing;

    private TcpProxy(InetSocketAddress target, String targetUrl, ServerSocket listener) {
        this.target = target;
        this.targetUrl = targetUrl;
        this.listener = listener;
    }

    /**
     * Starts a proxy in front of the server at a JDBC URL.
     *
     * @param jdbcUrl {@code jdbc:postgresql://host:port/database}, such as {@link TestDatabase#jdbcUrl()}
     * @return the running proxy
     */
    public static TcpProxy inFrontOf(String jdbcUrl) {
        TcpProxy proxy = new TcpProxy(addressOf(jdbcUrl), jdbcUrl, listen());
        proxy.acceptor.setDaemon(true);
        proxy.acceptor.start();
        return proxy;
    }

    private static InetSocketAddress addressOf(String jdbcUrl) {
        URI address = URI.create(jdbcUrl.substring("jdbc:".length()));
        if (address.getHost() == null) {
            throw new IllegalArgumentException(
                    "A proxy needs a URL with a single host: jdbc:postgresql://host:port/database");
        }
        return new InetSocketAddress(address.getHost(), address.getPort() < 0 ? 5432 : address.getPort());
    }

    /** {@return a JDBC URL that reaches the same database through this proxy, without TLS} */
    public String jdbcUrl() {
        String rest = targetUrl.substring(targetUrl.indexOf('/', "jdbc:postgresql://".length()));
        String separator = rest.contains("?") ? "&" : "?";
        return "jdbc:postgresql://127.0.0.1:" + port() + rest + separator + "sslmode=disable&gssEncMode=disable";
    }

    /** {@return the listening port} */
    public int port() {
        return listener.getLocalPort();
    }

    /** {@return the number of connections accepted so far, excluding refused ones} */
    public long connections() {
        return accepted.get();
    }

    /** {@return the number of open connections} */
    public int openConnections() {
        return open.size();
    }

    /** {@return the number of round trips so far, excluding connection setup} */
    public long roundTrips() {
        return roundTrips.get();
    }

    /** Stops forwarding in both directions. Existing and new connections stay open, and neither side gets an error. */
    public void blackHole() {
        gate.hold(Flow.TO_SERVER, true);
        gate.hold(Flow.TO_CLIENT, true);
    }

    /** Stops forwarding responses only. The server executes requests, but the client does not receive the results. */
    public void blackHoleAnswers() {
        gate.hold(Flow.TO_CLIENT, true);
    }

    /**
     * Delays all data forwarded from now on.
     *
     * @param delay the delay per chunk in each direction; a round trip is delayed by twice this value
     */
    public void delay(Duration delay) {
        gate.delay(delay);
    }

    /** Resets all open connections. New connections are still accepted. */
    public void cut() {
        open.forEach(ProxiedConnection::reset);
    }

    /**
     * Routes new connections to another server and resets all open ones, to simulate a DNS or IP failover.
     *
     * @param jdbcUrl {@code jdbc:postgresql://host:port/database} of the other server; the database name is ignored
     */
    public void moveTo(String jdbcUrl) {
        target = addressOf(jdbcUrl);
        cut();
    }

    /** Resets all open connections, and every new one until {@link #resume()} is called. */
    public void refuse() {
        refusing = true;
        cut();
    }

    /** Resumes forwarding without delay, starting with any data held back by a black hole. */
    public void resume() {
        refusing = false;
        gate.open();
    }

    /**
     * Resumes forwarding for new connections only. Existing connections drop all data without an error, as when a
     * firewall or load balancer loses its connection state.
     */
    public void resumeWithNewConnectionsOnly() {
        open.forEach(ProxiedConnection::lose);
        resume();
    }

    /** Stops listening, resets all connections and waits until its threads have ended. */
    @Override
    public void close() {
        refuse();
        try {
            listener.close();
            acceptor.join();
        } catch (IOException e) {
            throw new UncheckedIOException("Could not close the proxy on port " + port(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        cut();
        open.forEach(ProxiedConnection::join);
    }

    private void acceptAll() {
        while (!listener.isClosed()) {
            try {
                accept(listener.accept());
            } catch (IOException closed) {
                // The loop condition detects whether the listener was closed.
            }
        }
    }

    private void accept(Socket client) throws IOException {
        ProxiedConnection connection =
                new ProxiedConnection(client, () -> target, gate, roundTrips::incrementAndGet, open::remove);
        // MUST be registered before refusing and target are read, so that the connection either sees their new values
        // or is reset by the cut that follows the change.
        open.add(connection);
        if (refusing) {
            connection.reset();
            open.remove(connection);
            return;
        }
        accepted.incrementAndGet();
        connection.start();
    }

    private static ServerSocket listen() {
        try {
            return new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException("No free port on the loopback interface", e);
        }
    }
}
