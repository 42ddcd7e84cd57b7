// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.spi.internal.HistoryPolicies;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.spi.internal.engine.EngineAccess;
import dev.fanout.spring.boot.internal.StatusWarnings;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a handler that has {@code @OnReset}, although its default stream prunes the events that a rebuild needs. */
record ExpiringHistory(Fanout<?> fanout, DefaultStreams streams, String handler) {

    private static final Logger LOG = LoggerFactory.getLogger(ExpiringHistory.class);

    void check(StatusWarnings warnings) {
        try {
            find().ifPresent(problem -> {
                LOG.warn("{}. {}", problem.cause(), problem.remedy());
                warnings.add(problem, () -> find().isPresent());
            });
        } catch (FanoutException unavailable) {
            LOG.debug("the history of handler '{}' cannot be checked", handler, unavailable);
        }
    }

    private Optional<Problem> find() {
        return EngineAccess.find(fanout).stream()
                .flatMap(engine -> engine.expiringStreams(handler).stream())
                .filter(streams::isStarters)
                .findFirst()
                .map(stream -> ProblemKind.HISTORY_EXPIRES.problem(
                        handler,
                        "handler '" + handler + "' has @OnReset, but its stream '" + stream
                                + "' keeps only recent events, so it cannot be rebuilt completely",
                        "Set " + HistoryPolicies.property(stream) + "=all before events expire. If it needs no older"
                                + " events, set that property to a window such as 7d."));
    }
}
