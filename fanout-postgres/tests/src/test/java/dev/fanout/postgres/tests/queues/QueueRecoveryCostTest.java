// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Storage;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the buffers and statements of the operations that follow an incident, of an erasure, and of a wait for a list. */
@Tag("long")
class QueueRecoveryCostTest extends CostFixture {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ten_times_the_held_items_cost_at_most_twice_as_much_each(boolean oldIndex) throws Exception {
        Map<String, Cost> small = recover(1_000, oldIndex);
        Map<String, Cost> large = recover(10_000, oldIndex);

        SoftAssertions.assertSoftly(softly -> large.forEach((name, cost) -> softly.assertThat(cost.value())
                .as("%s%n%s%n%s", name, small.get(name), cost)
                .isLessThanOrEqualTo(small.get(name).value() * 2)));
    }

    /** Returns the buffers of each operation, per item that it concerns. */
    private Map<String, Cost> recover(int items, boolean oldIndex) throws Exception {
        Map<String, Cost> costs = new LinkedHashMap<>();
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 300);
            node.awaitItems(300);
            node.fanout.close();
            if (oldIndex) {
                // An upgrade leaves this index on a large table.
                node.database.execute(
                        "drop index fanout.queue_held_due;"
                                + " create index queue_held_due on fanout.queue_held (instance, state, due_at) where due_at is not null");
            }
            node.insertEntities("dead", items);
            node.insertDeadItems("dead");
            node.build();
            Queue queue = node.fanout.queue("jobs0");
            List<Queue.Dead> dead = queue.dead("i0", 40);
            costs.put("list dead", node.buffers(20, 1, i -> queue.dead("i0", 10)));
            costs.put("list all dead", node.buffers(20, 1, i -> queue.allDead(10)));
            costs.put(
                    "trace",
                    node.buffers(
                            20,
                            1,
                            i -> node.fanout
                                    .inspect()
                                    .deliveries(dead.get(i).item().event().entity())));
            costs.put("requeue one", node.buffers(20, 1, i -> queue.requeue(List.of(dead.get(i)))));
            costs.put("discard one", node.buffers(20, 1, i -> queue.discard(List.of(dead.get(20 + i)))));
            costs.put("requeue all", node.buffers(1, items, i -> queue.requeue("i0")));
            costs.put("drain requeued", node.buffers(12, 8, i -> drainEight(queue)));

            node.database.execute("update fanout.queue_held set due_at = now() + interval '1 hour'");
            node.database.execute("vacuum fanout.queue_held");
            costs.put("list failing", node.buffers(1, items, i -> queue.failing(10)));
            costs.put("retry now", node.buffers(1, items, i -> queue.retryNow("i0")));
            costs.put("drain retried", node.buffers(12, 8, i -> drainEight(queue)));
            Claims claims = Storage.of(node.store).claims();
            List<Long> instance = List.of(
                    claims.instanceQueue("jobs0", "default", "i0").orElseThrow().no());
            costs.put("first attempts beside due retries", node.buffers(12, 8, i -> {
                List<Claims.Claim> claimed = claims.claim(
                                instance,
                                8,
                                Duration.ofMinutes(1),
                                10,
                                Claims.ClaimKind.FIRST,
                                null,
                                Claims.Holder.NONE)
                        .claims();
                assertThat(claimed).hasSize(8);
                claims.acknowledge(claimed);
            }));

            node.database.execute("update fanout.queue_held set state = 'DEAD', due_at = null");
            node.database.execute("vacuum fanout.queue_held");
            costs.put("requeue by pages", node.buffers(1, items, i -> queue.requeueAllUntil(Instant.now())));
            if (!oldIndex) {
                costs.put(
                        "erase the tenant",
                        node.buffers(1, items, i -> node.fanout.eraseTenant("default", progress -> {})));
            }
        }
        return costs;
    }

    @Test
    void a_running_consumer_drains_ten_times_the_requeued_items_for_at_most_twice_the_buffers_each() throws Exception {
        Cost few = requeueAndConsume(1_000);
        Cost many = requeueAndConsume(10_000);

        assertThat(many.value()).as("%s, %s", few, many).isLessThanOrEqualTo(2 * few.value());
    }

    private Cost requeueAndConsume(int items) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.insertEntities("dead", items);
            node.insertDeadItems("dead");
            node.database.execute("analyze");
            node.consume(0, "i0");
            node.resetCounts();

            node.fanout.queue("jobs0").requeueAll();
            node.awaitHandled(items);
            return node.cost(BUFFERS, items);
        }
    }

    @Test
    void a_consumer_drains_requeued_items_in_batches() throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.insertEntities("dead", 1_000);
            node.insertDeadItems("dead");
            node.fanout.queue("jobs0").requeue("i0");
            node.resetCounts();

            node.consume(0, "i0");
            node.awaitHandled(1_000);

            Cost cost = node.cost(STATEMENTS, 1_000);
            assertThat(cost.value()).as("%s", cost).isLessThanOrEqualTo(8);
        }
    }

    /** A consumer gives retries a share of the elapsed time, so a stall during one retry lets more new jobs pass. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("timing")
    void items_that_now_succeed_do_not_wait_for_a_backlog(boolean requeued) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.insertEntities("dead", 100);
            node.insertDeadItems("dead");
            node.append("order", 2_000);
            node.awaitItems(2_000);
            if (requeued) {
                node.fanout.queue("jobs0").requeue("i0");
            } else {
                node.database.execute("update fanout.queue_held set state = 'WAITING', due_at = now()");
            }
            AtomicInteger newJobs = new AtomicInteger();
            AtomicInteger passed = new AtomicInteger();

            node.fanout
                    .queue("jobs0")
                    .consume(ConsumerSpec.of(item -> {
                                if (item.attempt() == 1) {
                                    newJobs.incrementAndGet();
                                } else {
                                    passed.set(newJobs.get());
                                    node.handled.release();
                                }
                                return Outcome.applied();
                            })
                            .instance("i0")
                            .concurrency(8));
            node.awaitHandled(100);

            assertThat(passed).hasValueLessThan(600);
        }
    }

    @Test
    void healthy_jobs_keep_most_calls_while_every_second_job_fails() throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 2_000);
            node.awaitItems(2_000);
            AtomicInteger firstAttempts = new AtomicInteger();
            AtomicInteger retries = new AtomicInteger();
            node.resetCounts();

            node.fanout
                    .queue("jobs0")
                    .consume(ConsumerSpec.of(item -> {
                                (item.attempt() == 1 ? firstAttempts : retries).incrementAndGet();
                                if (Integer.parseInt(item.event().entity().id().substring(1)) % 2 == 1) {
                                    throw new IllegalStateException("refused");
                                }
                                node.handled.release();
                                return Outcome.applied();
                            })
                            .instance("i0")
                            .concurrency(8));
            node.awaitHandled(1_000);

            int retried = retries.get();
            Cost cost = node.cost(STATEMENTS, firstAttempts.get());
            assertThat(retried).isBetween(1, 500);
            assertThat(cost.value()).as("%s", cost).isLessThanOrEqualTo(8);
        }
    }

    @Test
    void ten_times_the_jobs_behind_a_failing_entity_cost_about_as_much_each() throws Exception {
        Cost few = passFailingEntity(3_000);
        Cost many = passFailingEntity(30_000);

        assertThat(many.value()).as("%s%n%s", few, many).isLessThanOrEqualTo(1.3 * few.value());
    }

    /** Claims until another entity's job has passed those of a failing one, and returns the buffers per job passed. */
    private Cost passFailingEntity(int jobs) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 2);
            node.awaitItems(2);
            node.fanout.close();
            node.database.execute("""
                    insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                    select e.no, v, gen_random_uuid(), 2, false, 'order', '{}', '{}'
                      from fanout.entity e, generate_series(2, ? + 1) v where e.id = 'o0'""", jobs);
            node.database.execute("""
                    delete from fanout.queue_item;
                    insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
                    select i.no, 1, e.no, 1, now(), now() + interval '1 hour', 1, 1, 'WAITING', e.tenant, 'refused'
                      from fanout.queue_instance i, fanout.entity e where e.id = 'o0';
                    insert into fanout.queue_item (instance, entity_no, version, tenant)
                    select i.no, e.no, v.version, e.tenant
                      from fanout.queue_instance i, fanout.entity e join fanout.event v on v.entity_no = e.no
                     where e.id = 'o1' or v.version > 1 order by e.id, v.version""");
            node.build();
            Queue queue = node.fanout.queue("jobs0");
            node.resetCounts();

            int claims = 1;
            while (claims < 100 && queue.claim("i0", 8, Duration.ofMinutes(1)).isEmpty()) {
                claims++;
            }

            assertThat(claims).isLessThanOrEqualTo(3);
            return node.cost(BUFFERS, jobs);
        }
    }

    private static void drainEight(Queue queue) {
        List<Queue.Item> claimed = queue.claim("i0", 8, Duration.ofMinutes(1));
        assertThat(claimed).hasSize(8);
        queue.acknowledge(claimed);
    }

    @Test
    void a_hundred_thousand_waiting_retries_at_most_double_the_cost_of_a_new_item() throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 400);
            node.awaitItems(400);
            node.fanout.close();
            node.insertEntities("failed", 10_000);
            node.build();
            Queue queue = node.fanout.queue("jobs0");
            insertWaitingRetries(node, 1, 1);
            Cost few = node.buffers(12, 8, i -> drainEight(queue));
            insertWaitingRetries(node, 2, 10);
            Cost many = node.buffers(12, 8, i -> drainEight(queue));

            assertThat(many.value()).as("%s%n%s", few, many).isLessThanOrEqualTo(few.value() * 2);
        }
    }

    private static void insertWaitingRetries(Node node, int firstVersion, int lastVersion) {
        node.database.execute("""
                insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
                select i.no, e.no + v * 1000000, e.no, v, now(), now() + interval '1 hour', 1, 0, 'WAITING', e.tenant, 'refused'
                  from fanout.queue_instance i, fanout.entity e, generate_series(?, ?) v where e.id like 'failed%'""", firstVersion, lastVersion);
    }

    @Test
    void the_rows_of_other_entities_at_most_triple_the_cost_of_an_erasure() throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            node.append("order", 15);
            node.awaitItems(15);
            node.fanout.close();
            node.build();
            node.eraseFive(0);
            Cost alone = node.eraseFive(5);
            node.insertEntities("erased", 5_000);
            node.insertEntities("failed", 5_000);
            node.insertDeadItems("failed");
            node.database.execute("""
                    insert into fanout.erasure (entity_no, version, erased_at, tenant)
                    select no, 1, now(), tenant from fanout.entity where id like 'erased%';
                    insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
                    select a.no, e.no, 0, 1, 0, 1, 'refused' from fanout.attachment a, fanout.entity e where e.id like 'failed%';
                    insert into fanout.rollup_part (rollup, tenant, group_id, entities, amount)
                    select 'totals', 'default', 'g' || n, 1, 1 from generate_series(1, 50000) n;
                    insert into fanout.timer (due_at, fire_at, entity_version, size, deletes, history_only, tenant, key, entity_type,
                                              entity_id, streams, event_ids, event_types, payloads, headers)
                    select '2999-01-01', '2999-01-01', 0, 0, false, false, 'default', 'k' || n, 'order', 'x' || n, '{}', '{}', '{}', '{}', '{}'
                      from generate_series(1, 5000) n""");
            Cost beside = node.eraseFive(10);
            assertThat(beside.value()).as("%s%n%s", alone, beside).isLessThanOrEqualTo(alone.value() * 3);
        }
    }

    @Test
    void a_wait_for_a_hundred_applied_appends_takes_at_most_ten_statements() throws Exception {
        try (Node node = new Node(1);
                Connection tx = node.pool.getConnection()) {
            node.register(0, 1, "order");
            tx.setAutoCommit(false);
            List<Appended> appends = node.fanout.append(
                    tx,
                    IntStream.range(0, 100)
                            .mapToObj(i -> Append.to("order", "o" + i).eventJson("order", "{}"))
                            .toList());
            assertThat(node.fanout.awaitApplied("jobs0", Duration.ZERO, appends))
                    .isEqualTo(Applied.TIMED_OUT);
            tx.commit();
            assertThat(node.fanout.awaitApplied("jobs0", Duration.ofMinutes(1), appends))
                    .isEqualTo(Applied.APPLIED);
            assertThat(node.database.number("select count(*) from fanout.queue_item"))
                    .isEqualTo(100);
            node.fanout.close();
            node.build();
            node.fanout.awaitApplied("jobs0", appends.get(0), Duration.ofMinutes(1));
            node.resetCounts();

            assertThat(node.fanout.awaitApplied("jobs0", Duration.ofMinutes(1), appends))
                    .isEqualTo(Applied.APPLIED);

            Cost cost = node.cost(STATEMENTS, 1);
            assertThat(cost.value()).as("%s", cost).isLessThanOrEqualTo(10);
        }
    }
}
