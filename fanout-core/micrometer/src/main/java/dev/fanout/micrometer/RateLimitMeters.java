// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import java.util.List;
import java.util.Locale;

/** The gauges of the rate limits. A single instance's limit has none, because no tag holds an instance. */
final class RateLimitMeters extends KeyedMeters<Target, Limit> {

    RateLimitMeters(MeterGroup parent) {
        super(parent, Limit::target);
    }

    void refresh(List<Limit> current) {
        update(current.stream()
                .filter(limit -> limit.target().instance().isEmpty())
                .toList());
    }

    @Override
    List<MeterGroup> register(MeterGroup parent, Target target) {
        MeterGroup group = parent.with("child", target.child())
                .with("scope", target.scope().name().toLowerCase(Locale.ROOT));
        group.gauge(
                "fanout.rate.limit",
                "Events per second that the rate limit permits",
                read(target, limit -> limit.rate().eventsPerSecond()));
        return List.of(group);
    }
}
