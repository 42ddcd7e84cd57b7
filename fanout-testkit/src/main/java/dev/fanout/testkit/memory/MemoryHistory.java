// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.StartRefusedException;
import dev.fanout.spi.Attachments;
import dev.fanout.spi.Attachments.Stored;
import dev.fanout.spi.Causes;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.History;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Lease;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.Upstream;
import dev.fanout.testkit.memory.RebuildTable.Run;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Implements {@link History}, including rebuilds, in memory. */
final class MemoryHistory implements History {

    private final MemoryDatabase database;
    private final Link link;
    private final Opened opened;
    private final Successors successors;

    MemoryHistory(MemoryDatabase database, Link link, Opened opened) {
        this.database = database;
        this.link = link;
        this.opened = opened;
        this.successors = new Successors(database);
    }

    @Override
    public boolean begin(Order order) {
        return link.write(() -> {
            Attachment child = standing(order.child());
            Optional<Run> running = running(order.child());
            if (running.isPresent()) {
                checkSame(order, running.get());
                return false;
            }
            Upstream.checkRebuildable(child, database.layout.children());
            Attachment filled = order.form() != Form.IN_PLACE
                    ? database.layout.addCopy(child, 1 + copies(child), order.epoch())
                    : database.layout.renew(child, order.epoch());
            partitions(child)
                    .forEach(at -> database.cursors.attach(filled, at.partition(), successors.anchor(child, at)));
            if (order.form() == Form.IN_PLACE) {
                raiseTokens(child);
                successors.follow(child, filled, partitions(child), order.effects());
            }
            database.rebuilds.began(filled.no(), new Beginning(now(), 0));
            database.rebuilds.add(run(order, filled, Math.max(copies(child), filled.generation())));
            database.wakes.changed();
            return true;
        });
    }

    private Attachment standing(String child) {
        Stored stored = database.layout
                .child(child)
                .filter(known -> known.state() != Attachments.State.DETACHED)
                .orElseThrow(() -> new StartRefusedException(
                        "child '" + child + "' is not rebuilt: it is not attached; attach it first"));
        if (stored.state() == Attachments.State.PAUSED) {
            throw new StartRefusedException(
                    "child '" + child + "' is not rebuilt: it stands still, and nobody would fill it; resume it first");
        }
        return stored.attachment();
    }

    private static void checkSame(Order order, Run running) {
        Form form = running.rebuild().form();
        if (form != order.form() || running.cancelled()) {
            throw new StartRefusedException(
                    "child '" + order.child() + "' is not rebuilt " + order.form() + ": a rebuild " + form
                            + (running.cancelled()
                                    ? " that was called off is dropping its copy; start again when it is over"
                                    : " is under way; wait for it, or cancel it"));
        }
    }

    private Optional<Run> running(String child) {
        return database.rebuilds
                .find(child)
                .filter(run -> !run.rebuild().state().isOver());
    }

    /** Returns the highest generation that the child's store has had. Generations are never reused. */
    private int copies(Attachment child) {
        int last = database.rebuilds.find(child.child()).map(Run::copies).orElse(0);
        return Math.max(last, child.generation());
    }

    private Run run(Order order, Attachment filled, int copies) {
        boolean empties = order.form() == Form.IN_PLACE && order.empties();
        Rebuilding rebuild = new Rebuilding(
                database.rebuilds.nextNo(),
                order.child(),
                filled.no(),
                filled.generation(),
                order.form(),
                empties ? State.EMPTYING : State.FILLING,
                order.effects(),
                database.entities.last());
        return new Run(
                rebuild,
                copies,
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

    private void raiseTokens(Attachment child) {
        partitions(child).forEach(at -> database.leases.raise(lease(child, at)));
    }

    @Override
    public boolean cancel(String child) {
        return link.write(() -> callOff(child));
    }

    /** Cancels a rebuild within a transaction. */
    boolean callOff(String child) {
        Optional<Run> running = running(child).filter(run -> run.rebuild().state() != State.DROPPING);
        running.ifPresent(run -> {
            State next = State.CANCELLED;
            if (run.rebuild().form() != Form.IN_PLACE) {
                endCopy(run);
                next = State.DROPPING;
            }
            State then = next;
            database.rebuilds.change(
                    child, known -> known.cancel().in(then, known.rebuild().generation(), now()));
            database.wakes.changed();
        });
        return running.isPresent();
    }

    private void endCopy(Run run) {
        raiseTokens(filled(run));
        database.layout.removeCopy(filled(run));
    }

    private Attachment filled(Run run) {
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
        return link.read(() -> database.rebuilds.find(child).map(this::report));
    }

    @Override
    public Optional<Rebuild> rebuild(Rebuilding rebuild) {
        return link.read(() -> database.rebuilds
                .find(rebuild.child())
                .filter(run -> run.rebuild().no() == rebuild.no())
                .map(this::report));
    }

    private Rebuild report(Run run) {
        Rebuilding rebuild = run.rebuild();
        List<Place> places = database.rebuilds.places(rebuild.no());
        List<ParkedEntity> parked = database.parked.list(rebuild.attachment(), Integer.MAX_VALUE, database.entities);
        return new Rebuild(
                rebuild.child(),
                rebuild.form(),
                rebuild.state(),
                places.stream().mapToLong(Place::examined).sum(),
                run.total(),
                places.stream().mapToLong(Place::applied).sum(),
                parked.size(),
                run.cause().or(() -> parked.stream().map(ParkedEntity::cause).findFirst()),
                Duration.between(run.began(), run.ended().orElse(now())),
                run.ended());
    }

    @Override
    public Optional<Beginning> beginning(String child) {
        return link.read(() -> database.layout
                .layout()
                .attachment(child)
                .flatMap(attached -> database.rebuilds.beginning(attached.no())));
    }

    @Override
    public boolean isOwned(String child) {
        return link.read(() -> database.layout
                .child(child)
                .map(Stored::attachment)
                .filter(attached ->
                        partitions(attached).stream().allMatch(at -> database.leases.isOwned(lease(attached, at))))
                .isPresent());
    }

    @Override
    public boolean emptied(Lease lease, Rebuilding rebuild) {
        return link.write(() -> {
            boolean owned = database.leases.isOwned(lease);
            Optional<Attachment> lacking = database.layout
                    .layout()
                    .attachment(rebuild.child())
                    .filter(serving -> serving.generation() == rebuild.generation())
                    .filter(serving -> !database.rebuilds.isYetToFill(serving, rebuild, owned));
            lacking.ifPresent(database.layout::lost);
            return lacking.isPresent();
        });
    }

    @Override
    public boolean proceed(Lease lease, Rebuilding rebuild, State from) {
        return link.writeBehind(() -> {
            database.leases.fence(lease);
            Optional<Run> run = database.rebuilds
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

    private boolean proceed(Run run) {
        Rebuilding rebuild = run.rebuild();
        return switch (rebuild.state()) {
            case EMPTYING -> turn(run, State.FILLING, rebuild.generation());
            case FILLING ->
                isThrough(run)
                        && switch (rebuild.form()) {
                            case IN_PLACE -> finish(run);
                            case BESIDE -> change(run);
                            case DRILL -> turn(run, State.COMPARING, rebuild.generation());
                        };
            case COMPARING -> leave(run);
            default -> turn(run, run.cancelled() ? State.CANCELLED : State.DONE, rebuild.generation());
        };
    }

    private boolean turn(Run run, State to, int generation) {
        database.rebuilds.change(run.rebuild().child(), known -> known.in(to, generation, now()));
        return true;
    }

    private boolean leave(Run run) {
        Attachment child =
                database.layout.child(run.rebuild().child()).orElseThrow().attachment();
        if (run.cause().isPresent()) {
            database.layout.rebuilt(child, true);
        }
        endCopy(run);
        return turn(run, State.DROPPING, run.rebuild().generation());
    }

    private boolean isThrough(Run run) {
        return partitions(filled(run)).stream()
                .allMatch(at -> database.rebuilds
                        .place(run.rebuild().no(), at.partition())
                        .through());
    }

    private boolean finish(Run run) {
        database.layout.rebuilt(filled(run), isDoubtful(run));
        return turn(run, State.DONE, run.rebuild().generation());
    }

    /** Returns whether the backfilled store missed records or may contain events lost in a restore. */
    private boolean isDoubtful(Run run) {
        return database.layout.incarnation() > run.incarnation()
                || database.layout.hasMissed(run.rebuild().attachment());
    }

    private boolean change(Run run) {
        Attachment copy = filled(run);
        Attachment old =
                database.layout.child(run.rebuild().child()).orElseThrow().attachment();
        if (old.paused() || partitions(old).stream().anyMatch(at -> successors.isBehind(copy, old, at.partition()))) {
            return false;
        }
        raiseTokens(old);
        raiseTokens(copy);
        database.parked.renew(copy, old);
        successors.follow(old, copy, partitions(old), run.rebuild().effects());
        database.layout.replace(old, copy);
        database.layout.rebuilt(old, isDoubtful(run));
        return turn(run, State.DROPPING, old.generation());
    }

    @Override
    public void blame(Lease lease, Rebuilding rebuild, String cause) {
        link.writeBehind(() -> {
            database.leases.fence(lease);
            database.rebuilds.change(rebuild.child(), run -> run.because(Optional.of(Causes.storable(cause))));
            return true;
        });
    }

    @Override
    public Place place(Rebuilding rebuild, int partition) {
        return link.read(() -> database.rebuilds.place(rebuild.no(), partition));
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
            link.write(moving);
        } else {
            link.writeBehind(moving);
        }
    }

    @Override
    public List<Numbered> entities(long from, long to, int limit) {
        return link.read(() -> database.entities.numbered(from, to, limit));
    }

    @Override
    public Page read(List<Long> entities, long after, int stream, int limit, long bytes) {
        return link.read(() -> database.entities.page(entities, after, stream, limit, bytes, opened.codec()));
    }

    @Override
    public Ahead ahead(StreamPartition partition, long from, int limit) {
        return link.read(() -> database.log.ahead(partition, from, limit));
    }

    @Override
    public Map<Long, Long> unpublished(int stream) {
        return link.read(() -> EventRow.lowest(database.outbox.events(stream)));
    }

    @Override
    public Set<Integer> prunable(Set<Integer> streams, Instant before) {
        return link.read(() -> database.entities
                .old(before)
                .flatMap(event -> event.streams().stream())
                .filter(streams::contains)
                .collect(Collectors.toSet()));
    }

    @Override
    public Pruned prune(Instant before, long after, int limit) {
        return link.write(() -> {
            List<EventRow> old = database.unneeded(before, after, limit);
            old.forEach(event -> {
                database.entities.remove(event);
                event.streams().forEach(stream -> database.rebuilds.pruned(stream, before));
            });
            return new Pruned(old.size(), EventRow.last(old));
        });
    }

    @Override
    public Map<Integer, Instant> pruned() {
        return link.read(database.rebuilds::pruned);
    }
}
