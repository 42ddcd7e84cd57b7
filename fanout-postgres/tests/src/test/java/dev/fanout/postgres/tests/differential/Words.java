// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.Entity;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Payload;
import dev.fanout.VersionConflictException;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/** Answers in words that are the same for both stores if the answers are. */
final class Words {

    private Words() {}

    /** Identifiers are in the messages; where each store has words of its own, the class says enough. */
    static String refused(FanoutException refusal) {
        String name = refusal.getClass().getSimpleName();
        boolean sameWords = refusal instanceof VersionConflictException || refusal instanceof FencedException;
        return sameWords ? name + ": " + refusal.getMessage() : name;
    }

    static String results(List<Result> results, Book book) {
        return results.stream().map(result -> result(result, book)).toList().toString();
    }

    private static String result(Result result, Book book) {
        if (result instanceof Result.Repeated repeated) {
            return "repeated " + repeated.events() + " of "
                    + new TreeSet<>(
                            repeated.streams().stream().map(book::stream).toList());
        }
        return result.toString();
    }

    static String event(Event event) {
        return event.entity() + " v" + event.version() + " " + event.id() + " " + event.type() + " "
                + event.payload().json() + " " + new TreeMap<>(event.headers()) + (event.deleted() ? " deleted" : "")
                + (event.tenantSequence() > 0 ? " no " + event.tenantSequence() + " of its tenant" : "");
    }

    static String records(List<LogRecord> records, Book book) {
        book.met(records);
        StringBuilder words = new StringBuilder();
        Instant before = Instant.MIN;
        for (LogRecord record : records) {
            words.append("\n    ").append(record(record));
            words.append(record.committedAt().isBefore(before) ? " before the one before" : "");
            before = record.committedAt();
        }
        return words.toString();
    }

    private static String record(LogRecord record) {
        return record.position() + ": " + event(record.event()) + " (" + record.size() + ")";
    }

    /** A time that a delay leaves, without the time that passed since. */
    static String roughly(Duration time) {
        return Math.round(time.toSeconds() / 600.0) * 10 + " min";
    }

    static String entity(Entity entity) {
        return entity.ref() + " v" + entity.version() + " source " + entity.sourceVersion() + " state "
                + entity.state().map(Payload::json) + (entity.deleted() ? " deleted" : "");
    }
}
