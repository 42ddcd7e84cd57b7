// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.Upstream;
import dev.fanout.testkit.memory.RebuildTable.RebuildRow;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Implements {@link RebuildRecords} in memory. */
final class MemoryRebuildRecords implements RebuildRecords {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final RebuildCursors rebuildCursors;

    MemoryRebuildRecords(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.rebuildCursors = new RebuildCursors(database);
    }

    @Override
    public boolean begin(Order order) {
        return nodeConnection.write(() -> start(order));
    }

    /** Starts a rebuild in the caller's transaction. */
    boolean start(Order order) {
        Attachment child = requireActive(order.child());
        if (order.form() != Form.DRILL
                && Inclusions.isBackfilled(child)
                && running(order.child())
                        .filter(run -> run.rebuild().form() == Form.IN_PLACE)
                        .isPresent()) {
            cancelRebuild(order.child()); // an automatic backfill yields
        }
        Optional<RebuildRow> running = running(order.child());
        if (running.isPresent()) {
            checkSame(order, running.get());
            return false;
        }
        rebuildCursors.checkSealedPartitions(child);
        Upstream.checkRebuildable(child, database.layout.children());
        if (Inclusions.isAwaiting(child)) {
            MemoryInclusions.skipToBoundary(database, child);
        }
        Attachment backfilled = order.form() != Form.IN_PLACE
                ? database.layout.addGeneration(child, 1 + maxGeneration(child), order.epoch())
                : database.layout.renew(child, order.epoch());
        partitions(child)
                .forEach(at ->
                        database.cursors.attach(backfilled, at.partition(), rebuildCursors.startPosition(child, at)));
        MemoryInclusions.checkIncluded(database, backfilled);
        if (order.form() == Form.IN_PLACE) {
            revokeLeases(child);
            rebuildCursors.inheritGates(child, backfilled, partitions(child), order.effects());
        }
        database.rebuilds.began(backfilled.no(), new Beginning(now(), 0));
        database.rebuilds.add(rebuildRow(order, backfilled, Math.max(maxGeneration(child), backfilled.generation())));
        database.wakes.changed();
        return true;
    }

    private Attachment requireActive(String child) {
        Stored stored = database.layout
                .child(child)
                .filter(known -> known.state() != Attachments.State.DETACHED)
                .orElseThrow(() -> new StartRefusedException(
                        "child '" + child + "' is not rebuilt: it is not attached; attach it first"));
        if (stored.state() == Attachments.State.PAUSED) {
            throw new StartRefusedException("child '" + child
                    + "' is not rebuilt: it is paused, so the backfill would not run; resume it first");
        }
        return stored.attachment();
    }

    private static void checkSame(Order order, RebuildRow running) {
        Form form = running.rebuild().form();
        if (form != order.form() || running.cancelled()) {
            throw new StartRefusedException(
                    "child '" + order.child() + "' is not rebuilt " + order.form() + ": a rebuild " + form
                            + (running.cancelled()
                                    ? " was called off and is still dropping its generation; start again when it has finished"
                                    : " is under way; wait for it, or cancel it"));
        }
    }

    private Optional<RebuildRow> running(String child) {
        return database.rebuilds
                .find(child)
                .filter(run -> !run.rebuild().state().isOver());
    }

    /** Returns the highest generation that the child's store has had. Generations are never reused. */
    private int maxGeneration(Attachment child) {
        int last = database.rebuilds
                .find(child.child())
                .map(RebuildRow::maxGeneration)
                .orElse(0);
        return Math.max(last, child.generation());
    }

    private RebuildRow rebuildRow(Order order, Attachment backfilled, int maxGeneration) {
        boolean empties = order.form() == Form.IN_PLACE && order.empties();
        Rebuilding rebuild = new Rebuilding(
                database.rebuilds.nextNo(),
                order.child(),
                backfilled.no(),
                backfilled.generation(),
                order.form(),
                empties ? State.EMPTYING : State.FILLING,
                order.effects(),
                database.entities.last());
        return new RebuildRow(
                rebuild,
                maxGeneration,
                database.entities.events(),
                database.layout.incarnation(),
                now(),
                Optional.empty(),
                Optional.empty(),
                false);
    }

    private List<StreamPartition> partitions(Attachment child) {
        int partitions = database.layout.stream(child.stream()).orElseThrow().partitions();
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new StreamPartition(child.stream(), partition))
                .toList();
    }

    private static String lease(Attachment child, StreamPartition at) {
        return "child/" + child.child() + "/" + at.partition();
    }

    private void revokeLeases(Attachment child) {
        partitions(child).forEach(at -> database.leases.revoke(lease(child, at)));
    }

    @Override
    public boolean cancel(String child) {
        return nodeConnection.write(() -> cancelRebuild(child));
    }

    /** Cancels a rebuild within a transaction. */
    boolean cancelRebuild(String child) {
        Optional<RebuildRow> running =
                running(child).filter(run -> run.rebuild().state() != State.DROPPING);
        running.ifPresent(run -> {
            State next = State.CANCELLED;
            if (run.rebuild().form() != Form.IN_PLACE) {
                endGeneration(run);
                next = State.DROPPING;
            }
            State then = next;
            database.rebuilds.change(
                    child, known -> known.cancel().in(then, known.rebuild().generation(), now()));
            database.wakes.changed();
        });
        return running.isPresent();
    }

    @Override
    public boolean forceSwitch(String child) {
        return nodeConnection.write(() -> {
            Optional<RebuildRow> waiting = running(child).filter(RebuildRow::awaitsSwitch);
            waiting.ifPresent(run -> {
                database.rebuilds.force(run.rebuild());
                database.rebuilds.change(child, known -> known.withCause(Optional.empty()));
            });
            return waiting.isPresent();
        });
    }

    @Override
    public boolean checkStoreId(Attachment attachment, String storeId) {
        return nodeConnection.write(() -> {
            boolean differs =
                    database.layout.layout().attachments().stream().anyMatch(one -> one.no() == attachment.no())
                            && database.rebuilds.checkStoreId(attachment.no(), storeId);
            if (differs) {
                database.layout.markLoss(attachment);
            }
            return differs;
        });
    }

    private void endGeneration(RebuildRow run) {
        revokeLeases(backfilled(run));
        database.layout.removeGeneration(backfilled(run));
    }

    private Attachment backfilled(RebuildRow run) {
        return database.layout.layout().attachments().stream()
                .filter(one -> one.no() == run.rebuild().attachment())
                .findFirst()
                .orElseThrow();
    }

    private Instant now() {
        return database.clock.instant();
    }

    @Override
    public Optional<Rebuild> latest(String child) {
        return nodeConnection.read(() -> database.rebuilds.find(child).map(this::report));
    }

    @Override
    public Optional<Rebuild> rebuild(Rebuilding rebuild) {
        return nodeConnection.read(() -> database.rebuilds
                .find(rebuild.child())
                .filter(run -> run.rebuild().no() == rebuild.no())
                .map(this::report));
    }

    private Rebuild report(RebuildRow run) {
        Rebuilding rebuild = run.rebuild();
        List<Place> places = database.rebuilds.places(rebuild.no());
        List<ParkedEntity> parked = database.parked.list(rebuild.attachment(), Integer.MAX_VALUE, database.entities);
        Optional<String> failure = parked.stream().map(ParkedEntity::cause).findFirst();
        Optional<String> both = run.cause()
                .filter(cause -> run.awaitsSwitch())
                .flatMap(cause -> failure.map(first -> cause + "; first failure: " + first));
        long examined = places.stream().mapToLong(Place::examined).sum();
        long applied = places.stream().mapToLong(Place::applied).sum();
        return new Rebuild(
                rebuild.child(),
                rebuild.form(),
                rebuild.state(),
                rebuild.state() == State.DONE ? examined : Math.max(examined, applied),
                run.total(),
                applied,
                parked.size(),
                OrderedHistory.cause(
                        both.or(run::cause)
                                .or(() -> pendingFailure(rebuild))
                                .or(() -> failure)
                                .or(() -> incompleteness(rebuild)),
                        rebuild.state() == State.DONE && MemoryOrderedHistory.isUnordered(database.rebuilds, rebuild)),
                Duration.between(run.began(), run.ended().orElse(now())),
                run.ended(),
                database.rebuilds.ignoredAppends(rebuild),
                List.of());
    }

    private Optional<String> pendingFailure(Rebuilding rebuild) {
        return database.layout.layout().attachments().stream()
                .filter(filled -> rebuild.state() == State.FILLING && filled.no() == rebuild.attachment())
                .findFirst()
                .flatMap(filled -> database.progress.pendingCause(
                        filled.no(),
                        entity -> database.cursors.gate(filled, entity).orElse(0)));
    }

    private Optional<String> incompleteness(Rebuilding rebuild) {
        return database.layout
                .child(rebuild.child())
                .map(Stored::attachment)
                .filter(filled -> rebuild.state() == State.DONE && filled.no() == rebuild.attachment())
                .flatMap(filled -> database.problems.cause(
                        IncompleteRebuilds.KIND, IncompleteRebuilds.subject(rebuild.child(), filled.generation())));
    }

    @Override
    public Optional<Beginning> beginning(String child) {
        return nodeConnection.read(() -> database.layout
                .layout()
                .attachment(child)
                .flatMap(attached -> database.rebuilds.beginning(attached.no())));
    }

    @Override
    public boolean isOwned(String child) {
        return nodeConnection.read(() -> database.layout
                .child(child)
                .map(Stored::attachment)
                .filter(attached ->
                        partitions(attached).stream().allMatch(at -> database.leases.isOwned(lease(attached, at))))
                .isPresent());
    }

    @Override
    public boolean emptied(Lease lease, Rebuilding rebuild) {
        return nodeConnection.write(() -> {
            boolean owned = database.leases.isOwned(lease);
            Optional<Attachment> lacking = database.layout
                    .layout()
                    .attachment(rebuild.child())
                    .filter(serving -> serving.generation() == rebuild.generation())
                    .filter(serving -> !database.rebuilds.isBackfillPending(serving, rebuild, owned));
            lacking.ifPresent(database.layout::markLoss);
            return lacking.isPresent();
        });
    }

    @Override
    public boolean proceed(Lease lease, Rebuilding rebuild, State from) {
        return nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            Optional<RebuildRow> run = database.rebuilds
                    .find(rebuild.child())
                    .filter(known -> known.rebuild().no() == rebuild.no()
                            && known.rebuild().state() == from);
            boolean proceeds = run.isPresent() && proceed(run.get());
            if (proceeds) {
                database.wakes.changed();
            }
            return proceeds;
        });
    }

    private boolean proceed(RebuildRow run) {
        Rebuilding rebuild = run.rebuild();
        return switch (rebuild.state()) {
            case EMPTYING -> turn(run, State.FILLING, rebuild.generation());
            case FILLING ->
                isComplete(run)
                        && switch (rebuild.form()) {
                            case IN_PLACE -> finish(run);
                            case BESIDE -> change(run);
                            case DRILL -> turn(run, State.COMPARING, rebuild.generation());
                        };
            case COMPARING -> leave(run);
            default -> turn(run, run.cancelled() ? State.CANCELLED : State.DONE, rebuild.generation());
        };
    }

    private boolean turn(RebuildRow run, State to, int generation) {
        database.rebuilds.change(run.rebuild().child(), known -> known.in(to, generation, now()));
        return true;
    }

    private boolean leave(RebuildRow run) {
        Attachment child =
                database.layout.child(run.rebuild().child()).orElseThrow().attachment();
        if (run.cause().isPresent()) {
            database.layout.rebuilt(child, true);
        }
        endGeneration(run);
        return turn(run, State.DROPPING, run.rebuild().generation());
    }

    private boolean isComplete(RebuildRow run) {
        return partitions(backfilled(run)).stream()
                .allMatch(at -> database.rebuilds
                        .place(run.rebuild().no(), at.partition())
                        .through());
    }

    private boolean finish(RebuildRow run) {
        database.layout.rebuilt(backfilled(run), mayBeInconsistent(run));
        return turn(run, State.DONE, run.rebuild().generation());
    }

    /** Returns whether the backfilled store missed records or may contain events lost in a restore. */
    private boolean mayBeInconsistent(RebuildRow run) {
        return database.layout.incarnation() > run.incarnation()
                || database.layout.hasMissed(run.rebuild().attachment());
    }

    private boolean change(RebuildRow run) {
        Attachment replacement = backfilled(run);
        Attachment old =
                database.layout.child(run.rebuild().child()).orElseThrow().attachment();
        if (old.paused()
                || partitions(old).stream().anyMatch(at -> rebuildCursors.isBehind(replacement, old, at.partition()))) {
            return false;
        }
        Optional<String> blocker = rebuildCursors.switchBlocker(run.rebuild(), replacement);
        database.rebuilds.change(old.child(), known -> known.withCause(blocker));
        if (blocker.isPresent()) {
            return false;
        }
        revokeLeases(old);
        revokeLeases(replacement);
        database.parked.renew(replacement, old);
        rebuildCursors.inheritGates(
                old, replacement, partitions(old), run.rebuild().effects());
        database.layout.replace(old, replacement);
        database.layout.rebuilt(old, mayBeInconsistent(run) || database.rebuilds.hasDiscarded(run.rebuild()));
        return turn(run, State.DROPPING, old.generation());
    }

    @Override
    public void blame(Lease lease, Rebuilding rebuild, String cause) {
        nodeConnection.writeAsync(() -> {
            database.leases.fence(lease);
            database.rebuilds.change(rebuild.child(), run -> run.withCause(Optional.of(Causes.storable(cause))));
            return true;
        });
    }

    @Override
    public Map<Long, Versions> parkedBefore(Rebuilding rebuild, int partition) {
        return nodeConnection.read(() -> {
            Set<Integer> predecessors = database.predecessors.of(rebuild.attachment(), partition);
            Map<Long, Versions> parked = new HashMap<>();
            database.parked.forEachFirstDelivery(predecessors, (entity, version) -> {
                if (predecessors.stream()
                        .allMatch(
                                before -> database.cursors.gate(before, entity).orElse(0) < version)) {
                    parked.merge(
                            entity,
                            new Versions(version, version),
                            (known, one) ->
                                    new Versions(Math.min(known.first(), version), Math.max(known.last(), version)));
                }
            });
            return parked;
        });
    }

    @Override
    public Place place(Rebuilding rebuild, int partition) {
        return nodeConnection.read(() -> database.rebuilds.place(rebuild.no(), partition));
    }

    @Override
    public void move(Lease lease, Rebuilding rebuild, int partition, Cursor behind, Place to) {
        Supplier<Boolean> moving = () -> {
            database.leases.fence(lease);
            database.cursors.check(rebuild.attachment(), partition, behind);
            database.rebuilds.move(rebuild.no(), partition, to);
            return true;
        };
        if (to.through()) {
            nodeConnection.write(moving);
        } else {
            nodeConnection.writeAsync(moving);
        }
    }
}
