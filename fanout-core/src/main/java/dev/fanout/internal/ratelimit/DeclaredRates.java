// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ratelimit;

import dev.fanout.ChildSpec;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RateLimitRecords.Source;
import dev.fanout.internal.topology.Announcements;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Stores the lowest rate that a live node declares. Each node advertises its rates as capabilities, so all nodes compute
 * the same value. A limit therefore holds throughout a rolling deploy, and stays stored while no node runs.
 */
final class DeclaredRates {

    private DeclaredRates() {}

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
            Set<Target> targets = new LinkedHashSet<>(child.rates().keySet());
            stored.keySet().stream()
                    .filter(target -> target.child().equals(child.name()))
                    .forEach(targets::add);
            for (Target target : targets) {
                Optional<Rate> lowest = lowest(target, child, alive);
                if (!lowest.equals(Optional.ofNullable(stored.get(target)))
                        && layout.attachment(child.name()).isPresent()) {
                    lowest.ifPresentOrElse(
                            rate -> records.put(target, Source.DECLARED, rate),
                            () -> records.remove(target, Source.DECLARED));
                    changed = true;
                }
            }
        }
        return changed;
    }

    /** Breaks ties by the period, so that all nodes choose the same of two equal rates. */
    private static Optional<Rate> lowest(Target target, ChildSpec<?> own, List<Node> alive) {
        return Stream.concat(
                        Announcements.rates(alive, target),
                        Stream.ofNullable(own.rates().get(target)))
                .min(Comparator.comparingDouble(Rate::eventsPerSecond).thenComparing(Rate::period));
    }
}
