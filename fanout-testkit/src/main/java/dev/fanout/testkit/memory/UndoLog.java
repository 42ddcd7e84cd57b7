// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;

/**
 * An undo log. Keeps the writes of an engine transaction until it commits, and those of asynchronous commits until they
 * are flushed. A crash undoes a suffix of the log, as PostgreSQL loses the unflushed end of its WAL.
 *
 * <p>Every table change goes through this class. Guarded by the database's monitor.
 */
final class UndoLog {

    /** The number of sequence values that PostgreSQL logs in advance. */
    static final int AHEAD = 32;

    /** An undo action. Sequence allocations survive a rollback, but not a crash before they are flushed. */
    private record Undo(boolean ofSequence, Runnable action) {}

    private final Deque<List<Undo>> unflushed = new ArrayDeque<>();
    private final List<Sequence> sequences = new ArrayList<>();
    private List<Undo> open = new ArrayList<>();

    /** Creates a sequence that behaves like PostgreSQL's in a crash. */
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

    <V> void set(AtomicReference<V> cell, V value) {
        V before = cell.getAndSet(value);
        wrote(() -> cell.set(before));
    }

    /** Removes a row and returns the number of rows removed. */
    <K, V> int remove(Map<K, V> rows, K key) {
        boolean known = rows.containsKey(key);
        V before = rows.remove(key);
        if (known) {
            wrote(() -> rows.put(key, before));
        }
        return known ? 1 : 0;
    }

    /** Removes the matching rows and returns their number. */
    <K, V> long removeIf(Map<K, V> rows, Predicate<K> removed) {
        return removeIf(rows, removed, Integer.MAX_VALUE);
    }

    /** Removes at most {@code limit} matching rows and returns their number. */
    <K, V> long removeIf(Map<K, V> rows, Predicate<K> removed, int limit) {
        List<K> keys = rows.keySet().stream().filter(removed).limit(limit).toList();
        keys.forEach(key -> remove(rows, key));
        return keys.size();
    }

    private void wrote(Runnable back) {
        open.add(new Undo(false, back));
    }

    void allocated(Runnable back) {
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
        List<Undo> allocations = open.stream().filter(Undo::ofSequence).toList();
        undoAll(open.stream().filter(undo -> !undo.ofSequence()).toList());
        open = new ArrayList<>(allocations);
    }

    void commit() {
        unflushed.addLast(open);
        open = new ArrayList<>();
    }

    /** Returns the number of commits that a crash could lose. */
    int unflushed() {
        return unflushed.size();
    }

    void flush() {
        unflushed.clear();
        open = new ArrayList<>();
    }

    /** Undoes uncommitted writes and the last {@code lost} commits. Earlier commits become durable. */
    void crash(int lost) {
        undoAll(open);
        for (int i = 0; i < lost; i++) {
            undoAll(unflushed.removeLast());
        }
        flush();
        sequences.forEach(Sequence::recover);
    }

    private static void undoAll(List<Undo> undos) {
        for (int i = undos.size() - 1; i >= 0; i--) {
            undos.get(i).action().run();
        }
    }
}
