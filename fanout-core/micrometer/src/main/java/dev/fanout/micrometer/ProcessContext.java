// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.FanoutInterceptor.Delivery;
import dev.fanout.Outcome;
import io.micrometer.observation.transport.ReceiverContext;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The context of a {@code fanout.process} observation. Its carrier holds the headers of a single event, and is empty for
 * a batch of several, which has no single parent.
 */
public final class ProcessContext extends ReceiverContext<Map<String, String>> {

    private final Delivery delivery;
    private List<Outcome> outcomes = List.of();

    @SuppressWarnings("NullAway") // Micrometer's getter returns null for a missing header
    ProcessContext(Delivery delivery) {
        super(ProcessContext::header);
        this.delivery = delivery;
        setCarrier(delivery.events().size() == 1 ? delivery.events().getFirst().headers() : Map.of());
    }

    /**
     * Returns the child and the events of the call.
     *
     * @return the delivery
     */
    public Delivery getDelivery() {
        return delivery;
    }

    /**
     * Returns what the projection or the queue handler returned.
     *
     * @return the outcomes of the first so many events; empty until the call returns, and if it threw
     */
    public List<Outcome> getOutcomes() {
        return outcomes;
    }

    void setOutcomes(List<Outcome> outcomes) {
        this.outcomes = outcomes;
    }

    /** Returns the outcome that stands for the call: the first unacknowledged one, or else the strongest acknowledgement. */
    @Nullable
    Outcome outcome() {
        Outcome summary = null;
        for (Outcome outcome : outcomes) {
            if (!outcome.acknowledged()) {
                return outcome;
            }
            summary = summary instanceof Outcome.Done ? summary : outcome;
        }
        return summary;
    }

    /** Ignores case, since callers copy trace headers from HTTP requests. */
    private static @Nullable String header(Map<String, String> headers, String name) {
        String exact = headers.get(name);
        if (exact != null) {
            return exact;
        }
        for (Map.Entry<String, String> header : headers.entrySet()) {
            if (header.getKey().equalsIgnoreCase(name)) {
                return header.getValue();
            }
        }
        return null;
    }
}
