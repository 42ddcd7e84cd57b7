// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.internal.audit.AuditedTable.Redelivery;
import dev.fanout.internal.audit.AuditedTable.Refusal;
import dev.fanout.postgres.QueryRow.Snapshot;
import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Repairs one row of an audited table, in one of three ways.
 *
 * <ul>
 *   <li>The expected content is written directly in shadow mode, and where it determines the whole row. The projection is then
 *       not called, because it may have side effects. A row that the last delivery wrote is an exception: the projection may
 *       transform its values, and only a call tells that from a corrected fault.
 *   <li>An external projection must be idempotent, so it receives the last event again. Appends to the entity wait meanwhile, or
 *       that event could overwrite a newer one. A column that accumulates gets its value back, or the repair is undone.
 *   <li>A transactional projection need not be idempotent. It runs in a transaction that is rolled back, and only the row that
 *       it produced is written. So its counters, its other tables and its appends are not repeated.
 * </ul>
 *
 * <p>A row's transaction id shows whether the last delivery wrote it. For an external projection, the row's version
 * is lowered for the call, and a second call finds the columns that accumulate.
 */
final class RowRepair {

    private static final String REBUILD = "rebuild the child";

    private final QueryReader reader;
    private final QueryRow row;
    private final QueryShape shape;
    private final Repair repair;
    private final ColumnMapping mapping;

    /** The row as the projection wrote it; null while it has not. */
    private @Nullable Snapshot produced;

    private String whyNotProduced = "no stored event has the row's whole state; append one, or " + REBUILD;

    RowRepair(QueryReader reader, QueryRow row, Repair repair) {
        this.reader = reader;
        this.row = row;
        this.shape = row.shape();
        this.repair = repair;
        this.mapping = new ColumnMapping(shape, Objects.toString(repair.content(), ""));
    }

    /** Writes the expected content, or removes the row. */
    boolean directly() {
        String content = repair.content();
        if (content == null) {
            return reader.call(true, (tx, current) -> {
                List<QueryReader.Row> rows = lock(tx);
                return isAsFound(rows) && (rows.isEmpty() || row.delete(tx));
            });
        }
        mapping.requireFit(reader.query());
        mapping.requireFieldsFor(reader.query(), repair.found().content());
        return write((tx, current) -> row.valuesOf(tx, content, repair.gateVersion()));
    }

    /**
     * Repairs the row of a child, through its projection only if a direct write cannot restore it. The function returns the
     * content that follows from an event alone.
     */
    boolean forChild(@Nullable Redelivery redelivery, Function<Event, @Nullable String> content) throws Exception {
        mapping.requireFit(reader.query());
        List<String> undetermined =
                new ArrayList<>(mapping.filledColumnsWithoutField(repair.found().content()));
        shape.uncompared().forEach(column -> undetermined.add(column.name()));
        boolean isDetermined = undetermined.isEmpty() && !shape.all().isPartialView();
        String revision = repair.found().revision();
        // A source overrules the delivery, because it can change without an event.
        boolean isDelivered = isDetermined
                && redelivery != null
                && redelivery.isExpectedFromEvent()
                && revision != null
                && redelivery.hasWritten(revision);
        if (isDetermined
                && !isDelivered
                && (redelivery == null || !redelivery.isExpectedFromEvent() || !eventOverridesDefault())) {
            try {
                return writeExpected(redelivery);
            } catch (FanoutException failure) {
                if (redelivery == null || !isRejection(failure)) {
                    throw failure;
                }
            }
        }
        if (redelivery != null) {
            Event event = Objects.requireNonNull(repair.event());
            if (redelivery.isTransactional()) {
                redelivery.dryRun(tx -> {
                    if (tx instanceof Connection connection) {
                        dryRun(connection, redelivery, event);
                    }
                });
                if (!isStillAsFound()) {
                    return false;
                }
            } else if (redelivery.hasWholeState()
                    || mapping.differences(content.apply(event)).isEmpty()) {
                try {
                    if (!redelivery.exclusively(() -> redeliver(redelivery, event))) {
                        return false;
                    }
                } finally {
                    if (isDelivered) {
                        redelivery.claimWrites(); // or the next repair would take the rewritten row for damaged
                    }
                }
            }
            // After a later event, a projection that only inserts may have left a stale row.
            if (produced == null && isDelivered && event.version() == 1) {
                produced = read();
            }
            Snapshot result = produced;
            if (result != null) {
                requireExpected(
                        result.content(),
                        "the projection writes",
                        redelivery.isExpectedFromEvent()
                                ? "return what it writes from AuditQuery.store(event -> ..), or correct the projection; if it sets those columns only on insert, delete the row and repair again"
                                : "append an event with the current state, or " + REBUILD);
                return !redelivery.isTransactional()
                        || redelivery.exclusively(() -> write((tx, current) -> result.values()));
            }
        }
        if (!isDetermined) {
            throw refusal("only the projection can compute "
                    + (undetermined.isEmpty()
                            ? "the columns that the view leaves out"
                            : "the columns " + ColumnMapping.names(undetermined))
                    + ", but " + whyNotProduced);
        }
        return writeExpected(redelivery);
    }

    private boolean writeExpected(@Nullable Redelivery redelivery) throws Exception {
        return redelivery == null ? directly() : redelivery.exclusively(this::directly);
    }

    /** Returns whether the event has a field such as {@code createdAt} for a column that a direct write leaves to its default. */
    private boolean eventOverridesDefault() {
        String payload =
                normalize(Objects.requireNonNull(repair.event()).payload().json());
        return shape.all().writable().stream()
                .filter(column -> shape.all().automatic().contains(column.name()))
                .filter(column ->
                        !shape.key().contains(column) && !shape.content().contains(column))
                .anyMatch(column -> payload.contains('"' + normalize(column.name()) + "\":"));
    }

    private static String normalize(String name) {
        return name.replace("_", "").toLowerCase(Locale.ROOT);
    }

    /** A timeout or a lost connection is no reason to call the projection, but a constraint or a read-only view is. */
    private static boolean isRejection(FanoutException failure) {
        return failure.getCause() == null
                || (failure.getCause() instanceof SQLException sql
                        && String.valueOf(sql.getSQLState()).matches("42...|55000|0A..."));
    }

    private boolean redeliver(Redelivery redelivery, Event event) throws InterruptedException {
        if (!isStillAsFound()) {
            return false;
        }
        Snapshot before = read();
        boolean isDelivered = deliver(redelivery, null);
        Snapshot after = read();
        VersionGuard guard = new VersionGuard(row, event);
        if (!isDelivered) {
            if (!guard.possiblyAccumulated(before, after).isEmpty()) {
                undo(before, after);
            }
            return true;
        }
        if (after.equals(before) && before.exists()) {
            List<String> counters = guard.possibleCounters(before);
            if (!counters.isEmpty()) {
                throw refusal("the projection ignores the repeated event, and forcing it could count twice in "
                        + ColumnMapping.names(counters) + "; " + REBUILD
                        + ", or if those columns are no counters, delete the row and repair again");
            }
            after = deliverWithLoweredVersion(redelivery, guard, before);
        }
        if (after != null && !after.equals(before)) {
            try {
                preserveCounters(redelivery, guard, before, after);
                produced = after;
            } finally {
                if (produced == null) {
                    undo(before, after);
                }
            }
        }
        return true;
    }

    /** Returns the row after an external delivery, or null if the projection did not write it. */
    private @Nullable Snapshot deliverWithLoweredVersion(Redelivery redelivery, VersionGuard guard, Snapshot before)
            throws InterruptedException {
        Snapshot lowered = reader.call(true, (tx, current) -> guard.lower(tx, before));
        boolean isWritten;
        Snapshot after;
        try {
            isWritten = !lowered.equals(before) && deliver(redelivery, null) && !read().equals(lowered);
        } finally {
            after = reader.call(true, (tx, current) -> guard.restore(tx, before, lowered));
        }
        return isWritten ? after : null;
    }

    /**
     * Repeats an external delivery that may have changed a counter. A column that changes again accumulates: it gets its
     * earlier value back, unless the row lacked events.
     */
    private void preserveCounters(Redelivery redelivery, VersionGuard guard, Snapshot before, Snapshot first)
            throws InterruptedException {
        List<Column> suspects = guard.possiblyAccumulated(before, first);
        boolean wasBehind = guard.wasBehind(before, first);
        if (suspects.isEmpty() || (!before.exists() && !wasBehind)) {
            return;
        }
        if (!deliver(redelivery, null)) {
            throw refusal(
                    "the projection failed on the second call, which finds counters; repair again, or " + REBUILD);
        }
        Snapshot second = read();
        if (second.equals(first)) {
            second = deliverWithLoweredVersion(redelivery, guard, first);
        }
        List<String> possible = guard.possibleCounters(first);
        List<Column> counters = second == null
                ? suspects.stream()
                        .filter(column -> possible.contains(column.name()))
                        .toList()
                : first.changed(suspects, second);
        if (counters.isEmpty()) {
            return;
        }
        // Without a version, the row may have lacked the last event, and its earlier value would then be too low.
        if (wasBehind || second == null || !guard.hasVersion(first, counters)) {
            throw refusal("the columns "
                    + ColumnMapping.names(counters.stream().map(Column::name).toList())
                    + " may depend on earlier events; " + REBUILD + ", or if they do not, let the audit compare them");
        }
        restore(counters, before);
    }

    /** Reverts what an external delivery wrote to the row, so that the finding stays. */
    private void undo(Snapshot before, Snapshot after) {
        if (before.exists()) {
            restore(before.changed(before.values().keySet(), after), before);
        } else {
            reader.call(true, (tx, current) -> row.delete(tx));
        }
    }

    private void restore(List<Column> columns, Snapshot before) {
        Map<Column, @Nullable String> values = new HashMap<>(before.values());
        values.keySet().retainAll(columns);
        reader.call(true, (tx, current) -> row.update(tx, values));
    }

    /** Applies the event twice. A column that changes again accumulates, so the last event cannot restore it. */
    private void dryRun(Connection tx, Redelivery redelivery, Event event) throws SQLException, InterruptedException {
        if (shape.all().isPartialView()) {
            whyNotProduced = "the repair cannot write them; audit the table itself, or " + REBUILD;
            return;
        }
        lock(tx);
        Snapshot before = row.read(tx);
        Snapshot first = apply(tx, redelivery, event, before);
        if (first == null) {
            return;
        }
        Snapshot second = Objects.requireNonNullElse(apply(tx, redelivery, event, first), first);
        List<Column> accumulating = first.changed(shape.uncompared(), second).stream()
                .filter(column -> !shape.all().type(column).isTimestamp())
                .toList();
        if (before.exists()) {
            accumulating.forEach(first.values()::remove);
            first.values().entrySet().removeAll(before.values().entrySet());
        } else if (!accumulating.isEmpty() && event.version() > 1) {
            throw refusal("the columns "
                    + ColumnMapping.names(
                            accumulating.stream().map(Column::name).toList()) + " depend on earlier events; "
                    + REBUILD);
        }
        produced = first;
    }

    /** Returns the row after a transactional delivery, or null if the projection did not write it. */
    private @Nullable Snapshot apply(Connection tx, Redelivery redelivery, Event event, Snapshot before)
            throws SQLException, InterruptedException {
        if (!deliver(redelivery, tx)) {
            return null;
        }
        Snapshot after = row.read(tx);
        if (!after.equals(before)) {
            return after;
        }
        VersionGuard guard = new VersionGuard(row, event);
        Snapshot lowered = guard.lower(tx, before);
        return deliver(redelivery, tx) && !row.read(tx).equals(lowered) ? guard.restore(tx, before, lowered) : null;
    }

    /** Returns false if the projection failed. */
    private boolean deliver(Redelivery redelivery, @Nullable Connection tx) throws InterruptedException {
        String remedy = (repair.found().content() == null ? "" : "delete the row and repair again, or ") + REBUILD;
        Optional<String> failure = redelivery.deliver(tx);
        whyNotProduced = failure.map(why -> "it fails on the repeated event (" + why + "); ")
                        .orElse("it ignores the repeated event; ")
                + remedy;
        return failure.isEmpty();
    }

    /** Writes the row if it is still as found, and commits only if it then has the expected content. */
    private boolean write(QueryReader.Work<Map<Column, @Nullable String>> values) {
        return reader.call(true, (tx, current) -> {
            List<QueryReader.Row> rows = lock(tx);
            if (!isAsFound(rows) || (rows.size() > 1 && !row.delete(tx))) {
                return false;
            }
            boolean isWritten =
                    rows.size() == 1 ? row.update(tx, values.run(tx, shape)) : row.insert(tx, values.run(tx, shape));
            if (isWritten) {
                requireExpected(
                        entry(lock(tx)).content(),
                        "the table stores",
                        "check its column types and triggers, and expect what it stores");
            }
            return isWritten;
        });
    }

    private void requireExpected(@Nullable String content, String actor, String remedy) {
        List<String> fields = mapping.differences(content);
        if (!fields.isEmpty()) {
            throw refusal(
                    actor + " other values than the audit expects in " + ColumnMapping.names(fields) + "; " + remedy);
        }
    }

    private Snapshot read() {
        return reader.call(false, (tx, current) -> row.read(tx));
    }

    private List<QueryReader.Row> lock(Connection tx) throws SQLException {
        return QueryReader.find(tx, shape, List.of(row.key()), true, true);
    }

    private Entry entry(List<QueryReader.Row> rows) {
        return rows.isEmpty()
                ? new Entry(repair.key().id(), null)
                : QueryStore.entries(rows).getFirst();
    }

    private boolean isStillAsFound() {
        return reader.call(true, (tx, current) -> isAsFound(lock(tx)));
    }

    private boolean isAsFound(List<QueryReader.Row> rows) {
        Entry now = entry(rows);
        return Objects.equals(now.content(), repair.found().content())
                && Objects.equals(now.revision(), repair.found().revision());
    }

    private Refusal refusal(String why) {
        return QueryShape.refusal(reader.query(), why);
    }
}
