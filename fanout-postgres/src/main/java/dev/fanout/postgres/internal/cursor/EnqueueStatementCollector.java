// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.spi.Blocks.Block;
import dev.fanout.spi.Blocks.Decided;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Enqueued;
import dev.fanout.spi.Queues.Item;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/** Collects the statements of a checkpoint that update queue instances. They are sent after the fence. */
public final class EnqueueStatementCollector {

    private final Advance checkpoint;
    private final Map<String, Binding> statements = new LinkedHashMap<>();

    @FunctionalInterface
    private interface Binding {
        void bind(Parameters parameters) throws SQLException;
    }

    @FunctionalInterface
    private interface Rows<R> {
        void bind(Parameters parameters, Collection<R> rows) throws SQLException;
    }

    EnqueueStatementCollector(Advance checkpoint) {
        this.checkpoint = checkpoint;
        Enqueued enqueued = checkpoint.enqueued();
        add(
                "cursor/lock-queue-instances",
                instances(enqueued),
                (parameters, all) -> parameters.add(longs(all, one -> one)));
        add("cursor/enqueue", enqueued.items(), this::bindItems);
        add("cursor/record-lagging-instances", enqueued.behind(), this::bindBehind);
        add("cursor/join-cursor", enqueued.joined(), this::bindJoined);
        add("cursor/block-entities", enqueued.blocks().blocks(), this::bindBlocks);
        add("cursor/add-undecided", enqueued.blocks().undecided(), this::bindItems);
        add("cursor/remove-decided", enqueued.blocks().decided(), EnqueueStatementCollector::bindDecided);
        add("cursor/count-missed", enqueued.lost().entrySet(), EnqueueStatementCollector::bindLost);
    }

    private static Set<Long> instances(Enqueued enqueued) {
        Set<Long> all = new HashSet<>(enqueued.lost().keySet());
        enqueued.items().forEach(one -> all.add(one.instance()));
        enqueued.blocks().blocks().forEach(one -> all.add(one.instance()));
        enqueued.blocks().undecided().forEach(one -> all.add(one.instance()));
        enqueued.blocks().decided().forEach(one -> all.add(one.instance()));
        return all;
    }

    private <R> void add(String name, Collection<R> rows, Rows<R> binder) {
        if (!rows.isEmpty()) {
            statements.put(name, parameters -> binder.bind(parameters, rows));
        }
    }

    /** Returns the names of the statements that this checkpoint needs. */
    List<String> names() {
        return List.copyOf(statements.keySet());
    }

    void bind(Parameters parameters) throws SQLException {
        for (Binding statement : statements.values()) {
            statement.bind(parameters);
        }
    }

    private void bindItems(Parameters parameters, Collection<Item> items) throws SQLException {
        parameters
                .add(checkpoint.attachment().stream())
                .add(checkpoint.partition())
                .add(longs(items, Item::position))
                .add(longs(items, Item::instance))
                .add(longs(items, Item::entityNo))
                .add(longs(items, Item::version));
    }

    private void bindBehind(Parameters parameters, Collection<Behind> behind) throws SQLException {
        parameters
                .add(checkpoint.attachment().no())
                .add(checkpoint.partition())
                .add(longs(behind, Behind::instance))
                .add(longs(behind, Behind::position))
                .add(behind.stream().map(one -> one.state().name()).toArray(String[]::new))
                .add(longs(behind, Behind::change))
                .add(behind.stream().mapToInt(Behind::attempts).toArray())
                .addCauses(behind.stream().map(Behind::cause).toArray(String[]::new));
    }

    private void bindJoined(Parameters parameters, Collection<Long> joined) throws SQLException {
        parameters.add(checkpoint.attachment().no()).add(checkpoint.partition()).add(longs(joined, one -> one));
    }

    private void bindBlocks(Parameters parameters, Collection<Block> blocks) throws SQLException {
        boolean[] parked = new boolean[blocks.size()];
        int at = 0;
        for (Block block : blocks) {
            parked[at++] = block.parked();
        }
        parameters
                .add(checkpoint.partition())
                .add(longs(blocks, Block::instance))
                .add(longs(blocks, Block::entityNo))
                .add(blocks.stream().mapToInt(Block::attempts).toArray())
                .add(parked)
                .addCauses(blocks.stream().map(Block::cause).toArray(String[]::new));
    }

    private static void bindDecided(Parameters parameters, Collection<Decided> decided) throws SQLException {
        parameters
                .add(longs(decided, Decided::instance))
                .add(longs(decided, Decided::entityNo))
                .add(longs(decided, Decided::upTo));
    }

    private static void bindLost(Parameters parameters, Collection<Map.Entry<Long, Long>> lost) throws SQLException {
        parameters.add(longs(lost, Map.Entry::getKey)).add(longs(lost, Map.Entry::getValue));
    }

    private static <R> long[] longs(Collection<R> rows, ToLongFunction<R> of) {
        return rows.stream().mapToLong(of).toArray();
    }
}
