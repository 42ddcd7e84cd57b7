// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Return;
import com.rabbitmq.client.ShutdownSignalException;
import dev.fanout.Outcome;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Matches a channel's confirms, returns and closure with its messages. One thread publishes; the client's thread calls
 * the listeners.
 *
 * <p>The broker does not announce its {@code max_message_size}. It closes the channel for a larger message, and never
 * confirms the others in flight. A message that is larger than any this channel has carried is therefore sent alone, so
 * that a closure concerns only that message.
 */
final class ConfirmedChannel {

    private static final class Sent {
        final Message message;
        final CompletableFuture<Outcome> result;
        final boolean alone;
        boolean returned;

        Sent(Message message, CompletableFuture<Outcome> result, boolean alone) {
            this.message = message;
            this.result = result;
            this.alone = alone;
        }
    }

    private final Channel channel;
    private final Failures failures;

    /** By sequence number. Guarded by this. */
    private final NavigableMap<Long, Sent> unconfirmed = new TreeMap<>();

    private int largestBody;

    private ConfirmedChannel(Channel channel, Failures failures) {
        this.channel = channel;
        this.failures = failures;
    }

    static ConfirmedChannel open(Connection connection, Failures failures) throws IOException {
        Channel channel = connection.openChannel().orElseThrow(() -> new IOException("no channel is available"));
        ConfirmedChannel confirmed = new ConfirmedChannel(channel, failures);
        channel.addReturnListener(confirmed::returned);
        channel.addConfirmListener(confirmed::acked, confirmed::nacked);
        channel.addShutdownListener(confirmed::closed);
        channel.confirmSelect();
        return confirmed;
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    void publish(Message message, CompletableFuture<Outcome> result) throws IOException, InterruptedException {
        boolean alone = message.body().length > largestBody;
        if (alone) {
            awaitConfirms();
        }
        if (result.isDone()) {
            return;
        }
        long sequenceNumber = channel.getNextPublishSeqNo();
        synchronized (this) {
            unconfirmed.put(sequenceNumber, new Sent(message, result, alone));
        }
        channel.basicPublish(
                failures.exchange(), message.routingKey(), message.mandatory(), message.properties(), message.body());
        if (alone) {
            awaitConfirms();
            // If the broker refused the size, this channel is closed and carries nothing more.
            largestBody = message.body().length;
        }
    }

    /** Also ends when the channel or its connection closes. */
    private synchronized void awaitConfirms() throws InterruptedException {
        while (!unconfirmed.isEmpty()) {
            wait();
        }
    }

    /** A return precedes its message's ack, and has no sequence number. */
    private synchronized void returned(Return returned) {
        for (Sent sent : unconfirmed.values()) {
            if (sent.message.mandatory()
                    && sent.message.routingKey().equals(returned.getRoutingKey())
                    && sent.message
                            .properties()
                            .getMessageId()
                            .equals(returned.getProperties().getMessageId())) {
                // Marks every match. With a repeat in flight, marking the wrong one would acknowledge a lost message.
                sent.returned = true;
            }
        }
    }

    private void acked(long sequenceNumber, boolean multiple) {
        complete(
                sequenceNumber,
                multiple,
                sent -> sent.returned ? failures.unroutable(sent.message) : Outcome.applied());
    }

    private void nacked(long sequenceNumber, boolean multiple) {
        complete(sequenceNumber, multiple, sent -> failures.nacked(sent.message));
    }

    private void closed(ShutdownSignalException signal) {
        Outcome outage = failures.of(signal);
        complete(Long.MAX_VALUE, true, sent -> sent.alone ? failures.closedAlone(sent.message, signal) : outage);
    }

    private void complete(long sequenceNumber, boolean multiple, Function<Sent, Outcome> outcome) {
        List<Sent> answered;
        synchronized (this) {
            Map<Long, Sent> range = unconfirmed.subMap(multiple ? 0 : sequenceNumber, true, sequenceNumber, true);
            answered = List.copyOf(range.values());
            range.clear();
            notifyAll();
        }
        answered.forEach(sent -> sent.result.complete(outcome.apply(sent)));
    }
}
