// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** A derived store that keeps of each entity all versions it was told, in order. Safe for use by many threads. */
final class Shelf implements Projection, Inspectable<Projection> {

    private final Map<Integer, Shelf> copies;
    private final int generation;
    private final Map<String, List<Long>> contents = new TreeMap<>();
    private final List<Event> told = new ArrayList<>();
    private final List<Event> acknowledged = new ArrayList<>();
    private volatile Function<Event, Outcome> answer = event -> Outcome.applied();
    volatile int serving;
    volatile int resets;
    volatile Runnable beforeActivating = () -> {};
    volatile boolean dropped;
    volatile Duration drillEvery = Duration.ZERO;

    Shelf() {
        this(new ConcurrentHashMap<>(), 0);
    }

    private Shelf(Map<Integer, Shelf> copies, int generation) {
        this.copies = copies;
        this.generation = generation;
        copies.put(generation, this);
    }

    void answer(Function<Event, Outcome> how) {
        answer = how;
    }

    @Override
    public Outcome apply(Event event) {
        synchronized (this) {
            told.add(event);
        }
        Outcome outcome = answer.apply(event);
        if (outcome.acknowledged()) {
            synchronized (this) {
                acknowledged.add(event);
                contents.computeIfAbsent(event.entity().id(), id -> new ArrayList<>())
                        .add(event.version());
            }
        }
        return outcome;
    }

    @Override
    public synchronized void reset() {
        contents.clear();
        resets++;
    }

    @Override
    public Projection open(int number) {
        return copies.computeIfAbsent(number, n -> new Shelf(new ConcurrentHashMap<>(), n));
    }

    @Override
    public Optional<?> read(int number, EntityRef entity) {
        return Optional.ofNullable(copy(number).contents().get(entity.id()));
    }

    @Override
    public void activate(int number) {
        beforeActivating.run();
        serving = copy(number).generation; // there is none unless it was opened
    }

    @Override
    public void drop(int number) {
        copy(number).dropped = true;
    }

    @Override
    public Duration drillEvery() {
        return drillEvery;
    }

    Shelf copy(int number) {
        return copies.get(number);
    }

    synchronized Map<String, List<Long>> contents() {
        Map<String, List<Long>> copy = new TreeMap<>();
        contents.forEach((id, versions) -> copy.put(id, List.copyOf(versions)));
        return copy;
    }

    synchronized List<Event> told() {
        return List.copyOf(told);
    }

    synchronized List<Event> acknowledged() {
        return List.copyOf(acknowledged);
    }

    synchronized void forget(String id) {
        contents.remove(id);
    }

    synchronized void spoil() {
        contents.clear();
        contents.put("rubbish", List.of(0L));
    }

    @Override
    public String toString() {
        return "generation " + generation;
    }
}
