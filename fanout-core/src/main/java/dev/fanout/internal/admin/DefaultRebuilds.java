// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.HistoryPolicy;
import dev.fanout.Inspector.DocumentStatus;
import dev.fanout.Progress;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.rebuild.BlockedRebuilds;
import dev.fanout.internal.rebuild.RebuildPlanner;
import dev.fanout.internal.retention.HistoryRules;
import dev.fanout.internal.runtime.ArgumentChecks;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.store.DocumentOperations;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.RebuildRequests.Answer;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Implements {@link Rebuilds} on an engine's store.
 *
 * @param <T> the store's transaction handle
 * @param append appends a batch by the same path as the application
 */
public record DefaultRebuilds<T>(Engine<T> engine, BiConsumer<T, List<Append>> append) implements Rebuilds<T> {

    private static final long POLL_INTERVAL = Duration.ofMillis(200).toNanos();
    private static final Duration LONGEST_REQUEST = Duration.ofDays(1);

    @Override
    public Rebuild start(String child, Option... options) {
        Objects.requireNonNull(child, "child");
        Set<Option> how = optionSet(options);
        Storage<T> store = engine.requireOpen();
        var planner = new RebuildPlanner<>(
                store, engine.engineConfig(), engine.services().childRegistry());
        try {
            store.rebuilds().begin(planner.order(child, how));
        } catch (StartRefusedException refused) {
            throw BlockedRebuilds.explain(store, child, refused);
        }
        planner.permitTakeover(child, how);
        planner.expectOrder(child);
        if (how.contains(Option.ACCEPT_FEWER_ROWS)) {
            acceptFewerRows(child);
        }
        engine.changed();
        return store.rebuilds().latest(child).orElseThrow();
    }

    private static Set<Option> optionSet(Option... options) {
        Objects.requireNonNull(options, "options");
        return Set.copyOf(ArgumentChecks.requireNonNullElements("options", Arrays.asList(options)));
    }

    @Override
    public Rebuild request(String child, Duration timeout, Option... options) {
        Set<Option> how = optionSet(options);
        if (Objects.requireNonNull(timeout, "timeout").compareTo(Duration.ZERO) <= 0
                || timeout.compareTo(LONGEST_REQUEST) > 0) {
            throw new IllegalArgumentException(
                    "timeout " + timeout + " of a rebuild request; use more than zero and at most one day");
        }
        engine.engineConfig().beforeWait().run();
        RebuildRecords rebuilds = known(child);
        Platform platform = engine.store().platform();
        RebuildRequests.Request request =
                new RebuildRequests.Request(new UUID(platform.random(), platform.random()), child, how);
        engine.store().rebuildRequests().submit(request, timeout);
        engine.changed();
        Optional<String> refusal = awaitAnswer(request.id(), timeout)
                .orElseGet(() -> withdraw(request, timeout))
                .refusal();
        if (refusal.isPresent()) {
            throw new StartRefusedException(refusal.get());
        }
        // The node that answers the request ignores this option.
        if (how.contains(Option.ACCEPT_FEWER_ROWS)) {
            acceptFewerRows(child);
        }
        engine.changed();
        return rebuilds.latest(child).orElseThrow();
    }

    private Optional<Answer> awaitAnswer(UUID request, Duration timeout) {
        Platform platform = engine.store().platform();
        long end = platform.nanoTime() + timeout.toNanos();
        Optional<Answer> answer = Optional.empty();
        long left = timeout.toNanos();
        while (answer.isEmpty() && left > 0) {
            platform.await(new CompletableFuture<>(), Math.min(left, POLL_INTERVAL));
            if (Thread.currentThread().isInterrupted()) {
                break;
            }
            answer = engine.requireOpen().rebuildRequests().answer(request);
            left = end - platform.nanoTime();
        }
        return answer;
    }

    /** Returns the final answer, which is a node's if that was stored first. */
    private Answer withdraw(RebuildRequests.Request request, Duration timeout) {
        // A connection pool may refuse an interrupted thread.
        boolean interrupted = Thread.interrupted();
        String reason = "child '" + request.child() + "' is not rebuilt: "
                + (interrupted
                        ? "the request was withdrawn because its thread was interrupted"
                        : "no node started the rebuild within " + timeout
                                + "; start a process that declares the child, or allow more time");
        try {
            RebuildRequests requests = engine.requireOpen().rebuildRequests();
            requests.refuse(request.id(), reason);
            return requests.answer(request.id()).orElseGet(() -> new Answer(Optional.of(reason)));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public Optional<Rebuild> latest(String child) {
        return known(child).latest(child);
    }

    @Override
    public Optional<Rebuild> await(String child, Duration timeout, Consumer<? super Progress> watcher) {
        Objects.requireNonNull(watcher, "watcher");
        engine.engineConfig().beforeWait().run();
        Platform platform = engine.store().platform();
        long end = platform.nanoTime() + AsyncCalls.nanos(Objects.requireNonNull(timeout, "timeout"));
        Optional<Rebuild> now = latest(child);
        while (now.isPresent()) {
            watcher.accept(now.get().progress());
            long left = end - platform.nanoTime();
            if (now.get().state().isOver()
                    || left <= 0
                    || Thread.currentThread().isInterrupted()) {
                return now;
            }
            platform.await(new CompletableFuture<>(), Math.min(left, POLL_INTERVAL));
            now = pollLatest(child, now);
        }
        return now;
    }

    /** Keeps waiting through a database outage. */
    private Optional<Rebuild> pollLatest(String child, Optional<Rebuild> last) {
        try {
            return engine.requireOpen().rebuilds().latest(child);
        } catch (StoreUnavailableException away) {
            return last;
        }
    }

    @Override
    public boolean cancel(String child) {
        RebuildRecords rebuilds = known(child);
        UnreachedParkedEvents.checkMayCancel(engine.store(), child, "the rebuild of '" + child + "' is not cancelled");
        boolean cancelled = rebuilds.cancel(child);
        engine.changed();
        return cancelled;
    }

    @Override
    public boolean forceSwitch(String child) {
        return known(child).forceSwitch(child);
    }

    @Override
    public boolean acceptFewerRows(String child) {
        known(child);
        return engine.store()
                .tableCopies()
                .map(copies -> copies.acceptFewerRows(child))
                .orElse(false);
    }

    @Override
    public Progress importBaseline(String name, Baseline<T> rows, Consumer<? super Progress> watcher) throws Exception {
        Objects.requireNonNull(rows, "rows");
        Objects.requireNonNull(watcher, "watcher");
        EntityRef entity = EntityRef.of(BaselineImport.TYPE, Objects.requireNonNull(name, "name"));
        return new BaselineImport<>(engine, entity, rows, append).run(watcher);
    }

    @Override
    public long pruneHistory(Duration olderThan, boolean forced) {
        if (Objects.requireNonNull(olderThan, "olderThan").isNegative()) {
            throw new IllegalArgumentException("history older than " + olderThan + "; use zero or more");
        }
        return new HistoryPruning(engine.requireOpen()).run(olderThan, forced);
    }

    @Override
    public Optional<HistoryPolicy> historyPolicy(String stream) {
        return Optional.ofNullable(pruning().policies().get(streamNumber(stream)));
    }

    @Override
    public void setHistoryPolicy(String stream, HistoryPolicy policy) {
        int number = streamNumber(stream);
        HistoryRules.refusal(
                        stream,
                        Objects.requireNonNull(policy, "policy"),
                        engine.engineConfig().settings())
                .ifPresent(reason -> {
                    throw new IllegalArgumentException(reason);
                });
        pruning().setPolicy(number, policy);
    }

    @Override
    public void refreshDocuments(String definition) {
        documents(definition).refresh(definition, null);
    }

    @Override
    public void refreshDocuments(String definition, Collection<String> ids) {
        List<String> distinct = List.copyOf(Objects.requireNonNull(ids, "ids")).stream()
                .distinct()
                .toList();
        if (distinct.isEmpty()) {
            throw new IllegalArgumentException(
                    "there is no id to refresh; give at least one, or refresh all documents");
        }
        if (distinct.stream().anyMatch(id -> id.isEmpty() || id.indexOf(0) >= 0)) {
            throw new IllegalArgumentException("an id is empty or contains a NUL character; remove it");
        }
        documents(definition).refresh(definition, distinct);
    }

    @Override
    public long confirmDocumentDeletions(String definition, long atMost) {
        return documents(definition).confirmDeletions(definition, atMost);
    }

    @Override
    public boolean cancelDocumentRefresh(long refresh) {
        return engine.requireOpen()
                .documents()
                .map(stored -> stored.cancelRefresh(refresh))
                .orElse(false);
    }

    private DocumentOperations documents(String definition) {
        Objects.requireNonNull(definition, "definition");
        Optional<DocumentOperations> stored = engine.requireOpen().documents();
        List<String> names = stored.map(DocumentOperations::statuses).orElse(List.of()).stream()
                .map(DocumentStatus::name)
                .toList();
        if (!names.contains(definition)) {
            throw new IllegalArgumentException(
                    "there are no documents '" + FanoutException.oneLine(definition) + "'; definitions: " + names);
        }
        return stored.orElseThrow();
    }

    private Pruning pruning() {
        return engine.requireOpen().pruning();
    }

    private int streamNumber(String stream) {
        Objects.requireNonNull(stream, "stream");
        Layout layout = engine.requireOpen().leases().survey().layout();
        return layout.stream(stream)
                .orElseThrow(() -> new IllegalArgumentException("there is no stream '" + FanoutException.oneLine(stream)
                        + "'; streams: "
                        + layout.streamNames()))
                .no();
    }

    private RebuildRecords known(String child) {
        Objects.requireNonNull(child, "child");
        Storage<T> store = engine.requireOpen();
        DefaultChildren.require(child, store.attachments().all(), "in the database: check the name");
        return store.rebuilds();
    }
}
