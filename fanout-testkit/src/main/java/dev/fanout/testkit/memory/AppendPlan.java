// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Plans the writes of an append batch. Validates every append before writing any, so that a rejection leaves the
 * transaction unchanged. Locks each entity before validating it, so that it reads the latest version.
 */
final class AppendPlan {

    private final MemoryTransaction transaction;
    private final Instant now;
    private final EntityTable table;
    private final EntityTable.EntityWrites planned = new EntityTable.EntityWrites();

    AppendPlan(MemoryTransaction transaction, Instant now) {
        this.transaction = transaction;
        this.now = now;
        this.table = transaction.database.entities;
    }

    /** Locks and validates in sorted order, and then draws sequence numbers and outbox ids in list order. */
    List<Result> append(List<EntityAppend> batch) {
        Result[] results = new Result[batch.size()];
        IntStream.range(0, batch.size())
                .boxed()
                .sorted(Comparator.comparing(i -> batch.get(i).entity()))
                .forEachOrdered(i -> results[i] = add(batch.get(i)));
        for (int i = 0; i < results.length; i++) {
            if (results[i] instanceof Result.Written written) {
                addEvents(batch.get(i), written.version());
            }
        }
        transaction.entities.addAll(planned);
        planned.events.forEach(event -> transaction.database.outbox.allocateIds(transaction.outbox, event));
        return List.of(results);
    }

    private Result add(EntityAppend append) {
        if (checksVersionBeforeLocking(append)) {
            check(append, row(append.entity()));
        }
        transaction.database.transactions.lock(transaction, append.entity());
        Optional<Result> repeated = append.key().flatMap(key -> repeated(append.entity(), key));
        return repeated.orElseGet(() -> write(append));
    }

    /**
     * Returns whether the version is checked before locking, like an UPDATE with the expected version in its WHERE
     * clause, which does not wait if the visible row does not match. An idempotency key is checked under the lock if
     * the row exists.
     */
    private boolean checksVersionBeforeLocking(EntityAppend append) {
        boolean expects = append.expecting().orElse(0) > 0;
        return expects && (append.key().isEmpty() || row(append.entity()).isEmpty());
    }

    private Optional<Result> repeated(EntityRef entity, String key) {
        EntityTable.IdempotencyKey wanted = new EntityTable.IdempotencyKey(entity, key);
        return Optional.ofNullable(planned.keys.get(wanted))
                .or(() -> Optional.ofNullable(transaction.entities.keys.get(wanted)))
                .or(() -> table.key(wanted))
                .map(Result.class::cast);
    }

    private Result write(EntityAppend append) {
        Optional<EntityTable.EntityRow> before = row(append.entity());
        check(append, before);
        long no = before.map(EntityTable.EntityRow::no).orElseGet(table::nextNo);
        long version = version(before) + append.events().size();
        planned.rows.put(append.entity(), after(append, before, no, version));
        append.key()
                .ifPresent(key -> planned.keys.put(
                        new EntityTable.IdempotencyKey(append.entity(), key),
                        repeat(append.events(), version(before))));
        return new Result.Written(version);
    }

    private static void check(EntityAppend append, Optional<EntityTable.EntityRow> before) {
        long version = version(before);
        append.expecting().ifPresent(expected -> {
            if (expected != version) {
                throw new VersionConflictException(append.entity(), expected, version, "version");
            }
        });
        OptionalLong source = before.map(EntityTable.EntityRow::sourceVersion).orElse(OptionalLong.empty());
        append.sourceVersion().ifPresent(given -> {
            if (source.isPresent() && given <= source.getAsLong()) {
                throw new VersionConflictException(append.entity(), given, source.getAsLong(), "source version");
            }
        });
    }

    private void addEvents(EntityAppend append, long lastVersion) {
        long no = row(append.entity()).orElseThrow().no();
        long version = lastVersion - append.events().size();
        for (NewEvent event : append.events()) {
            planned.events.add(new EventRow(table.nextSeq(), append.entity(), no, ++version, event, now));
        }
    }

    private static EntityTable.EntityRow after(
            EntityAppend append, Optional<EntityTable.EntityRow> before, long no, long version) {
        OptionalLong source = append.sourceVersion().isPresent()
                ? append.sourceVersion()
                : before.map(EntityTable.EntityRow::sourceVersion).orElse(OptionalLong.empty());
        boolean deleted = append.events().getLast().deleted();
        return new EntityTable.EntityRow(no, version, source, state(append, before, deleted), deleted);
    }

    /**
     * Computes the new state. A tombstone clears earlier state; an entity whose latest event is a tombstone has none.
     */
    private static Optional<String> state(
            EntityAppend append, Optional<EntityTable.EntityRow> before, boolean deleted) {
        if (deleted) {
            return Optional.empty();
        }
        boolean cleared = append.events().stream().anyMatch(NewEvent::deleted);
        return append.state().or(() -> cleared ? Optional.empty() : before.flatMap(EntityTable.EntityRow::state));
    }

    private Optional<EntityTable.EntityRow> row(EntityRef entity) {
        return Optional.ofNullable(planned.rows.get(entity))
                .or(() -> Optional.ofNullable(transaction.entities.rows.get(entity)))
                .or(() -> table.row(entity));
    }

    private static long version(Optional<EntityTable.EntityRow> row) {
        return row.map(EntityTable.EntityRow::version).orElse(0L);
    }

    /** Builds the result returned to a later append with the same idempotency key. */
    private static Result.Repeated repeat(List<NewEvent> events, long versionBefore) {
        Set<Integer> streams =
                events.getFirst().routes().stream().map(Route::stream).collect(Collectors.toSet());
        List<Appended.Id> ids = IntStream.range(0, events.size())
                .mapToObj(i -> new Appended.Id(events.get(i).id(), versionBefore + i + 1))
                .toList();
        return new Result.Repeated(ids, streams);
    }
}
