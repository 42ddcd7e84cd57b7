// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Progress;
import dev.fanout.Queue.State;
import dev.fanout.Repartition;
import dev.fanout.StoreUnavailableException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EntityOrder;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Repartitions a stream, and reads how far its children are from their barriers. */
public final class DefaultRepartition implements Repartition {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DefaultRepartition.class);
    private static final long POLL_INTERVAL = Duration.ofMillis(200).toNanos();

    /** How many instances a refusal names. */
    private static final int MAX_LISTED = 5;

    private final Engine<?> engine;
    private final Platform platform;
    private final String stream;
    private final long begun;
    private final long total;

    private DefaultRepartition(Engine<?> engine, String stream) {
        this.engine = engine;
        this.platform = engine.store().platform();
        this.stream = stream;
        this.begun = platform.nanoTime();
        this.total = recordsLeft(layout());
    }

    /** Repartitions a stream unless it already has the requested number of partitions. */
    public static Repartition start(Engine<?> engine, StreamSpec wanted) {
        Storage<?> store = engine.requireOpen();
        Layout layout = store.leases().survey().layout();
        Layout.Stream stored = layout.stream(wanted.name())
                .orElseThrow(() -> new IllegalArgumentException(
                        "stream '" + wanted.name() + "' does not exist; streams: " + layout.streamNames()));
        int before = stored.currentSet().size();
        if (before == 1 && wanted.partitions() > 1 && stored.partitioner() == StreamSpec.Partitioner.ENTITY) {
            checkOrder(engine, layout, stored);
        }
        if (before != wanted.partitions()) {
            layout.attachments().stream()
                    .filter(child -> child.stream() == stored.no() && child.isQueue())
                    .forEach(queue -> checkInstances(store.queues(), queue, layout, stored));
        }
        if (store.repartitioning().repartition(wanted.name(), wanted.partitions())) {
            LOG.info("repartitioned stream={} from={} to={}", wanted.name(), before, wanted.partitions());
            engine.changed();
        }
        return new DefaultRepartition(engine, wanted.name());
    }

    /** This process's own declarations count too, because it stores them only once it runs. */
    private static void checkOrder(Engine<?> engine, Layout layout, Layout.Stream stream) {
        Set<Integer> stored = engine.store().repartitioning().keepingOrder();
        for (Attachment child : layout.attachments()) {
            boolean keepsOrder = stored.contains(child.no())
                    || engine.services()
                            .childRegistry()
                            .find(child.declared())
                            .filter(spec -> EntityOrder.needsOnePartition(
                                    spec, engine.engineConfig().handlers(), layout))
                            .isPresent();
            if (keepsOrder && layout.receivesFrom(child, stream)) {
                throw new IllegalStateException("stream '" + stream.name() + "' cannot be repartitioned: child '"
                        + child.declared()
                        + "' joins entity types, or declares joins(true) or strictOrder(), and several partitions keep no"
                        + " order across entities. If it needs none, first deploy it with joins(false) (in Spring, joins = \"false\") and"
                        + " without strictOrder(). Or detach it");
            }
        }
    }

    /** A queue passes a barrier together with all its instances, so a stalled instance would stall the others. */
    private static void checkInstances(Queues queues, Attachment queue, Layout layout, Layout.Stream stream) {
        Layout.PartitionSet set = layout.reading(queue);
        Set<Long> stalled = IntStream.range(set.first(), set.end())
                .boxed()
                .flatMap(partition -> queues.behind(queue, partition).stream())
                .filter(behind -> behind.state() != State.CATCHING_UP)
                .map(Queues.Behind::instance)
                .collect(Collectors.toSet());
        if (stalled.isEmpty()) {
            return;
        }
        List<String> names = queues.changes(queue.child(), 0, Integer.MAX_VALUE).stream()
                .filter(instance -> !instance.removed() && stalled.contains(instance.no()))
                .map(instance -> instance.tenant() + "/" + instance.id())
                .toList();
        if (!names.isEmpty()) {
            throw new IllegalStateException("stream '" + stream.name() + "' cannot be repartitioned: " + names.size()
                    + " instances of queue '" + queue.child() + "' are saturated or failing, and the whole queue would"
                    + " wait for them: " + names.stream().limit(MAX_LISTED).toList()
                    + ". Consume their items, raise their depth limits, repair their filters, or remove them");
        }
    }

    @Override
    public Progress progress() {
        Layout layout = layout();
        boolean over = waitingFor(layout).isEmpty();
        long left = over ? 0 : recordsLeft(layout);
        long all = Math.max(total, left);
        return new Progress(stream, all - left, all, Duration.ofNanos(platform.nanoTime() - begun), over);
    }

    @Override
    public List<String> waitingFor() {
        return waitingFor(layout());
    }

    private List<String> waitingFor(Layout layout) {
        int no = layout.stream(stream).map(Layout.Stream::no).orElse(-1);
        return layout.attachments().stream()
                .filter(child -> child.stream() == no && layout.barriers().containsKey(child.no()))
                .map(Attachment::child)
                .sorted()
                .toList();
    }

    private long recordsLeft(Layout layout) {
        int first = layout.stream(stream).map(one -> one.currentSet().first()).orElse(0);
        return engine.requireOpen().lag().read().places().stream()
                .filter(place -> place.stream().equals(stream) && place.partition() < first)
                .mapToLong(place -> place.head() - place.cursor().position())
                .sum();
    }

    private Layout layout() {
        return engine.requireOpen().leases().survey().layout();
    }

    @Override
    public boolean await(Duration timeout, Consumer<? super Progress> watcher) {
        Objects.requireNonNull(watcher, "watcher");
        engine.engineConfig().beforeWait().run();
        long end = platform.nanoTime() + AsyncCalls.nanos(Objects.requireNonNull(timeout, "timeout"));
        while (!report(watcher)) {
            long left = end - platform.nanoTime();
            if (left <= 0 || Thread.currentThread().isInterrupted()) {
                return false;
            }
            platform.await(new CompletableFuture<>(), Math.min(left, POLL_INTERVAL));
        }
        return true;
    }

    /** Passes the progress to the watcher, and returns whether every child has moved. */
    private boolean report(Consumer<? super Progress> watcher) {
        Progress now;
        try {
            now = progress();
        } catch (StoreUnavailableException down) {
            return false;
        }
        watcher.accept(now);
        return now.over();
    }
}
