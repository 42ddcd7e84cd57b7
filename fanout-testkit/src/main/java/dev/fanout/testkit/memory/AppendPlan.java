// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.VersionConflictException;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.Appends.NewEvent;
import dev.fanout.spi.Appends.Result;
import dev.fanout.spi.Appends.Route;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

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

    Result add(EntityAppend append) {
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

    /** Adds the writes to the transaction and allocates outbox ids, after locking and in version order per entity. */
    void write() {
        transaction.entities.addAll(planned);
        planned.events.forEach(event -> transaction.database.outbox.allocateIds(transaction.outbox, event));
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
        List<EventRow> events = events(append, no, version(before));
        long version = events.get(events.size() - 1).version();
        planned.events.addAll(events);
        planned.rows.put(append.entity(), after(append, before, no, version));
        append.key()
                .ifPresent(
                        key -> planned.keys.put(new EntityTable.IdempotencyKey(append.entity(), key), repeat(events)));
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

    private List<EventRow> events(EntityAppend append, long no, long version) {
        List<EventRow> events = new ArrayList<>();
        for (NewEvent event : append.events()) {
            events.add(new EventRow(table.nextSeq(), append.entity(), no, version + events.size() + 1, event, now));
        }
        return events;
    }

    private static EntityTable.EntityRow after(
            EntityAppend append, Optional<EntityTable.EntityRow> before, long no, long version) {
        OptionalLong source = append.sourceVersion().isPresent()
                ? append.sourceVersion()
                : before.map(EntityTable.EntityRow::sourceVersion).orElse(OptionalLong.empty());
        boolean deleted = append.events().get(append.events().size() - 1).deleted();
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
    private static Result.Repeated repeat(List<EventRow> events) {
        Set<Integer> streams =
                events.get(0).facts().routes().stream().map(Route::stream).collect(Collectors.toSet());
        return new Result.Repeated(events.stream().map(EventRow::id).toList(), streams);
    }
}
