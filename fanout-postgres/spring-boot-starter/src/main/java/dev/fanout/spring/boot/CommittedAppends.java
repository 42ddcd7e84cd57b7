// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.Appended;
import dev.fanout.spring.boot.internal.append.AppendCollector;
import java.util.List;

/**
 * Collects the events that the current thread publishes and commits, so that a request can wait for a read model.
 *
 * <pre>
 * try (var committed = CommittedAppends.collect()) {
 *     orders.place(cart); // a transactional method that calls publishEvent
 *     Applied result = fanout.awaitApplied("totals", Duration.ofSeconds(1), committed.list());
 * }
 * </pre>
 *
 * <p>The list includes the appends of the starter's {@link EventAppender}. It omits what a replay has ignored, and whatever was
 * rolled back: by Spring, to a savepoint, or by PostgreSQL at the commit after a caught SQL error. That check costs a collecting thread
 * one statement per append and one per commit. The list also omits the appends of other threads, of a test double and of
 * {@code Fanout.append}. Not thread-safe.
 *
 * @since 0.12.0
 */
public final class CommittedAppends implements AutoCloseable {

    private final AppendCollector collector;

    private CommittedAppends(AppendCollector collector) {
        this.collector = collector;
    }

    /**
     * Starts to collect. Several collections may be open on a thread, and each receives every append.
     *
     * @return the collection, which the caller must close
     * @throws org.springframework.dao.InvalidDataAccessApiUsageException inside a transaction, except that of a test
     */
    public static CommittedAppends collect() {
        return new CommittedAppends(AppendCollector.open());
    }

    /** {@return the appends that have committed so far, also after {@link #close}} */
    public List<Appended> list() {
        return collector.list();
    }

    /** Stops collecting. Further calls have no effect. */
    @Override
    public void close() {
        collector.close();
    }
}
