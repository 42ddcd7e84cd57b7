// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reports the items that a consumer of all instances skips because it has no method for them. Such a consumer declares no
 * filter, so the engine cannot tell whether another release handles them. Thread-safe.
 */
final class SkippedItems {

    private static final int MAX_REPORTED_TYPES = 20;
    private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

    private final Fanout<?> fanout;
    private final DeclaredBean bean;
    private final String queue;
    private Set<String> types = Set.of();
    private long reportedAt;

    SkippedItems(Fanout<?> fanout, DeclaredBean bean, String queue) {
        this.fanout = fanout;
        this.bean = bean;
        this.queue = queue;
    }

    /** Reports an event before it is skipped. Throws if that fails, so that the item is delivered again. */
    synchronized void report(Event event) {
        boolean isNew = types.size() < MAX_REPORTED_TYPES && !types.contains(event.type());
        long now = System.nanoTime();
        if (!isNew && now - reportedAt < REPORT_INTERVAL.toNanos()) {
            return;
        }
        Set<String> all = new TreeSet<>(types);
        if (isNew) {
            all.add(event.type());
        }
        String cause = bean + " skipped items of the types " + all + ", because it has no method for them";
        String remedy = "Add the method and enqueue their events again, or narrow the instances' filters."
                + " Then run `fanout resolve items_skipped " + RemedyTemplate.CHILD + "`.";
        fanout.report(ProblemKind.ITEMS_SKIPPED.problem(queue, cause, remedy), ProblemKind.UNTIL_RESOLVED);
        types = all;
        reportedAt = now;
    }
}
