// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link SlowHandler} that takes lists. Only its first generation does, so it is never rebuilt beside. */
final class ListHandler extends SlowHandler implements CallGrouping {

    private final ListCalls lists;
    private final ViolationReporter violations;

    ListHandler(Body body, ListCalls lists, ViolationReporter violations) {
        super(body, 0);
        this.lists = lists;
        this.violations = violations;
    }

    @Override
    public boolean mayJoin(Event first, int size, Event next) {
        return lists.mayJoin(first, size, next);
    }

    @Override
    public int eventsPerTransaction() {
        return lists.eventsPerTransaction();
    }

    @Override
    public List<Outcome> apply(List<Event> list) {
        return apply(list, null);
    }

    @Override
    public List<Outcome> apply(List<Event> list, @Nullable MemoryTransaction tx) {
        return lists.call(list, violations, () -> call(list, tx));
    }
}
