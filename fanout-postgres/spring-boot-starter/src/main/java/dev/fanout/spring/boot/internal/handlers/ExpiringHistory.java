// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.HistoryPolicy;
import dev.fanout.Status.Problem;
import dev.fanout.StreamSpec;
import dev.fanout.spi.internal.HistoryPolicies;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.spi.internal.engine.EngineAccess;
import dev.fanout.spring.boot.internal.StatusWarnings;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports a handler with {@code @OnReset} or {@code fromHistory} whose default stream prunes the events that a rebuild needs, and
 * logs a declared window that the starter's including stream overrides. It changes no policy, because a window may be a privacy limit.
 */
record ExpiringHistory(Fanout<?> fanout, DefaultStreams streams) {

    private static final Logger LOG = LoggerFactory.getLogger(ExpiringHistory.class);

    void check(Collection<HandlerDefinition> handlers, StatusWarnings warnings) {
        Set<String> seen = new HashSet<>();
        for (HandlerDefinition handler : handlers) {
            Optional<StreamSpec> stream = streams.readBy(handler.name());
            try {
                stream.filter(one -> streams.isStartersJoin(one.name()) && seen.add(one.name()))
                        .ifPresent(joined -> logOverriddenWindows(handler.name(), joined));
                if ((handler.canReset() || handler.isFromHistory())
                        && stream.map(StreamSpec::name)
                                .flatMap(streams::ownHistory)
                                .isEmpty()) {
                    find(handler).ifPresent(problem -> {
                        LOG.warn("{}. {}", problem.cause(), problem.remedy());
                        warnings.add(problem, () -> find(handler).isPresent());
                    });
                }
            } catch (FanoutException unavailable) {
                LOG.debug("the history of handler '{}' cannot be checked", handler.name(), unavailable);
            }
        }
    }

    /** The longest policy applies, so the shortest window is the one that extends no other. */
    private void logOverriddenWindows(String handler, StreamSpec joined) {
        List<String> kept = joined.included().stream()
                .filter(source ->
                        window(source).isPresent() && !expiring(handler).contains(source))
                .toList();
        kept.stream()
                .flatMap(source -> window(source).stream())
                .min(Duration::compareTo)
                .ifPresent(shortest -> LOG.warn(
                        "the history windows of the streams {} have no effect, because stream '{}' keeps all their events"
                                + " for handler '{}'. Set {}={} to prune them, or set that property to all to keep them.",
                        kept,
                        joined.name(),
                        handler,
                        HistoryPolicies.property(joined.name()),
                        HistoryPolicy.window(shortest)));
    }

    private Optional<Duration> window(String stream) {
        return streams.ownHistory(stream).flatMap(HistoryPolicy::window);
    }

    private List<String> expiring(String handler) {
        return EngineAccess.find(fanout)
                .map(engine -> engine.expiringStreams(handler))
                .orElse(List.of());
    }

    private Optional<Problem> find(HandlerDefinition handler) {
        return expiring(handler.name()).stream()
                .filter(streams::isStarters)
                .findFirst()
                .map(stream -> ProblemKind.HISTORY_EXPIRES.problem(
                        handler.name(),
                        "handler '" + handler.name() + "' has " + (handler.canReset() ? "@OnReset" : "fromHistory")
                                + ", but its stream '" + stream
                                + "' keeps only recent events, so it cannot be rebuilt completely",
                        "Set " + HistoryPolicies.property(stream) + "=all before events expire. If it needs no older"
                                + " events, set that property to a window such as 7d."));
    }
}
