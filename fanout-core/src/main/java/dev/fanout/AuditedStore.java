// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets an {@link Audit} read a derived store. Implement it in the projection, or pass it to {@link Audit#store}. Only
 * {@link #read} and {@link #keys} are required. Both must read the real store, never a record of what was written to it.
 *
 * <p>One thread calls these methods, concurrently with deliveries and without a database connection. A call is
 * interrupted after {@link Settings#handlerTimeout()}. An exception shows in the status, and the call is repeated.
 */
public interface AuditedStore {

    /**
     * The address of an entry.
     *
     * @param id the store's own key. It holds all that is needed to find the entry, such as its routing, and is shown in
     *     findings
     * @param entity the entity that the entry belongs to; null if it belongs to none, which makes it an excess entry
     */
    record Key(String id, @Nullable EntityRef entity) {

        /** Checks that the id is not null. */
        public Key {
            Objects.requireNonNull(id, "id");
        }
    }

    /**
     * What the store holds under a key.
     *
     * @param key the {@link Key#id()}
     * @param content the content without the store's own bookkeeping; null for a tombstone or a version without a value.
     *     JSON is compared by value, so the order of fields and the notation of numbers do not matter. Other text is
     *     compared exactly
     * @param revision any text that changes with each write, such as a sequence number; null if the store has none. The
     *     audit only compares it, and returns it in a {@link Repair}
     */
    record Entry(
            String key, @Nullable String content, @Nullable String revision) {

        /** Checks that the key is not null. */
        public Entry {
            Objects.requireNonNull(key, "key");
        }

        /**
         * Creates an entry without a revision.
         *
         * @param key the {@link Key#id()}
         * @param content the content
         */
        public Entry(String key, @Nullable String content) {
            this(key, content, null);
        }
    }

    /**
     * A conditional write that corrects one entry.
     *
     * @param key the entry's address
     * @param found the entry as {@link #read} has just returned it; its content and revision are null if it returned none
     * @param content the content to write; null to remove the entry
     * @param event the last event of the entity that the child has applied, with the current incarnation; null if there
     *     is none. Its payload need not match the content
     * @param gateVersion the {@link Event#gateVersion()} to store, so that the entity's next event is accepted and older
     *     ones are not. Its {@linkplain Event#versionOf version} is 0 if the child has applied no event of the entity
     */
    record Repair(
            Key key,
            Entry found,
            @Nullable String content,
            @Nullable Event event,
            long gateVersion) {}

    /**
     * Reads entries.
     *
     * @param keys 1 to 1,000 distinct keys, each from {@link #key} or {@link #keys}
     * @return the entries that exist, in any order
     * @throws Exception if the store cannot be read. Never return a partial result instead
     */
    List<Entry> read(List<Key> keys) throws Exception;

    /**
     * Lists the keys of the entries that have content, so that the audit finds excess entries. The listing must include
     * each entry that exists from its first page to its last, and may repeat some.
     *
     * <p>An entry is excess if it has no entity, if its entity should have no entry, or if {@link #key} gives its entity
     * another key. Leave out entries that other applications own.
     *
     * @param position null to start, or the previous page's {@link Audit.Page#next()}, possibly from another process
     * @param limit the preferred number of keys
     * @return the next keys, in any order
     * @throws Exception if the store cannot be read
     */
    Audit.Page<Key> keys(@Nullable String position, int limit) throws Exception;

    /**
     * Returns the key of an entity's entry. The default is the entity's id, which is unique only within one tenant and
     * type.
     *
     * @param entity the entity
     * @return the {@link Key#id()}
     */
    default String key(EntityRef entity) {
        return entity.id();
    }

    /**
     * Returns the content that the store holds after an event, as {@link #read} would return it. The default is the
     * payload. It is not called for the rows of a source that {@linkplain AuditSource#isPayload() returns content}.
     *
     * @param event an event that is not a tombstone
     * @return the content, or null if the store then holds no entry
     * @throws Exception if the event cannot be converted; the audit counts its entry as skipped
     */
    default @Nullable String content(Event event) throws Exception {
        return event.payload().json();
    }

    /**
     * Returns whether an entry is right although its content differs from the expected one, because the store transforms
     * what it receives. It must not access the store.
     *
     * @param entry an entry with content
     * @param expected the content that should have been written
     * @return false by default
     */
    default boolean isEquivalent(Entry entry, String expected) {
        return false;
    }

    /**
     * Returns whether an entry lacks its content because its time to live has ended. It is then not reported as missing.
     *
     * @param entry an entry without content; its revision is null if {@link #read} did not return it
     * @return false by default
     */
    default boolean isExpired(Entry entry) {
        return false;
    }

    /**
     * Describes the faults that an audit cannot detect in this store as it is configured now. The audit calls this once
     * per pass, after listing the keys. The status shows the result as the advice {@code audit_partial}, unless {@link
     * Audit#allowPartial(boolean)} is set.
     *
     * @return for each limitation, what stays undetected and how to avoid that, without any content; none by default
     * @throws Exception if the store cannot be read
     */
    default List<String> limitations() throws Exception {
        return List.of();
    }

    /**
     * Returns the store of one of the projection's {@link Generations}. The audit reads the generation that the child
     * currently writes. It does not call this in shadow mode.
     *
     * @param generation the generation's number, from 0
     * @return this store by default
     * @throws Exception if the generation cannot be opened
     */
    default AuditedStore generation(int generation) throws Exception {
        return this;
    }

    /** {@return whether {@link #repair} is implemented; false by default} */
    default boolean canRepair() {
        return false;
    }

    /**
     * Writes or removes one entry, but only if it still is as {@linkplain Repair#found() found}. The comparison and the
     * write must be atomic, because deliveries continue. The stored version must not prevent the write: it may equal the
     * repair's, or be wrong. Override {@link #canRepair} too.
     *
     * @param repair the expected state and the new content
     * @return false if the entry has changed and nothing was written
     * @throws Exception if the write fails
     */
    default boolean repair(Repair repair) throws Exception {
        throw new FanoutException(getClass().getName() + " cannot repair entries: override repair(..) and canRepair()");
    }
}
