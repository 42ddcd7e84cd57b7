// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the values that an {@link Audit} expects, usually from the application's tables. Only {@link #rows} and {@link
 * #read} are required. Both must read the primary's current rows, and hold no connection between calls.
 *
 * <p>One thread calls these methods. A call is interrupted after {@link Settings#handlerTimeout()}. An exception shows in
 * the status, and the call is repeated.
 */
public interface AuditSource {

    /**
     * One expected entry.
     *
     * @param entity the entity that the entry belongs to. For a child, use the entity whose events change the entry
     * @param value the content that the store should hold, or {@linkplain #isPayload() a payload}. Null if the row exists
     *     but its value cannot be computed: the audit then counts the entry as skipped
     */
    record Row(EntityRef entity, @Nullable String value) {

        /** Checks that the entity is not null. */
        public Row {
            Objects.requireNonNull(entity, "entity");
        }
    }

    /**
     * Lists the expected entries. The listing must include each row that exists from its first page to its last, once.
     *
     * @param position null to start, or the previous page's {@link Audit.Page#next()}, possibly from another process
     * @param limit the preferred number of rows
     * @return the next rows
     * @throws Exception if the rows cannot be read
     */
    Audit.Page<Row> rows(@Nullable String position, int limit) throws Exception;

    /**
     * Reads the expected entries of entities.
     *
     * @param entities 1 to 1,000 distinct entities. They also come from the store's keys and the child's stream, so they
     *     can have any tenant, type and id
     * @return the rows that exist, in any order. An entity without a row should have no entry
     * @throws Exception if the rows cannot be read. Never return a partial result instead
     */
    List<Row> read(List<EntityRef> entities) throws Exception;

    /**
     * Returns whether the values are payloads like those of the child's events. The audit then applies the child's filters
     * and {@link AuditedStore#content} to them. Otherwise it compares them with the store's content as they are.
     *
     * @return false by default
     */
    default boolean isPayload() {
        return false;
    }

    /**
     * Lists recently changed entities, which the audit checks ahead of its pass. It calls this every few seconds. For a
     * child it also checks the entities of recent events.
     *
     * @param age how far to look back
     * @param limit the maximum number of entities; prefer the newest
     * @return the entities; none by default
     * @throws Exception if the rows cannot be read
     */
    default List<EntityRef> recent(Duration age, int limit) throws Exception {
        return List.of();
    }

    /**
     * Returns the entities whose changes may not have become events yet. Override it if events are appended after the
     * transaction that changes a row. The audit does not judge these entities.
     *
     * @param entities 1 to 1,000 entities whose entries seem wrong
     * @param age only changes that were committed at least this long ago matter
     * @return those of the entities that may have such a change; none by default
     * @throws Exception if that cannot be determined
     */
    default Set<EntityRef> pending(List<EntityRef> entities, Duration age) throws Exception {
        return Set.of();
    }

    /**
     * Repairs entries by appending a new event for each entity, also if its row is unchanged, or a tombstone if the row is
     * gone. The events may be appended later. The audit calls this only for {@linkplain #isPayload() payloads}: if an
     * entity's newest event differs from its row, or if the store cannot repair.
     *
     * @param entities 1 to 1,000 entities
     * @return false if this source cannot append events, which is the default. The audit then writes to the store
     * @throws Exception if the request fails
     */
    default boolean republish(List<EntityRef> entities) throws Exception {
        return false;
    }
}
