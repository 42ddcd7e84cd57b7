// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.internal.store.TableCopies;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Gives a projection {@code tables} on one node, as the Spring starter does for a handler. The store must have a {@code
 * DeliveryInterceptor}, because it checks only such transactions for uses of the live tables.
 */
final class TablesProjection
        implements TransactionalProjection<Connection>,
                ProjectionAdapter,
                Generations<TransactionalProjection<Connection>> {

    private final String child;
    private final List<String> tables;
    private final TransactionalProjection<Connection> target;
    private final Supplier<Fanout<Connection>> node;
    private final Runnable afterSwitch;
    private final Set<Integer> onCopies = ConcurrentHashMap.newKeySet();

    TablesProjection(
            String child,
            List<String> tables,
            TransactionalProjection<Connection> target,
            Supplier<Fanout<Connection>> node,
            Runnable afterSwitch) {
        this.child = child;
        this.tables = tables;
        this.target = target;
        this.node = node;
        this.afterSwitch = afterSwitch;
    }

    private TableCopies copies() {
        return EngineAccess.of(node.get()).tableCopies();
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws Exception {
        return target.apply(event, tx);
    }

    @Override
    public void reset(Connection tx) throws Exception {
        copies().truncate(tx, tables);
    }

    @Override
    public boolean canReset() {
        return true;
    }

    @Override
    public Generations<?> generations() {
        return this;
    }

    @Override
    public List<String> tables() {
        return tables;
    }

    @Override
    public synchronized TransactionalProjection<Connection> open(int generation) {
        Optional<TableCopies.Copy> copy = copies().open(child, generation, tables);
        if (copy.isEmpty()) {
            return this;
        }
        onCopies.add(generation);
        return (event, tx) -> {
            if (onCopies.contains(generation)) {
                copy.get().enter(tx);
            }
            return target.apply(event, tx);
        };
    }

    @Override
    public synchronized void activate(int generation) {
        boolean replaced = copies().replaceRows(child, generation);
        onCopies.remove(generation);
        if (replaced) {
            afterSwitch.run();
        }
    }
}
