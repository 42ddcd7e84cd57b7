// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.PartitionFunction;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.torture.Checker.Child;
import dev.fanout.postgres.tests.torture.Checker.Promise;
import dev.fanout.postgres.tests.torture.Holds.Point;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The streams and children of a run: one child of each kind, among them a stream with a child of its own and the queue of the {@link
 * Actors}, and what each of them does with an event. Now and then one fails, before or after its effect.
 */
final class Cast {

    static final String TABLE = "create table effect (no bigint generated always as identity, child text not null,"
            + " entity text not null, version bigint not null, event uuid not null, type text not null, node text not null)";

    /** What a transactional child has, as {@link HistoryFiles#effect} reads it; the parameter is the child. */
    static final String EFFECTS =
            "select entity || ' ' || version || ' ' || event || ' ' || type || ' ' || node from effect"
                    + " where child = ? order by no";

    /** What is promised of each. */
    static final Map<String, Child> CHILDREN = Map.of(
            "chronicle", new Child(Promise.AT_LEAST_ONCE),
            "later", new Child(Promise.AT_LEAST_ONCE, Duration.ofSeconds(2)),
            "index", new Child(Promise.NEWEST_WINS),
            "ledger", new Child(Promise.EXACTLY_ONCE),
            "copied", new Child(Promise.EXACTLY_ONCE));

    private static final String COPIES = "copies";
    static final int PARTITIONS = 4;
    private static final int PARTITIONS_OF_COPIES = 3;
    private static final int ATTEMPTS_PER_FAILURE = 300;

    private final Recorder recorder;
    private final Holds holds;
    private final Path directory;
    private final SplittableRandom random;

    Cast(Recorder recorder, Holds holds, Path directory, long seed) {
        this.recorder = recorder;
        this.holds = holds;
        this.directory = directory;
        this.random = new SplittableRandom(seed);
    }

    Fanout<Connection> engine(Storage<Connection> source) {
        EffectFile chronicle = new EffectFile(directory, "chronicle", recorder.node());
        EffectFile later = new EffectFile(directory, "later", recorder.node());
        EffectFile index = new EffectFile(directory, "index", recorder.node());
        // About half of the nodes linger, so the lane moves between relays of both kinds.
        Duration linger = Duration.ofMillis(recorder.node().hashCode() % 2 == 0 ? 0 : 50);
        return Engines.on(source, PARTITIONS)
                .settings(Engines.BRISK.relayLinger(linger))
                .nodeName(recorder.node())
                .listener(recorder)
                .stream(COPIES, stream -> stream.partitions(PARTITIONS_OF_COPIES))
                .child(
                        "chronicle",
                        child -> child.of(Engines.STREAM)
                                .fromBeginning()
                                .projection(
                                        event -> attempt("chronicle", PARTITIONS, event, () -> chronicle.write(event))))
                .child(
                        "later",
                        child -> child.of(Engines.STREAM)
                                .fromBeginning()
                                .delay(CHILDREN.get("later").delay())
                                .projection(event -> attempt("later", PARTITIONS, event, () -> later.write(event))))
                .child(
                        "index",
                        child -> child.of(Engines.STREAM)
                                .fromBeginning()
                                .selfGated(
                                        event -> attempt("index", PARTITIONS, event, () -> index.writeIfNewer(event))))
                .child(
                        "ledger",
                        child -> child.of(Engines.STREAM)
                                .fromBeginning()
                                .transactional((event, tx) ->
                                        attempt("ledger", PARTITIONS, event, () -> insert("ledger", event, tx))))
                .child(Actors.QUEUE, Actors::queue)
                .child("to-copies", child -> child.of(Engines.STREAM).fromBeginning().stream(COPIES))
                .child(
                        "copied",
                        child -> child.of(COPIES)
                                .fromBeginning()
                                .transactional((event, tx) -> attempt(
                                        "copied", PARTITIONS_OF_COPIES, event, () -> insert("copied", event, tx))))
                .build();
    }

    @FunctionalInterface
    private interface Work {
        void run() throws Exception;
    }

    private Outcome attempt(String child, int partitions, Event event, Work effect) throws Exception {
        long no = recorder.begun(
                child, (int) Long.remainderUnsigned(PartitionFunction.hash(event.entity()), partitions), event);
        int luck = luck();
        failIf(luck == 0);
        holds.pass(Point.BEFORE_THE_EFFECT, no);
        effect.run();
        holds.pass(Point.AFTER_THE_EFFECT, no);
        failIf(luck == 1);
        recorder.done(no);
        return Outcome.applied();
    }

    private synchronized int luck() {
        return random.nextInt(2 * ATTEMPTS_PER_FAILURE);
    }

    private static void failIf(boolean failing) {
        if (failing) {
            throw new IllegalStateException("a failure of the test's");
        }
    }

    private void insert(String child, Event event, Connection tx) throws SQLException {
        try (PreparedStatement insert = tx.prepareStatement(
                "insert into effect (child, entity, version, event, type, node) values (?, ?, ?, ?, ?, ?)")) {
            insert.setString(1, child);
            insert.setString(2, Recorder.name(event.entity()));
            insert.setLong(3, event.version());
            insert.setObject(4, event.id());
            insert.setString(5, event.type());
            insert.setString(6, recorder.node());
            insert.executeUpdate();
        }
    }
}
