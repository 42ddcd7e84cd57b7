// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks the calls of an {@link AttemptLimitPhase}. It reads none of the store's counts: each failure has a unique message, and
 * counts as stored once a checkpoint with that message has committed.
 */
final class AttemptModel {
    private static final Pattern FAILURE = Pattern.compile("refusal \\d+;");

    /** What has happened to an event. */
    static final class Entry {
        final EntityRef entity;
        final long version;
        int calls;
        int fallbackCalls;
        int crashes;
        boolean mayBeDiscarded;
        private final List<String> storedFailures = new ArrayList<>();
        private boolean isUsedUp;
        private boolean isErased;
        private boolean isReported;

        Entry(EntityRef entity, long version) {
            this.entity = entity;
            this.version = version;
        }

        @Override
        public String toString() {
            return entity.id() + "/" + version + " (calls=" + calls + " stored=" + storedFailures + " fallbackCalls="
                    + fallbackCalls + " crashes=" + crashes + ")";
        }
    }

    private record Failure(Entry entry, boolean isPermanent) {}

    private final int limit;
    private final boolean hasFallback;
    private final MemoryDatabase database;
    private final BiConsumer<Boolean, String> expect;
    private final Map<EntityRef, List<Entry>> entries = new LinkedHashMap<>();
    private final Map<String, Failure> unstoredFailures = new HashMap<>();

    /** The requeues of each entity that no stored failure beyond the limit has used. */
    private final Map<EntityRef, Integer> requeues = new HashMap<>();

    /** The rows of a plain child. Like those of a transactional child, they list an entity's effects, as in {@code " a1 f2"}. */
    private final Map<String, String> externalRows = new HashMap<>();

    private int failures;

    AttemptModel(int limit, boolean hasFallback, MemoryDatabase database, BiConsumer<Boolean, String> expect) {
        this.limit = limit;
        this.hasFallback = hasFallback;
        this.database = database;
        this.expect = expect;
    }

    void appended(EntityRef entity, long version) {
        entries.computeIfAbsent(entity, any -> new ArrayList<>()).add(new Entry(entity, version));
    }

    void requeued(EntityRef entity) {
        requeues.merge(entity, 1, Integer::sum);
    }

    void erased(EntityRef entity) {
        entriesOf(entity).forEach(entry -> entry.isErased = true);
    }

    List<Entry> entriesOf(EntityRef entity) {
        return entries.getOrDefault(entity, List.of());
    }

    Entry entry(EntityRef entity, long version) {
        return entriesOf(entity).stream()
                .filter(entry -> entry.version == version)
                .findFirst()
                .orElseThrow();
    }

    /** Returns the message for a failed call of the handler. */
    String failed(Entry entry, boolean isPermanent) {
        String message = "refusal " + ++failures + ";";
        unstoredFailures.put(message, new Failure(entry, isPermanent));
        return message;
    }

    /** Records a cause that a checkpoint has committed. */
    void stored(String cause) {
        Matcher message = FAILURE.matcher(cause);
        Failure failure = message.find() ? unstoredFailures.remove(message.group()) : null;
        if (failure != null) {
            Entry entry = failure.entry();
            if (entry.isUsedUp) {
                requeues.merge(entry.entity, -1, Integer::sum);
            }
            entry.storedFailures.add(message.group());
            entry.isUsedUp |= failure.isPermanent() || entry.storedFailures.size() >= limit;
        }
    }

    void handlerCalled(Entry entry, int attempt) {
        entry.calls++;
        boolean isRequeued = !hasFallback && requeues.getOrDefault(entry.entity, 0) > 0;
        expect.accept(!entry.isUsedUp || isRequeued || entry.isErased, "no call follows the last attempt of " + entry);
        expect.accept(
                entry.isErased
                        || entry.crashes > 0
                        || (attempt > entry.storedFailures.size() && attempt <= entry.calls),
                "attempt " + attempt + " lies between the stored failures and the calls of " + entry);
        checkOrder(entry);
    }

    void fallbackCalled(Entry entry, String cause) {
        entry.fallbackCalls++;
        if (!isCrashLoop(entry, cause)) {
            expect.accept(entry.isUsedUp, "the fallback waits for the last attempt of " + entry);
            List<String> stored = entry.storedFailures;
            expect.accept(
                    entry.isErased || stored.isEmpty() || cause.contains(stored.get(stored.size() - 1)),
                    "the fallback gets the last stored failure of " + entry + ", and not '" + cause + "'");
        }
        entry.isUsedUp = true;
        checkOrder(entry);
    }

    /** Checks a call of the listener. A crash can lose it. */
    void fellBack(Event event) {
        Entry entry = entry(event.entity(), event.version());
        expect.accept(
                effects(entry.entity).contains("f" + entry.version) && !entry.isReported,
                "the listener is called once, after the fallback of " + entry);
        entry.isReported = true;
    }

    /** Returns whether an event may stay parked with this cause until an operator acts. */
    boolean needsOperator(Entry entry, String cause) {
        return hasFallback
                ? cause.startsWith("the fallback failed") && isCrashLoop(entry, cause)
                : entry.isUsedUp || isCrashLoop(entry, cause);
    }

    private static boolean isCrashLoop(Entry entry, String cause) {
        return entry.crashes > 1 && cause.contains("died repeatedly");
    }

    private void checkOrder(Entry entry) {
        for (Entry earlier : entriesOf(entry.entity)) {
            expect.accept(
                    earlier.version >= entry.version
                            || hasEffect(earlier)
                            || earlier.mayBeDiscarded
                            || earlier.isErased,
                    entry + " waits for " + earlier);
        }
    }

    /** Writes the effect of the handler or the fallback, in the transaction if there is one. */
    void write(Entry entry, boolean byFallback, @Nullable MemoryTransaction tx) {
        String effect = (byFallback ? " f" : " a") + entry.version;
        String key = entry.entity.id();
        if (tx == null) {
            externalRows.merge(key, effect, String::concat);
        } else {
            tx.put(key, tx.get(key).orElse("") + effect);
        }
    }

    private List<String> effects(EntityRef entity) {
        return effectsIn(database.row(entity.id()).orElse(externalRows.get(entity.id())));
    }

    private static List<String> effectsIn(@Nullable String row) {
        return Arrays.stream(Objects.requireNonNullElse(row, "").split(" ", -1))
                .skip(1)
                .toList();
    }

    private boolean hasEffect(Entry entry) {
        List<String> effects = effects(entry.entity);
        return effects.contains("a" + entry.version) || effects.contains("f" + entry.version);
    }

    /** Checks at the end that an entity's trace tells what has happened to each of its events. */
    void checkOutcomes(EntityRef entity, List<EventOutcome> outcomes, boolean isTransactional) {
        for (Entry entry : entriesOf(entity)) {
            EventOutcome outcome = outcomes.stream()
                    .filter(one -> one.version() == entry.version)
                    .findFirst()
                    .orElse(null);
            boolean fellBack = effects(entity).contains("f" + entry.version);
            boolean isTrue;
            if (outcome == null) {
                // Without a transaction, an erasure can overtake the checkpoint of a fallback.
                isTrue = fellBack ? entry.isErased && !isTransactional : hasEffect(entry) || entry.isErased;
            } else if (outcome.state() == EventOutcome.State.DISCARDED) {
                isTrue = entry.mayBeDiscarded && !(fellBack && isTransactional);
            } else {
                isTrue = fellBack
                        && (entry.isErased || entry.crashes > 0 || outcome.attempts() == entry.storedFailures.size());
            }
            expect.accept(isTrue, "the trace tells the outcome of " + entry + ", and not " + outcome);
            expect.accept(
                    outcome == null || !entry.isErased || outcome.cause() == null,
                    "an erasure removes the cause of " + entry);
        }
    }

    /** Checks the end, given the number of events that the status counts as discarded. */
    void check(long discarded) {
        List<Entry> missing = entries.values().stream()
                .flatMap(List::stream)
                .filter(entry -> !hasEffect(entry) && !entry.isErased)
                .toList();
        expect.accept(
                missing.size() <= discarded && missing.stream().allMatch(entry -> entry.mayBeDiscarded),
                "each event ends applied, in its fallback, discarded or erased: discarded=" + discarded + " "
                        + missing);
        for (EntityRef entity : entries.keySet()) {
            List<String> committed = effectsIn(database.row(entity.id()).orElse(null));
            List<Long> versions = committed.stream()
                    .map(effect -> Long.valueOf(effect.substring(1)))
                    .toList();
            expect.accept(
                    versions.equals(versions.stream().distinct().sorted().toList()),
                    "transactions take effect once and in order for " + entity + ": " + committed);
        }
    }
}
