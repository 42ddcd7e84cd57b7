// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import dev.fanout.testkit.simulation.Fault;
import dev.fanout.testkit.simulation.Options;
import dev.fanout.testkit.simulation.Use;
import java.util.List;

/**
 * Faults that the simulation has found, each with the line that takes its mending back, and a seed that meets it. What a seed means
 * changes with the engine, so each also says what a seed must draw to have a chance.
 */
enum MendedFault {
    LEFT_TO_THE_CURSOR_AND_OVERTAKEN(
            169582,
            "a rebuild goes on with an entity of which it has left an event to the cursor",
            "dev.fanout.internal.rebuild.HistoryReader",
            "boolean goesOn = read.more() && !isLeftToCursor(last, read);",
            "boolean goesOn = read.more();",
            Use.REBUILDS,
            Fault.RETENTION),

    FENCED_BY_THE_TOKEN_ALONE(
            52214,
            "the fence compares tokens and not nodes",
            "dev.fanout.testkit.memory.LeaseTable",
            " && held.node().equals(OptionalLong.of(lease.node()));",
            " && held.node().isPresent();",
            Fault.CRASHES,
            Fault.STALLS),

    FORGOTTEN_WHILE_PARKED(
            2099964,
            "that an instance has got an event is forgotten while its queue has parked it",
            "dev.fanout.testkit.memory.MemoryRetention",
            "isParked(queues, entity, version));",
            "false);",
            Use.QUEUES,
            Fault.RETENTION,
            Fault.ATTACHMENTS,
            Fault.REQUEUES,
            Fault.FAILING_CHILDREN),

    WAITING_FOR_OTHERS_LEFT_OUT(
            958,
            "a rebuild leaves out what waits in the outbox for another stream",
            "dev.fanout.testkit.memory.MemoryHistory",
            "database.outbox.events(stream)",
            "database.outbox.events()",
            Use.REBUILDS),

    SET_ASIDE_AS_NEW(
            1050,
            "what a rebuild has set aside comes again as if it were new",
            "dev.fanout.internal.rebuild.HistoryCursors",
            "Aside.OF_HISTORY + one.version(), one.replayed()",
            "Aside.OF_HISTORY + one.version(), false",
            Use.REBUILDS,
            Fault.REQUEUES),

    REBUILT_EARLY(
            1091,
            "a copy that is made beside is brought what is not due yet",
            "dev.fanout.internal.rebuild.FollowingWorker",
            "(int) Math.min(limit, end - from), bytes, delay)",
            "(int) Math.min(limit, end - from), bytes, Duration.ZERO)",
            Use.REBUILDS),

    HISTORY_READ_AHEAD(
            402,
            "a history is read ahead like a log",
            "dev.fanout.internal.cursor.Slabs",
            "return readersOf(at) == 0 ? List.of() : read(at, from, 1, true, log);",
            "return read(at, from, 1, true, log);",
            Use.REBUILDS),

    DISCARDED_AS_PARKED(
            1448,
            "what is discarded ahead of the cursor is counted as parked for ever",
            "dev.fanout.internal.cursor.Replay",
            "ledger.settleAhead(event.position(), Fate.DISCARDED)",
            "ledger.settleAhead(event.position(), Fate.PARKED)",
            Fault.REQUEUES),

    ASKED_AT_ONCE_AGAIN(
            67,
            "who waits asks again and again while the database is away",
            "dev.fanout.internal.Awaiting",
            "isTold = false;",
            "",
            Use.WAITS),

    EMPTIED_AND_LEFT(
            4126,
            "nobody knows of a store that a stale owner has emptied",
            "dev.fanout.internal.rebuild.RebuildWorker",
            "lacking = lacking || history.emptied(lease, rebuild);",
            "lacking = false;",
            Use.REBUILDS,
            Fault.STALLS),

    NEVER_BELOW_A_DETACHED_PARENT(
            4367,
            "who waits below a detached parent that the process does not know is told that the event never comes",
            "dev.fanout.internal.Awaiting",
            "|| beyond(way, layout).anyMatch(appended.streams()::contains);",
            ";",
            Use.WAITS,
            Fault.ATTACHMENTS,
            Fault.DEPLOYMENTS),

    PARKED_AS_LOST(
            357,
            "what is parked ahead of the cursor is counted as lost when the log forgets it",
            "dev.fanout.internal.cursor.Replay",
            "return first > at ? parked.count(attachment, partition, at, first) : 0;",
            "return 0;",
            Fault.RETENTION),

    FIRST_OF_A_PAGE_BLAMED(
            646,
            "a requeue blames the first event of a page for what a later one did",
            "dev.fanout.internal.cursor.Replay",
            "if (refused != null && good > 0 && ",
            "if (refused != null && good < 0 && ",
            Fault.REQUEUES),

    TURNING_IN_CIRCLES(
            2,
            "a cursor goes on at once for an entity that it can not reach",
            "dev.fanout.internal.cursor.Held",
            ".filter(left -> left > 0)",
            ".map(left -> Math.max(0, left))",
            Fault.FAILING_CHILDREN),

    DETACHED_AND_REBUILT(
            277,
            "the rebuild of a child that is detached goes on",
            "dev.fanout.testkit.memory.MemoryAttachments",
            "history.callOff(child);",
            "",
            Use.REBUILDS,
            Fault.ATTACHMENTS),

    FILLED_AND_UNDONE(
            1242,
            "the last place of a rebuild does not wait for the disk",
            "dev.fanout.testkit.memory.MemoryHistory",
            "link.write(moving);",
            "link.writeBehind(moving);",
            Use.REBUILDS,
            Fault.CRASHES),

    PRUNED_AHEAD_OF_A_QUEUE(
            10097,
            "that an instance has got an event is forgotten before its queue has passed it",
            "dev.fanout.testkit.memory.MemoryRetention",
            "Math.min(from, behindAll(queues, partition.partition())),",
            "from,",
            Use.QUEUES,
            Fault.RETENTION,
            Fault.ATTACHMENTS),

    END_UNDONE(
            28070,
            "a rebuild does not look whether a crash has undone its end",
            "dev.fanout.internal.rebuild.RebuildWorker",
            "untilReplaced() {\n        return Next.idleFor(settings.reconcileInterval());",
            "untilReplaced() {\n        return Next.ON_SIGNAL;",
            Use.REBUILDS,
            Fault.CRASHES),

    DISCARDED_BY_THE_HISTORY(
            215073,
            "who takes over a partition that is filled counts what is discarded by where the rebuild stood",
            "dev.fanout.internal.rebuild.Filler",
            "cursors.begin(attachment, partition);",
            "",
            Use.REBUILDS,
            Fault.REQUEUES,
            Fault.FAILING_CHILDREN),

    NUMBERS_THAT_COME_AGAIN(
            35251,
            "an item that got its number after a crash is taken for the one that was claimed",
            "dev.fanout.testkit.memory.ClaimTable",
            "return claim.entityNo() == item.entityNo() && claim.version() == item.version();",
            "return true;",
            Use.QUEUES,
            Fault.CRASHES),

    SLAB_BEYOND_THE_LEASE(
            22,
            "a node that has stood still in the midst of a slab goes on with it",
            "dev.fanout.internal.cursor.CursorWorker",
            "steps, held, () -> ownership.holds(lease), platform);",
            "steps, held, () -> true, platform);",
            Fault.STALLS),

    EMPTIED_IN_AN_OUTAGE(
            5596,
            "a store that was emptied too late is forgotten if the database is away",
            "dev.fanout.internal.node.Reconciler",
            "one.activity.finish();",
            "",
            Use.REBUILDS,
            Fault.STALLS),

    GONE_AND_OVERTAKEN(
            323,
            "others pass a held entity although a record between them is gone",
            "dev.fanout.internal.cursor.Reading",
            "return isGone ? new Log.Slab(List.of(), Optional.empty()) : next;",
            "return next;",
            Fault.HOLES),

    END_OF_A_SLAB_LEFT_OUT(
            811,
            "who passes a held entity leaves out the end of a slab that has become smaller",
            "dev.fanout.internal.cursor.Bypass",
            "unsettled.forEach(this::pass);",
            "",
            Fault.FAILING_CHILDREN,
            Fault.SLOW_CHILDREN),

    DUE_BY_ITS_FIRST_TIME(
            3138,
            "a record in memory is due by a time of publication that a crash has undone",
            "dev.fanout.internal.cursor.Reading",
            "!isStored(due.get(due.size() - 1))",
            "false",
            Fault.CRASHES);

    private final long seed;
    private final Change change;
    private final List<Enum<?>> needs;

    MendedFault(long seed, String sentence, String source, String line, String becomes, Enum<?>... needs) {
        this.seed = seed;
        this.change = new Change(sentence, source, line, becomes);
        this.needs = List.of(needs);
    }

    /** The seed that met it when it was looked up last. */
    long seed() {
        return seed;
    }

    Change change() {
        return change;
    }

    boolean mayBeMetBy(long other) {
        Options drawn = Options.drawn(other);
        return needs.stream()
                .allMatch(need -> drawn.faults().contains(need) || drawn.uses().contains(need));
    }
}
