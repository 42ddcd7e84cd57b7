// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Blocks.Decided;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Queues.Enqueued;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests entities that are blocked for one queue instance, and their undecided events. */
abstract class BlockContract<T> extends QueueFixture<T> {

    private static final String ID = "picky";

    private Blocks blocks;
    private long instanceNo;
    private long entity;

    @BeforeEach
    void register() {
        blocks = store.blocks();
        instanceNo = registerAndEnqueue(InstanceSpec.of(ID), List.of());
        entity = read(assets(0)).get(0).entityNo();
    }

    @Test
    void undecided_events_are_stored_once_in_version_order_outside_the_instance_queue() {
        block(false);
        Block block = block(false);

        assertThat(blocks.of(QUEUE, 0)).containsExactly(block);
        assertThat(blocks.of(QUEUE, 1)).isEmpty();
        assertThat(undecided()).containsExactly(1L, 2L, 3L);
        assertThat(claim(instanceNo, 9)).isEmpty();
    }

    @Test
    void the_first_undecided_event_is_read_however_large_it_is() {
        block(false);

        assertThat(blocks.undecided(instanceNo, entity, 1, 9, 1))
                .extracting(one -> one.event().version())
                .containsExactly(2L);
    }

    @Test
    void a_block_ends_only_when_all_is_decided() {
        Block block = block(false);

        decide(2);
        assertThat(undecided()).containsExactly(3L);
        assertThat(blocks.of(QUEUE, 0)).containsExactly(block);

        decide(Decided.ALL);
        assertThat(undecided()).isEmpty();
        assertThat(blocks.of(QUEUE, 0)).isEmpty();
    }

    @Test
    void operators_cannot_change_a_block_that_its_owner_still_retries() {
        block(false);

        assertThat(blocks.parked(QUEUE, TENANT, ID, 9)).isEmpty();
        assertThat(unpark(Action.DISCARD)).isZero();
        assertThat(undecided()).hasSize(3);
    }

    @Test
    void a_requeue_unparks_an_entity_with_its_events() {
        block(true);
        assertThat(blocks.parked(QUEUE, TENANT, ID, 9)).hasSize(1);

        assertThat(unpark(Action.REQUEUE)).isEqualTo(1);
        assertThat(blocks.of(QUEUE, 0)).extracting(Block::parked).containsExactly(false);
        assertThat(undecided()).hasSize(3);
    }

    @Test
    void a_discard_unparks_an_entity_without_its_events() {
        block(true);

        assertThat(unpark(Action.DISCARD)).isEqualTo(1);
        assertThat(blocks.of(QUEUE, 0)).extracting(Block::parked).containsExactly(false);
        assertThat(undecided()).isEmpty();
    }

    @Test
    void the_horizon_of_a_queue_follows_the_last_due_record() {
        assertThat(store.queues().horizon(queue, 0))
                .isEqualTo(read(assets(0)).get(8).position() + 1);
    }

    private Block block(boolean parked) {
        Block block = new Block(instanceNo, entity, 2, parked, "broken");
        List<LogRecord> records =
                read(assets(0)).stream().filter(one -> one.entityNo() == entity).toList();
        change(new Blocks.Changes(List.of(block), items(instanceNo, records), List.of()));
        return block;
    }

    private void decide(long upTo) {
        change(new Blocks.Changes(List.of(), List.of(), List.of(new Decided(instanceNo, entity, upTo))));
    }

    private void change(Blocks.Changes changes) {
        enqueue(new Enqueued(List.of(), List.of(), Set.of(), changes, Map.of()));
    }

    private long unpark(Action action) {
        return blocks.unpark(QUEUE, TENANT, ID, Optional.empty(), action);
    }

    private List<Long> undecided() {
        return blocks.undecided(instanceNo, entity, 0, 9, Integer.MAX_VALUE).stream()
                .map(one -> one.event().version())
                .toList();
    }
}
