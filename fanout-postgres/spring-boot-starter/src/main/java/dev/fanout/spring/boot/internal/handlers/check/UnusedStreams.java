// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.Children;
import dev.fanout.FanoutException;
import dev.fanout.HistoryPolicy;
import dev.fanout.Inspector;
import dev.fanout.Rebuilds;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.spring.boot.internal.StatusWarnings;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports properties such as {@code fanout.streams.orders.history} whose stream has no entity type, child or record, because
 * they were probably meant for another stream. It refuses nothing, since an append can name its stream.
 */
final class UnusedStreams {

    private static final Logger LOG = LoggerFactory.getLogger(UnusedStreams.class);

    private UnusedStreams() {}

    static void check(String stream, Inspector inspector, StatusWarnings warnings) {
        report(stream, () -> find(stream, inspector), warnings);
    }

    /** Reports a window on a handler's own stream that prunes nothing, because an event stays while any of its streams keeps it. */
    static void checkWindow(String own, List<String> sources, Rebuilds<?> rebuilds, StatusWarnings warnings) {
        report(own, () -> findWindow(own, sources, rebuilds), warnings);
    }

    private static Optional<Problem> findWindow(String own, List<String> sources, Rebuilds<?> rebuilds) {
        HistoryPolicy all = HistoryPolicy.all();
        List<String> keeping = sources.stream()
                .filter(source -> rebuilds.historyPolicy(source).orElse(all).equals(all))
                .sorted()
                .toList();
        return keeping.isEmpty()
                        || rebuilds.historyPolicy(own)
                                .flatMap(HistoryPolicy::window)
                                .isEmpty()
                ? Optional.empty()
                : Optional.of(ProblemKind.UNUSED_STREAM.problem(
                        own,
                        prefix(own) + ".history prunes no event of the streams " + keeping
                                + ", which keep their whole history",
                        "Set the window in "
                                + keeping.stream()
                                        .map(source -> prefix(source) + ".history")
                                        .collect(Collectors.joining(" and "))
                                + "."));
    }

    private static void report(String stream, Supplier<Optional<Problem>> finder, StatusWarnings warnings) {
        try {
            finder.get().ifPresent(problem -> {
                LOG.warn("{}. {}", problem.cause(), problem.remedy());
                warnings.add(problem, () -> finder.get().isPresent());
            });
        } catch (FanoutException unavailable) {
            LOG.debug("stream '{}' cannot be checked", stream, unavailable);
        }
    }

    /** Asks the database, because other services can add entity types and children. */
    private static Optional<Problem> find(String name, Inspector inspector) {
        Inspector.Topology topology = inspector.topology();
        if (topology.streams().stream().noneMatch(stream -> stream.name().equals(name) && !isUsed(stream, topology))
                || !inspector.tail(name, "", 1).records().isEmpty()) {
            return Optional.empty();
        }
        String remedy = topology.streams().stream()
                .filter(stream -> isUsed(stream, topology))
                .map(Inspector.Stream::name)
                .max(Comparator.comparingDouble(other -> similarity(name, other)))
                .map(other ->
                        "If you meant stream '" + other + "', write " + prefix(other) + " instead. Otherwise set ")
                .orElse("Set ");
        return Optional.of(ProblemKind.UNUSED_STREAM.problem(
                name,
                "the properties under " + prefix(name) + " have no effect, because no entity type is routed to stream '"
                        + name + "', and no handler reads it",
                Inclusions.isOwn(name)
                        ? "Remove them, unless the handler of that name will read several streams."
                        : remedy + prefix(name) + ".entities, unless appends use publish(..)."));
    }

    private static boolean isUsed(Inspector.Stream stream, Inspector.Topology topology) {
        return !stream.entityTypes().isEmpty()
                || topology.children().stream()
                        .filter(child -> child.stored().state() != Children.State.DETACHED)
                        .anyMatch(child -> child.stored().stream().equals(stream.name())
                                || child.target().equals(Optional.of(stream.name())));
    }

    private static String prefix(String stream) {
        return RemedyText.property("fanout.streams", stream);
    }

    /** Returns the share of letter pairs that two names have in common. */
    private static double similarity(String name, String other) {
        String one = name.toLowerCase(Locale.ROOT);
        long shared = IntStream.range(1, one.length())
                .filter(end -> other.toLowerCase(Locale.ROOT).contains(one.substring(end - 1, end + 1)))
                .count();
        return (double) shared / (name.length() + other.length());
    }
}
