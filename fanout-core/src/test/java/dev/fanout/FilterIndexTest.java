// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.json.Jackson3Codec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FilterIndexTest {

    private static final List<String> TYPES =
            List.of("work", "work.done", "work.done.late", "work.", "workers.done", "asset.made", "a.b.c.d");
    private static final List<String> PATTERNS =
            List.of("work", "work.*", "work.done", "work.done.*", "a.*", "a.b.c.*");
    private static final List<String> VALUES =
            List.of("1", "1.0", "\"1\"", "true", "null", "\"x\"", "{\"a\": 1}", "[1]");

    private final FilterIndex<String> index = new FilterIndex<>();

    @Test
    void it_finds_what_trying_all_filters_would_find() {
        Random random = new Random(11);
        Map<String, Filter> all = new HashMap<>();
        for (int round = 0; round < 4_000; round++) {
            String owner = "owner-" + random.nextInt(40);
            if (random.nextInt(3) == 0) {
                assertThat(index.remove(owner)).isEqualTo(all.remove(owner) != null);
            } else {
                Filter filter = filter(random);
                all.put(owner, filter);
                index.put(owner, filter);
            }
            Event event = event(random);
            assertThat(new TreeSet<>(index.passing(event)))
                    .as("%s %s among %s", event.type(), event.payload(), all)
                    .isEqualTo(passing(all, event));
        }
        all.keySet().forEach(index::remove);
        assertThat(index.isEmpty()).isTrue();
    }

    private static Set<String> passing(Map<String, Filter> all, Event event) {
        return all.entrySet().stream()
                .filter(one -> one.getValue().passes(event))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Filter filter(Random random) {
        Filter filter =
                random.nextInt(4) == 0 ? Filter.anyType() : Filter.type(any(PATTERNS, random), any(PATTERNS, random));
        for (int conditions = random.nextInt(3); conditions > 0; conditions--) {
            Filter.Where where = filter.where(any(List.of("payload.a", "payload.a.a", "payload.b"), random));
            filter = switch (random.nextInt(3)) {
                case 0 -> where.exists();
                case 1 -> where.in(1, "x", null);
                default -> where.equalTo(any(List.of(1, "1", true, "x"), random));
            };
        }
        return filter;
    }

    /** Members may be repeated: then the last one counts. */
    private static Event event(Random random) {
        List<String> members = new ArrayList<>();
        for (int left = random.nextInt(4); left > 0; left--) {
            members.add("\"" + any(List.of("a", "b", "c"), random) + "\": " + any(VALUES, random));
        }
        return event(any(TYPES, random), "{" + String.join(", ", members) + "}");
    }

    private static <E> E any(List<E> some, Random random) {
        return some.get(random.nextInt(some.size()));
    }

    @Test
    void of_many_that_want_one_type_with_different_values_only_the_right_one_is_asked(@TempDir Path directory)
            throws IOException {
        for (int i = 0; i < 1_000; i++) {
            // the language would find them all, the name finds one
            index.put(
                    "actor-" + i,
                    Filter.type("work.assigned")
                            .where("payload.lang")
                            .equalTo("java")
                            .where("payload.actor")
                            .equalTo("actor-" + i));
        }
        long asked = countCallsOfPasses(directory.resolve("calls.jfr"), () -> {
            for (int i = 0; i < 1_000; i++) {
                String actor = "actor-" + i;
                assertThat(index.passing(event("work.assigned", "{\"lang\": \"java\", \"actor\": \"" + actor + "\"}")))
                        .containsExactly(actor);
            }
        });
        // The first filter is indexed by the language, which was still selective then, so each lookup asks it too.
        assertThat(asked).isBetween(1_000L, 2_000L);
    }

    /** {@link Filter} is final, so the flight recorder's method tracing counts this thread's calls. */
    private static long countCallsOfPasses(Path file, Runnable lookups) throws IOException {
        try (Recording recording = new Recording()) {
            recording
                    .enable("jdk.MethodTrace")
                    .with("filter", Filter.class.getName() + "::passes")
                    .withThreshold(Duration.ZERO)
                    .withoutStackTrace();
            recording.start();
            lookups.run();
            recording.stop();
            recording.dump(file);
        }
        long thread = Thread.currentThread().threadId();
        return RecordingFile.readAllEvents(file).stream()
                .filter(call -> call.getEventType().getName().equals("jdk.MethodTrace")
                        && call.getThread().getJavaThreadId() == thread)
                .count();
    }

    @Test
    void a_payload_that_nobody_asks_for_is_not_read() {
        index.put("any", Filter.type("asset.*"));
        index.put("kind", Filter.type("work.*").where("payload.kind").equalTo("x"));

        assertThat(index.passing(event("other", "not JSON"))).isEmpty();
    }

    private static Event event(String type, String payload) {
        return new Event(
                UUID.randomUUID(),
                EntityRef.of("asset", "1"),
                1,
                type,
                Payload.of(payload, new Jackson3Codec()),
                Map.of(),
                Instant.EPOCH,
                false);
    }
}
