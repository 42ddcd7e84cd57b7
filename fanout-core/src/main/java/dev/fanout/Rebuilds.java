// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Rebuilds derived stores from the history. A rebuild delivers every event that the child would have received through
 * its stream and the filters on its delivery path. A child with one call at a time, on one partition or partitioned by
 * tenant, receives them in append order, unless it is self-gated or gets only latest events. Any other child receives
 * them entity by entity in version order.
 * With a {@link DeliveryContext}, only a child that joins entities keeps the order across tenants.
 *
 * <p>A rebuild continues by entity, and says so in {@link Rebuild#cause()}, if a node with a higher concurrency ran part
 * of it, or if a reattached upstream stream is repeating events. Rebuild again when that has ended. It always does so
 * while the history has events that were appended while the database's sequences were behind.
 *
 * <p>The state of a rebuild is stored in the database. Each node that runs the child rebuilds the partitions that it
 * owns, and if a node dies, another resumes from its checkpoint. Appends continue during a rebuild, and a partition
 * delivers them once its backfill is complete.
 *
 * <p>Safe for concurrent use by many threads and processes. Every method throws {@link StoreUnavailableException} if
 * the database is unreachable, {@link ClosedException} if the engine is closed, {@link UnknownChildException} if the
 * named child is not attached, and {@link NullPointerException} for a null argument.
 *
 * @param <T> the application's transaction handle
 */
public interface Rebuilds<T> {

    /** Options for {@link #start}. */
    enum Option {
        /**
         * Rebuilds blue/green: backfills a new generation while the active one serves reads. The projection must
         * implement {@link Generations}. The child does not switch to a generation that lacks events of the active one
         * because they were parked, discarded or lost, unless {@linkplain Rebuilds#forceSwitch forced}. Events that
         * only the active one has parked block the switch only if fanout has seen the handler append during this
         * rebuild, or has seen a handler that is not self-gated schedule or cancel a timer.
         *
         * <p>A Spring handler's tables are copied with their indexes, constraints and grants into a schema
         * {@code fanout_copy_*}, which comes first in the {@code search_path} of the transactions that fill it. Lists,
         * {@code concurrency} and {@code REQUIRES_NEW} on the handler itself work there. A copy gets its table's
         * changed grants when it has caught up. A failed switch changes nothing. The copies are dropped about one lease
         * after the switch, or later if {@code pg_dump} is running.
         */
        BESIDE,
        /**
         * Tests the rebuild: backfills a new generation, compares it with the active one, and drops it. The projection
         * must implement {@link Inspectable}, which can also schedule drills. A difference is reported in {@link
         * Rebuild#cause()} and marks the child as needing a rebuild.
         */
        DRILL,
        /**
         * Repeats irreversible side effects, appends and timers. Delivers events with {@link Event#replayed()} false, and also
         * accepts a projection that does not override {@code reset}.
         */
        SIDE_EFFECTS,
        /** Rebuilds although history that the child would need was pruned. */
        INCOMPLETE,
        /**
         * Takes over the store of an OpenSearch or Redis sink that another database owns or writes to, and deletes that
         * database's data. A drill takes nothing over.
         */
        FORCE,
        /**
         * Empties the store and backfills it. This is the default, except for a Spring handler that names its tables, whose
         * default is {@link #BESIDE}. Those tables are truncated.
         *
         * @since 0.13.0
         */
        IN_PLACE,
        /**
         * Lets the copies of a handler's tables replace more rows than they have; see {@link Rebuilds#acceptFewerRows}. It has no
         * effect on any other rebuild.
         *
         * @since 0.14.0
         */
        ACCEPT_FEWER_ROWS
    }

    /**
     * Starts rebuilding a child. If a rebuild of the same form is running, it continues, so the caller can safely
     * repeat this call after a crash. A cancelled rebuild is not resumed, and a new one is refused while its generation
     * is being dropped.
     *
     * <p>A history window can remove events between this method's check of the history and the
     * backfill. No problem reports that, so check {@link Status#historyFrom()} after the rebuild.
     *
     * <p>To tell poison events from an outage, a rebuild reads about 16,000 events ahead for a success. With one, it
     * parks an entity after two attempts, within a second. Without one, it parks an event only if its exception is not
     * transient, and the child could not apply any of the failing events before the rebuild either. Otherwise it parks
     * up to eight entities after {@link Settings#undecidedFor()} (one in a new generation), and treats more as an
     * outage. The status then shows {@code rebuild_failing}, and {@link Rebuild#cause()} has the failure.
     *
     * <p>If an event is failing when the rebuild starts, the child may already have applied later events of other
     * entities. Those are ahead of its cursor, so it receives them again from the log, after the history. In a
     * blue/green rebuild, that happens only after the switch. The rebuild is {@code DONE} once those events are applied
     * or parked. If the event still fails and they make no progress for {@link Settings#handlerTimeout()}, for example
     * because a new filter rejects them, the rebuild logs a warning and ends.
     *
     * @param child the child's name
     * @param options the options; without a form, {@link Option#IN_PLACE} describes the default
     * @return the rebuild
     * @throws StartRefusedException if the child is detached or cannot be rebuilt with these options; nothing changed
     */
    Rebuild start(String child, Option... options);

    /**
     * Asks a running node that declares the child to {@link #start} its rebuild, and waits for the answer. This process
     * need not declare the child. Follow the rebuild with {@link #latest} or {@link #await}.
     *
     * <p>The request expires after the timeout, by the database's clock. An expired request never starts a rebuild, even
     * if this process was killed. After a {@link StoreUnavailableException}, a node may still execute the request until
     * it expires.
     *
     * @param child the child's name
     * @param timeout the maximum time to wait for a node, positive and at most one day; an interrupt withdraws the
     *     request and leaves the thread's interrupt flag set
     * @param options the options; without a form, {@link Option#IN_PLACE} describes the default
     * @return the rebuild
     * @throws StartRefusedException with the node's reason if it refuses, or if no node starts the rebuild in time;
     *     nothing was changed
     * @throws IllegalArgumentException if the timeout is out of range
     */
    Rebuild request(String child, Duration timeout, Option... options);

    /**
     * Reads the progress or result of a child's latest rebuild.
     *
     * @param child the child's name
     * @return the rebuild, or empty if there has been none
     */
    Optional<Rebuild> latest(String child);

    /**
     * Waits for a child's latest rebuild to end.
     *
     * @param child the child's name
     * @param timeout the maximum time to wait; an interrupt ends the wait and leaves the thread's interrupt flag set
     * @param watcher receives the progress several times a second on the calling thread, for example a {@link
     *     ProgressBar}
     * @return the rebuild, finished or not; empty if there has been none
     */
    Optional<Rebuild> await(String child, Duration timeout, Consumer<? super Progress> watcher);

    /**
     * Cancels a rebuild. Cancelling a blue/green rebuild leaves the child unchanged. Cancelling a rebuild in place
     * leaves its store incomplete: the child receives new events and stays marked as needing a rebuild.
     *
     * @param child the child's name
     * @return false if no rebuild was running
     * @throws StartRefusedException if a rebuild in place without {@link Option#SIDE_EFFECTS} has not yet reached an event
     *     that was parked when it began, whose side effects a cancel would lose; the message names the event, and the rebuild continues
     */
    boolean cancel(String child);

    /**
     * Lets the running blue/green rebuild switch although its new generation lacks events that the serving one has
     * applied. Without this call, such a rebuild stays in {@link Rebuild.State#FILLING}, {@link Rebuild#cause()} says
     * why, and the status shows the warning {@code switch_blocked}. It also {@linkplain #acceptFewerRows accepts fewer rows}.
     *
     * <p>The switch still waits for the backfill to end, and then drops the serving generation. Parked entities stay
     * parked. If events were discarded or lost, the child needs another rebuild, except for those given up with
     * {@link Children#discardEvent}.
     *
     * @param child the child's name
     * @return false if no blue/green rebuild of the child is waiting to switch
     */
    boolean forceSwitch(String child);

    /**
     * Lets the running rebuild of a handler's tables switch although a copy has fewer rows than its table. The switch deletes the
     * rows that no event produces, such as those from before the table's first event. Without this call, it waits, and {@link
     * Rebuild#tables()} has the numbers. Unlike {@link #forceSwitch}, this accepts no parked, discarded or lost event.
     *
     * @param child the child's name
     * @return false if no blue/green rebuild of the child has yet to switch, or if the store keeps no copies of tables
     * @since 0.14.0
     */
    boolean acceptFewerRows(String child);

    /**
     * Appends one event for each row of a table that predates fanout, so that an existing service can adopt it. Each
     * transaction commits a few hundred events together with the position in the table. After a crash, call this method
     * again to resume.
     *
     * <p>A transaction reads up to 500 rows, which the {@link Baseline} locks, and then locks their entities. It can
     * therefore deadlock with a request that appends before it updates its row, or that updates several rows in another
     * order.
     *
     * @param name the name under which the import's position is stored
     * @param rows reads the table
     * @param watcher receives the progress after each transaction, on the calling thread
     * @return the final progress
     * @throws Exception if reading the rows or {@link Fanout#append} throws it
     */
    Progress importBaseline(String name, Baseline<T> rows, Consumer<? super Progress> watcher) throws Exception;

    /**
     * Removes old events from the history, which is otherwise kept until {@link Settings#historyRetention()} applies.
     * Keeps each entity's newest event, and
     * any event that awaits delivery or is still in a log, together with the events after it. Idempotency keys are
     * removed with their events.
     *
     * <p>Prefer a {@link HistoryPolicy}: this method and that setting ignore policies, scan the whole log for each
     * batch, and stop at the oldest event in any log. A projection that is attached afterwards can be rebuilt only with
     * {@link Option#INCOMPLETE}.
     *
     * @param olderThan the minimum age of a removed event; capped at {@link StreamSpec#LONGEST_RETENTION}
     * @param forced whether to prune even if children could no longer be rebuilt; {@link Children#list()} then shows
     *     those children
     * @return the number of events removed
     * @throws HistoryNeededException if an attached child would need one of the events for a rebuild and {@code forced}
     *     is false
     * @throws IllegalArgumentException if the age is negative
     */
    long pruneHistory(Duration olderThan, boolean forced);

    /**
     * Reads the history policy that is stored for a stream.
     *
     * @param stream the stream's name
     * @return the policy, or empty if none was ever set: the stream then keeps all events, or follows its parent
     * @throws IllegalArgumentException if the database has no such stream
     */
    Optional<HistoryPolicy> historyPolicy(String stream);

    /**
     * Stores a stream's history policy. It applies to existing events too, within about a minute. A process that
     * {@linkplain StreamSpec#history(HistoryPolicy) declares} another policy replaces it when it is next built.
     *
     * <p>Pruned events do not come back. If {@link HistoryPolicy#latest()} has removed any, then under another policy
     * {@link Status#historyFrom()} shows that, and each rebuild reports {@code rebuild_incomplete}.
     *
     * @param stream the stream's name
     * @param policy the policy
     * @throws IllegalArgumentException if the database has no such stream, or if a window is shorter than {@link
     *     Settings#retentionFloor()}
     */
    void setHistoryPolicy(String stream, HistoryPolicy policy);

    /**
     * Requests a refresh of all documents of a definition of the module {@code fanout-documents}. This process need not
     * declare it. The request is stored, and a node that declares the documents runs it. {@link Inspector#documents()}
     * shows the progress.
     *
     * @param definition the definition's name
     * @throws IllegalArgumentException if the database has no such definition
     */
    void refreshDocuments(String definition);

    /**
     * Requests a refresh of some documents. It deletes those that the query does not return, whatever the deletion limit.
     *
     * @param definition the definition's name
     * @param ids the documents' ids, at least one
     * @throws IllegalArgumentException if the database has no such definition, if there is no id, or if an id is empty or
     *     contains a NUL character
     */
    void refreshDocuments(String definition, Collection<String> ids);

    /**
     * Lets the refreshes of a definition continue that exceeded its deletion limit.
     *
     * @param definition the definition's name
     * @param atMost the number of {@linkplain Inspector.DocumentStatus#heldDeletions() held deletions} that the caller has
     *     reviewed
     * @return the number of deletions that were held
     * @throws StartRefusedException if more are held by now; nothing was changed
     * @throws IllegalArgumentException if the database has no such definition
     */
    long confirmDocumentDeletions(String definition, long atMost);

    /**
     * Cancels a refresh of documents. The documents that it has already loaded keep their new content.
     *
     * @param refresh its {@linkplain Inspector.DocumentRefresh#number() number}
     * @return false if there is no such refresh, or if it is not {@linkplain Inspector.DocumentRefresh#isCancellable()
     *     cancellable}
     */
    boolean cancelDocumentRefresh(long refresh);
}
