// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdkcatalog;

import dev.fanout.Appended;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.ConsumerSpec.Handler;
import dev.fanout.EntityRef;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;

/**
 * Reviewers, each an instance of a queue. They get what they asked for in words, also what was appended before they came and while
 * they catch up. One of them can't do its work at first: its items are dead, with the cause, and nobody else waits.
 */
final class Reviewers {

    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final int HANDS = 4;
    private static final String UNTRAINED = "retired";

    private static final List<InstanceSpec> ALL = List.of(
            joining("sql").filter(Filter.anyType().where("payload.module").equalTo("java.sql")),
            joining("enums").filter(Filter.anyType().where("payload.kind").in("enum", "record")),
            joining(UNTRAINED).filter(Filter.type("asset.retired")));

    private final Node node;
    private final DataSource dataSource;
    private final Checks checks;
    private final Report report;
    private final Queue queue;

    Reviewers(Node node, DataSource dataSource, Checks checks, Report report) {
        this.node = node;
        this.dataSource = dataSource;
        this.checks = checks;
        this.report = report;
        this.queue = node.fanout().queue(Node.REVIEWS);
    }

    private static InstanceSpec joining(String name) {
        return InstanceSpec.of(name).inFlight(100).fromBeginning();
    }

    /** Lets them join while assets change, and work off all that is theirs. */
    void run(List<String> ids) throws Exception {
        queue.register(ALL);
        ALL.forEach(reviewer -> report.say("%-8s %s", reviewer.id(), reviewer.filter()));
        List<Appended> meanwhile = node.assets().changeAll(ids, asset -> asset.resized(asset.size() + 1));
        List<String> names = ALL.stream().map(InstanceSpec::id).toList();
        long due = 0;
        for (String name : names) {
            due += checks.reviewsDue(name);
        }
        workOff(due, item -> item.instance().equals(UNTRAINED) ? Outcome.park("not trained for it") : review(item));
        requeue();
        reviewSurplus();
        checks.reviewsAreRight(names);
        for (String child : List.of(Node.SEARCH, Node.PACKAGES, Node.AUDIT, Node.BROKEN, Node.LATER)) {
            node.awaitApplied(child, meanwhile);
        }
    }

    /** Nothing should be left. An item that is becomes a row of the application's, where the checks find one too many. */
    private void reviewSurplus() throws SQLException {
        for (Queue.Item item : queue.claim(1, LIMIT)) {
            review(item);
        }
    }

    private void requeue() throws Exception {
        Queue.Dead first = queue.dead(EntityRef.DEFAULT_TENANT, UNTRAINED, 1).get(0);
        report.say(
                "\"%s\" has given up %s: %s",
                UNTRAINED, first.item().event().entity().id(), first.cause());
        report.claim("its reviews so far", 0L, checks.deliveries(UNTRAINED));
        long requeued = queue.requeue(EntityRef.DEFAULT_TENANT, UNTRAINED);
        report.say("trained, and %,d items requeued", requeued);
        workOff(requeued, this::review);
    }

    /** Runs a consumer until so many items were handled; stopping it waits until they are settled. */
    private void workOff(long items, Handler handler) throws InterruptedException, TimeoutException {
        CountDownLatch left = new CountDownLatch((int) items);
        Progress progress = Progress.of("handled", items, report.out(), () -> items - left.getCount());
        Consumer consumer = queue.consume(ConsumerSpec.of(item -> {
                    Outcome outcome = handler.handle(item);
                    left.countDown();
                    return outcome;
                })
                .concurrency(HANDS));
        try {
            if (!left.await(LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new TimeoutException(
                        left.getCount() + " of " + items + " items were not handled within " + LIMIT);
            }
        } finally {
            consumer.stop(LIMIT);
            progress.close();
        }
    }

    private Outcome review(Queue.Item item) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            return new Trail(item.instance()).apply(item.event(), connection);
        }
    }
}
