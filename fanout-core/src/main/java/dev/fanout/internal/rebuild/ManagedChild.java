// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Rebuilds.Option;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Executes the requests of a child's {@link ManagedStore}. */
record ManagedChild(RebuildPlanner<?> planner, String name) implements ManagedStore.Child {

    @Override
    public String database() {
        return read(EmptiedSchemas::identity);
    }

    @Override
    public String installation() {
        return read(EmptiedSchemas::installation);
    }

    @Override
    public String incarnation() {
        return read(EmptiedSchemas::incarnationStart);
    }

    private String read(Function<EmptiedSchemas, String> value) {
        return planner.store().emptiedSchemas().map(value).orElse("");
    }

    @Override
    public int generation() {
        return attachment().map(Layout.Attachment::generation).orElse(0);
    }

    @Override
    public void requeueParked() {
        attachment().ifPresent(child -> planner.store().parked().request(child, Selection.ALL, Action.REQUEUE));
    }

    private Optional<Layout.Attachment> attachment() {
        return planner.store().leases().survey().layout().attachment(name);
    }

    @Override
    public void rebuildBeside() {
        planner.store().rebuilds().begin(planner.order(name, Set.of(Option.BESIDE)));
    }
}
