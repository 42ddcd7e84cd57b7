// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Rebuild;
import dev.fanout.spi.Attachments.State;
import dev.fanout.spi.Attachments.Stored;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Forward;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Attached.Done;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The reference model, independent of the engine. Records what the application committed and, after each write, checks
 * the parts of the store that the write could have changed.
 */
final class Model {

    final Owners owners;
    final Published published;
    private final Verdict verdict;
    private final Clock clock;
    private final Trace trace;
    private final Awaited awaited;
    private final Effects effects;
    private final DeliveryRules deliveries;
    private final StepRules steps;
    private final Map<Integer, Attached> attached = new TreeMap<>();

    Model(Verdict verdict, Clock clock, Trace trace, MemoryDatabase database) {
        this.verdict = verdict;
        this.clock = clock;
        this.trace = trace;
        this.published = new Published(verdict);
        this.owners = new Owners(verdict);
        this.awaited = new Awaited(verdict);
        this.effects = new Effects(database, verdict);
        this.deliveries = new DeliveryRules(verdict, owners, clock);
        this.steps = new StepRules(verdict);
    }

    // Application commits

    /** Records the appends of a committed transaction. */
    void committed(List<Appended> appends) {
        for (Appended append : appends) {
            for (String stream : new TreeSet<>(append.streams())) {
                append.events()
                        .forEach(event -> awaited.committed(
                                published.no(stream), append.entity(), event.event(), event.version()));
            }
        }
    }

    // Engine writes

    /** Streams or children were declared, attached, detached, paused or resumed. */
    void changed(Store<?> store, Layout layout) {
        for (Layout.Stream stream : layout.streams()) {
            published.declared(stream);
        }
        Set<Integer> there = new HashSet<>();
        for (Stored stored : store.attachments().all()) {
            Layout.Attachment attachment = stored.attachment();
            if (stored.state() != State.DETACHED) {
                there.add(attachment.no());
                changed(attachment, store, layout);
            }
        }
        current().stream().filter(one -> !there.contains(one.attachment.no())).forEach(this::end);
    }

    private void changed(Layout.Attachment attachment, Store<?> store, Layout layout) {
        Attached known = attached.get(attachment.no());
        if (known == null) {
            begin(attachment, store, layout);
            return;
        }
        if (!known.attachment.child().equals(attachment.child())) {
            // it replaces its predecessor, or a crash has undone the replacement
            owners.raised(known.attachment.child(), known.places().size());
            owners.raised(attachment.child(), known.places().size());
            known.succeed(current(attachment.child()));
        }
        known.attachment = attachment;
        known.revive();
        if (known.isFilled() && isCalledOff(known.child, store)) {
            known.callOff();
        }
    }

    private static boolean isCalledOff(Child child, Store<?> store) {
        return store.history()
                .latest(child.name())
                .filter(rebuild -> rebuild.state() == Rebuild.State.CANCELLED)
                .isPresent();
    }

    private void begin(Layout.Attachment attachment, Store<?> store, Layout layout) {
        Optional<Layout.Rebuilding> filling = layout.rebuilds().stream()
                .filter(rebuild -> rebuild.attachment() == attachment.no())
                .findFirst();
        Attached serving = current(attachment.declared());
        Attached begun = new Attached(attachment, filling);
        for (int partition = 0; partition < published.partitionsOf(attachment.stream()); partition++) {
            PublishedLog log = published.log(new StreamPartition(attachment.stream(), partition));
            PublishedLog history = published.log(new StreamPartition(published.no(begun.child.root()), partition));
            begun.begin(partition, new Place(log, history, store.cursors().cursor(attachment, partition)));
            long anchor = begun.place(partition).anchor;
            long wanted = begun.isFilled() && serving != null
                    ? filledFrom(serving, log)
                    : begun.child.fromBeginning() ? log.first() : log.head();
            if (anchor != wanted) {
                verdict.broken(Invariant.EPOCH, begun + " begins at " + anchor + " instead of " + wanted);
            }
        }
        Attached before = current(attachment.child());
        if (before != null) {
            end(before);
            begun.succeed(before);
        }
        owners.raised(attachment.child(), published.partitionsOf(attachment.stream()));
        attached.put(attachment.no(), begun);
    }

    /**
     * Returns the child's position. A child that has not processed any record has not waited for records that are not
     * due.
     */
    private long filledFrom(Attached serving, PublishedLog log) {
        Place place = serving.place(log.partition());
        Duration delay = serving.child.delay();
        long stands = Math.max(place.cursor.position(), log.first());
        boolean moved = place.cursor.position() > place.anchor;
        return moved || delay.isZero()
                ? stands
                : Math.min(stands, log.due(clock.instant().minus(delay)));
    }

    private void end(Attached one) {
        one.end();
        owners.raised(one.attachment.child(), one.places().size());
    }

    /** Records a relay's publication to partitions. */
    void published(Lease lease, Collection<StreamPartition> partitions, Log stored) {
        owners.wrote(lease);
        for (StreamPartition at : partitions) {
            catchUp(published.log(at), at, stored);
        }
    }

    private void catchUp(PublishedLog log, StreamPartition at, Log stored) {
        for (LogRecord record : stored.read(at, log.head(), Integer.MAX_VALUE, Long.MAX_VALUE, Duration.ZERO)
                .records()) {
            Entry entry = log.add(record);
            published.home(at.stream(), entry, log);
            awaited.published(at.stream(), entry);
            trace.add(entry.id().getLeastSignificantBits());
        }
    }

    /** Records the deletion of a position range. */
    void removed(StreamPartition at, long from, long to) {
        published.log(at).remove(from, to);
    }

    /** Checks the start of a projection call. */
    void delivering(@Nullable Attached to, Lease lease, Event event) {
        Entry entry = to == null ? null : published.entry(to, event);
        if (to == null || entry == null) {
            // a node may still cache a record that a crash undid
            if (to == null || !awaited.wasPublished(to.attachment.stream(), event.id())) {
                verdict.broken(
                        Invariant.COMMITTED_ONLY,
                        lease + " hands over v" + event.version() + " of " + event.entity()
                                + ", which was never published there");
            }
            return;
        }
        trace.add(entry.position());
        deliveries.delivering(to, lease, entry, event.replayed());
    }

    /** Records that a projection applied an event. */
    void acknowledged(Attached by, Lease lease, Entry entry) {
        Story story = by.story(entry.entityNo());
        story.acknowledged.put(entry.version(), deliveries.causes(by, lease));
        story.reached = Math.max(story.reached, entry.version());
    }

    /** Records the effects that a transactional delivery committed with a checkpoint. */
    void committed(Advance step, Collection<Entry> entries) {
        Attached by = attached.get(step.attachment().no());
        if (by != null) {
            entries.forEach(entry -> effected(by, step, entry, OptionalInt.empty()));
            entries.forEach(entry -> effects.committed(by.child, entry));
            entries.forEach(entry -> effects.check(by.child, entry));
        }
    }

    private void effected(Attached by, Advance step, Entry entry, OptionalInt passedTo) {
        if (by.story(entry.entityNo()).acknowledged.containsKey(entry.version())) {
            verdict.broken(Invariant.EXACTLY_ONCE, by + ": the effect of " + entry + " was committed twice");
        }
        deliveries.order(by, by.place(step.partition()).logOf(entry), entry);
        acknowledged(by, step.lease(), entry);
        by.done(new Done(step.partition(), step.to().step(), entry, passedTo));
    }

    /** Checks and records a committed checkpoint. */
    void advanced(Advance step, Store<?> store) {
        owners.wrote(step.lease());
        Attached of = attached.get(step.attachment().no());
        if (of == null) {
            verdict.broken(Invariant.EPOCH, step.lease() + " moved the cursor of an unknown attachment");
            return;
        }
        forwarded(of, step);
        if (of.child.isQueue()) {
            enqueued(of, step);
        }
        steps.advanced(of, step);
        trace.add(step.to().position());
        if (!store.cursors().cursor(step.attachment(), step.partition()).equals(step.to())) {
            verdict.broken(Invariant.CURSOR, of + " is not stored where it went: " + step.to());
        }
    }

    /**
     * Records the events that a queue's gates passed, which the same checkpoint enqueued. Queue contents are checked at
     * the end of the run.
     */
    private void enqueued(Attached of, Advance step) {
        Place place = of.place(step.partition());
        // requeued events are behind the cursor
        long from = step.gates().keySet().stream()
                .flatMap(entity -> of.story(entity).parked.values().stream())
                .reduce(place.cursor.position(), Math::min);
        for (long at = from; at < place.log.head(); at++) {
            Entry entry = place.log.get(at);
            long gate = step.gates().getOrDefault(entry.entityNo(), 0L);
            if (entry.version() <= gate && entry.version() > of.story(entry.entityNo()).gate) {
                effected(of, step, entry, OptionalInt.empty());
            }
        }
    }

    /** Records the versions that an owner reported as delivered after the attachment ended. */
    void noted(Layout.Attachment attachment, Map<Long, Long> versions) {
        Attached of = attached.get(attachment.no());
        if (of != null) {
            versions.forEach((entity, version) -> of.story(entity).noted = Math.max(of.story(entity).noted, version));
        }
    }

    private void forwarded(Attached of, Advance step) {
        List<Forward> inOrder = step.forwarded().stream()
                .sorted(Comparator.comparingLong(Forward::position))
                .toList();
        PublishedLog log = of.place(step.partition()).log;
        for (Forward forward : inOrder) {
            Entry entry = log.get(forward.position());
            effected(of, step, entry, OptionalInt.of(forward.route().stream()));
            awaited.committed(forward.route().stream(), entry.entity(), entry.id(), entry.version());
        }
    }

    /** Reconciles the model with the database after a crash and restart. */
    void crashed(Store<MemoryTransaction> store) {
        changed(store, store.leases().survey().layout());
        Recovery recovery = new Recovery(store, verdict, awaited);
        recovery.leases(owners);
        published.logs().forEach(recovery::log);
        current().forEach(recovery::attached);
        effects.crashed();
        disturbed();
    }

    /** Records a rejected checkpoint, after which the worker reloads its state. */
    void refused(Advance step) {
        Attached of = attached.get(step.attachment().no());
        if (of != null) {
            of.disturbed();
            of.place(step.partition()).deceived = false;
        }
    }

    /** Records a loss of connections or memory, after which any event may be redelivered. */
    void disturbed() {
        attached.values().forEach(Attached::disturbed);
    }

    // Final checks

    /** Returns whether all committed events are published and processed by every child. */
    boolean isSettled() {
        return awaited.count() == 0 && current().stream().allMatch(Attached::isCaughtUp);
    }

    /** Describes what is not yet settled. */
    List<String> missing() {
        List<String> missing = new ArrayList<>();
        if (awaited.count() > 0) {
            missing.add(awaited.count() + " rows are not published");
        }
        for (Attached one : current()) {
            one.places().forEach((partition, place) -> {
                if (place.cursor.position() < place.log.head()) {
                    missing.add(one + "/" + partition + " stands at " + place.cursor.position() + " of "
                            + place.log.head());
                }
            });
        }
        return missing;
    }

    /** Returns the attached children. */
    List<Attached> current() {
        return attached.values().stream().filter(one -> !one.isOver()).toList();
    }

    @Nullable
    Attached current(String child) {
        return current().stream()
                .filter(one -> one.attachment.child().equals(child))
                .findFirst()
                .orElse(null);
    }

    Effects effects() {
        return effects;
    }

    /** Checks that the sweep has kept the cursors in use. */
    void checkCursors(Store<?> store) {
        for (Attached one : current()) {
            for (Map.Entry<Integer, Place> place : one.places().entrySet()) {
                if (!store.cursors().cursor(one.attachment, place.getKey()).equals(place.getValue().cursor)) {
                    verdict.broken(Invariant.CURSOR, one + "/" + place.getKey() + " lost its cursor");
                }
            }
        }
    }

    @Nullable
    Attached attachment(int no) {
        return attached.get(no);
    }

    /** Returns a child's attachments numbered {@code no} or higher, including ended ones. */
    List<Attached> since(String child, int no) {
        return attached.values().stream()
                .filter(one -> one.attachment.no() >= no && one.child.name().equals(child))
                .toList();
    }

    /** Returns the outcomes of an entity's events in the given attachments; empty if none was published. */
    List<Story> stories(List<Attached> of, EntityRef entity) {
        return published
                .numbers(entity)
                .flatMap(no -> of.stream().map(one -> one.story(no)))
                .toList();
    }
}
