// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** The gauges of the rate limits. A single instance's limit has none, because no tag holds an instance. */
final class RateLimitMeters {

    private final MeterGroup parent;
    private final BooleanSupplier fresh;
    private final Map<Target, MeterGroup> groups = new HashMap<>();
    private volatile Map<Target, Limit> limits = Map.of();

    RateLimitMeters(MeterGroup parent, BooleanSupplier fresh) {
        this.parent = parent;
        this.fresh = fresh;
    }

    void update(List<Limit> current) {
        limits = current.stream()
                .filter(limit -> limit.target().instance().isEmpty())
                .collect(Collectors.toMap(Limit::target, limit -> limit));
        limits.keySet().forEach(target -> groups.computeIfAbsent(target, this::register));
        groups.forEach((target, group) -> {
            if (!limits.containsKey(target)) {
                group.remove();
            }
        });
        groups.keySet().retainAll(limits.keySet());
    }

    private MeterGroup register(Target target) {
        MeterGroup group = parent.with("child", target.child())
                .with("scope", target.scope().name().toLowerCase(Locale.ROOT));
        group.gauge("fanout.rate.limit", "Events per second that the rate limit permits", () -> {
            Limit limit = limits.get(target);
            return limit != null && fresh.getAsBoolean() ? limit.rate().eventsPerSecond() : Double.NaN;
        });
        return group;
    }
}
