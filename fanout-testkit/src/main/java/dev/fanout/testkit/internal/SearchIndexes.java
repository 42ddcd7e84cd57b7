// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.TestResets;
import dev.fanout.internal.ownership.ManagedStore;
import java.util.ArrayList;
import java.util.List;

/** Makes an engine's search indexes show exactly what a test has written. */
public final class SearchIndexes {

    private SearchIndexes() {}

    /** An action on the index of a child. */
    public interface Action {
        void run(String child, ManagedStore store) throws InterruptedException;
    }

    public static void forEach(Fanout<?> fanout, Action action) {
        EngineAccess.find(fanout).ifPresent(engine -> {
            try {
                for (var store : engine.managedStores().entrySet()) {
                    action.run(store.getKey(), store.getValue());
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while preparing a search index", interrupted);
            }
        });
    }

    public static void refresh(Fanout<?> fanout) {
        if (isRunning(fanout)) {
            forEach(fanout, (child, store) -> store.refresh());
        }
    }

    /** Starts to rebuild the tests' stale indexes, and describes those that are not emptied yet. */
    public static List<String> rebuildStale(Fanout<?> fanout) {
        List<String> pending = new ArrayList<>();
        if (!isRunning(fanout)) {
            return pending;
        }
        forEach(fanout, (child, store) -> {
            EngineAccess.of(fanout).recoverIfEmptied();
            if (fanout.children().list().stream()
                    .anyMatch(each -> each.name().equals(child) && each.state() == Children.State.PAUSED)) {
                return; // a paused child cannot be rebuilt
            }
            State state = fanout.rebuilds().latest(child).map(Rebuild::state).orElse(State.DONE);
            if (state == State.EMPTYING || store.checkStaleInTest()) {
                pending.add(
                        "the index of child '" + child
                                + "' waits for its rebuild for this test. If that takes long, check that the search server answers");
                try {
                    if (state.isOver()) {
                        fanout.rebuilds().start(child, Option.INCOMPLETE);
                    }
                } catch (StartRefusedException refused) {
                    pending.add(refused.toString());
                }
            }
        });
        return pending;
    }

    /** An engine that only appends may be unable to create its projections. */
    private static boolean isRunning(Fanout<?> fanout) {
        return EngineAccess.find(fanout).filter(TestResets::isRunning).isPresent();
    }
}
