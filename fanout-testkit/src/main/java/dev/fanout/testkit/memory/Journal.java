// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * How to undo what was written: what a transaction of the engine wrote until it commits, and what asynchronous commits wrote
 * until they are flushed. It is PostgreSQL's WAL the other way round: a crash loses a suffix of it.
 *
 * <p>Every change of a table goes through here. Guarded by the database's monitor.
 */
final class Journal {

    /** How many numbers of a sequence PostgreSQL writes down at a time. */
    static final int AHEAD = 32;

    /** One way back. What a sequence gave out survives a rollback, and not a crash before it was flushed. */
    private record Undo(boolean ofSequence, Runnable step) {}

    private final Deque<List<Undo>> unflushed = new ArrayDeque<>();
    private final List<Sequence> sequences = new ArrayList<>();
    private List<Undo> open = new ArrayList<>();

    /** A sequence whose draws are lost in a crash as PostgreSQL's are. */
    Sequence sequence(long first, int ahead) {
        Sequence sequence = new Sequence(this, first, ahead);
        sequences.add(sequence);
        return sequence;
    }

    <K, V> void put(Map<K, V> rows, K key, V value) {
        boolean known = rows.containsKey(key);
        V before = rows.put(key, value);
        if (known) {
            wrote(() -> rows.put(key, before));
        } else {
            wrote(() -> rows.remove(key));
        }
    }

    /** Returns how many rows that were. */
    <K, V> int remove(Map<K, V> rows, K key) {
        boolean known = rows.containsKey(key);
        V before = rows.remove(key);
        if (known) {
            wrote(() -> rows.put(key, before));
        }
        return known ? 1 : 0;
    }

    /** Returns how many rows that were. */
    <K, V> long removeIf(Map<K, V> rows, Predicate<K> gone) {
        return removeIf(rows, gone, Integer.MAX_VALUE);
    }

    /** The same, for so many at the most. */
    <K, V> long removeIf(Map<K, V> rows, Predicate<K> gone, int limit) {
        List<K> keys = rows.keySet().stream().filter(gone).limit(limit).toList();
        keys.forEach(key -> remove(rows, key));
        return keys.size();
    }

    private void wrote(Runnable back) {
        open.add(new Undo(false, back));
    }

    void drew(Runnable back) {
        open.add(new Undo(true, back));
    }

    boolean hasChanges() {
        for (Undo undo : open) {
            if (!undo.ofSequence()) {
                return true;
            }
        }
        return false;
    }

    void rollback() {
        if (!hasChanges()) {
            return;
        }
        List<Undo> draws = open.stream().filter(Undo::ofSequence).toList();
        back(open.stream().filter(undo -> !undo.ofSequence()).toList());
        open = new ArrayList<>(draws);
    }

    void commit() {
        unflushed.addLast(open);
        open = new ArrayList<>();
    }

    /** How many commits a crash could lose. */
    int unflushed() {
        return unflushed.size();
    }

    void flush() {
        unflushed.clear();
        open = new ArrayList<>();
    }

    /** Undoes what never committed, and the last commits; what is before them is on the disk from now on. */
    void crash(int lost) {
        back(open);
        for (int i = 0; i < lost; i++) {
            back(unflushed.removeLast());
        }
        flush();
        sequences.forEach(Sequence::recover);
    }

    private static void back(List<Undo> steps) {
        for (int i = steps.size() - 1; i >= 0; i--) {
            steps.get(i).step().run();
        }
    }
}
