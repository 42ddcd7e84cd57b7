// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.Address;
import dev.fanout.Outcome;
import dev.fanout.internal.call.FanoutThread;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the messages of all partitions from one writer thread, and replaces a failed connection. Thread-safe.
 *
 * <p>Callers do no I/O. A broker with a resource alarm stops reading, and a write to its socket then ignores timeouts
 * and interrupts.
 *
 * <p>A blocked connection is kept. The broker would block a new one too, and could process the messages left in the old
 * one after their successors.
 */
final class Publisher implements ConfirmedChannel.Backlog {

    private static final int CLOSE_MILLIS = 2_000;

    private final ConnectionSettings settings;
    private final List<Address> addresses;
    private final Failures failures;
    private final Set<CompletableFuture<Outcome>> unanswered = ConcurrentHashMap.newKeySet();
    private final Queue<Send> unsent = new ConcurrentLinkedQueue<>();
    private final SendWindow window = new SendWindow();
    private final ExecutorService writer =
            Executors.newSingleThreadExecutor(FanoutThread.factory("fanout-rabbitmq-writer"));

    private volatile @Nullable BrokerConnection connection;
    private volatile boolean closed;

    Publisher(ConnectionSettings settings, List<Address> addresses, Failures failures) {
        this.settings = settings;
        this.addresses = addresses;
        this.failures = failures;
    }

    /** Queues a message. It is not sent if the result is cancelled or has failed by its turn. */
    // The callback cannot fail, and the set compares futures by identity.
    @SuppressWarnings({"FutureReturnValueIgnored", "CollectionUndefinedEquality"})
    CompletableFuture<Outcome> publish(Message message) {
        CompletableFuture<Outcome> result = new CompletableFuture<>();
        // Register first: a block that begins after the check below then fails this message too.
        unanswered.add(result);
        result.whenComplete((outcome, cancelled) -> unanswered.remove(result));
        BrokerConnection current = connection;
        String blockedBy = current == null || closed ? null : current.blockedBy();
        if (blockedBy != null) {
            result.complete(failures.blocked(blockedBy));
            return result;
        }
        add(new Send(message, result, false));
        return result;
    }

    @Override
    public void add(Send send) {
        unsent.add(send);
        try {
            writer.execute(this::writeNext);
        } catch (RejectedExecutionException shutDown) {
            failUnsent(failures.sinkClosed());
        }
    }

    @Override
    public void failUnsent(Outcome outage) {
        for (Send send = unsent.poll(); send != null; send = unsent.poll()) {
            send.result().complete(outage);
        }
    }

    /** Fails all messages and drops the connection with whatever it has not sent. Returns the outage. */
    Outcome disconnect(Throwable cause) {
        Outcome outage = failures.of(cause);
        failAll(outage);
        abortConnection();
        return outage;
    }

    synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        BrokerConnection current = connection;
        boolean idle = current != null && unanswered.isEmpty() && current.blockedBy() == null;
        if (current != null && idle) {
            writer.execute(() -> current.close(CLOSE_MILLIS));
        }
        writer.shutdown();
        failAll(failures.sinkClosed());
        if (idle) {
            awaitWriter();
        }
        abortConnection();
        awaitWriter();
    }

    private void writeNext() {
        Send send = unsent.poll();
        boolean handled = false;
        while (send != null && !handled) {
            handled = send.result().isDone() || write(send);
        }
    }

    /** Returns false if the message is unsent and needs a new channel. */
    private boolean write(Send send) {
        CompletableFuture<Outcome> result = send.result();
        try {
            BrokerConnection current = connection;
            if (current == null || !current.isOpen()) {
                abortConnection();
                current = new BrokerConnection(failures, reason -> failAll(failures.blocked(reason)));
                connection = current;
                // Check after the assignment: close() then either aborts this connection or is noticed here.
                if (closed) {
                    result.complete(failures.sinkClosed());
                    return true;
                }
                current.open(settings, addresses);
            }
            return current.publish(send, window, this);
        } catch (Throwable failure) {
            // A write that fails halfway leaves the channel's sequence numbers unknown. If the result is done, the
            // failure is known already, and the messages that were queued since then deserve a new connection.
            if (!result.isDone()) {
                failAll(failures.of(failure));
            }
            abortConnection();
            return true;
        }
    }

    private void failAll(Outcome outage) {
        unanswered.forEach(result -> result.complete(outage));
    }

    private void abortConnection() {
        BrokerConnection current = connection;
        if (current != null) {
            current.abort();
        }
    }

    private void awaitWriter() {
        try {
            writer.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
