// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal;

import dev.fanout.ChildSpec;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.internal.append.Routes;
import dev.fanout.internal.cursor.Drive;
import dev.fanout.internal.cursor.Health;
import dev.fanout.internal.cursor.Passing;
import dev.fanout.internal.cursor.Routing;
import dev.fanout.internal.queue.Lines;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the children of this node drive: one for all partitions of a child, for as long as it is the same child.
 *
 * @param <T> the transaction handle of the store
 */
final class Drives<T> {

    private final Store<T> store;
    private final Parts<T> parts;
    private final Roster<T> roster;
    private final Supplier<Layout> layout;
    private final Consumer<WakeSource> appended;
    private final Runnable strange;
    private final Map<String, Driven<T>> drives = new ConcurrentHashMap<>();

    private record Driven<T>(Resources.Child<T> child, Drive<T> drive) {

        /** Partitions share it. */
        boolean drives(Resources.Child<T> other) {
            return child.spec() == other.spec()
                    && child.attachment().equals(other.attachment())
                    && child.incarnation() == other.incarnation();
        }
    }

    /**
     * None yet.
     *
     * @param store the store
     * @param parts what is declared
     * @param roster the children that this process can run
     * @param layout what was seen last of streams
     * @param appended hears of rows that a child has put into the outbox
     * @param strange hears of an instance whose filter function this process lacks
     */
    Drives(
            Store<T> store,
            Parts<T> parts,
            Roster<T> roster,
            Supplier<Layout> layout,
            Consumer<WakeSource> appended,
            Runnable strange) {
        this.store = store;
        this.parts = parts;
        this.roster = roster;
        this.layout = layout;
        this.appended = appended;
        this.strange = strange;
    }

    Drive<T> of(Resources.Child<T> child) {
        return drives.compute(
                        child.attachment().child(),
                        (name, known) ->
                                known != null && known.drives(child) ? known : new Driven<>(child, make(child)))
                .drive();
    }

    /** Forgets all drives, and the queue subscriptions that they have cached. */
    void clear() {
        drives.clear();
    }

    private Drive<T> make(Resources.Child<T> child) {
        ChildSpec<T> spec = child.spec();
        Lines lines = parts.lines(spec, child.attachment(), layout.get(), store.queues(), strange);
        ChildSpec<T> copy = Copy.of(spec, child.attachment().generation());
        Supplier<Passing> way =
                () -> Way.whole(spec, parts, roster, layout.get()).passing();
        return new Drive<>(
                copy,
                parts.passing(spec),
                way,
                new Health(),
                routing(spec),
                lines,
                child.incarnation(),
                InterceptedCalls.child(parts.interceptors(), copy, false),
                InterceptedCalls.child(parts.interceptors(), copy, true));
    }

    /** What a child publishes is in the outbox when the step is written: the relay here need not be told by the database. */
    private @Nullable Routing routing(ChildSpec<T> spec) {
        String target = spec.target();
        return target == null
                ? null
                : new Routing(
                        Routes.to(layout.get().stream(target).orElseThrow()), () -> appended.accept(WakeSource.LOCAL));
    }
}
