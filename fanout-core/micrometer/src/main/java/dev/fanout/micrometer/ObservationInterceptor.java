// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.FanoutInterceptor;
import dev.fanout.Outcome;
import dev.fanout.internal.runtime.RedactedException;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Observes appends and deliveries. With Micrometer Tracing's handlers in the registry, an append stores its trace context
 * in the events' headers, and each delivery continues that trace.
 *
 * <pre>{@code
 * Fanout.builder(store)
 *         .interceptor(new ObservationInterceptor(observationRegistry))
 *         .interceptor(FanoutInterceptor.mdc())
 * }</pre>
 *
 * <p>Rebuilds and fills from the history are not observed, because they would add a span to every old trace. Items
 * taken with {@code Queue.claim} are not observed either: read {@code traceparent} from their headers.
 *
 * <p>An append that has a {@code traceparent} or B3 header keeps it and gets no other trace headers. Trace headers count
 * towards {@code payloadBytes} and {@code batchBytes}. If they take a call over a limit, fanout leaves them out and warns.
 * They do not affect idempotency keys.
 *
 * @see AppendConvention
 * @see ProcessConvention
 */
public final class ObservationInterceptor implements FanoutInterceptor {

    private static final AppendConvention APPEND = new AppendConvention();
    private static final ProcessConvention PROCESS = new ProcessConvention();

    private final ObservationRegistry registry;

    /**
     * Creates the interceptor.
     *
     * @param registry the registry that receives the observations
     */
    public ObservationInterceptor(ObservationRegistry registry) {
        this.registry = Objects.requireNonNull(registry, "registry");
    }

    @Override
    public @Nullable Scope beforeAppend(List<Append> batch) {
        if (registry.isNoop()) {
            return null;
        }
        AppendContext context = new AppendContext(batch);
        return new ObservationScope(Observation.start(null, APPEND, () -> context, registry)) {
            @Override
            public Map<String, String> headers(Append append) {
                return context.headersFor(append);
            }

            @Override
            public void appended(List<Appended> results) {
                context.setResults(results);
            }
        };
    }

    @Override
    public @Nullable Scope beforeDelivery(Delivery delivery) {
        if (registry.isNoop()
                || delivery.fromHistory()
                || delivery.events().stream().allMatch(Event::replayed)) {
            return null;
        }
        ProcessContext context = new ProcessContext(delivery);
        return new ObservationScope(Observation.start(null, PROCESS, () -> context, registry)) {
            @Override
            public void delivered(List<Outcome> outcomes) {
                context.setOutcomes(outcomes);
                switch (context.outcome()) {
                    case Outcome.Failed(Throwable cause) -> failed(cause);
                    case Outcome.Park(String why) -> failed(new FanoutException("parked: " + why));
                    case Outcome.Unknown(String why) -> failed(new FanoutException("unknown event: " + why));
                    case Outcome.Done _, Outcome.Skip _, Outcome.Retry _ -> {}
                    case null -> {}
                }
            }
        };
    }

    /** Keeps a started observation current on this thread, so that nested observations become its children. */
    private static class ObservationScope implements Scope {

        private final Observation observation;
        private final Observation.Scope current;

        ObservationScope(Observation observation) {
            this.observation = observation;
            try {
                this.current = observation.openScope();
            } catch (RuntimeException | Error failure) {
                observation.stop();
                throw failure;
            }
        }

        @Override
        public void failed(Throwable failure) {
            // Tracing handlers record the error at once. The meters' tags read its class when the observation stops.
            observation.error(RedactedException.of(failure, UnaryOperator.identity()));
            observation.getContext().setError(failure);
        }

        @Override
        public void close() {
            try {
                current.close();
            } finally {
                observation.stop();
            }
        }
    }
}
