// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Publishes events through a client that acknowledges asynchronously, such as that of SQS, NATS or JMS.
 *
 * <pre>{@code
 * AsyncSink sink = AsyncSink.of(event -> jetStream.publishAsync("orders", event.payload().json().getBytes(UTF_8)));
 * builder.child("orders-to-nats", c -> c.of("orders").projection(sink));
 * }</pre>
 *
 * <p>The sink sends different entities concurrently, and an entity's next event only after the previous one is
 * acknowledged. It therefore keeps each entity's order even if the client does not.
 *
 * <p>Delivery is at least once. One event's failure repeats no acknowledged event, but a crash or a partition's move
 * can. A send that timed out can still arrive later. Send {@link Event#id()} or {@link
 * Event#gateVersion()} along, so that the broker or its consumers can drop repeats.
 *
 * <p>At a shutdown, and two seconds into a batch, the sink sends only the events before the last one that it has sent,
 * because the checkpoint cannot pass an unsent event. It sends nothing once the partition's lease may be lost.
 *
 * <p>Thread-safe. Extend this class if sending throws checked exceptions, or to change the limits.
 */
public abstract class AsyncSink implements Projection {

    private static final int MAX_REMEMBERED_FAILURES = 1_024;

    private final Duration timeout;
    private final int window;

    /** The events whose last send failed, oldest first. Losing an entry costs only repeats. */
    private final SequencedSet<UUID> failedEvents = new LinkedHashSet<>();

    /** Creates a sink with a timeout of 30 seconds and a window of 256 events. */
    protected AsyncSink() {
        this(Duration.ofSeconds(30), 256);
    }

    /**
     * Creates a sink.
     *
     * @param timeout how long one batch may wait for acknowledgements. Each event gets at least half of it, and then
     *     fails with a {@link TimeoutException}. Keep it below {@link Settings#handlerTimeout()}, which alone limits the
     *     time spent inside {@link #send}
     * @param window how many events of a batch may be sent, counted from the first unacknowledged one. This limits the
     *     concurrent sends of a partition, and the repeats after a lost connection
     * @throws IllegalArgumentException if a limit is not positive
     */
    protected AsyncSink(Duration timeout, int window) {
        this.timeout = Bounds.positive("timeout", timeout);
        this.window = Bounds.positive("window", window);
    }

    /**
     * Creates a sink with a timeout of 30 seconds and a window of 256 events.
     *
     * @param sender a thread-safe function that follows the rules of {@link #send}
     * @return the sink
     */
    public static AsyncSink of(Function<? super Event, ? extends CompletionStage<?>> sender) {
        Objects.requireNonNull(sender, "sender");
        return new AsyncSink() {
            @Override
            protected CompletionStage<?> send(Event event) {
                return sender.apply(event);
            }
        };
    }

    /**
     * Starts to send an event. The sink calls this on the partition's thread, never on a thread of the client.
     *
     * <p>A stage that fails is treated like an exception of any projection: an {@link OutageException} parks nothing,
     * and {@link FailureKind} classifies the others. If the stage's value is an {@link Outcome}, such as {@link
     * Outcome#park}, it is the event's outcome. Any other value, including null, is an acknowledgement.
     *
     * @param event the event {@linkplain Event#withoutLocalHeaders() without its local headers}. It may be a
     *     {@linkplain Event#deleted() tombstone}
     * @return a stage that completes once the broker has stored the message. If it is a {@link Future}, the sink cancels
     *     it after a timeout or an interrupt
     * @throws Exception if the event cannot be sent; equivalent to returning a failed stage
     */
    protected abstract CompletionStage<?> send(Event event) throws Exception;

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).getFirst();
    }

    @Override
    public List<Outcome> apply(List<Event> batch) {
        List<Outcome> outcomes =
                Fanout.sendUnacknowledged(this, batch, unsent -> new AsyncBatch(this, unsent, timeout, window).run());
        for (int i = 0; i < outcomes.size(); i++) {
            remember(batch.get(i), outcomes.get(i));
        }
        return outcomes;
    }

    /** Does nothing, because a broker cannot take messages back. A rebuild sends the history again. */
    @Override
    public void reset() {}

    boolean hasFailed(Event event) {
        synchronized (failedEvents) {
            return failedEvents.contains(event.id());
        }
    }

    private void remember(Event event, Outcome outcome) {
        synchronized (failedEvents) {
            failedEvents.remove(event.id());
            if (!outcome.acknowledged()) {
                failedEvents.add(event.id());
                if (failedEvents.size() > MAX_REMEMBERED_FAILURES) {
                    failedEvents.removeFirst();
                }
            }
        }
    }
}
