// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

/**
 * Engines that are broken on purpose, each by one line of production code: what a safeguard is worth shows when it is gone.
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
            5,
            "an attachment at the tail begins where an earlier one may have been",
            "dev.fanout.testkit.memory.CursorTable",
            "journal.put(cursors, new Place(attachment.no(), partition), new Cursor(0, position, Counts.NONE));",
            "journal.put(cursors, new Place(attachment.no(), partition), new Cursor(0, 0, Counts.NONE));"),

    WALL_CLOCK_FOR_LIVENESS(
            27,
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
            2,
            "the version that was applied last passes the gate again",
            "dev.fanout.internal.cursor.SlabPlan",
            "} else if (version <= planned.getOrDefault(entity, gate.version())) {",
            "} else if (version < planned.getOrDefault(entity, gate.version())) {"),

    DELAY_EARLY_BY_ONE(
            9,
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
            810,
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

    JUDGED_BY_ANOTHER_LEASE(
            3,
            "every node is judged by the default lease, and not by its own",
            "dev.fanout.internal.node.Liveness",
            "node.leaseLength().toNanos()",
            "dev.fanout.Settings.defaults().leaseLength().toNanos()"),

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
            "gate.get().version() >= awaited.version() - 1;");

    private final long seed;
    private final Change change;

    BrokenEngine(long seed, String sentence, String source, String line, String becomes) {
        this.seed = seed;
        this.change = new Change(sentence, source, line, becomes);
    }

    /** The seed that caught it when it was looked up last, and likely still does. */
    long seed() {
        return seed;
    }

    Change change() {
        return change;
    }
}
