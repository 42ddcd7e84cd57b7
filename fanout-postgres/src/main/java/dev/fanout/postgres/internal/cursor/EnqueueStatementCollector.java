// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.internal.store.Blocks.Block;
import dev.fanout.internal.store.Blocks.Decided;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import dev.fanout.internal.store.Queues.Item;
import dev.fanout.jdbc.internal.Parameters;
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

    private final Checkpoint checkpoint;
    private final Map<String, FullCheckpointCall.Binder> statements = new LinkedHashMap<>();

    @FunctionalInterface
    private interface Rows<R> {
        void bind(Parameters parameters, Collection<R> rows) throws SQLException;
    }

    EnqueueStatementCollector(Checkpoint checkpoint) {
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
        for (FullCheckpointCall.Binder statement : statements.values()) {
            statement.bind(parameters);
        }
    }

    private void bindItems(Parameters parameters, Collection<Item> items) throws SQLException {
        parameters
                .set("stream", checkpoint.attachment().stream())
                .set("partition", checkpoint.partition())
                .setLongs("positions", items, Item::position)
                .setLongs("instances", items, Item::instance)
                .setLongs("entities", items, Item::entityNo)
                .setLongs("versions", items, Item::version);
    }

    private void bindBehind(Parameters parameters, Collection<Behind> behind) throws SQLException {
        parameters
                .set("attachment", checkpoint.attachment().no())
                .set("partition", checkpoint.partition())
                .setLongs("instances", behind, Behind::instance)
                .setLongs("positions", behind, Behind::position)
                .setTexts("states", behind, one -> one.state().name())
                .setLongs("changes", behind, Behind::change)
                .setInts("attempts", behind, Behind::attempts)
                .setCauses("causes", behind, Behind::cause);
    }

    private void bindJoined(Parameters parameters, Collection<Long> joined) throws SQLException {
        parameters.add(checkpoint.attachment().no()).add(checkpoint.partition()).add(longs(joined, one -> one));
    }

    private void bindBlocks(Parameters parameters, Collection<Block> blocks) throws SQLException {
        parameters
                .set("partition", checkpoint.partition())
                .setLongs("instances", blocks, Block::instance)
                .setLongs("entities", blocks, Block::entityNo)
                .setInts("attempts", blocks, Block::attempts)
                .setFlags("parked", blocks, Block::parked)
                .setCauses("causes", blocks, Block::cause);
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
