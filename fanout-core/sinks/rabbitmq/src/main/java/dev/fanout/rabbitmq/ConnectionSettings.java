// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.SocketConfigurator;
import com.rabbitmq.client.observation.ObservationCollector;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections with a copy of the application's factory. Only the writer thread calls {@link #connect}.
 *
 * <p>An application may reuse its factory for another user or broker. The sink therefore adopts changed credentials
 * only when its own fail, and only if the factory still names the same broker.
 */
final class ConnectionSettings {

    private final ConnectionFactory original;
    private final Duration timeout;

    private ConnectionFactory current;

    ConnectionSettings(ConnectionFactory original, Duration timeout) {
        this.original = original;
        this.timeout = timeout;
        this.current = copy(original, timeout);
    }

    /** Opens a connection. Passes each socket to {@code onSocket} before it connects. */
    Connection connect(List<Address> addresses, SocketConfigurator onSocket) throws IOException, TimeoutException {
        try {
            return connect(current, addresses, onSocket);
        } catch (IOException failure) {
            if (!broker(original).equals(broker(current))
                    || credentials(original).equals(credentials(current))) {
                throw failure;
            }
            ConnectionFactory rotated = copy(original, timeout);
            Connection connection = connect(rotated, addresses, onSocket);
            current = rotated;
            return connection;
        }
    }

    private static Connection connect(ConnectionFactory settings, List<Address> addresses, SocketConfigurator onSocket)
            throws IOException, TimeoutException {
        ConnectionFactory factory = settings.clone();
        factory.setSocketConfigurator(socket -> {
            onSocket.configure(socket);
            settings.getSocketConfigurator().configure(socket);
            if (skipsHostNameCheck(socket)) {
                throw new SSLPeerUnverifiedException("the factory's TLS settings do not verify the host name");
            }
        });
        return addresses.isEmpty() ? factory.newConnection("fanout") : factory.newConnection(addresses, "fanout");
    }

    private static List<@Nullable Object> broker(ConnectionFactory factory) {
        return Arrays.asList(factory.getHost(), factory.getPort(), factory.getVirtualHost());
    }

    /** The socket factory holds the client's certificate and the trusted ones. */
    private static List<@Nullable Object> credentials(ConnectionFactory factory) {
        return Arrays.asList(factory.getUsername(), factory.getPassword(), factory.getSocketFactory());
    }

    /**
     * The JDK hides a socket's trust manager, but some trust-all modes also omit the host name check. The sink
     * therefore refuses such a socket: if it added the check, it would accept any certificate that names the host.
     */
    private static boolean skipsHostNameCheck(Socket socket) {
        if (!(socket instanceof SSLSocket tls)) {
            return false;
        }
        String algorithm = tls.getSSLParameters().getEndpointIdentificationAlgorithm();
        return algorithm == null || algorithm.isEmpty();
    }

    private static ConnectionFactory copy(ConnectionFactory given, Duration timeout) {
        if (hasTlsForNettyOnly(given)) {
            throw new IllegalArgumentException(
                    "the factory configures TLS for Netty only, but the sink uses blocking I/O: call useSslProtocol on it");
        }
        ConnectionFactory copy = given.clone();
        // A recovered channel would restart its sequence numbers, and never confirm the messages in flight.
        copy.setAutomaticRecoveryEnabled(false);
        // Only blocking I/O exposes the socket, which BrokerConnection.abort() needs.
        copy.useBlockingIo();
        // A collector would replace the event's trace context with that of the writer thread.
        copy.setObservationCollector(ObservationCollector.NO_OP);
        // Leave time to try another node of a cluster.
        int connectMillis = (int) timeout.dividedBy(4).toMillis();
        if (copy.getConnectionTimeout() == 0 || copy.getConnectionTimeout() > connectMillis) {
            copy.setConnectionTimeout(connectMillis);
        }
        return copy;
    }

    /** Netty's settings have no getter. */
    private static boolean hasTlsForNettyOnly(ConnectionFactory given) {
        ConnectionFactory probe = given.clone();
        probe.setSslContextFactory(null);
        return probe.isSSL() && !(probe.getSocketFactory() instanceof SSLSocketFactory);
    }
}
