// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.Queue.State;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Blocks.Decided;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.internal.store.Queues.Subscription;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** Makes up what a step of the queue's cursor puts into lines, and which instances are behind from then on. */
final class Filling {

    private static final List<State> BEHIND = List.of(State.CATCHING_UP, State.SATURATED, State.FAILING);

    private static final String CAUSE = "its function is broken";

    private final Side<?> side;
    private final Random random;
    private final List<Item> items = new ArrayList<>();

    Filling(Side<?> side, Random random) {
        this.side = side;
        this.random = random;
    }

    /** Some of its tenant's instances want an event, one that was removed meanwhile perhaps among them. */
    void offer(long entity, long version, long position) {
        String tenant = side.book.tenant(entity);
        side.lines
                .all()
                .filter(one -> one.tenant().equals(tenant) && random.nextInt(4) > 0)
                .forEach(one -> items.add(new Item(one.no(), position, entity, version)));
    }

    /** One that is behind gets what the cursor has passed, again or for the first time. */
    void catchUp(List<LogRecord> passed) {
        List<Subscription> all = side.lines.all().toList();
        if (all.isEmpty() || random.nextInt(3) > 0) {
            return;
        }
        Subscription one = all.get(random.nextInt(all.size()));
        passed.stream()
                .filter(record -> record.event().entity().tenant().equals(one.tenant()))
                .forEach(record -> items.add(new Item(
                        one.no(),
                        record.position(),
                        record.entityNo(),
                        record.event().version())));
    }

    Enqueued enqueued(Attachment attachment, int partition, Cursor to) {
        List<Subscription> all = side.lines.all().toList();
        if (all.isEmpty()) {
            return Enqueued.NONE;
        }
        items.sort(Comparator.comparingLong(Item::position));
        List<Behind> behind = random.nextInt(4) == 0 ? List.of(behind(all, to)) : List.of();
        Set<Long> joined = random.nextInt(3) == 0 ? joined(attachment, partition, behind) : Set.of();
        Map<Long, Long> lost = random.nextInt(5) == 0 ? Map.of(all.get(0).no(), 2L) : Map.of();
        List<Item> undecided =
                items.stream().filter(item -> random.nextInt(5) == 0).toList();
        items.removeAll(undecided);
        return new Enqueued(items, behind, joined, blocks(undecided, partition), lost);
    }

    /** Functions fail for some events, and what was undecided before is decided now and then. */
    private Blocks.Changes blocks(List<Item> undecided, int partition) {
        boolean parked = random.nextBoolean();
        long upTo = List.of(0L, 0L, 1L, Decided.ALL).get(random.nextInt(4));
        return new Blocks.Changes(
                undecided.stream()
                        .map(one -> new Block(one.instance(), one.entityNo(), 2, parked, CAUSE))
                        .distinct()
                        .toList(),
                undecided,
                side.store.blocks().of(World.QUEUE, partition).stream()
                        .map(one -> new Decided(one.instance(), one.entityNo(), upTo))
                        .toList());
    }

    private Behind behind(List<Subscription> all, Cursor to) {
        Subscription one = all.get(random.nextInt(all.size()));
        State state = BEHIND.get(random.nextInt(BEHIND.size()));
        String cause = state == State.FAILING ? CAUSE : null;
        return new Behind(
                one.no(), random.nextInt((int) to.position() + 1), state, one.change(), random.nextInt(3), cause);
    }

    private Set<Long> joined(Attachment attachment, int partition, List<Behind> behind) {
        Set<Long> joined = new HashSet<>();
        side.store.queues().behind(attachment, partition).forEach(one -> joined.add(one.instance()));
        behind.forEach(one -> joined.remove(one.instance()));
        return joined;
    }
}
