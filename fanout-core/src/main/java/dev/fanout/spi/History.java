// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.EntityRef;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.Layout.Rebuilding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The events of all entities, in the order of their versions, and the rebuilds that read them.
 *
 * <p>A rebuild fills an attachment that was made for it. The cursors of that attachment begin where those of the child stood then, so
 * what the child had examined is to be had from the history, and everything else from the log. An event of a transaction that was open
 * at that moment is published later, and so it is the cursor's. So is what is not due yet: where a child with a delay has examined
 * nothing so far, it stands before records that it never waited for, and the new cursor begins at the first of them that is not due.
 */
public interface History {

    /**
     * What is to be rebuilt.
     *
     * @param child the child's name
     * @param form how
     * @param empties whether the store is emptied first; for {@link Form#IN_PLACE}
     * @param effects whether events are delivered as if they were new
     * @param epoch the identity of the attachment that is filled
     */
    record Order(String child, Form form, boolean empties, boolean effects, String epoch) {}

    /**
     * Begins a rebuild, in one transaction. In place, the child's attachment gets another number and epoch, and the tokens of all
     * its leases are raised, so that no owner of before commits again; it is marked as in need of a rebuild until this one is done.
     * Beside, an attachment is added ({@link Layout.Attachment#generation()}), and the child goes on.
     *
     * <p>Once an attachment has taken the place of another, it is known what the child had been delivered ahead of that one's cursor
     * ({@link Cursors#earlier}), but not where events are delivered as if they were new.
     *
     * @param order what is to be rebuilt
     * @return false if a rebuild of the child is under way already, which goes on
     * @throws dev.fanout.StartRefusedException if the child is no projection, is not attached, stands still, or has a rebuild under way that is of
     *     another form or was called off, if one on its way is detached ({@link Upstream}), or if its stream has no room for another
     *     child
     */
    boolean begin(Order order);

    /**
     * Calls a rebuild off. One in place is over; of one beside, the attachment is, and its copy is to be dropped.
     *
     * @param child the child's name
     * @return false if none was under way
     */
    boolean cancel(String child);

    /**
     * Reads the newest rebuild of a child.
     *
     * @param child the child's name
     * @return the rebuild, if there was one
     */
    Optional<Rebuild> latest(String child);

    /**
     * Reads a rebuild.
     *
     * @param rebuild which one
     * @return how far it is; empty if another has begun since
     */
    Optional<Rebuild> rebuild(Rebuilding rebuild);

    /**
     * Since when a child gets events.
     *
     * @param at when it was attached, or the rebuild began that filled it
     * @param lastEntity the highest number of an entity that there was then: it may lack older events of those up to here. 0 where it was
     *     filled from the history
     */
    record Beginning(Instant at, long lastEntity) {}

    /**
     * Reads since when a child gets events.
     *
     * @param child the child's name
     * @return its beginning; empty if it is not attached
     */
    Optional<Beginning> beginning(String child);

    /**
     * Returns whether every partition of a rebuilt child has an owner of the new epoch. An owner of before has then ended what it
     * was doing, but for one on a node that was taken for dead.
     *
     * @param child the child's name
     * @return true if all its leases are owned
     */
    boolean isOwned(String child);

    /**
     * Notes that a store has been emptied, perhaps too late: whoever did it may have been taken for dead, and others may have filled the
     * store since. Then the child is marked as in need of a rebuild, until one that begins later is done.
     *
     * <p>Nothing is lost, and nothing marked, where the child is detached or another copy serves it, where its rebuild in place is yet to
     * empty the store once more or was called off (which left a mark), and where nobody but the caller can have taken the rebuild
     * further.
     *
     * @param lease the lease under which the store was emptied
     * @param rebuild what it was emptied for
     * @return whether the child is marked for it
     */
    boolean emptied(Lease lease, Rebuilding rebuild);

    /**
     * Takes a rebuild to its next state, where it may go there:
     *
     * <ul>
     *   <li>from {@link State#EMPTYING} to {@link State#FILLING};
     *   <li>from {@link State#FILLING}, once every partition is through: in place to {@link State#DONE}, and the child needs no
     *       rebuild any more. Beside to {@link State#DROPPING}: in one transaction the new attachment takes the name of the old
     *       one, which is gone, but not before it has come as far in every partition where that one has examined anything. What both have set aside is new to it: nobody has seen to what is done once. In a drill to {@link State#COMPARING};
     *   <li>from {@link State#COMPARING} to {@link State#DROPPING}: the copy's attachment is over, and the child is marked as in need
     *       of a rebuild if {@link #blame} was called;
     *   <li>from {@link State#DROPPING} to {@link State#DONE} or {@link State#CANCELLED}.
     * </ul>
     *
     * @param lease the lease of the rebuild
     * @param rebuild which one
     * @param from the state that it must be in
     * @return whether it is in the next state now
     * @throws FencedException if the lease was taken by another; nothing was changed
     */
    boolean proceed(Lease lease, Rebuilding rebuild, State from);

    /**
     * Stores why a rebuild does not get on, or what a drill has found.
     *
     * @param lease the lease of the rebuild
     * @param rebuild which one
     * @param cause any text, of which is kept what every store can keep
     * @throws FencedException if the lease was taken by another; nothing was stored
     */
    void blame(Lease lease, Rebuilding rebuild, String cause);

    /**
     * How far a partition is with its history: a row of a ledger.
     *
     * @param step the row's number, from 0
     * @param entity the number of the entity that it has come to
     * @param version the last version of it that is settled; {@link Long#MAX_VALUE} for all
     * @param examined how many events were looked at
     * @param applied how many took effect
     * @param through whether nothing is left
     */
    record Place(long step, long entity, long version, long examined, long applied, boolean through) {

        /** Where a partition begins. */
        public static final Place START = new Place(0, 0, Long.MAX_VALUE, 0, 0, false);
    }

    /**
     * Reads how far a partition is.
     *
     * @param rebuild which rebuild
     * @param partition which partition of the child's stream
     * @return the newest place, {@link Place#START} if there is none
     */
    Place place(Rebuilding rebuild, int partition);

    /**
     * Stores how far a partition is. MUST come after the gates of what it has settled: a crash that loses them loses this, too. The last place,
     * with nothing left behind it, waits for the disk: whoever goes on from the log then never looks back.
     *
     * @param lease the lease of the child's partition
     * @param rebuild which rebuild
     * @param partition which partition
     * @param behind the head of the child's ledger there, as what the place has settled has left it
     * @param to the place, with the number behind the last one's
     * @throws FencedException if the lease was taken by another; nothing was stored
     * @throws ForgottenException if the ledger's head is another: a crash has undone what was settled, and nothing was stored
     */
    void move(Lease lease, Rebuilding rebuild, int partition, Cursor behind, Place to);

    /**
     * An entity, by its number.
     *
     * @param no its number in the store
     * @param entity its name
     * @param version its version when it was read: at most so many events
     */
    record Numbered(long no, EntityRef entity, long version) {}

    /**
     * Lists entities by their numbers.
     *
     * @param from the first number
     * @param to the last number
     * @param limit how many at the most
     * @return the entities, ascending
     */
    List<Numbered> entities(long from, long to, int limit);

    /**
     * Events of some entities.
     *
     * @param records those that went to the stream asked for, by (entity, version); they have neither a position nor a time of
     *     publication
     * @param examined how many events were looked at, those too that went elsewhere
     * @param entity the entity of the last event that was looked at; 0 if there was none
     * @param version its version
     * @param more whether it ended before the last of the entities
     */
    record Page(List<LogRecord> records, long examined, long entity, long version, boolean more) {

        /** Copies the list. */
        public Page {
            records = List.copyOf(records);
        }
    }

    /**
     * Reads events of entities, in one statement: it sees a prefix of each entity's versions. MUST NOT go by the order in which
     * events were inserted: a transaction that commits late would be passed, and its version then gated away.
     *
     * @param entities their numbers, ascending
     * @param after the version of the first of them behind which to begin; 0 for its beginning
     * @param stream the stream that events must have been appended to
     * @param limit how many events to look at, at the most
     * @param bytes how many bytes of payload and headers at the most; the first event comes in any case
     * @return the events
     * @throws UnreadableException if so much can't be read at once
     */
    Page read(List<Long> entities, long after, int stream, int limit, long bytes);

    /**
     * Published events that a cursor has not come to.
     *
     * @param versions of each entity the lowest version
     * @param next the position behind the last record; where there was none, the one that was asked from
     */
    record Ahead(Map<Long, Long> versions, long next) {

        /** Copies the map. */
        public Ahead {
            versions = Map.copyOf(versions);
        }
    }

    /**
     * Reads which entities have records from a position on.
     *
     * @param partition which partition
     * @param from the first position
     * @param limit how many records to look at, at the most
     * @return what was found
     */
    Ahead ahead(StreamPartition partition, long from, int limit);

    /**
     * Reads which entities have events in the outbox that are on their way to a stream. MUST leave out those on their way to others: an
     * event may have long been published in the one and delivered from there.
     *
     * @param stream the stream's number
     * @return of each the lowest version
     */
    Map<Long, Long> unpublished(int stream);

    /**
     * Finds out what would be pruned.
     *
     * @param streams numbers of streams
     * @param before how old an event must be
     * @return those of them that such events were appended to
     */
    Set<Integer> prunable(Set<Integer> streams, Instant before);

    /**
     * Events that were removed.
     *
     * @param events how many
     * @param last where the next batch begins
     */
    record Pruned(long events, long last) {}

    /**
     * Removes old events, with the keys of their appends, and notes for each stream that they went to that its history is no longer
     * whole. Never removes the newest event of an entity, nor one that is still to be published or delivered, or is kept in a log or
     * as the last of its tenant ({@link Tenants}), nor what came after such a one: of the same entity, and, but for what waits in the
     * lines of queues and for tenants, of any.
     *
     * @param before when an event must have occurred, at the latest
     * @param after where the batch before ended; 0 at first
     * @param limit how many at the most
     * @return what was removed; no events once there are none left
     */
    Pruned prune(Instant before, long after, int limit);

    /**
     * Reads which streams have lost history.
     *
     * @return by the number of the stream, the time before which events were removed
     */
    Map<Integer, Instant> pruned();
}
