// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.statements;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A statement that tests {@code event.streams} for one stream's number would silently miss the events that the stream includes. */
class EventStreamsTest {

    private static final Pattern STREAMS = Pattern.compile("\\b\\w+\\.streams\\b");
    private static final Pattern WITH_ROOTS =
            Pattern.compile("\\w+\\.streams && (\\$\\{include:roots |\\w+\\.roots\\b)");

    /** The statements that read the column in another way, with their number of uses and the reason. */
    private static final Map<String, String> OTHER_USES = Map.ofEntries(
            Map.entry("find-streams.sql", "1: returns the route of a repeated append"),
            Map.entry("schedule-timer.sql", "2: a timer's column"),
            Map.entry("claim-timers.sql", "1: a timer's column"),
            Map.entry("with-copies.sql", "2: the relay's rule"),
            Map.entry("read-unpublished.sql", "2: the relay's rule"),
            Map.entry("count-unrouted.sql", "1: only selects it"),
            Map.entry("find-unrouted-events.sql", "1: the streams that an event went to instead"),
            Map.entry("read-entity-streams.sql", "2: adds the including streams"),
            Map.entry("read-gained-types.sql", "2: selects it, and tests it with the roots under another alias"),
            Map.entry("expire-history.sql", "5: the caller passes the roots"),
            Map.entry("find-prunable.sql", "1: the caller passes the roots"),
            Map.entry("has-history.sql", "1: the caller passes the roots"),
            Map.entry("prune-history.sql", "2: records the route"),
            Map.entry("pruned-types.sql", "2: records the route, and the reader applies the roots"),
            Map.entry("find-routes.sql", "6: policies apply by route"),
            Map.entry("prune-by-policy.sql", "12: policies apply by route"),
            Map.entry("summarize-log.sql", "3: policies apply by route"),
            Map.entry("find-leftovers.sql", "1: tests for any stream"));

    @Test
    void a_statement_finds_the_events_of_a_stream_through_its_roots() throws IOException {
        List<String> unexplained = new ArrayList<>();
        for (String module : List.of("..", "../documents", "../../fanout-testkit")) {
            try (Stream<Path> files = Files.walk(Path.of(module, "src/main/resources"))) {
                for (Path file : files.filter(one -> one.toString().matches(".*sql[/\\\\].*\\.sql"))
                        .toList()) {
                    String sql = Files.readString(file).replaceAll("(?m)--.*", "");
                    long uses = STREAMS.matcher(sql).results().count()
                            - WITH_ROOTS.matcher(sql).results().count();
                    String name = file.getFileName().toString();
                    if (uses > 0 && !OTHER_USES.getOrDefault(name, "").startsWith(uses + ":")) {
                        unexplained.add(name + " has " + uses);
                    }
                }
            }
        }
        assertThat(unexplained)
                .as("uses of event.streams other than `&& ${include:roots STREAM}`")
                .isEmpty();
    }
}
