// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.log;

import dev.fanout.Event;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Withdrawals;
import dev.fanout.internal.store.Withdrawals.Reader;
import dev.fanout.internal.store.Withdrawals.Withdrawal;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Replaces the events that are {@linkplain Withdrawals withdrawn} from a reader with deletions. All code that hands a child stream's
 * record, a queue item or an applied event to the application MUST call this class. Ordinary events cost no query.
 */
public record WithdrawnEvents(Storage<?> store) {

    /** Returns the store's withdrawals. Only a store with documents has them. */
    public Withdrawals stored() {
        return store.withdrawals().orElseThrow();
    }

    /** Returns whether an event saves or deletes a document. The tombstones of an erasure have their own rules. */
    public boolean isDocument(Event event) {
        return documentStream(event).isPresent();
    }

    /** Returns whether an event is a document that a stream has from another stream. */
    public boolean isForwarded(Event event, int stream) {
        return documentStream(event).orElse(stream) != stream;
    }

    private OptionalInt documentStream(Event event) {
        Withdrawals withdrawals = store.withdrawals().orElse(null);
        return withdrawals == null || event.erased() ? OptionalInt.empty() : withdrawals.documentStream(event);
    }

    /** Returns a record with a deletion in place of its event. */
    public LogRecord withdraw(LogRecord record) {
        Event deletion = stored().deletion(record.event());
        return new LogRecord(record.position(), record.committedAt(), record.entityNo(), record.size(), deletion, true);
    }

    /** Returns the records of a stream as its readers see them. */
    public List<LogRecord> ofStream(int stream, List<LogRecord> records) {
        return records.stream().anyMatch(record -> isForwarded(record.event(), stream))
                ? replace(records, LogRecord::event, record -> Reader.stream(stream), (record, any) -> withdraw(record))
                : records;
    }

    /** Returns events as one reader sees them. */
    public List<Event> of(Reader reader, List<Event> events) {
        return replace(events, event -> event, event -> reader, (event, deletion) -> deletion);
    }

    /** Replaces the elements whose event is withdrawn from their reader. {@code replacement} receives the deletion. */
    public <E> List<E> replace(
            List<E> all, Function<E, Event> event, Function<E, Reader> reader, BiFunction<E, Event, E> replacement) {
        Function<E, Withdrawal> key = one -> new Withdrawal(reader.apply(one), event.apply(one));
        List<Withdrawal> candidates = all.stream()
                .filter(one -> isDocument(event.apply(one)))
                .map(key)
                .toList();
        if (candidates.isEmpty()) {
            return all;
        }
        Set<Withdrawal> found = stored().find(candidates);
        return all.stream()
                .map(one -> found.contains(key.apply(one))
                        ? replacement.apply(one, stored().deletion(event.apply(one)))
                        : one)
                .toList();
    }
}
