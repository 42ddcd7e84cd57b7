// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.Progress;
import dev.fanout.ValueSearch;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Erasures.SearchPage;
import dev.fanout.internal.store.Erasures.SearchPosition;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/** Lists the entities that hold a value, page by page on the caller's thread. Needs no declarations and no running node. */
public final class EntityFinder {

    private static final int PAGE_SIZE = 5_000;

    private EntityFinder() {}

    /** Returns each entity once, in ascending order. */
    public static List<EntityRef> find(Engine<?> engine, ValueSearch search, Consumer<? super Progress> watcher) {
        Platform platform = engine.store().platform();
        long begun = platform.nanoTime();
        Set<EntityRef> hits = new TreeSet<>();
        long done = 0;
        long total = 0;
        SearchPosition position = null;
        do {
            SearchPage page = engine.requireOpen().erasures().search(search, position, PAGE_SIZE);
            page.hits().stream().filter(Eraser::isApplicationData).forEach(hits::add);
            position = page.next();
            done += page.done();
            total = position == null ? done : Math.max(total, page.total());
            watcher.accept(new Progress(
                    "searching", done, total, Duration.ofNanos(platform.nanoTime() - begun), position == null));
        } while (position != null);
        return List.copyOf(hits);
    }
}
