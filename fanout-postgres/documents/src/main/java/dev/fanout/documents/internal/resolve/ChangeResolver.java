// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.resolve;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.load.DeletionGuard;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.internal.bridge.PeriodicWork.Batch;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns a batch of changes into ids, with one query per dependency, and publishes those documents. A change that affects
 * more than a page becomes a refresh, so that later changes overtake it.
 */
public final class ChangeResolver {
    /** The event type of a barrier. */
    public static final String BARRIER = "barrier";

    /** A change with more keys comes from a bulk statement. */
    private static final int BULK_KEYS = 100;

    private static final int MAX_BULK_KEYS = 50_000;

    /** After this time, the rest of a batch becomes refreshes, which keeps a delivery within its timeout. */
    private static final Duration LONGEST_DELIVERY = Duration.ofSeconds(2);

    /** Keys that have changed. The dependency is an event type of {@link TriggerScript}, or the name of an event child. */
    public record Change(String dependency, Collection<String> keys) {}

    private final OpenDefinition context;
    private final LoadHistory history;

    /** The time spent on the change table since a batch last emptied it. */
    private final AtomicLong backlogNanos = new AtomicLong();

    private volatile @Nullable DependencyNames names;

    public ChangeResolver(OpenDefinition context) {
        this.context = context;
        this.history = new LoadHistory(context);
    }

    /** Resolves all rows of the change table that are committed now. */
    void drainTable() {
        Batch batch;
        do {
            batch = applyTable(false);
        } while (batch == Batch.FULL);
    }

    /** Resolves one batch of the change table in one transaction. */
    Batch applyTable(boolean muteWriters) {
        long start = System.nanoTime();
        boolean late = backlogNanos.get() > LONGEST_DELIVERY.toNanos();
        try {
            AnalyzedDefinition plan = context.plan();
            Batch batch = context.poll(tx -> take(tx, plan, muteWriters, late));
            if (batch != Batch.EMPTY) {
                context.fanout().committed();
            }
            long spent = System.nanoTime() - start;
            backlogNanos.updateAndGet(before -> batch == Batch.FULL ? before + spent : 0);
            return batch;
        } catch (RuntimeException e) {
            throw context.outage(e);
        }
    }

    /** A transaction's rows arrive as one change per dependency, so an import row by row counts as a bulk statement. */
    private Batch take(Connection tx, AnalyzedDefinition plan, boolean muteWriters, boolean late) throws Exception {
        record Taken(Change change, boolean more) {}
        int page = context.definition().pageSize;
        List<Taken> taken = Sql.query(
                tx,
                context.sql().get("take-changes"),
                row -> new Taken(
                        new Change(row.getString("dependency"), Sql.strings(row, "keys")), row.getBoolean("more")),
                muteWriters,
                context.name(),
                context.name(),
                late ? Integer.MAX_VALUE : page);
        if (taken.isEmpty()) {
            return Batch.EMPTY;
        }
        List<Change> changes = taken.stream().map(Taken::change).toList();
        int bulkLimit = countKeys(changes, true) > page ? BULK_KEYS : Integer.MAX_VALUE;
        resolve(tx, plan, changes, late && countKeys(changes, false) > page ? 0 : bulkLimit);
        return taken.getFirst().more() ? Batch.FULL : Batch.LAST;
    }

    private static int countKeys(List<Change> changes, boolean bulk) {
        return changes.stream()
                .mapToInt(change -> change.keys().size())
                .filter(size -> (size > BULK_KEYS) == bulk)
                .sum();
    }

    /** Applies a batch in short transactions. An exception from the reader fails the batch. */
    public List<Outcome> apply(List<Event> batch, Function<Event, Change> reader) {
        long start = System.nanoTime();
        for (int done = 0; done < batch.size(); ) {
            boolean late = System.nanoTime() - start > LONGEST_DELIVERY.toNanos();
            done += applySome(batch.subList(done, batch.size()), reader, late);
        }
        return Collections.nCopies(batch.size(), Outcome.applied());
    }

    /** Applies as many events as one transaction can take, and returns their number. */
    private int applySome(List<Event> batch, Function<Event, Change> reader, boolean deferAll) {
        List<Change> changes = new ArrayList<>();
        int keys = 0;
        int bulkKeys = 0;
        while (changes.size() < batch.size() && keys < context.definition().pageSize && bulkKeys < MAX_BULK_KEYS) {
            Change change = reader.apply(batch.get(changes.size()));
            changes.add(change);
            if (change.keys().size() > BULK_KEYS) {
                bulkKeys += change.keys().size();
            } else {
                keys += change.keys().size();
            }
        }
        int bulkLimit = bulkKeys > context.definition().pageSize ? BULK_KEYS : Integer.MAX_VALUE;
        int deferAbove = deferAll ? 0 : bulkLimit;
        try {
            if (changes.stream().anyMatch(change -> !change.dependency().equals(ChangeResolver.BARRIER))) {
                AnalyzedDefinition plan = context.plan();
                context.call(tx -> resolve(tx, plan, changes, deferAbove));
            }
        } catch (RuntimeException e) {
            throw context.outage(e);
        }
        return changes.size();
    }

    private DependencyNames names(AnalyzedDefinition plan) {
        DependencyNames known = names;
        if (known == null || !known.isFor(plan)) {
            known = new DependencyNames(context.sql(), plan);
            names = known;
        }
        return known;
    }

    private boolean resolve(Connection tx, AnalyzedDefinition plan, List<Change> changes, int deferAbove)
            throws Exception {
        Map<Dependency, Set<String>> now = new HashMap<>();
        Map<Dependency, Set<String>> later = new HashMap<>();
        boolean refreshAll = false;
        for (Change change : changes) {
            if (change.keys().isEmpty()) {
                continue;
            }
            for (DependencyNames.Target target : names(plan).find(tx, change.dependency())) {
                if (target.dependency().equals(Dependency.ALL)) {
                    refreshAll = true;
                } else {
                    (change.keys().size() > deferAbove ? later : now)
                            .computeIfAbsent(target.dependency(), _ -> new LinkedHashSet<>())
                            .addAll(Keys.reorder(change.keys(), target.recorded(), target.needed()));
                }
            }
        }
        RefreshQueue jobs = new RefreshQueue(context, tx);
        if (refreshAll) {
            jobs.refreshAll();
        }
        Set<String> ids = new LinkedHashSet<>();
        for (Map.Entry<Dependency, Set<String>> entry : now.entrySet()) {
            Optional<Collection<String>> found = lookUp(tx, entry.getKey(), entry.getValue());
            if (found.isPresent()) {
                ids.addAll(found.get());
            } else {
                later.computeIfAbsent(entry.getKey(), _ -> new LinkedHashSet<>())
                        .addAll(entry.getValue());
            }
        }
        Map<Dependency, Set<String>> united = new HashMap<>();
        later.forEach(
                (dependency, keys) -> united.computeIfAbsent(plan.unitedLookups(dependency), _ -> new LinkedHashSet<>())
                        .addAll(keys));
        for (Map.Entry<Dependency, Set<String>> entry : united.entrySet()) {
            jobs.change(entry.getKey(), entry.getValue());
        }
        if (changes.stream().anyMatch(change -> change.dependency().equals(TriggerScript.ALL))) {
            jobs.change(Dependency.DIRECT, null);
        } else if (changes.stream().anyMatch(change -> change.dependency().equals(TriggerScript.UNREADABLE))) {
            jobs.missed();
        }
        context.lock(tx, plan);
        history.expireSuspects();
        List<String> unfinished = new DeletionGuard(context, plan, tx, history).publishChanges(ids);
        if (!unfinished.isEmpty()) {
            jobs.change(Dependency.DIRECT, unfinished);
        }
        return true;
    }

    /** Returns the ids, or empty if they exceed a page or the lookup fails on these keys. A refresh reports that failure. */
    private Optional<Collection<String>> lookUp(Connection tx, Dependency dependency, Set<String> keys)
            throws SQLException {
        String lookup = dependency.lookup();
        if (lookup == null) {
            return Optional.of(keys);
        }
        int limit = context.definition().pageSize;
        return Sql.attempt(tx, Failures::isGeneral, Optional.empty(), _ -> {
            List<String> ids = Sql.texts(
                    tx,
                    lookup + " limit " + (limit + 1),
                    dependency.arguments(keys).toArray());
            return ids.size() > limit ? Optional.empty() : Optional.of(new LinkedHashSet<>(ids));
        });
    }
}
