// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.ChildSpec;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.topology.Filters;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Leases.Node;
import dev.fanout.spi.internal.RateLimitRecords;
import dev.fanout.spi.internal.RateLimitRecords.Source;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Stores the lowest rate that a live node declares. Each node advertises its rates as capabilities. It lowers a stored
 * rate at once, and raises or removes one when no live node advertises it. A rolling deploy therefore never exceeds the
 * limit of either release, and a stored limit stays while no node runs.
 */
public final class DeclaredRates {

    private DeclaredRates() {}

    /** Returns the capabilities that name a child's declared rates. */
    public static List<String> capabilities(ChildSpec<?> child) {
        return child.rates().entrySet().stream()
                .map(declared -> capability(declared.getKey(), declared.getValue()))
                .toList();
    }

    /** Ends with a parenthesis, so that earlier releases do not show it as a child. */
    private static String capability(Target target, Rate rate) {
        String name = String.join("\n", target.child(), target.scope().name(), target.tenant(), target.instance());
        return "#rate(" + Filters.fingerprint(name) + " " + rate + ")";
    }

    /** Updates the stored rates of the attached children that this node declares. Returns whether it changed any. */
    static boolean store(
            List<? extends ChildSpec<?>> children,
            List<Limit> limits,
            Layout layout,
            List<Node> alive,
            RateLimitRecords records) {
        Map<Target, Rate> stored = new LinkedHashMap<>();
        limits.forEach(limit -> limit.declared().ifPresent(rate -> stored.put(limit.target(), rate)));
        boolean changed = false;
        for (ChildSpec<?> child : children) {
            for (Map.Entry<Target, Rate> own : child.rates().entrySet()) {
                if (layout.attachment(child.name()).isPresent()
                        && replaces(own.getKey(), own.getValue(), stored, alive)) {
                    records.put(own.getKey(), Source.DECLARED, own.getValue());
                    changed = true;
                }
            }
            for (Map.Entry<Target, Rate> other : stored.entrySet()) {
                if (other.getKey().child().equals(child.name())
                        && !child.rates().containsKey(other.getKey())
                        && !isAdvertised(other.getKey(), other.getValue(), alive)) {
                    records.remove(other.getKey(), Source.DECLARED);
                    changed = true;
                }
            }
        }
        return changed;
    }

    private static boolean replaces(Target target, Rate own, Map<Target, Rate> stored, List<Node> alive) {
        Rate current = stored.get(target);
        return current == null
                || own.eventsPerSecond() < current.eventsPerSecond()
                || (!own.equals(current) && !isAdvertised(target, current, alive));
    }

    private static boolean isAdvertised(Target target, Rate rate, List<Node> alive) {
        String capability = capability(target, rate);
        return alive.stream().anyMatch(node -> node.children().contains(capability));
    }
}
