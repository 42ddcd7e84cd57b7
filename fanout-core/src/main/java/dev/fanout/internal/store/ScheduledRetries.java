// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.util.List;

/**
 * Requeues what is due under a retry schedule.
 *
 * <p>A row that was retried n times is due once its last failure is as old as interval n, or the last interval, by the
 * database's clock. Each method counts the retry atomically, so nodes may call it concurrently. A manual requeue
 * resets the count.
 */
public interface ScheduledRetries {

    /** An entity that a queue instance's filter function has parked. */
    record InstanceEntity(String instance, EntityRef entity) {}

    /** Requests a requeue of due, retryable entities that have no pending request, and returns their number. */
    int retryParked(Attachment attachment, List<Duration> schedule, int limit);

    /**
     * The parked entities of an attachment.
     *
     * @param automatic those that wait for an automatic retry; at least 1
     * @param others those that do not
     */
    record Waiting(int attachment, long automatic, long others) {}

    /**
     * Like {@link #retryParked}, for the entities that wait for an automatic retry. An entity waits from a failure that is
     * {@linkplain dev.fanout.internal.store.Cursors.Blocked#automatic marked so} until one of these occurs:
     *
     * <ul>
     *   <li>It has had a retry for each interval. The last interval does not repeat.
     *   <li>It fails permanently, or five times in a row without the mark, or in a release that does not know the mark.
     *   <li>Its last failure is older than {@code staleAfter}.
     * </ul>
     */
    int retryTransient(Attachment attachment, List<Duration> schedule, Duration staleAfter, int limit);

    /** Lists the attachments with entities that wait for an automatic retry, under a schedule of {@code retries} intervals. */
    List<Waiting> waiting(int retries, Duration staleAfter);

    /** Returns whether an entity that has just failed waits for an automatic retry, by the rule of {@link #retryTransient}. */
    boolean isWaiting(Attachment attachment, long entityNo, int retries);

    /**
     * Requests a requeue of a partition's entities that wait for a retry, due or not, and returns their number. It does not
     * count the retry, so that restarts cannot use up a schedule.
     *
     * @param declared true for the entities of {@link #retryParked}, false for those of {@link #retryTransient}
     */
    int retryNow(Attachment attachment, int partition, boolean declared, int retries, Duration staleAfter);

    /** Requeues the due dead items that died of counted failures or expired leases, and returns their number. */
    int retryDead(String queue, List<Duration> schedule, int limit);

    /** Returns due entities for the caller to unpark. If it does not, they are due again after the next interval. */
    List<InstanceEntity> takeDueInstanceEntities(String queue, List<Duration> schedule, int limit);
}
