// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

/**
 * Engines that are broken on purpose, each by one line of production code: what a safeguard is worth shows when it is gone.
 * Some take back what mended a fault that a seed had found: what a seed means changes with the simulation, the line stays.
 *
 * <p>Most safeguards are the engine's own. Some are the store's, which no engine could break, as the fence is: there the store in
 * memory stands for the one on PostgreSQL.
 */
enum BrokenEngine {
    NO_FENCE(
            8,
            "a stale owner's write is not refused",
            "dev.fanout.testkit.memory.LeaseTable",
            "if (!isOwned(lease)) {",
            "if (token(lease.resource()) < 0) {"),

    TWO_SNAPSHOTS(
            258,
            "the relay asks what still runs in a second statement, with a later snapshot than the one that showed the rows",
            "dev.fanout.internal.relay.RelayWorker",
            "known.frontier.saw(look, full);",
            // a look behind all ids finds no row, and only says what runs
            "known.frontier.saw(new Publication(look.placed(), outbox.publish(new Outbox.Request(lease, lane,"
                    + " new dev.fanout.spi.Frontier(Integer.MAX_VALUE, List.of()), false, false, 1, 0, false, Map.of(), false))"
                    + ".running(), look.next()), full);"),

    ACKNOWLEDGED_BEFORE_THE_EFFECT(
            0,
            "a slab is acknowledged whatever the projection said",
            "dev.fanout.internal.cursor.ForeignDelivery",
            "group.answers().outcomes()",
            "group.events().stream().map(event -> Outcome.applied()).toList()"),

    CURSOR_BEFORE_THE_ACKNOWLEDGEMENT(
            0,
            "the cursor passes what is not settled",
            "dev.fanout.internal.cursor.SlabPlan",
            "while (settled < slab && fates[settled] != Fate.PENDING) {",
            "while (settled < slab) {"),

    EPOCH_IGNORED(
            59,
            "a child that is attached anew goes on with what was made for the attachment before",
            "dev.fanout.internal.Drives",
            "&& child.attachment().equals(other.attachment())",
            ""),

    TAIL_IGNORED(
            3,
            "an attachment at the tail begins where an earlier one may have been",
            "dev.fanout.testkit.memory.CursorTable",
            "journal.put(cursors, new Place(attachment.no(), partition), new Cursor(0, position, Counts.NONE));",
            "journal.put(cursors, new Place(attachment.no(), partition), new Cursor(0, 0, Counts.NONE));"),

    WALL_CLOCK_FOR_LIVENESS(
            19,
            "the wall clock decides who is alive",
            "dev.fanout.internal.LocalNode",
            // the reconciler reads its clock for nothing else
            "platform, listener, outages,",
            "new " + WallClock.class.getName() + "(platform, store.retention()::now), listener, outages,"),

    NO_CHECK_OF_THE_TAIL(
            175,
            "a relay publishes although the log has lost what it remembers",
            "dev.fanout.internal.relay.RelayWorker",
            "known.tails,",
            "Map.of(),"),

    GATE_OFF_BY_ONE(
            27,
            "the version that was applied last passes the gate again",
            "dev.fanout.internal.cursor.SlabPlan",
            "} else if (version <= planned.getOrDefault(entity, gate.version())) {",
            "} else if (version < planned.getOrDefault(entity, gate.version())) {"),

    DELAY_EARLY_BY_ONE(
            2,
            "a record is delivered a millisecond before it is due",
            "dev.fanout.internal.cursor.Reading",
            "log.read(partition, position, limit, bytes, delay);",
            "log.read(partition, position, limit, bytes, delay.minusMillis(1));"),

    DROPPED_UNCOUNTED(
            13,
            "records that were removed before they were delivered are passed over silently",
            "dev.fanout.internal.cursor.SlabPlan",
            "return counts.plus(new Counts(0, 0, 0, 0, 0, 0, to() - since - counts.sum()));",
            "return counts;"),

    SLEEP_WITHOUT_THE_WAIT(
            28,
            "the relay sleeps while transactions run that found it awake",
            "dev.fanout.internal.relay.Wakefulness",
            "if (look.running() >= horizon) {",
            "if (look.running() >= 0) {"),

    STEP_WITHOUT_THE_COMPARISON(
            82,
            "a step is written although the ledger does not stand where it begins",
            "dev.fanout.testkit.memory.CursorTable",
            "if (head.step() != from.step() || head.position() != from.position()) {",
            "if (head.step() < 0) {"),

    PARKED_OVERTAKEN(
            0,
            "a later event of a parked entity is delivered",
            "dev.fanout.internal.cursor.SlabPlan",
            "} else if (gate.parked()) {",
            "} else if (gate.parked() && held.test(record)) {"),

    REQUEUED_OUTSIDE_THE_LOOP(
            646,
            "a request for parked events is carried out by who hears of it, beside the loop of the partition's owner",
            "dev.fanout.internal.cursor.CursorWorker",
            """
                public void asked() {
                    asked.set(true);
            """,
            """
                public void asked() {
                    try { replay(); } catch (Exception failure) { doubt(); }
            """),

    MISSING_ID_GIVEN_UP(
            1,
            "an id that is missing is given up at the next look",
            "dev.fanout.internal.relay.FrontierTracker",
            "if (!ended || gap.to > shown) {",
            "if (gap.to > shown) {"),

    GIVEN_UP_BEHIND_A_FULL_SLAB(
            7,
            "a range is given up by a look that did not reach it",
            "dev.fanout.internal.relay.FrontierTracker",
            "long shown = full ? placed.get(placed.size() - 1).id() : Long.MAX_VALUE;",
            "long shown = Long.MAX_VALUE;"),

    REBUILT_AHEAD_OF_THE_CURSOR(
            25,
            "a rebuild brings as a replay what the child's cursor has yet to deliver",
            "dev.fanout.internal.rebuild.HistoryReader",
            "turn(read.records().stream().filter(record -> !undelivered.has(record)).toList());",
            "turn(read.records());"),

    LEFT_TO_THE_CURSOR_AND_OVERTAKEN(
            29169,
            "a rebuild goes on with an entity of which it has left an event to the cursor",
            "dev.fanout.internal.rebuild.HistoryReader",
            "boolean goesOn = read.more() && !isLeftToCursor(last, read);",
            "boolean goesOn = read.more();"),

    JUDGED_BY_ANOTHER_LEASE(
            4,
            "every node is judged by the default lease, and not by its own",
            "dev.fanout.internal.node.Liveness",
            "node.leaseLength().toNanos()",
            "dev.fanout.Settings.defaults().leaseLength().toNanos()"),

    FENCED_BY_THE_TOKEN_ALONE(
            6539,
            "the fence compares tokens and not nodes",
            "dev.fanout.testkit.memory.LeaseTable",
            " && held.node().equals(OptionalLong.of(lease.node()));",
            " && held.node().isPresent();"),

    FORGOTTEN_WHILE_PARKED(
            6539,
            "that an instance has got an event is forgotten while its queue has parked it",
            "dev.fanout.testkit.memory.MemoryRetention",
            "isParked(queues, entity, version));",
            "false);"),

    WAITING_FOR_OTHERS_LEFT_OUT(
            958,
            "a rebuild leaves out what waits in the outbox for another stream",
            "dev.fanout.testkit.memory.MemoryHistory",
            "database.outbox.events(stream)",
            "database.outbox.events()"),

    SET_ASIDE_AS_NEW(
            5241,
            "what a rebuild has set aside comes again as if it were new",
            "dev.fanout.internal.rebuild.HistoryCursors",
            "Aside.OF_HISTORY + one.version(), one.replayed()",
            "Aside.OF_HISTORY + one.version(), false"),

    REBUILT_EARLY(
            920,
            "a copy that is made beside is brought what is not due yet",
            "dev.fanout.internal.rebuild.FollowingWorker",
            "(int) Math.min(limit, end - from), bytes, delay)",
            "(int) Math.min(limit, end - from), bytes, Duration.ZERO)"),

    HISTORY_READ_AHEAD(
            402,
            "a history is read ahead like a log",
            "dev.fanout.internal.cursor.Slabs",
            "return readersOf(at) == 0 ? List.of() : read(at, from, 1, true, log);",
            "return read(at, from, 1, true, log);"),

    DISCARDED_AS_PARKED(
            1448,
            "what is discarded ahead of the cursor is counted as parked for ever",
            "dev.fanout.internal.cursor.Replay",
            "ledger.settleAhead(event.position(), Fate.DISCARDED)",
            "ledger.settleAhead(event.position(), Fate.PARKED)"),

    GIVEN_TOO_EARLY(
            25,
            "a rebuild takes the event behind the last one that the child was given for one that it was given, too",
            "dev.fanout.internal.rebuild.Undelivered",
            "version > given.getOrDefault(entity, 0L)",
            "version > given.getOrDefault(entity, 0L) + 1"),

    HELD_BACK_OVERTAKEN(
            4,
            "a later event of an entity is handed out while an earlier one waits for its next attempt",
            "dev.fanout.testkit.memory.ClaimTable",
            "putBehind(line, now);",
            ""),

    OLDEST_CONTRIBUTION(
            0,
            "a rollup keeps the oldest contribution that a slab has of an entity",
            "dev.fanout.postgres.rollup.Changes",
            "? other : one",
            "? one : other"),
    APPLIED_TOO_EARLY(
            13,
            "who waits is told that an event is applied when the one before it is",
            "dev.fanout.internal.Question",
            "gate.get().version() >= awaited.version();",
            "gate.get().version() >= awaited.version() - 1;"),

    ASKED_AT_ONCE_AGAIN(
            95,
            "who waits asks again and again while the database is away",
            "dev.fanout.internal.Awaiting",
            "isTold = false;",
            ""),

    EMPTIED_AND_LEFT(
            3186,
            "nobody knows of a store that a stale owner has emptied",
            "dev.fanout.internal.rebuild.RebuildWorker",
            "lacking = lacking || history.emptied(lease, rebuild);",
            "lacking = false;"),

    NEVER_BELOW_A_DETACHED_PARENT(
            4367,
            "who waits below a detached parent that the process does not know is told that the event never comes",
            "dev.fanout.internal.Awaiting",
            "|| beyond(way, layout).anyMatch(appended.streams()::contains);",
            ";");

    private final long seed;
    private final String sentence;
    private final String source;
    private final String line;
    private final String becomes;

    BrokenEngine(long seed, String sentence, String source, String line, String becomes) {
        this.seed = seed;
        this.sentence = sentence;
        this.source = source;
        this.line = line;
        this.becomes = becomes;
    }

    /** The seed that caught it when it was looked up last, and likely still does. */
    long seed() {
        return seed;
    }

    /** Whether it takes back what mended a fault that the simulation had found, which may be a rare one. */
    boolean isRegression() {
        return switch (this) {
            case LEFT_TO_THE_CURSOR_AND_OVERTAKEN,
                    FENCED_BY_THE_TOKEN_ALONE,
                    FORGOTTEN_WHILE_PARKED,
                    WAITING_FOR_OTHERS_LEFT_OUT,
                    SET_ASIDE_AS_NEW,
                    REBUILT_EARLY,
                    HISTORY_READ_AHEAD,
                    DISCARDED_AS_PARKED,
                    ASKED_AT_ONCE_AGAIN,
                    EMPTIED_AND_LEFT,
                    NEVER_BELOW_A_DETACHED_PARENT -> true;
            default -> false;
        };
    }

    /** The class whose source is changed. */
    String source() {
        return source;
    }

    /** Changes the source; what is not there exactly once can't be changed. */
    String change(String text) {
        int at = text.indexOf(line);
        if (at < 0 || text.indexOf(line, at + 1) >= 0) {
            throw new IllegalStateException(source + " does not have exactly one line: " + line);
        }
        return text.substring(0, at) + becomes + text.substring(at + line.length());
    }

    /** Returns what is wrong with it. */
    @Override
    public String toString() {
        return sentence;
    }
}
