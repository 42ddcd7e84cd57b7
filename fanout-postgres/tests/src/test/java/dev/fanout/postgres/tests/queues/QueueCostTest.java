// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an item costs the same number of buffers or statements in a small and in a large installation. */
@Tag("long")
class QueueCostTest extends CostFixture {
    @Test
    void a_burst_after_a_vacuum_costs_the_same_per_item_at_any_depth() throws Exception {
        assertFlat(burstAfterVacuum(5_000), burstAfterVacuum(50_000));
    }

    private Cost burstAfterVacuum(int waiting) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, 1, "order");
            // An item that stays on the last page keeps the vacuum from truncating the table.
            node.append("order", 2_000);
            node.awaitItems(2_000);
            node.database.execute("delete from fanout.queue_item where no < (select max(no) from fanout.queue_item)");
            node.database.execute("vacuum analyze");
            node.append("order", waiting);
            node.awaitItems(waiting + 1);
            node.resetCounts();
            Semaphore permits = new Semaphore(1_000);
            node.fanout
                    .queue("jobs0")
                    .consume(ConsumerSpec.of(item -> {
                                permits.acquire();
                                node.handled.release();
                                return Outcome.applied();
                            })
                            .instance("i0")
                            .concurrency(8));
            node.awaitHandled(1_000);
            Cost cost = node.cost(BUFFERS, 1_000);
            permits.release(waiting);
            return cost;
        }
    }

    @Test
    void the_items_of_another_queue_cost_a_consumer_of_all_instances_nothing() throws Exception {
        assertFlat(besideAnotherQueue(100), besideAnotherQueue(10_000));
    }

    private Cost besideAnotherQueue(int instances) throws Exception {
        try (Node node = new Node(2)) {
            node.register(0, 1, "order");
            node.register(1, instances, "invoice");
            node.fanout.queue("jobs0").register(InstanceSpec.of("last").filter(Filter.type("none")));
            node.append("invoice", 1);
            node.awaitItems(instances);
            // The process that enqueued those items would report their depths for minutes, whether or not events
            // arrive.
            node.restart();
            node.consume(0, null);
            return node.costPerEvent(BUFFERS);
        }
    }

    @Test
    void empty_instances_cost_nothing_before_the_table_is_analyzed() throws Exception {
        assertFlat(besideEmptyInstances(100), besideEmptyInstances(10_000));
    }

    private Cost besideEmptyInstances(int instances) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, instances, "invoice");
            node.fanout.queue("jobs0").register(InstanceSpec.of("last").filter(Filter.type("order")));
            node.consume(0, null);
            return node.costPerEvent(BUFFERS);
        }
    }

    @Test
    void healthy_instances_add_nothing_to_the_cost_of_reading_the_failing_ones() throws Exception {
        assertFlat(failingBesideHealthyInstances(100), failingBesideHealthyInstances(10_000));
    }

    /** Each healthy instance has an item that waits for its first attempt. */
    private Cost failingBesideHealthyInstances(int healthy) throws Exception {
        try (Node node = new Node(1)) {
            int failing = 5;
            node.register(0, failing + healthy, "order");
            node.append("order", 1);
            node.awaitItems(failing + healthy);
            Queue queue = node.fanout.queue("jobs0");
            List<Queue.Item> failed = queue.claim(failing, Duration.ofMinutes(1));
            queue.fail(failed, "refused");
            node.fanout.close();
            ItemRetries retries = Storage.of(PostgresStore.of(node.pool)).itemRetries();
            for (Queue.Item item : failed) {
                Storage.of(PostgresStore.of(node.pool))
                        .claims()
                        .instanceQueue("jobs0", item.tenant(), item.instance())
                        .ifPresent(line -> retries.markFailing(List.of(line.no()), true));
            }
            for (int i = -EVENTS; i < EVENTS; i++) {
                if (i == 0) {
                    node.resetCounts();
                }
                assertThat(retries.failing("jobs0")).hasSize(failing);
            }
            return node.cost(BUFFERS, EVENTS);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "dead", "none"})
    void ten_times_the_instances_cost_a_health_check_at_most_three_times_the_buffers(String item) throws Exception {
        Cost small = healthCheck(100, item);
        Cost medium = healthCheck(1_000, item);
        Cost large = healthCheck(10_000, item);

        assertThat(medium.value()).as("%s%n%s", small, medium).isLessThanOrEqualTo(small.value() * 3);
        assertThat(large.value()).as("%s%n%s", medium, large).isLessThanOrEqualTo(medium.value() * 3);
    }

    /** Each instance holds one new item, one dead item, or none. */
    private Cost healthCheck(int instances, String item) throws Exception {
        try (Node node = new Node(1)) {
            node.register(0, instances, "order");
            if (!item.equals("none")) {
                node.append("order", 1);
                node.awaitItems(instances);
            }
            node.fanout.close();
            if (item.equals("dead")) {
                node.database.execute("with gone as (delete from fanout.queue_item returning *)"
                        + " insert into fanout.queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)"
                        + " select instance, no, entity_no, version, enqueued_at, 1, 1, 'DEAD', tenant from gone");
            }
            // An engine that is not started sends no other statement.
            node.build();
            int checks = 10;
            for (int i = -checks; i < checks; i++) {
                if (i == 0) {
                    node.resetCounts();
                }
                node.fanout.inspect().problems(node.fanout.status());
            }
            return node.cost(BUFFERS, checks);
        }
    }

    @Test
    void a_queue_that_gets_no_item_adds_at_most_five_statements_to_an_event() throws Exception {
        Cost one;
        try (Node node = withConsumers(1)) {
            one = node.costPerEvent(STATEMENTS);
        }
        try (Node node = withConsumers(10)) {
            Cost ten = node.costPerEvent(STATEMENTS);

            assertThat((ten.value() - one.value()) / 9).as("%s%n%s", one, ten).isLessThanOrEqualTo(5);
        }
    }

    @Test
    void an_idle_queue_adds_at_most_one_statement_a_second() throws Exception {
        try (Node one = withConsumers(1);
                Node ten = withConsumers(10)) {
            Cost few = one.idleCost();
            Cost many = ten.idleCost();

            assertThat((many.value() - few.value()) / 9).as("%s%n%s", few, many).isLessThanOrEqualTo(1);
        }
    }

    /** Only the first queue's instance accepts orders. Every second consumer names its instance. */
    private Node withConsumers(int queues) {
        Node node = new Node(queues);
        for (int queue = 0; queue < queues; queue++) {
            node.fanout
                    .queue("jobs" + queue)
                    .declare(InstanceSpec.of("i0").filter(Filter.type(queue == 0 ? "order" : "invoice")));
            node.consume(queue, queue % 2 == 0 ? "i0" : null);
        }
        return node;
    }

    private static void assertFlat(Cost small, Cost large) {
        assertThat(large.value()).as("%s%n%s", small, large).isLessThan(small.value() * 1.5);
    }
}
