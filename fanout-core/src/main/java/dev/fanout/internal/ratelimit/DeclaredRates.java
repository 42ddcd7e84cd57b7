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
        return prefix(target) + rate + ")";
    }

    private static String prefix(Target target) {
        String name = String.join("\n", target.child(), target.scope().name(), target.tenant(), target.instance());
        return "#rate(" + Filters.fingerprint(name) + " ";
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
        String prefix = prefix(target);
        Stream<Rate> advertised = alive.stream()
                .flatMap(node -> node.children().stream())
                .filter(capability -> capability.startsWith(prefix))
                .map(capability -> Rate.parse(capability.substring(prefix.length(), capability.length() - 1)));
        return Stream.concat(advertised, Stream.ofNullable(own.rates().get(target)))
                .min(Comparator.comparingDouble(Rate::eventsPerSecond).thenComparing(Rate::period));
    }
}
