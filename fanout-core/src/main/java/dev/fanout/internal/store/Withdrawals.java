// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Stores withdrawals. A <em>withdrawal</em> is an event of a document that one reader receives as a deletion, because the document has
 * left that reader's filter. Logs, parked events and queue items refer to the stored event, so each reader replaces it.
 *
 * <p>Partial children get no withdrawals.
 */
public interface Withdrawals {

    /** Stands for the version of a document that a reader does not hold. */
    long NOT_HELD = -1;

    /** An attachment, a child stream or a queue instance. The kind is a stored format. */
    record Reader(String kind, long no) {

        /** A stream's log outlives the attachment that publishes to it, so that attachment withdraws for the stream. */
        public static Reader of(Attachment child) {
            return child.target().isPresent() ? stream(child.target().getAsInt()) : new Reader("child", child.no());
        }

        public static Reader stream(int no) {
            return new Reader("stream", no);
        }

        public static Reader instance(long no) {
            return new Reader("instance", no);
        }
    }

    /** One version of a document, for one reader. */
    record Withdrawal(Reader reader, EntityRef entity, long version) {

        public Withdrawal(Reader reader, Event event) {
            this(reader, event.entity(), event.version());
        }
    }

    /** Returns the stream of the documents that an event belongs to, or empty for an ordinary event. Rarely runs a query. */
    OptionalInt documentStream(Event event);

    /** Returns the deletion that takes the place of an event. It keeps neither the payload nor the headers. */
    Event deletion(Event event);

    /**
     * Reads which documents a child, or a child below it, holds.
     *
     * @return by entity number: the oldest version that is held, 0 if the gates cannot tell, or {@link #NOT_HELD}. It is always 0 for a
     *     queue. An entity is absent unless it is a document of which the child gets withdrawals
     */
    Map<Long, Long> held(Attachment child, Collection<Long> entities);

    /**
     * Acts as {@link #held} for the instances of a queue.
     *
     * @return by entity number, a modifiable map of versions by instance number. It has at least the instances that hold the document,
     *     and those for which it is blocked
     */
    Map<Long, Map<Long, Long>> holders(Attachment queue, Collection<Long> entities);

    /** Stores withdrawals, which may exist already. MUST precede the checkpoint that publishes or enqueues their events. */
    void add(Collection<Withdrawal> withdrawals);

    /** Returns those of the candidates that are stored. Pruning removes a withdrawal with its event. */
    Set<Withdrawal> find(Collection<Withdrawal> candidates);
}
