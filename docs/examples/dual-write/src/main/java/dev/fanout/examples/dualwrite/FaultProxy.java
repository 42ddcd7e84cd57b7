// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A loopback TCP proxy in front of one store. It loses data without closing the connection, so clients notice a fault
 * only by their timeout. It also delays each write of a hot item by up to 20 ms, as a busy network does.
 *
 * <p>One thread serves all connections. With a thread per connection, the reconnects after a cut overload two cores.
 */
final class FaultProxy implements AutoCloseable {

    private static final int MAX_JITTER_MILLIS = 20;
    private static final Pattern WRITE_COMMAND = Pattern.compile("\r\n(SET|INCRBY|DEL|EVAL|EVALSHA)\r\n");

    private final Selector selector = Selector.open();
    private final ServerSocketChannel listener = ServerSocketChannel.open();
    private final ByteBuffer buffer = ByteBuffer.allocate(65_536);
    private final Set<String> keysToDrop = ConcurrentHashMap.newKeySet();
    private final List<Delayed> delayed = new ArrayList<>();
    private final InetSocketAddress target;
    private final long seed;
    private volatile boolean cut;
    private volatile boolean closed;

    /** One direction of a connection. */
    private static final class Flow {
        final SocketChannel from;
        final SocketChannel to;

        /** The opposite direction if this one carries requests. */
        final @Nullable Flow replies;

        /** Stays set, because TCP never delivers the bytes that follow lost ones. */
        boolean losesData;

        Flow(SocketChannel from, SocketChannel to, @Nullable Flow replies) {
            this.from = from;
            this.to = to;
            this.replies = replies;
        }
    }

    private record Delayed(long until, SelectionKey key, String request) {}

    FaultProxy(int targetPort, long seed) throws IOException {
        this.target = new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort);
        this.seed = seed;
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1_000);
        listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        Threads.start("proxy", this::serve);
    }

    int port() {
        return listener.socket().getLocalPort();
    }

    /** While the network is cut, no request reaches the server. */
    void cut(boolean value) {
        cut = value;
    }

    /** Lets the server execute the next write of an entity, and loses the reply. */
    void dropReplyTo(String id) {
        keysToDrop.add("\n" + Write.KEY_PREFIX + id + "\r");
    }

    @Override
    public void close() {
        closed = true;
        selector.wakeup();
    }

    private void serve() {
        try (selector) {
            while (!closed) {
                selector.select(this::handle, delayed.isEmpty() ? 0 : 1);
                long now = Clock.now();
                for (Delayed due : List.copyOf(delayed)) {
                    if (due.until() <= now && delayed.remove(due) && due.key().isValid()) {
                        due.key().interestOps(SelectionKey.OP_READ);
                        send((Flow) due.key().attachment(), due.request());
                    }
                }
            }
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void handle(SelectionKey key) {
        if (key.attachment() instanceof Flow flow) {
            receive(key, flow);
            return;
        }
        try {
            SocketChannel client = listener.accept();
            if (client != null) {
                SocketChannel server = SocketChannel.open(target);
                Flow replies = new Flow(server, client, null);
                for (Flow flow : List.of(new Flow(client, server, replies), replies)) {
                    flow.from.setOption(StandardSocketOptions.TCP_NODELAY, true);
                    flow.from.configureBlocking(false).register(selector, SelectionKey.OP_READ, flow);
                }
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void receive(SelectionKey key, Flow flow) {
        try {
            if (flow.from.read(buffer.clear()) < 0) {
                disconnect(flow);
                return;
            }
        } catch (IOException reset) {
            disconnect(flow);
            return;
        }
        flow.losesData |= cut && flow.replies != null;
        if (flow.losesData) {
            return;
        }
        String data = new String(buffer.array(), 0, buffer.position(), ISO_8859_1);
        if (flow.replies != null && WRITE_COMMAND.matcher(data).find()) {
            flow.replies.losesData |= keysToDrop.removeIf(data::contains);
            if (data.contains(Write.KEY_PREFIX + "h")) {
                int jitter = new SplittableRandom(seed ^ data.hashCode()).nextInt(MAX_JITTER_MILLIS * 1_000);
                key.interestOps(0);
                delayed.add(new Delayed(Clock.now() + jitter, key, data));
                return;
            }
        }
        send(flow, data);
    }

    private static void send(Flow flow, String data) {
        try {
            // Both peers read promptly, so a full socket buffer is rare and brief.
            for (ByteBuffer bytes = ISO_8859_1.encode(data); bytes.hasRemaining(); ) {
                flow.to.write(bytes);
            }
        } catch (IOException reset) {
            disconnect(flow);
        }
    }

    private static void disconnect(Flow flow) {
        try {
            flow.from.close();
            flow.to.close();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
