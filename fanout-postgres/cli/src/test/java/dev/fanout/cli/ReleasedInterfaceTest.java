// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs every released command, and checks what scripts depend on: options, exit codes, and the names and types of the
 * JSON fields. Additions pass. After a release, copy {@code target/released-interface.txt} over the resource.
 */
@FanoutTest
@Tag("long")
@Timeout(240)
class ReleasedInterfaceTest {

    private static final String PINS = "released-interface.txt";

    /** Fields with a fixed set of values, whose value in this scenario does not depend on timing. */
    private static final Set<String> ENUMERATED = Set.of("status", "kind", "form", "action");

    private static final EntityRef A = EntityRef.of("asset", "a");
    private static final EntityRef B = EntityRef.of("asset", "b");

    private final Set<String> actual = new TreeSet<>();
    private final TestDatabase database;
    private final Map<String, String> environment;

    ReleasedInterfaceTest(TestDatabase database) {
        this.database = database;
        this.environment = Run.environment(database);
    }

    @Test
    void released_options_exit_codes_and_json_fields_remain() throws Exception {
        addOptions(new CommandLine(new RootCommand()));
        try (Application app = new Application(database)) {
            runSchemaCommands();
            runParkedCommands(app);
            runQueueCommands(app);
            runChangingCommands(app);
            runFailingCommands();
        }

        Files.write(Path.of("target", PINS), actual);
        try (InputStream in = Objects.requireNonNull(getClass().getResourceAsStream(PINS), PINS)) {
            List<String> released = new String(in.readAllBytes(), UTF_8).lines().toList();
            assertThat(released).isNotEmpty();
            assertThat(released.stream().filter(line -> !actual.contains(line)))
                    .as("released, but now missing")
                    .isEmpty();
        }
    }

    private void runSchemaCommands() throws Exception {
        for (String command : List.of("--version", "completion", "schema", "migrate", "validate")) {
            run(0, command, "");
        }
        run(2, "doctor", "--schema missing");
        runUntilFirstLine("console");
    }

    private void runParkedCommands(Application app) throws Exception {
        app.park(A, "invalid");
        app.park(B, "invalid");
        eventually(() -> Run.of(environment, "status", "--json").out().contains("\"lastError\":{"));
        run(2, "status", "");
        runUntilFirstLine("watch");
        run(0, "parked list", "search --limit 1");
        run(0, "parked show", "search asset a --payloads");
        run(0, "trace", "asset a --payloads");
        run(0, "tail", "assets -n 1 --no-follow --payloads");
        app.causesById.clear();
        run(0, "parked requeue", "search asset a");
        run(0, "parked discard", "search asset b --yes");
        eventually(() -> app.fanout.children().parked("search").isEmpty());
    }

    private void runQueueCommands(Application app) throws Exception {
        Queue queue = app.fanout.queue("hooks");
        queue.register(InstanceSpec.of("acme", "billing").fromBeginning());
        app.deliver(new EntityRef("acme", "asset", "a"));
        eventually(() -> !queue.fail(queue.claim(1, Duration.ofMinutes(1)), "HTTP 410")
                .done()
                .isEmpty());
        run(0, "queue depths", "");
        run(0, "queue dead", "hooks billing --tenant acme --payloads");
        run(0, "queue requeue", "hooks billing --tenant acme");
        eventually(() -> !queue.release(queue.claim(1, Duration.ofMinutes(1)), Duration.ofHours(1))
                .done()
                .isEmpty());
        run(0, "queue failing", "hooks");
        for (String command : List.of("queue pause", "queue resume", "queue retry")) {
            run(0, command, "hooks billing --tenant acme");
        }
        run(0, "detach", "hooks --yes");
    }

    private void runChangingCommands(Application app) {
        run(0, "rebuild", "search --yes");
        run(0, "rebuild", "search --cancel");
        run(0, "erase", "asset b --yes");
        run(0, "erase", "--all --tenant acme --yes");
        run(0, "pause", "search");
        // Without a node, no child can leave the old partitions.
        app.fanout.stop(Duration.ofSeconds(30));
        run(6, "repartition", "assets 3 --yes --timeout 1ms");
        run(0, "resume", "search");
        run(0, "restored", "--yes");
    }

    private void runFailingCommands() throws Exception {
        try (RefusingServer server = new RefusingServer()) {
            Run.of(Map.of(), "status", "--url", server.url("app:password")).exits(3);
        }
        Run.of(environment, "pause", "missing").exits(4);
        Run.of(environment, "detach", "search").exits(5);
        Run.of(environment, "pause").exits(64);
    }

    private void run(int exit, String command, String arguments) {
        Run run = Run.of(environment, (command + " --json " + arguments).split(" "));
        addFields(command + ": ", "", run.exits(exit).json());
    }

    private void runUntilFirstLine(String command) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        FutureTask<Integer> exit = new FutureTask<>(
                () -> new Cli(Run.terminal(out, err, null), environment).run(List.of(command, "--json")));
        Thread thread = new Thread(exit);
        thread.start();
        try {
            eventually(() -> exit.isDone() || out.toString(UTF_8).contains("\n"));
        } finally {
            thread.interrupt();
        }
        assertThat(exit.get()).as(err.toString(UTF_8)).isZero();
        String first = out.toString(UTF_8).lines().findFirst().orElseThrow();
        addFields(command + ": ", "", JsonMapper.shared().readTree(first));
    }

    /** Adds a line for each field, and a second line with its type unless it is null. */
    private void addFields(String prefix, String path, JsonNode node) {
        if (node.isObject()) {
            node.properties().forEach(field -> {
                String name = path + "." + field.getKey();
                actual.add(prefix + name);
                if (ENUMERATED.contains(field.getKey())) {
                    actual.add(prefix + name + " = " + field.getValue());
                }
                addFields(prefix, name, field.getValue());
            });
        } else if (node.isArray()) {
            node.forEach(element -> addFields(prefix, path + "[]", element));
        }
        if (!node.isNull() && !path.isEmpty()) {
            actual.add(prefix + path + " " + node.getNodeType().name().toLowerCase(Locale.ROOT));
        }
    }

    private void addOptions(CommandLine command) {
        String name = command.getCommandSpec().qualifiedName();
        command.getCommandSpec().optionsMap().keySet().forEach(option -> actual.add(name + " " + option));
        command.getSubcommands().values().forEach(this::addOptions);
    }
}
