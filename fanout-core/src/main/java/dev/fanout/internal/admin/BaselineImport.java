// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.Baseline.Row;
import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Progress;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends one event per row of a table, 500 rows per transaction.
 * <p>The progress is an internal entity that is appended to in the same transactions, so it always matches the imported
 * events. Concurrent imports of the same name take turns, because each expects the version that it last saw.
 *
 * @param <T> the store's transaction handle
 * @param name the entity under which progress is stored
 */
public record BaselineImport<T>(
        Engine<T> engine, EntityRef name, Baseline<T> rows, BiConsumer<T, List<Append>> append) {

    static final String TYPE = History.BASELINE_TYPE;
    private static final int ROWS = 500;

    /**
     * The stored progress.
     *
     * @param version the version of the progress entity
     */
    private record ImportPosition(
            long version, @Nullable String after, long done, long total, long nanos, boolean over) {

        private static final ImportPosition START = new ImportPosition(0, null, 0, 0, 0, false);

        static ImportPosition of(Event event) {
            Map<String, String> headers = event.headers();
            return new ImportPosition(
                    event.version(),
                    headers.get("after"),
                    Long.parseLong(headers.getOrDefault("done", "0")),
                    Long.parseLong(headers.getOrDefault("total", "0")),
                    Long.parseLong(headers.getOrDefault("nanos", "0")),
                    headers.containsKey("over"));
        }
    }

    /**
     * Imports the remaining rows and returns the final progress.
     *
     * @param watcher called after each transaction
     * @throws Exception if reading the rows fails
     */
    public Progress run(Consumer<? super Progress> watcher) throws Exception {
        Appends<T> appends = engine.requireOpen().appends();
        ImportPosition place = stored(appends);
        watcher.accept(progress(place));
        while (!place.over()) {
            ImportPosition from = place;
            try {
                place = appends.inTransaction(tx -> next(tx, from));
                engine.appended(true);
            } catch (VersionConflictException another) {
                if (!another.entity().equals(name)) {
                    throw another;
                }
                place = stored(appends);
            }
            watcher.accept(progress(place));
        }
        return progress(place);
    }

    private ImportPosition stored(Appends<T> appends) throws Exception {
        Optional<Entity> known = appends.inTransaction(tx -> appends.find(tx, name));
        return known.flatMap(entity -> engine.store().log().event(name, entity.version()))
                .map(ImportPosition::of)
                .orElse(ImportPosition.START);
    }

    private ImportPosition next(T tx, ImportPosition from) throws Exception {
        long begun = engine.store().platform().nanoTime();
        long total = from.version() == 0 ? rows.count(tx) : from.total();
        List<Row> some = read(tx, from.after());
        String after = some.isEmpty() ? from.after() : some.getLast().key();
        if (!some.isEmpty() && Objects.equals(after, from.after())) {
            throw new IllegalStateException(
                    "baseline " + name.id() + ": the rows after key '" + FanoutException.oneLine(after)
                            + "' end with that key again, and so would never end: return only rows after that key");
        }
        ImportPosition to = new ImportPosition(
                from.version() + 1,
                after,
                from.done() + some.size(),
                total,
                from.nanos() + engine.store().platform().nanoTime() - begun,
                some.isEmpty());
        List<Append> batch = new ArrayList<>();
        some.forEach(row -> batch.add(row.append()));
        int events = batch.stream().mapToInt(row -> row.events().size()).sum();
        batch.add(progressEvent(from, to).header("events", Integer.toString(events)));
        append.accept(tx, batch);
        return to;
    }

    private List<Row> read(T tx, @Nullable String after) throws Exception {
        String prefix = "baseline " + name.id() + ": next(..) returned ";
        List<Row> some = Objects.requireNonNull(
                rows.next(tx, after, ROWS), () -> prefix + "null; return an empty list at the end");
        String last = after;
        for (Row row : some) {
            String key = last;
            last = Objects.requireNonNull(
                            row,
                            () -> prefix + "a null among its rows, "
                                    + (key == null ? "the first of all" : "behind the one with key '" + key + "'")
                                    + "; omit rows that should not be imported")
                    .key();
        }
        return some;
    }

    private Append progressEvent(ImportPosition from, ImportPosition to) {
        Append place = Append.to(name)
                .expecting(from.version())
                .eventJson(to.over() ? "baseline.imported" : "baseline.continued", "null")
                .header("done", Long.toString(to.done()))
                .header("total", Long.toString(to.total()))
                .header("nanos", Long.toString(to.nanos()))
                .historyOnly();
        String after = to.after();
        place = after == null ? place : place.header("after", after);
        return to.over() ? place.header("over", "true") : place;
    }

    private Progress progress(ImportPosition place) {
        return new Progress(
                name.id(),
                place.done(),
                place.over() ? place.done() : place.total(),
                Duration.ofNanos(place.nanos()),
                place.over());
    }
}
