// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.Records;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.dispatch.Slot.Source;
import dev.fanout.internal.failure.CallBudget;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.topology.EntityOrder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A window with its dispatcher. An event is written as entity and version, so "b2" is version 2 of entity b. */
final class DispatchFixture {

    static final Outcome FAILED = Outcome.failed(new IllegalStateException("a bug in the handler"));

    /** The stored gates, by entity. */
    final Map<Long, Gate> gates = new HashMap<>();

    final Window window;
    final Dispatcher dispatcher;
    boolean isolated;

    private long logEnd;
    private long cursor;

    private DispatchFixture(int threads, boolean transactional, boolean latestOnly) {
        Settings settings = Settings.defaults();
        MemoryBudget memory = new MemoryBudget(settings);
        Platform platform = new TestPlatform();
        long now = platform.nanoTime();
        Backoff backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        window = new Window(memory, threads, latestOnly);
        dispatcher = new Dispatcher(
                window,
                new Dispatcher.Target(threads, false, transactional, false, threads == 1 && !latestOnly),
                new CallSizePolicy(memory, true, now),
                new CallBudget(threads, settings, now),
                new HoldPolicy(
                        FailurePolicy.of(null, settings), () -> EntityOrder.NONE, new EntityTypes(), () -> true, false),
                new LogOrder(false, () -> false),
                new RetryTracker(new ChildHealth(), settings, backoff, FailurePolicy.of(null, settings)),
                platform,
                () -> isolated);
    }

    static DispatchFixture external(int threads) {
        return new DispatchFixture(threads, false, false);
    }

    static DispatchFixture sharedTransaction() {
        return new DispatchFixture(1, true, false);
    }

    static DispatchFixture latestOnly() {
        return new DispatchFixture(1, false, true);
    }

    static long entity(String name) {
        return name.charAt(0);
    }

    /** Admits events at the next positions of the log. */
    List<LogRecord> admit(String... events) {
        return admit(Source.LOG, Disposition.PENDING, events);
    }

    private List<LogRecord> admit(Source source, Disposition disposition, String... events) {
        Slot.Page page = new Slot.Page();
        List<LogRecord> records = Stream.of(events)
                .map(event -> Records.record(logEnd++, entity(event), Long.parseLong(event.substring(1))))
                .toList();
        window.admit(
                records.stream()
                        .map(record -> new Slot(record, page, source, disposition, null))
                        .toList(),
                gates);
        return records;
    }

    void admitFiltered(String... events) {
        admit(Source.LOG, Disposition.FILTERED, events);
    }

    void admitRetries(String... events) {
        admit(Source.RETRY, Disposition.PENDING, events);
    }

    /** Takes a call for a handler of single events, or returns null. */
    Call take() {
        return dispatcher.take(true, false);
    }

    void succeed(Call call) {
        complete(call, call.slots().stream().map(slot -> Outcome.applied()).toArray(Outcome[]::new));
    }

    void complete(Call call, Outcome... outcomes) {
        dispatcher.complete(call, new DeliveryResult(List.of(outcomes), false));
    }

    /** Releases the failed call as the worker does, and returns the event that it blames, if any. */
    Optional<String> releaseFailed() {
        var failed = dispatcher.takeFailed();
        dispatcher.release(failed, () -> {});
        return Optional.ofNullable(failed.culprit()).map(slot -> name(slot.record()));
    }

    CheckpointContent checkpoint() {
        CheckpointContent content = window.checkpointContent(cursor, List.of(), List.of());
        window.saved(content);
        cursor = content.position;
        return content;
    }

    static List<String> events(Call call) {
        return call.records().stream().map(DispatchFixture::name).toList();
    }

    private static String name(LogRecord record) {
        return Character.toString((int) record.entityNo()) + record.event().version();
    }
}
