// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Streams order events to browsers as server-sent events. Each browser has its own subscription, and resumes on any
 * replica by sending its last token as {@code Last-Event-ID}.
 */
@RestController
class OrderFeed {

    /** Ends the connections of browsers that have vanished. The others reconnect and resume. */
    private static final Duration CONNECTION_TIMEOUT = Duration.ofMinutes(1);

    private final Fanout<?> fanout;
    private final Set<SseEmitter> connections = ConcurrentHashMap.newKeySet();

    OrderFeed(Fanout<?> fanout) {
        this.fanout = fanout;
    }

    @GetMapping("/orders/events")
    SseEmitter events(@RequestHeader(name = "Last-Event-ID", required = false) @Nullable String token)
            throws IOException {
        SseEmitter connection = new SseEmitter(CONNECTION_TIMEOUT.toMillis());
        // The starter declares the stream "order" for the handlers of orders.
        Subscription subscription =
                fanout.subscribe("order", Filter.type("order.*"), null, token, new Forwarder(connection));
        connections.add(connection);
        connection.onTimeout(connection::complete);
        connection.onCompletion(() -> {
            connections.remove(connection);
            subscription.stop(Duration.ZERO);
        });
        // Without a first token, a browser that reconnects before its first event would miss events.
        connection.send(SseEmitter.event().id(subscription.token()).name("open").data(""));
        return connection;
    }

    /** A graceful shutdown would otherwise wait for the open connections. */
    @EventListener(ContextClosedEvent.class)
    void disconnect() {
        connections.forEach(SseEmitter::complete);
    }

    private record Forwarder(SseEmitter connection) implements Subscriber {

        @Override
        public void onEvent(Event event, String token) {
            send(token, event.type(), event.payload().json());
        }

        @Override
        public void onGap(Gap gap, String token) {
            send(token, "gap", gap.name());
        }

        private void send(String token, String name, String data) {
            try {
                connection.send(SseEmitter.event().id(token).name(name).data(data));
            } catch (IOException | IllegalStateException disconnected) {
                // A browser that has left is not a failure of the subscriber.
                connection.complete();
            }
        }
    }
}
