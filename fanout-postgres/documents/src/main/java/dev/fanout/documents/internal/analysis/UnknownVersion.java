// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Read;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.derive.Derivation;
import dev.fanout.documents.internal.derive.Lookup;
import dev.fanout.documents.internal.derive.UnboundUse;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds lookups on a server whose query trees this release has not been checked against, and may misread. */
record UnknownVersion(Definition definition, Sql sql, Connection tx) {

    private static final Derivation NOTHING = new Derivation(List.of(), List.of());

    @FunctionalInterface
    interface Step<R> {
        R run() throws SQLException;
    }

    /**
     * Prefers the stored lookups of an unchanged definition, and then a new derivation. If that finds nothing, the declaration
     * alone selects stored lookups, because an upgrade can change the text of a view and with it the fingerprint.
     */
    Derivation lookups(String fingerprint, List<Read> tables, Step<Derivation> derive) throws SQLException {
        List<Step<Derivation>> sources = List.of(
                () -> stored(tables, fingerprint, null),
                derive,
                () -> stored(tables, fingerprint, Fingerprints.declaration(definition)));
        for (Step<Derivation> source : sources) {
            Derivation found = attempt(tx, source).orElse(NOTHING);
            if (!found.lookups().isEmpty()) {
                return found;
            }
        }
        return NOTHING;
    }

    /** Returns empty if the step fails for a lasting reason, such as an unexpected tree or the lack of fanout's schema. */
    static <R> Optional<R> attempt(Connection tx, Step<R> step) throws SQLException {
        Savepoint before = tx.setSavepoint();
        try {
            return Optional.of(step.run());
        } catch (SQLException | RuntimeException e) {
            if (Failures.isTransient(e)) {
                throw e;
            }
            tx.rollback(before);
            return Optional.empty();
        }
    }

    private Derivation stored(List<Read> tables, String fingerprint, @Nullable String declaration) throws SQLException {
        record Stored(
                String table, List<String> key, @Nullable String query) {}
        List<Lookup> lookups = new ArrayList<>();
        List<UnboundUse> unbound = new ArrayList<>();
        for (Stored stored : sql.rows(
                tx,
                "read-stored-lookups",
                row -> new Stored(row.getString(1), Sql.strings(row, "key_columns"), row.getString(3)),
                definition.name,
                fingerprint,
                declaration)) {
            for (Read table : tables) {
                if (table.name().equals(stored.table()) && table.columns().containsAll(stored.key())) {
                    lookups.add(new Lookup(table.oid(), stored.key(), stored.query(), List.of()));
                } else if (table.name().equals(stored.table())) {
                    unbound.add(new UnboundUse(table.oid(), "", "the query no longer reads its key"));
                }
            }
        }
        return new Derivation(lookups, unbound);
    }
}
