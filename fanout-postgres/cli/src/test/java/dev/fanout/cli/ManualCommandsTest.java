// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.internal.Command;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the manual's {@code fanout} and {@code psql} commands, each block on a new {@link ManualShop}. Every
 * question is answered with yes. {@link ManualCoverageTest} accounts for the other commands.
 *
 * <p>Starts its own server, because one block creates roles.
 */
@Tag("long")
@Timeout(120)
class ManualCommandsTest {

    private interface Step {
        void run(ManualShop shop) throws Exception;
    }

    /** The state that the pages describe before a command, a part of its output, and what it then brings about. */
    private record Case(String command, Step before, String output, Predicate<ManualShop> after) {

        Case(String command, String output) {
            this(command, _ -> {}, output);
        }

        Case(String command, Step before, String output) {
            this(command, before, output, _ -> true);
        }
    }

    /** The first case whose expression matches the start of a command applies. A command needs none. */
    private static final List<Case> CASES = List.of(
            new Case("fanout status --json", "\"status\":\"ok\""),
            new Case("fanout (status|watch)", "nothing is stuck or parked"),
            new Case("fanout doctor", "GROWTH PER DAY"),
            new Case("fanout console", "console runs until Ctrl-C"),
            new Case("fanout settings", "concurrency"),
            new Case("fanout trace order 7 --tenant acme --payloads", "teapot"),
            new Case("fanout trace", ManualShop::placeOrder, "order.placed"),
            new Case("fanout timers", ManualShop::scheduleExpiry, "expire-7"),
            new Case("fanout parked (list|show)", ManualShop::parkOrder, "too long"),
            new Case(
                    "fanout parked requeue names@1",
                    ManualShop::blockSwitchOfNames,
                    "requeue of 1 entity",
                    ManualShop::namesHasSwitched),
            new Case(
                    "fanout parked .* --event-version",
                    ManualShop::parkOrder,
                    "Discarded version 1",
                    s -> !s.isParked()),
            new Case("fanout parked (requeue|discard)", ManualShop::parkOrder, "of 1 entity", s -> !s.isParked()),
            new Case("fanout retry", ManualShop::parkOrder, "order/7", s -> !s.isParked()),
            new Case("fanout queue dead", ManualShop::failInvoice, "no address"),
            new Case("fanout queue requeue", "Requeued 1 item"),
            new Case("fanout pause", "is now paused"),
            new Case("fanout resume", "is resumed"),
            new Case("fanout detach", "is now detached"),
            new Case("fanout rate set", "until it is reset"),
            new Case("fanout rate reset", "is 20/s, as declared"),
            new Case("fanout repartition", "8 partitions"),
            new Case("fanout rebuild .* --accept-fewer-rows", ManualShop::blockSwitchOfRevenue, "had 3 rows"),
            new Case("fanout rebuild", ": done after"),
            new Case("fanout audit repair", "Repaired 1 entry"),
            new Case("fanout audit", ManualShop::damageSearch, "different"),
            new Case("fanout resolve filter_rollout", ManualShop::rollBackSales, "Resolved"),
            new Case("fanout resolve rebuild_incomplete", ManualShop::addRefundsToRevenue, "Resolved"),
            new Case("fanout resolve lost_records", ManualShop::loseRecordOfSearch, "Resolved"),
            new Case("fanout documents trigger-sql", "Records changes for documents product"),
            new Case("fanout documents", "product"),
            new Case("fanout restored", s -> s.node.close(), "fanout rebuild totals"),
            new Case("fanout upgraded", ManualShop::moveDatabase, "Confirmed for", s -> !s.has("needs_rebuild")),
            new Case("fanout migrate", s -> s.replaceSchema(InstallScript.upTo(76)), "is migrated to this release"),
            new Case("fanout schema", s -> s.replaceSchema(""), "shop_runner"),
            new Case("psql -c \"grant", _ -> {}, "GRANT ROLE", ManualCommandsTest::shopMayAppend));

    private static final Set<String> ENDLESS = Set.of("watch", "console", "tail");
    private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|#.*|(\\S+)");

    private static EmbeddedPostgres server;
    private static DatabaseTemplate template;

    @TempDir
    Path directory;

    @BeforeAll
    static void startServer() {
        server = EmbeddedPostgres.start();
        server.database("postgres").execute("create role app login superuser; create role shop login");
        template = server.template(source -> PostgresStore.of(source).close());
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    /** Returns each distinct block once, with the commands that no other list claims. */
    static Stream<List<String>> blocks() throws IOException {
        return ShellBlock.all().stream()
                .map(ManualCoverageTest::unlisted)
                .filter(commands -> !commands.isEmpty())
                .distinct();
    }

    static boolean canRun(String command) {
        return command.matches("(?s)(fanout|psql|export DATABASE_URL=).*");
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("blocks")
    void each_command_does_what_its_page_says(List<String> commands) throws Exception {
        assertThat(commands).allMatch(ManualCommandsTest::canRun);
        try (ManualShop shop = new ManualShop(template.newDatabase(), commands)) {
            Map<String, String> environment = new HashMap<>(Map.of(
                    "PGHOST", "127.0.0.1",
                    "PGPORT", Integer.toString(server.port()),
                    "PGDATABASE", shop.database.name(),
                    "PGUSER", server.user()));
            for (String command : commands) {
                Case expected = CASES.stream()
                        .filter(known -> Pattern.compile(known.command())
                                .matcher(command)
                                .lookingAt())
                        .findFirst()
                        .orElse(new Case(command, ""));
                expected.before().run(shop);

                Run run = execute(fillIn(command, environment), environment);

                assertThat(run.exit())
                        .as("%s%n%s%s", command, run.out(), run.err())
                        .isEqualTo(expectedExit(command));
                assertThat(run.out()).as(command).contains(expected.output());
                eventually(() -> expected.after().test(shop));
            }
        }
    }

    /** The audit lists a finding, and the doctor warns that the test's server has no fsync. */
    private static int expectedExit(String command) {
        if (command.equals("fanout audit search --payloads")) {
            return Exit.CRITICAL.code();
        }
        return (command.startsWith("fanout doctor") ? Exit.WARNING : Exit.OK).code();
    }

    /** Replaces the page's database, port and placeholder by those of this test. */
    private static String fillIn(String command, Map<String, String> environment) {
        String address = "127.0.0.1:" + server.port() + "/" + environment.get("PGDATABASE");
        String filled = command.replaceAll("localhost(:5432)?/shop", address).replace("--port 8090", "--port 0");
        assertThat(filled.replace("postgres://app@" + address, ""))
                .as("a command must name no other server")
                .doesNotContainPattern("://|host| -h");
        if (filled.contains("--cause KEY")) {
            Run causes = Run.of(environment, "parked", "list", "--json").exits(0);
            return filled.replace("KEY", causes.json().findValue("key").asString());
        }
        return filled;
    }

    private Run execute(String command, Map<String, String> environment) throws Exception {
        if (command.startsWith("export ")) {
            environment.put("DATABASE_URL", command.split("=", 2)[1]);
            return new Run(0, "", "");
        }
        if (command.startsWith("psql ")) {
            Command.Result result = Command.run(
                    List.of("bash", "-ec", "cd \"$0\"; " + command, directory.toString()),
                    environment,
                    Duration.ofMinutes(1));
            return new Run(result.exitCode(), result.output(), "");
        }
        String[] redirected = command.split(" > ", 2);
        List<String> arguments = words(redirected[0].substring("fanout".length()));
        Run run = ENDLESS.contains(arguments.getFirst())
                ? untilFirstOutput(arguments, environment)
                : Run.answering("y\n", environment, arguments.toArray(String[]::new));
        if (redirected.length == 2) {
            Files.writeString(directory.resolve(redirected[1]), run.out());
        }
        return run;
    }

    private static List<String> words(String line) {
        List<String> words = new ArrayList<>();
        for (Matcher word = WORD.matcher(line); word.find(); ) {
            for (int group = 1; group <= word.groupCount(); group++) {
                if (word.group(group) != null) {
                    words.add(word.group(group));
                }
            }
        }
        return words;
    }

    /** Interrupts the command, as Ctrl-C does. */
    private static Run untilFirstOutput(List<String> arguments, Map<String, String> environment) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        FutureTask<Integer> exit =
                new FutureTask<>(() -> new Cli(Run.terminal(out, err, null), environment).run(arguments));
        Thread thread = Thread.ofPlatform().start(exit);
        try {
            eventually(() -> exit.isDone() || out.toString(UTF_8).contains("\n"));
        } finally {
            thread.interrupt();
        }
        return new Run(exit.get(), out.toString(UTF_8), err.toString(UTF_8));
    }

    private static boolean shopMayAppend(ManualShop shop) {
        return shop.database.number("select has_table_privilege('shop', 'fanout.event', 'insert')::int") == 1;
    }
}
