// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tenants whose events all fail do not delay the other tenants of their partition. All settings are the defaults. */
@Tag("long")
class FailingTenantTest extends VirtualScene {

    enum Handler {
        PLAIN,
        CONCURRENT,
        TRANSACTIONAL,
        LIST,
        QUEUE
    }

    enum Thrower {
        CONTEXT,
        HANDLER
    }

    private static final int BACKLOG = 660;

    private final Map<EntityRef, Long> appendedAt = new HashMap<>();
    private final Map<EntityRef, Duration> waits = new HashMap<>();
    private final Set<EntityRef> applied = new HashSet<>();
    private Predicate<String> fails = tenant -> tenant.startsWith("broken");
    private Predicate<EntityRef> failsOnce = _ -> false;
    private final Set<MemoryTransaction> transactions = new HashSet<>();
    private final Set<MemoryTransaction> healthyTransactions = new HashSet<>();
    private Duration timePerTransaction = Duration.ZERO;
    private int failedCalls;
    private int failedBeforeLastSuccess;

    @ParameterizedTest(name = "{0}, {1} throws for {2} tenants with {3} events of {4} entities, steady: {5}")
    @CsvSource({
        "PLAIN, CONTEXT, 1, 6000, 6000, false",
        "PLAIN, HANDLER, 1, 6000, 1, false",
        "PLAIN, HANDLER, 1, 6000, 5, false",
        "PLAIN, HANDLER, 1, 6000, 6000, true",
        "CONCURRENT, CONTEXT, 1, 6000, 6000, false",
        "CONCURRENT, HANDLER, 8, 1500, 1500, false",
        "TRANSACTIONAL, CONTEXT, 8, 1500, 1500, false",
        "TRANSACTIONAL, HANDLER, 1, 6000, 6000, false",
        "LIST, HANDLER, 1, 6000, 6000, false",
        "LIST, CONTEXT, 3, 2000, 2000, true",
        "QUEUE, CONTEXT, 1, 6000, 6000, false"
    })
    void healthy_tenants_do_not_wait(
            Handler handler, Thrower thrower, int tenants, int events, int entities, boolean steady) {
        try (Fanout<MemoryTransaction> fanout = start(handler, thrower)) {
            int parts = steady ? 100 : 1;
            for (int part = 0; part < parts; part++) {
                for (int tenant = 0; tenant < tenants; tenant++) {
                    append(fanout, "broken-" + tenant, part * events / parts, events / parts, entities);
                }
                time.pass(steady ? SECOND : Duration.ZERO);
            }
            // The back-off then pauses for seconds.
            time.pass(MINUTE.multipliedBy(3));
            append(fanout, "healthy-0", 0, 1, 1);
            time.pass(SECOND.multipliedBy(2));
            append(fanout, "healthy-1", 0, 1, 1);
            time.pass(SECOND);

            assertThat(waits.values())
                    .hasSize(2)
                    .allSatisfy(wait -> assertThat(wait).isLessThan(SECOND));
        }
    }

    @ParameterizedTest(name = "{0}, {1} tenants with {2} events, {3} failures of the healthy one")
    @CsvSource({
        "PLAIN, 1, 5, 1, 3",
        "PLAIN, 1, 100, 1, 3",
        "PLAIN, 1, 1000, 1, 3",
        "PLAIN, 30, 30, 1, 3",
        "CONCURRENT, 1, 1000, 1, 3",
        "TRANSACTIONAL, 1, 1000, 1, 3",
        // Two failures in a row make it a failing tenant too, so it only takes turns with the other.
        "PLAIN, 1, 1000, 2, 25"
    })
    void a_healthy_tenants_retry_passes_those_of_failing_tenants(
            Handler handler, int tenants, int events, int failures, int seconds) {
        try (Fanout<MemoryTransaction> fanout = start(handler, Thrower.HANDLER)) {
            for (int tenant = 0; tenant < tenants; tenant++) {
                append(fanout, "broken-" + tenant, 0, events, events);
            }
            time.pass(MINUTE.multipliedBy(10));
            Set<EntityRef> failed = new HashSet<>();
            failsOnce = failed::add;
            append(fanout, "healthy-0", 0, failures, failures);
            time.passUntil(() -> failed.size() == failures, HOUR);

            Duration wait = time.passUntil(() -> waits.size() == failures, HOUR);

            assertThat(wait).isLessThan(SECOND.multipliedBy(seconds));
        }
    }

    @Test
    void nor_behind_a_backlog_of_many_windows() {
        try (Fanout<MemoryTransaction> fanout = start(Handler.PLAIN, Thrower.CONTEXT)) {
            append(fanout, "broken-0", 0, 60_000, 60_000);
            append(fanout, "healthy-0", 0, 1, 1);

            assertThat(time.passUntil(() -> !waits.isEmpty(), HOUR)).isLessThan(SECOND);
        }
    }

    @ParameterizedTest(name = "{0}, {1} healthy tenants, {2} ms per transaction")
    @CsvSource({"TRANSACTIONAL, 1, 0", "TRANSACTIONAL, 1, 20", "TRANSACTIONAL, 60, 20", "LIST, 1, 0", "LIST, 1, 20"})
    void a_healthy_backlog_takes_about_as_many_transactions_as_alone(Handler handler, int tenants, int millis) {
        timePerTransaction = Duration.ofMillis(millis);
        try (Fanout<MemoryTransaction> fanout = start(handler, Thrower.HANDLER)) {
            // The dispatcher learns the handler's speed.
            append(fanout, "healthy-0", BACKLOG, 1, Integer.MAX_VALUE);
            time.pass(SECOND);
            int alone = transactionsOfBacklog(fanout, tenants, 0);
            append(fanout, "broken-0", 0, 1500, 1500);
            time.pass(SECOND.multipliedBy(10));
            int failedBefore = failedCalls;
            int beside = transactionsOfBacklog(fanout, tenants, 1000);

            // The tenant's first failures have made the calls small, and they need a few successes to grow.
            assertThat(beside).as("transactions").isLessThanOrEqualTo(alone + 5);
            assertThat(failedBeforeLastSuccess - failedBefore)
                    .as("failed calls meanwhile")
                    .isPositive();
            // Alone, the slowest case takes 0.7 s. Each failed call costs a transaction too.
            assertThat(Collections.max(waits.values())).isLessThan(SECOND.multipliedBy(2));
            fails = tenant -> false;
            time.passUntil(() -> applied.size() == 1 + 2 * BACKLOG + 1500, HOUR);
        }
    }

    /** Appends a backlog of new entities, and returns how many transactions its events were in. */
    private int transactionsOfBacklog(Fanout<MemoryTransaction> fanout, int tenants, int firstEntity) {
        healthyTransactions.clear();
        int expected = applied.size() + BACKLOG;
        for (int tenant = 0; tenant < tenants; tenant++) {
            append(fanout, "healthy-" + tenant, firstEntity, BACKLOG / tenants, Integer.MAX_VALUE);
        }
        time.passUntil(() -> applied.size() == expected, HOUR);
        return healthyTransactions.size();
    }

    @ParameterizedTest(name = "{0}, {1} tenants with {2} events")
    @CsvSource({"PLAIN, 1, 6000", "PLAIN, 10, 600", "CONCURRENT, 100, 60", "TRANSACTIONAL, 3000, 2"})
    void an_outage_of_all_tenants_backs_off_and_ends_by_itself(Handler handler, int tenants, int events) {
        try (Fanout<MemoryTransaction> fanout = start(handler, Thrower.CONTEXT)) {
            for (int tenant = 0; tenant < tenants; tenant++) {
                append(fanout, "broken-" + tenant, 0, events, events);
            }
            time.pass(MINUTE);
            int firstMinute = failedCalls;
            time.pass(MINUTE.multipliedBy(9));

            assertThat(firstMinute).as("calls in the first minute").isLessThan(500);
            assertThat(failedCalls).as("calls in ten minutes").isLessThan(800);
            fails = tenant -> false;
            time.pass(MINUTE);
            assertThat(applied.size()).as("applied, and so not parked").isEqualTo(tenants * events);
        }
    }

    private Fanout<MemoryTransaction> start(Handler handler, Thrower thrower) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(connect()).stream(
                        "assets", stream -> stream.entities("asset"))
                .child("search", child -> declare(child.of("assets"), handler));
        if (thrower == Thrower.CONTEXT) {
            builder.deliveryContext(new DeliveryContext() {
                @Override
                public AutoCloseable open(String tenant) {
                    check(tenant);
                    return () -> {};
                }

                @Override
                public AutoCloseable openForReset() {
                    return () -> {};
                }
            });
        }
        Fanout<MemoryTransaction> fanout = builder.build();
        fanout.start();
        time.pass(Duration.ofSeconds(5));
        if (handler == Handler.QUEUE) {
            fanout.queue("search").register(InstanceSpec.of("broken-0", "all"));
            for (int i = 0; i < 2; i++) {
                fanout.queue("search").register(InstanceSpec.of("healthy-" + i, "all"));
            }
            fanout.queue("search").consume(ConsumerSpec.of(item -> apply(item.event())));
        }
        return fanout;
    }

    private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> child, Handler handler) {
        return switch (handler) {
            case PLAIN -> child.projection(this::apply);
            case CONCURRENT -> child.projection(this::apply).concurrency(8);
            case TRANSACTIONAL -> child.transactional((event, tx) -> apply(event, tx));
            case LIST -> child.transactional(new Lists());
            case QUEUE -> child.queue();
        };
    }

    /** Fails a list as a whole. */
    private final class Lists implements TransactionalProjection<MemoryTransaction> {

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) {
            return FailingTenantTest.this.apply(event, tx);
        }

        @Override
        public List<Outcome> apply(List<Event> events, MemoryTransaction tx) {
            events.forEach(event -> check(event.entity().tenant()));
            return events.stream().map(event -> apply(event, tx)).toList();
        }
    }

    private void check(String tenant) {
        if (fails.test(tenant)) {
            failedCalls++;
            throw new IllegalStateException("no schema for " + tenant);
        }
    }

    private Outcome apply(Event event, MemoryTransaction tx) {
        if (event.entity().tenant().startsWith("healthy")) {
            healthyTransactions.add(tx);
        }
        if (!timePerTransaction.isZero()) {
            // An event costs a fiftieth of a transaction, so tenants take turns in calls of a few dozen events.
            long nanos = timePerTransaction.toNanos() / (transactions.add(tx) ? 1 : 50);
            time.await(new CompletableFuture<>(), nanos);
        }
        return apply(event);
    }

    private Outcome apply(Event event) {
        check(event.entity().tenant());
        if (failsOnce.test(event.entity())) {
            throw new IllegalStateException("try again");
        }
        applied.add(event.entity());
        failedBeforeLastSuccess = failedCalls;
        Long appended = appendedAt.get(event.entity());
        if (appended != null) {
            waits.put(event.entity(), Duration.ofNanos(time.nanoTime() - appended));
        }
        return Outcome.applied();
    }

    private void append(Fanout<MemoryTransaction> fanout, String tenant, int from, int events, int entities) {
        List<Append> appends = new ArrayList<>();
        for (int i = from; i < from + events; i++) {
            EntityRef entity = new EntityRef(tenant, "asset", "a" + i % entities);
            appends.add(Append.to(entity).eventJson("changed", "{}"));
            if (tenant.startsWith("healthy")) {
                appendedAt.put(entity, time.nanoTime());
            }
        }
        try (MemoryTransaction tx = database.begin()) {
            appends.forEach(append -> fanout.append(tx, append));
            tx.commit();
        }
    }
}
