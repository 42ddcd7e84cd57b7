// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** With a heap of 256 MiB, an append is written or refused, and never runs out of memory. */
@FanoutTest
@Tag("long")
class SmallHeapTest {

    @Test
    void oversized_input_is_refused_and_a_batch_near_the_limit_is_written(TestDatabase database) {
        try (ChildJvm jvm = ChildJvm.running(Appender.class)
                .options("-Xmx256m")
                .arguments(database.jdbcUrl(), database.user(), database.password())
                .start()) {
            assertThat(jvm.awaitExit(Duration.ofMinutes(3))).as(jvm::output).isZero();
            assertThat(jvm.output())
                    .contains(
                            "large batch: refused",
                            "many events: refused",
                            "huge object: refused",
                            "huge text: refused",
                            "near the limit: written");
        }
    }

    /** The application in the child JVM. */
    public static final class Appender {

        private Appender() {}

        public static void main(String[] args) throws Exception {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(args[0]);
            source.setUser(args[1]);
            source.setPassword(args[2]);
            try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(source)).stream(
                            "assets", stream -> stream.entities("asset"))
                    .build()) {
                append(fanout, "large batch", 100_000, i -> asset(i).event("made", "x".repeat(1_000) + i));
                Append tiny = asset(0).event("made", null);
                append(fanout, "many events", 2_000_000, i -> tiny);
                append(
                        fanout,
                        "huge object",
                        1,
                        i -> asset(i).event("made", Collections.nCopies(1_000_000, "x".repeat(1_000))));
                append(fanout, "huge text", 1, i -> asset(i).eventJson("made", '"' + "x".repeat(60_000_000) + '"'));
                append(fanout, "near the limit", 4_500, i -> asset(i).event("made", "€" + "x".repeat(10_000) + i));
            }
        }

        private static Append asset(int number) {
            return Append.to("asset", "a" + number);
        }

        private static void append(Fanout<Connection> fanout, String name, int count, IntFunction<Append> append)
                throws Exception {
            List<Append> batch = IntStream.range(0, count).mapToObj(append).toList();
            try {
                fanout.inTransaction(tx -> fanout.append(tx, batch));
                System.out.println(name + ": written");
            } catch (AppendRefusedException refusal) {
                System.out.println(name + ": refused");
            }
        }
    }
}
