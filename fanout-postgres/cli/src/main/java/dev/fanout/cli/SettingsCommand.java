// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Inspector;
import dev.fanout.RateLimits;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Shows a child's settings: those of its attachment, those that a node last declared, and its rate limits. */
@Command(
        name = "settings",
        description = "Show the effective settings of a handler, queue or child stream.",
        footer = "%nIn JSON, 'joins' is 'declared', 'inferred', 'no', 'undecided' until the handler receives a second"
                + " entity type, or 'given_up' after a repartition.")
final class SettingsCommand implements Action {

    /** The stored names, in the order of the output. */
    private static final List<String> DECLARED = List.of(
            "concurrency",
            "timeoutMillis",
            "maxAttempts",
            "fallback",
            "retryScheduleMillis",
            "retryOn",
            "noRetryOn",
            "joins",
            "strictOrder",
            "transactionPerEvent",
            "latestOnly",
            "backOffByInstance",
            "dropBehind",
            "filter",
            "filterFunction",
            "origin");

    @Parameters(paramLabel = "CHILD", description = "The handler, queue or child stream.")
    String name = "";

    @Override
    public Exit run(Session session) {
        session.requireAttached(name);
        Inspector inspector = session.fanout().inspect();
        Inspector.Topology topology = inspector.topology();
        Inspector.Child child = topology.children().stream()
                .filter(one -> one.stored().name().equals(name))
                .findFirst()
                .orElseThrow(() -> session.notAttached(name));
        Map<String, Object> settings = Json.object(
                "child", name,
                "kind", child.kind(),
                "state", child.stored().state(),
                "stream", child.stored().stream(),
                "delayMillis", child.stored().delay());
        topology.streams().stream()
                .filter(stream -> stream.name().equals(child.stored().stream()))
                .forEach(stream -> settings.put("partitions", stream.partitions()));
        child.target().ifPresent(target -> settings.put("target", target));
        Map<String, String> declared = EngineAccess.of(inspector).settings(name);
        DECLARED.forEach(key ->
                Optional.ofNullable(declared.get(key)).ifPresent(text -> settings.put(key, parse(key, text))));

        Table table = new Table("SETTING", "VALUE");
        settings.forEach((key, value) ->
                table.add(key.replace("Millis", ""), describe(key, format(value), child.kind(), declared)));
        List<String> lines = table.linesOr("");
        List<RateLimits.Limit> limits = session.fanout().rateLimits().list().stream()
                .filter(limit -> limit.target().child().equals(name))
                .toList();
        lines.add("");
        lines.addAll(RateCommands.table(limits));
        settings.put("rateLimits", limits.stream().map(RateCommands::json).toList());
        session.output().result(settings, lines);
        caveat(inspector, declared).ifPresent(session.output()::note);
        return Exit.OK;
    }

    private Optional<String> caveat(Inspector inspector, Map<String, String> declared) {
        if (declared.isEmpty()) {
            return Optional.of("No node has stored the declared settings of " + name
                    + ". Start the application with this release.");
        } else if (inspector.nodes().stream().noneMatch(node -> node.children().contains(name))) {
            return Optional.of("No node runs " + name + ". These are the settings that a node declared last.");
        }
        return Optional.empty();
    }

    private static Object parse(String key, String text) {
        List<String> elements = text.isEmpty() ? List.of() : List.of(text.split(",", -1));
        Optional<String> value = Optional.of(text).filter(any -> !text.isEmpty());
        return switch (key) {
            case "concurrency", "maxAttempts" -> value.map(Integer::valueOf);
            case "timeoutMillis" -> value.map(SettingsCommand::millis);
            case "retryScheduleMillis" ->
                elements.stream().map(SettingsCommand::millis).toList();
            case "retryOn", "noRetryOn" -> elements;
            case "joins", "filter", "filterFunction", "origin" -> value;
            default -> value.map(Boolean::valueOf);
        };
    }

    private static Duration millis(String text) {
        return Duration.ofMillis(Long.parseLong(text));
    }

    private static String format(Object value) {
        return switch (value) {
            case Optional<?> optional -> optional.map(SettingsCommand::format).orElse("-");
            case List<?> list ->
                list.isEmpty()
                        ? "-"
                        : list.stream().map(SettingsCommand::format).collect(Collectors.joining(", "));
            case Boolean flag -> flag ? "yes" : "no";
            default -> Table.format(value);
        };
    }

    private static String describe(String key, String value, Inspector.Kind kind, Map<String, String> declared) {
        if (key.equals("concurrency")) {
            return value + (kind == Inspector.Kind.QUEUE ? " per process" : " per partition");
        }
        return switch (key + " " + value) {
            case "retryScheduleMillis -" ->
                declared.getOrDefault("maxAttempts", "").isEmpty()
                        ? "the default, for up to three days"
                        : "the default, up to maxAttempts";
            case "joins declared", "joins inferred" -> "yes, " + value;
            case "joins undecided" -> "once it receives a second entity type";
            case "joins given_up" -> "no, a repartition has given up the declared order";
            default -> value;
        };
    }
}
