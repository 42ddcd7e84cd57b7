// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.CodecException;
import dev.fanout.FailureKind;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.consumer.ConsumerSubject;
import dev.fanout.internal.delivery.ChildSubject;
import dev.fanout.internal.queue.FilterSubject;
import java.io.CharConversionException;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Classifies exceptions, and runs the same situations against the three classes that distinguish a poison event from an outage. */
public class FailureVerdictTest {

    private static final Settings SETTINGS = Settings.defaults().attempts(5).undecidedFor(Duration.ofMinutes(15));
    private static final int ROUNDS = 60;
    private static final int NEVER = 0;

    private static final Outcome BUG = Outcome.failed(new IllegalStateException("bug"));
    private static final Outcome REFUSED = Outcome.failed(new ConnectException("refused"));
    private static final Outcome UNDECODABLE = Outcome.failed(new CodecException("bad", new IllegalStateException()));

    private static final Outcome WRAPPED = Outcome.failed(new CompletionException(new OutageException("down", null)));

    private static final List<Map.Entry<Throwable, FailureKind>> KINDS = List.of(
            Map.entry(new OutageException("down", null), FailureKind.OUTAGE),
            Map.entry(new OutageException("down", new CodecException("bad", new EOFException())), FailureKind.OUTAGE),
            Map.entry(new CodecException("truncated", new EOFException()), FailureKind.UNDECODABLE),
            Map.entry(new IOException(new CodecException("bad", new Exception())), FailureKind.UNDECODABLE),
            Map.entry(new CompletionException(new OutageException("down", null)), FailureKind.LIKELY_OUTAGE),
            Map.entry(new RuntimeException(new ConnectException()), FailureKind.LIKELY_OUTAGE),
            Map.entry(new TimeoutException(), FailureKind.LIKELY_OUTAGE),
            Map.entry(new IOException("broken pipe"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("connection lost", "08006"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("disk full", "53100"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLNonTransientException("shutting down", "57P01"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("read-only", "25006"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("idle in transaction", "25P03"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("transaction timeout", "25P04"), FailureKind.LIKELY_OUTAGE),
            Map.entry(new SQLException("aborted transaction", "25P02"), FailureKind.UNSPECIFIC),
            Map.entry(new SQLException("duplicate key", "23505"), FailureKind.UNSPECIFIC),
            Map.entry(new SQLException("no state"), FailureKind.UNSPECIFIC),
            Map.entry(new CharConversionException("a subclass of IOException"), FailureKind.UNSPECIFIC),
            Map.entry(new AssertionError("bug"), FailureKind.UNSPECIFIC));

    /** The last three columns are the round in which a child, a filter function and a consumer give up on an event. */
    private static final List<Situation> TABLE = List.of(
            new Situation("a request to park", Outcome.park("no"), 1, round -> false, 1, 2, 1),
            new Situation("an undecodable event", UNDECODABLE, 1, round -> true, 5, 5, 6),
            new Situation("one fails while others succeed", BUG, 1, round -> true, 5, 5, 6),
            new Situation("a network error while others succeed", REFUSED, 1, round -> true, 5, 5, 6),
            new Situation("many fail while others succeed", BUG, 12, round -> true, 2, 2, 6),
            new Situation("one fails and traffic ends after one success", BUG, 1, round -> round == 1, 5, 5, 6),
            new Situation("one fails without other traffic", BUG, 1, round -> false, 16, 16, 21),
            new Situation("a network error without other traffic", REFUSED, 1, round -> false, 16, 16, 21),
            new Situation("a few fail without other traffic", BUG, 3, round -> false, NEVER, NEVER, NEVER),
            new Situation("a few fail with network errors", REFUSED, 3, round -> false, NEVER, NEVER, NEVER),
            new Situation("a few fail with a wrapped outage", WRAPPED, 3, round -> false, NEVER, NEVER, NEVER),
            new Situation("many fail and nothing succeeds", BUG, 12, round -> false, NEVER, NEVER, NEVER),
            new Situation("many fail until others succeed", BUG, 12, round -> round >= 30, 31, 31, 35));

    /** Drives one of the three classes as its caller in the engine does. */
    public interface Subject {

        /** Records a failure of an entity's event, and returns whether the event is given up. */
        boolean failed(long entity, Outcome outcome);

        void succeeded(long entity);
    }

    /**
     * In each round, a minute apart, {@code failing} entities fail with the outcome. Then another entity succeeds if
     * {@code hasSuccess} accepts the round.
     */
    private record Situation(
            String name, Outcome outcome, int failing, IntPredicate hasSuccess, int child, int filter, int consumer) {

        int firstRoundWithPoison(BiFunction<TestPlatform, Settings, Subject> factory) {
            TestPlatform platform = new TestPlatform();
            Subject subject = factory.apply(platform, SETTINGS);
            for (int round = 1; round <= ROUNDS; round++) {
                for (long entity = 1; entity <= failing; entity++) {
                    if (subject.failed(entity, outcome)) {
                        return round;
                    }
                }
                if (hasSuccess.test(round)) {
                    subject.succeeded(1_000L + round);
                }
                platform.pass(Duration.ofMinutes(1));
            }
            return NEVER;
        }
    }

    @TestFactory
    Stream<DynamicTest> an_exception_is_classified_by_its_cause_chain() {
        return KINDS.stream()
                .map(row -> DynamicTest.dynamicTest(
                        row.getKey().toString(),
                        () -> assertThat(FailureKind.of(row.getKey())).isEqualTo(row.getValue())));
    }

    @TestFactory
    Stream<DynamicTest> an_event_is_given_up_only_with_evidence_against_it() {
        return TABLE.stream()
                .map(row -> DynamicTest.dynamicTest(
                        row.name(),
                        () -> assertThat(List.of(
                                        row.firstRoundWithPoison(ChildSubject::new),
                                        row.firstRoundWithPoison(FilterSubject::new),
                                        row.firstRoundWithPoison(ConsumerSubject::new)))
                                .as(row.name())
                                .containsExactly(row.child(), row.filter(), row.consumer())));
    }
}
