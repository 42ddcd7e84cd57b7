// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ParkedEntity;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Changes the parked events while {@code parked discard} waits for its answer. */
@Tag("long")
@FanoutTest
class ReviewedDiscardTest {

    private static final EntityRef A = EntityRef.of("asset", "a");
    private static final EntityRef B = EntityRef.of("asset", "b");

    private final TestDatabase database;
    private final Application app;

    ReviewedDiscardTest(TestDatabase database) {
        this.database = database;
        this.app = new Application(database);
    }

    @AfterEach
    void stop() {
        app.close();
    }

    @Test
    void discards_neither_an_entity_nor_an_event_that_is_parked_after_the_question() throws Exception {
        app.park(A, "invalid");

        Run run = confirmAfter("parked discard search --all", () -> {
            app.park(B, "invalid");
            app.deliver(A);
            app.causesById.clear();
        });

        assertThat(run.exits(0).err()).contains("1 parked event of 1 entity");
        assertThat(run.out()).contains("discard of 1 entity");
        eventually(() -> app.fanout.children().parked("search", A).isEmpty());
        assertThat(app.applied).extracting(Event::version).containsExactly(2L);
        assertThat(app.fanout.children().parked("search"))
                .extracting(ParkedEntity::entity)
                .containsExactly(B);
    }

    @Test
    void discards_nothing_if_the_entity_was_released_and_parked_again() throws Exception {
        app.park(A, "invalid");

        Run run = confirmAfter("parked discard search asset a", () -> {
            app.causesById.clear();
            app.fanout.children().requeue("search");
            eventually(() -> app.fanout.children().parked("search").isEmpty());
            app.park(A, "invalid");
        });

        assertThat(run.exits(4).err()).contains("nothing was discarded");
        assertThat(app.fanout.children().parked("search", A)).isPresent();
    }

    private interface Change {
        void run() throws Exception;
    }

    private Run confirmAfter(String line, Change change) {
        BufferedReader operator = new BufferedReader(Reader.nullReader()) {
            @Override
            public String readLine() throws IOException {
                try {
                    change.run();
                } catch (Exception e) {
                    throw new IOException(e);
                }
                return "y";
            }
        };
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Terminal terminal =
                new Terminal(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8), operator, true);
        int exit = new Cli(terminal, Run.environment(database)).run(List.of(line.split(" ", -1)));
        return new Run(exit, out.toString(UTF_8), err.toString(UTF_8));
    }
}
