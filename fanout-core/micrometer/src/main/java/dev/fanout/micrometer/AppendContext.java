// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Append;
import dev.fanout.Appended;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** The context of a {@code fanout.append} observation. Its carrier holds the headers that are added to the events. */
public final class AppendContext extends SenderContext<Map<String, String>> {

    private static final Set<String> TRACE_HEADERS = Set.of("traceparent", "b3", "x-b3-traceid");

    private final List<Append> appends;
    private final Map<String, String> headers = new LinkedHashMap<>();
    private List<Appended> results = List.of();

    AppendContext(List<Append> appends) {
        // A send span is a PRODUCER only if its own context travels in a message.
        super(
                (carrier, name, value) -> {
                    if (carrier != null) {
                        carrier.put(name, value);
                    }
                },
                appends.stream().allMatch(AppendContext::hasTraceContext) ? Kind.CLIENT : Kind.PRODUCER);
        this.appends = appends;
        setCarrier(headers);
    }

    /**
     * Returns the appends of the call.
     *
     * @return the appends as the caller gave them
     */
    public List<Append> getAppends() {
        return appends;
    }

    /**
     * Returns the results of the call.
     *
     * @return one result per append; empty until the call returns, and if it failed
     */
    public List<Appended> getResults() {
        return results;
    }

    void setResults(List<Appended> results) {
        this.results = results;
    }

    /** An append with a trace context of its own gets nothing: {@code tracestate} and baggage belong to that context. */
    Map<String, String> headersFor(Append append) {
        return hasTraceContext(append) ? Map.of() : headers;
    }

    private static boolean hasTraceContext(Append append) {
        return append.headers().keySet().stream()
                .anyMatch(name -> TRACE_HEADERS.contains(name.toLowerCase(Locale.ROOT)));
    }
}
