// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.Connection;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection and its current channel. Other threads than the writer call only {@link #blockedBy} and {@link #abort}. */
final class BrokerConnection {

    private static final Logger LOG = LoggerFactory.getLogger(RabbitSink.class);

    private final Failures failures;
    private final Consumer<String> onBlocked;

    private volatile @Nullable Socket socket;
    private volatile @Nullable Connection connection;
    private @Nullable ConfirmedChannel channel;
    private volatile @Nullable String blockedBy;
    private volatile boolean aborted;

    BrokerConnection(Failures failures, Consumer<String> onBlocked) {
        this.failures = failures;
        this.onBlocked = onBlocked;
    }

    void open(ConnectionSettings settings, List<Address> addresses) throws IOException, TimeoutException {
        Connection opened = settings.connect(addresses, created -> {
            socket = created;
            if (aborted) {
                throw new SocketException("the sink has abandoned this connection");
            }
        });
        opened.addBlockedListener(
                reason -> {
                    blockedBy = reason;
                    onBlocked.accept(reason);
                },
                () -> blockedBy = null);
        connection = opened;
    }

    boolean isOpen() {
        Connection current = connection;
        return !aborted && current != null && current.isOpen();
    }

    /** Returns the broker's reason for blocking this connection, or null. */
    @Nullable
    String blockedBy() {
        String reason = blockedBy;
        if (reason != null && !isOpen()) {
            // The broker has missed its heartbeats, and the writer may still be stuck in a write.
            abort();
            return null;
        }
        return reason;
    }

    /** Returns false if another message has closed the channel or this connection, and the call must be repeated. */
    boolean publish(Send send, SendWindow window, ConfirmedChannel.Backlog backlog)
            throws IOException, InterruptedException {
        Message message = send.message();
        Connection current = Objects.requireNonNull(connection);
        int frameMax = current.getFrameMax();
        if (frameMax > 0 && message.headerBytes() > frameMax) {
            send.result().complete(failures.headersTooLarge(message, frameMax));
            return true;
        }
        ConfirmedChannel open = channel;
        if (open == null || !open.isOpen()) {
            open = ConfirmedChannel.open(current, failures, window, backlog);
            channel = open;
        }
        return open.publish(send);
    }

    /** Closes with the protocol's handshake, so that the broker logs no warning. */
    void close(int millis) {
        Connection current = connection;
        if (current != null && isOpen()) {
            current.abort(millis);
        }
    }

    /** Closes the socket. The client's own close and abort write a frame first, and hang while the broker blocks. */
    void abort() {
        aborted = true;
        Socket current = socket;
        if (current != null && !current.isClosed()) {
            try (current) {
                // Discards unsent messages, and keeps a TLS socket from waiting for a stuck write.
                current.setSoLinger(true, 0);
            } catch (IOException failure) {
                LOG.debug("Could not close the connection to RabbitMQ cleanly", failure);
            }
        }
    }
}
