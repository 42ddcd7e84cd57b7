// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.Status;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.FailureFacts.Kind;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoredCauses;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Publishes to every process that a queue is starved: its consumer fails for one item after another and nothing succeeds.
 *
 * <p>The report is the stored failure of the queue's first partition, recognised by a prefix. The consumer repeats it every
 * {@link #REFRESH}. A report that is not repeated, because the consumer's process has died, expires on the reader's
 * monotonic clock. Safe for use by many threads.
 */
public final class HandlerOutageStatusStore {

    /** How often a starved consumer repeats its report. */
    public static final Duration REFRESH = Duration.ofSeconds(10);

    private static final long EXPIRY = REFRESH.multipliedBy(6).toNanos();

    private final Storage<?> store;
    private Map<String, Report> reports = Map.of();

    private record Report(Status.Failure failure, long firstSeen) {}

    public HandlerOutageStatusStore(Storage<?> store) {
        this.store = store;
    }

    /**
     * Stores that a queue is starved.
     *
     * @param duration how long no item has succeeded
     * @param cause the handler's last failure
     */
    public void report(String queue, Duration duration, String cause, Kind kind) {
        write(
                queue,
                StoredCauses.STARVED + "no item has succeeded for " + duration.toSeconds() + " s; last failure: "
                        + cause,
                kind);
    }

    /** Withdraws the report about a queue. */
    public void clear(String queue) {
        write(queue, "a consumer was starved until now", Kind.OTHER);
    }

    private void write(String queue, String text, Kind kind) {
        store.attachments().all().stream()
                .filter(stored -> stored.attachment().child().equals(queue))
                .forEach(stored -> store.failureFacts()
                        .failed(List.of(
                                new Failure(new Failed(stored.attachment().no(), 0, text), kind, null))));
    }

    /** Returns whether a stored failure is the report of a starved queue. */
    public static boolean isReport(Status.Failure failure) {
        return failure.cause().startsWith(StoredCauses.STARVED);
    }

    /** Returns the queues with a current report. */
    synchronized Set<String> starved(List<Place> places, long now) {
        Map<String, Report> current = new HashMap<>();
        for (Place place : places) {
            place.failure().filter(HandlerOutageStatusStore::isReport).ifPresent(failure -> {
                Report known = reports.get(place.child());
                boolean isSame = known != null
                        && known.failure().at().equals(failure.at())
                        && known.failure().cause().equals(failure.cause());
                current.put(place.child(), isSame ? known : new Report(failure, now));
            });
        }
        reports = current;
        return queues(report -> now - report.firstSeen() < EXPIRY);
    }

    /** Withdraws expired reports, which every newly started process would otherwise believe for a while. */
    void clearExpired(long now) {
        queues(report -> now - report.firstSeen() >= EXPIRY).forEach(this::clear);
    }

    private synchronized Set<String> queues(Predicate<Report> condition) {
        return reports.entrySet().stream()
                .filter(entry -> condition.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }
}
