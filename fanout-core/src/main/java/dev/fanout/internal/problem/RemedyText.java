// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.InclusionRules;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the values in a remedy, so that its commands and declarations work as printed. */
public final class RemedyText {

    private RemedyText() {}

    /** Quotes a word for bash or zsh. Also escapes a backtick, which would end the command within a remedy. */
    public static String word(String value) {
        if (value.matches("[^`\\p{C}\\p{Zl}\\p{Zp}]+")) {
            return value.matches("[\\w@%+:,./-]+") ? value : "'" + value.replace("'", "'\\''") + "'";
        }
        return "$'" + HexFormat.of().withPrefix("\\x").formatHex(value.getBytes(StandardCharsets.UTF_8)) + "'";
    }

    /** Quotes an argument that may look like an option. No option can follow it. */
    public static String argument(String value) {
        return (value.startsWith("-") ? "-- " : "") + word(value);
    }

    public static String tenantOption(EntityRef entity) {
        return entity.tenant().equals(EntityRef.DEFAULT_TENANT) ? "" : " --tenant=" + word(entity.tenant());
    }

    /** Returns the command that gives up an event. */
    public static String discardCommand(String child, EntityRef entity, long version) {
        return entityCommand("fanout parked discard", child, entity, " --event-version " + version);
    }

    public static String entityCommand(String command, String child, EntityRef entity, String otherOptions) {
        String arguments = " " + word(child) + " " + word(entity.type()) + " " + word(entity.id());
        String options = otherOptions + tenantOption(entity);
        boolean likeOption = entity.type().startsWith("-") || entity.id().startsWith("-");
        return command + (likeOption ? options + " --" + arguments : arguments + options);
    }

    /** Returns the key of a named entry in a properties file. Spring Boot needs brackets around a name with a dot. */
    public static String property(String prefix, String name) {
        return prefix + (name.matches("[\\w-]+") ? "." + name : "[" + name.replace(":", "\\:") + "]");
    }

    /**
     * Says how a stream's children get the events of others, in a way that {@link InclusionRules} accepts. The text starts within a
     * sentence, and lacks the last full stop.
     *
     * @param rebuild the sentences that follow, unless the child must be replaced
     */
    public static String including(Storage<?> store, Layout.Stream own, List<String> others, String rebuild) {
        Layout layout = store.leases().survey().layout();
        Map<Integer, List<Integer>> sources = Inclusions.sources(store);
        List<Layout.Stream> all = layout.streams().stream()
                .filter(one -> others.contains(one.name())
                        || Inclusions.roots(own.no(), sources).contains(one.no()))
                .toList();
        List<Layout.Stream> hosts =
                all.stream().filter(one -> sources.containsKey(one.no())).toList();
        Set<String> types = entityTypes(all.stream());
        // Only the child that lacks the events may receive further entity types.
        Predicate<Layout.Stream> hasOtherReaders = host -> readers(layout, host) > (host.no() == own.no() ? 1 : 0)
                && !entityTypes(Stream.concat(Stream.of(host), layout.sources(host).stream()))
                        .containsAll(types);
        if (hosts.size() > 1
                || hosts.stream().anyMatch(hasOtherReaders)
                || all.stream()
                        .anyMatch(one ->
                                one.lane() != own.lane() || layout.feeding(one).isPresent())) {
            return "import the current state of " + others + " into stream '" + own.name()
                    + "', which cannot include them. " + rebuild;
        }
        // The starter names a default stream after an entity type, and may have to include it for a later handler.
        boolean mustStaySource = own.entityTypes().contains(own.name())
                || hasOtherReaders.test(own)
                || sources.values().stream().anyMatch(included -> included.contains(own.no()));
        if (sources.containsKey(own.no()) || (hosts.isEmpty() && !mustStaySource)) {
            return including(own.name(), others) + ". " + rebuild;
        }
        List<String> names = all.stream()
                .filter(one -> !hosts.contains(one))
                .map(Layout.Stream::name)
                .sorted()
                .toList();
        return "replace the handler with a new, empty fromHistory one on "
                + (hosts.isEmpty()
                        ? "a new stream with `including(\"" + String.join("\", \"", names) + "\")`"
                        : hosts.getFirst().name() + ", and "
                                + including(hosts.getFirst().name(), names));
    }

    private static long readers(Layout layout, Layout.Stream stream) {
        return layout.attachments().stream()
                .filter(child -> child.stream() == stream.no() && !child.isCopy())
                .count();
    }

    private static Set<String> entityTypes(Stream<Layout.Stream> streams) {
        return streams.flatMap(stream -> stream.entityTypes().stream()).collect(Collectors.toSet());
    }

    /** Returns a clause that tells the user to let a stream include others. */
    public static String including(String stream, List<String> sources) {
        return "add `including(\"" + String.join("\", \"", sources) + "\")` to stream '" + stream
                + "' (in Spring Boot, add " + String.join(",", sources) + " to " + property("fanout.streams", stream)
                + ".including)";
    }
}
