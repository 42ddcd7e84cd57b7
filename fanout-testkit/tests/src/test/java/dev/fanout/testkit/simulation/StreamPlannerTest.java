// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.testkit.simulation.Deployments.Published;
import dev.fanout.testkit.simulation.Deployments.Replica;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the cases of {@code stream-plans.txt}, whose first lines describe the format. */
class StreamPlannerTest {

    private Replica latest;
    private List<Published> published = List.of();

    static Stream<Arguments> cases() throws IOException {
        try (InputStream file = StreamPlannerTest.class.getResourceAsStream("/stream-plans.txt")) {
            return Stream.of(new String(file.readAllBytes(), StandardCharsets.UTF_8).split("\\R\\R", -1))
                    .skip(1)
                    .map(text -> text.lines().toList())
                    .map(lines -> argumentSet(lines.getFirst(), lines.subList(1, lines.size())));
        }
    }

    @ParameterizedTest
    @MethodSource("cases")
    void the_readers_get_the_planned_streams_and_their_events(List<String> lines) {
        try (Deployments deployments = new Deployments(1)) {
            for (String line : lines) {
                List<String> words = List.of(line.strip().split("\\s+", 2));
                follow(deployments, words.getFirst(), words.getLast());
            }
        }
    }

    private void follow(Deployments deployments, String command, String rest) {
        String first = rest.split(" ", 2)[0];
        String more = rest.substring(first.length()).strip();
        switch (command) {
            case "deploy" -> {
                deployments.running(first).forEach(deployments::stop);
                latest = deployments.start(Release.parse(rest));
            }
            case "add" -> latest = deployments.start(Release.parse(rest));
            case "refuse" -> {
                String[] parts = rest.split(" => ", -1);
                assertThatExceptionOfType(StartRefusedException.class)
                        .isThrownBy(() -> deployments.start(Release.parse(parts[0])))
                        .withMessageContaining(parts[1])
                        .satisfies(refusal ->
                                assertThat(refusal.remedy().orElse("")).contains(parts[2]));
            }
            case "publish" -> {
                published = deployments.publish(deployments.running(first).getFirst());
                deployments.drain();
            }
            case "gets" -> {
                deployments.drain();
                assertThat(published.stream()
                                .filter(event -> deployments.hasReceived(first, event))
                                .map(Published::type))
                        .as("what %s has received", first)
                        .containsExactly(more.isEmpty() ? new String[0] : more.split(" ", -1));
            }
            case "reads" ->
                assertThat(latest.plan()
                                .ofReaders()
                                .getOrDefault(
                                        first, latest.plan().ofSubscribers().get(first)))
                        .as("the stream of %s", first)
                        .isEqualTo(more);
            case "partitions" ->
                assertThat(latest.plan().streams().get(first))
                        .extracting(StreamSpec::partitions)
                        .isEqualTo(Integer.parseInt(more));
            case "healthy" -> assertThat(deployments.problems()).isEmpty();
            default -> throw new IllegalArgumentException(command);
        }
    }
}
