// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The gauges of the rate limits. A single instance's limit has none, because no tag holds an instance. */
final class RateLimitMeters extends KeyedMeters<Target, Limit> {

    private final MeterGroup parent;

    RateLimitMeters(MeterGroup parent) {
        this.parent = parent;
    }

    void refresh(List<Limit> current) {
        update(current.stream()
                .filter(limit -> limit.target().instance().isEmpty())
                .collect(Collectors.toMap(Limit::target, limit -> limit)));
    }

    @Override
    List<MeterGroup> register(Target target) {
        MeterGroup group = parent.with("child", target.child())
                .with("scope", target.scope().name().toLowerCase(Locale.ROOT));
        group.gauge(
                "fanout.rate.limit",
                "Events per second that the rate limit permits",
                read(target, limit -> limit.rate().eventsPerSecond()));
        return List.of(group);
    }
}
