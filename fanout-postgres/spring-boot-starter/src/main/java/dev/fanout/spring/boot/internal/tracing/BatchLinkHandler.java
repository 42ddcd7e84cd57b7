// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.tracing;

import dev.fanout.micrometer.ProcessContext;
import io.micrometer.observation.Observation;
import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.propagation.Propagator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Links the span of a batch to the spans that appended its events. The Observation API itself has no links. */
public final class BatchLinkHandler extends PropagatingReceiverTracingObservationHandler<ProcessContext> {

    /** OpenTelemetry's default limit of links per span. */
    private static final int MAX_LINKS = 128;

    private static final Pattern TRACEPARENT = Pattern.compile("00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})");

    /**
     * Creates the handler.
     *
     * @param tracer the application's tracer
     * @param propagator the application's propagator
     */
    public BatchLinkHandler(Tracer tracer, Propagator propagator) {
        super(tracer, propagator);
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof ProcessContext process
                && process.getDelivery().events().size() > 1;
    }

    @Override
    public Span.Builder customizeExtractedSpan(ProcessContext context, Span.Builder builder) {
        context.getDelivery().events().stream()
                .map(event -> event.headers().getOrDefault("traceparent", ""))
                .distinct()
                .map(TRACEPARENT::matcher)
                .filter(Matcher::matches)
                .limit(MAX_LINKS)
                .forEach(header -> builder.addLink(link(header)));
        return builder;
    }

    private Link link(Matcher traceparent) {
        return new Link(getTracer()
                .traceContextBuilder()
                .traceId(traceparent.group(1))
                .spanId(traceparent.group(2))
                .sampled((Integer.parseInt(traceparent.group(3), 16) & 1) == 1)
                .build());
    }
}
