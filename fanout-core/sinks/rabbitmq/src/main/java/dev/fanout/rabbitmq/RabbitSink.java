// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.rabbitmq.client.Address;
import com.rabbitmq.client.ConnectionFactory;
import dev.fanout.AsyncSink;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Publishes events to a RabbitMQ exchange as persistent CloudEvents in binary mode.
 *
 * <pre>{@code
 * RabbitSink sink = RabbitSink.builder(connectionFactory, "shop").build();
 * builder.child("orders-to-rabbit", c -> c.of("orders").selfGated(sink));
 * }</pre>
 *
 * <p>The sink owns one connection, and acknowledges an event once the broker has routed and confirmed its message. It
 * sends an entity's next message only then. A failure can repeat messages, so consumers compare {@link
 * Event#gateVersion()}. The sink and its functions see each event {@linkplain Event#withoutLocalHeaders() without its
 * local headers}.
 *
 * <p>A message that is too large, has a forbidden routing key or is otherwise refused parks its entity. So does an
 * unroutable one, unless the sink {@linkplain Builder#skipUnroutable() skips it}. A lost or blocked connection, a missing exchange, a
 * full queue and refused credentials are outages, which park nothing. The sink declares no exchange and no queue.
 *
 * <p>Thread-safe. Close the sink after the engine.
 *
 * <p>If topic permissions forbid a key before any message was confirmed, or a key that they permitted, the engine retries,
 * and parks the entity once another key passes or if it alone keeps failing. After an unexplained refusal, the sink resends
 * each unconfirmed message alone. If the broker cannot decode an {@code x-amqp-1.0-*} header, the entity is parked, and you
 * must discard the event.
 */
public final class RabbitSink implements Projection, AutoCloseable {

    /** Enough unconfirmed messages to share the broker's disk writes. A failure repeats at most this many. */
    private static final int WINDOW = 1_024;

    private final MessageLayout layout;
    private final Publisher publisher;
    private final AsyncSink batches;
    private final Duration timeout;

    private RabbitSink(Builder builder) {
        this.timeout = builder.timeout;
        ConnectionSettings settings = new ConnectionSettings(builder.factory, timeout);
        this.layout = new MessageLayout(builder.source, builder.routingKey, builder.listedKeys);
        this.publisher =
                new Publisher(settings, builder.addresses, new Failures(builder.exchange, builder.skipsUnroutable));
        this.batches = new AsyncSink(timeout, WINDOW) {
            @Override
            protected CompletionStage<?> send(Event event) {
                return publish(event);
            }
        };
    }

    /**
     * Starts to configure a sink.
     *
     * @param factory the broker's address, credentials and TLS settings. The sink uses a copy, with blocking I/O and
     *     without automatic recovery, and reconnects by itself. If that fails, it tries the factory's current
     *     credentials and SSL context. With TLS, the factory must verify the host name; otherwise the sink does not connect, and
     *     reports an outage
     * @param exchange the exchange; the empty text is the default exchange, whose routing keys are the queues' names
     * @return a builder
     * @throws IllegalArgumentException if the exchange's name has more than 255 bytes
     */
    public static Builder builder(ConnectionFactory factory, String exchange) {
        return new Builder(factory, exchange);
    }

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).getFirst();
    }

    @Override
    public List<Outcome> apply(List<Event> batch) {
        List<Outcome> outcomes = new ArrayList<>(batches.apply(batch));
        if (!outcomes.isEmpty() && outcomes.getLast() instanceof Outcome.Failed(TimeoutException _)) {
            outcomes.set(
                    outcomes.size() - 1,
                    publisher.disconnect(new TimeoutException("no confirm within " + timeout.toMillis() + " ms")));
        }
        return outcomes;
    }

    /** Leaves the queues as they are. A rebuild publishes the history again. */
    @Override
    public void reset() {}

    /**
     * Closes the connection within a few seconds, even if the broker blocks it. Calls that are still running fail, and
     * the engine delivers their events again.
     */
    @Override
    public void close() {
        publisher.close();
    }

    private CompletionStage<Outcome> publish(Event event) {
        List<Message> messages;
        try {
            messages = layout.messages(event);
        } catch (MessageLayout.UnsendableException unsendable) {
            return completedFuture(Outcome.park(String.valueOf(unsendable.getMessage())));
        }
        CompletionStage<Outcome> result = publisher.publish(messages.getFirst());
        for (Message next : messages.subList(1, messages.size())) {
            result = result.thenCompose(outcome -> outcome.acknowledged()
                    ? publisher.publish(next).thenApply(last -> last.acknowledged() ? outcome : last)
                    : completedFuture(outcome));
        }
        return result;
    }

    /** Configures a {@link RabbitSink}. Not thread-safe. */
    public static final class Builder {

        private final ConnectionFactory factory;
        private final String exchange;
        private List<Address> addresses = List.of();
        private Function<? super Event, String> routingKey =
                event -> event.entity().type();
        private List<String> listedKeys = List.of();
        private boolean skipsUnroutable;
        private String source = "/fanout";
        private Duration timeout = Duration.ofSeconds(30);

        private Builder(ConnectionFactory factory, String exchange) {
            this.factory = Objects.requireNonNull(factory, "factory");
            this.exchange = checkName("exchange", exchange);
        }

        private static String checkName(String what, String name) {
            if (!Message.isShortString(Objects.requireNonNull(name, what))) {
                throw new IllegalArgumentException("the " + what + " is too long: use at most 255 bytes of UTF-8");
            }
            return name;
        }

        /**
         * Sets the nodes of a cluster. The sink connects to one that answers.
         *
         * @param nodes the addresses, which replace the factory's host and port
         * @return this builder
         * @throws IllegalArgumentException if the list is empty
         */
        public Builder addresses(List<Address> nodes) {
            if (nodes.isEmpty()) {
                throw new IllegalArgumentException("addresses(..) got no address: list at least one node");
            }
            addresses = List.copyOf(nodes);
            return this;
        }

        /**
         * Sets the routing key, which is the entity's type by default. It depends on the entity alone, so that a
         * tombstone reaches the queues that got the entity's other events. Replaces {@link #routingKeys}.
         *
         * @param function a thread-safe function that always returns the same key for an entity. Null, or a key of more
         *     than 255 bytes, parks the entity
         * @return this builder
         */
        public Builder routingKey(Function<? super EntityRef, String> function) {
            Objects.requireNonNull(function, "function");
            routingKey = event -> function.apply(event.entity());
            listedKeys = List.of();
            return this;
        }

        /**
         * Chooses a routing key for each event. A tombstone goes to every key, because each may have carried events of
         * its entity. Only the chosen key gets a tombstone's payload. Replaces {@link #routingKey}.
         *
         * @param function a thread-safe function that returns one of the keys, such as {@code Event::type}. Any other
         *     result parks the entity. It is not called for a tombstone without a payload
         * @param keys the keys. Keep a key in this list for as long as its consumers hold data
         * @return this builder
         * @throws IllegalArgumentException if there is no key, or a key has more than 255 bytes
         */
        public Builder routingKeys(Function<? super Event, String> function, String... keys) {
            if (keys.length == 0) {
                throw new IllegalArgumentException("routingKeys(..) got no key: list those that the function can"
                        + " return, so that deletes and erasures reach them");
            }
            listedKeys = Stream.of(keys)
                    .map(key -> checkName("routing key", key))
                    .distinct()
                    .toList();
            routingKey = Objects.requireNonNull(function, "function");
            return this;
        }

        /**
         * Skips an event if no queue is bound for its routing key. By default, such an event parks its entity, which
         * holds back the entity's later events. The status and the meters count skipped events. A queue that is bound later
         * gets them only through a rebuild.
         *
         * @return this builder
         */
        public Builder skipUnroutable() {
            skipsUnroutable = true;
            return this;
        }

        /**
         * Sets the header {@code cloudEvents_source}. If several databases feed one exchange, give each its own source.
         *
         * @param uri a URI reference, such as {@code /shop/shard-2}; the default is {@code /fanout}
         * @return this builder
         * @throws IllegalArgumentException if the text is empty or not a URI reference
         */
        public Builder source(String uri) {
            if (uri.isEmpty()) {
                throw new IllegalArgumentException("the source is empty: use a URI reference such as /shop");
            }
            source = URI.create(uri).toASCIIString();
            return this;
        }

        /**
         * Sets how long a batch may wait before the sink reports an outage and reconnects. Keep it below the engine's
         * {@code handlerTimeout}.
         *
         * @param limit from 100 milliseconds to 1 hour; the default is 30 seconds
         * @return this builder
         * @throws IllegalArgumentException if the limit is out of range
         */
        public Builder timeout(Duration limit) {
            if (limit.compareTo(Duration.ofMillis(100)) < 0 || limit.compareTo(Duration.ofHours(1)) > 0) {
                throw new IllegalArgumentException("timeout " + limit + ": use 100 milliseconds to 1 hour");
            }
            timeout = limit;
            return this;
        }

        /**
         * Creates the sink. It connects on first use.
         *
         * @return the sink
         * @throws IllegalArgumentException if the factory configures TLS for Netty only
         */
        public RabbitSink build() {
            return new RabbitSink(this);
        }
    }
}
