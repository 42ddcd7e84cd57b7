// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.DeclarationChanges;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renames children and changes the kind of projections, in the caller's transaction. Both keep the attachment number,
 * and with it the cursors, gates and parked events. The caller must have locked the child's stream.
 */
record ChildChanges(Statements statements) {

    private static final Logger LOG = LoggerFactory.getLogger(ChildChanges.class);

    /** Renames a stored child. Locks attachments, then the queue and the rebuild, then leases. */
    void rename(Connection connection, String child, String newName, List<Stored> all) throws SQLException {
        DeclarationChanges.checkNewName(child, newName, all, hasWork(connection, newName));
        List<String> generations = lockGenerations(connection, child);
        statements.run(connection, "topology/clear-name", newName, newName, newName, newName);
        try (NamedStatement call = statements.prepare(connection, "topology/rename-queue-and-rebuild")) {
            call.set("child", child).set("new_name", newName);
            call.execute();
        }
        for (String generation : generations) {
            statements.run(connection, "topology/raise-tokens", generation);
        }
        statements.run(connection, "topology/raise-rebuild-token", child, newName);
        statements.run(connection, "topology/rename-child", child, newName);
        reserve(connection, child, newName);
        LOG.info("renaming child={} to {}", child, newName);
    }

    void reserve(Connection connection, String formerName, String newName) throws SQLException {
        statements.run(connection, "topology/reserve-name", formerName, newName);
    }

    void release(Connection connection, String formerName) throws SQLException {
        statements.run(connection, "topology/release-name", formerName);
    }

    /** Stores the declared kind of a projection, if it differs. */
    void setKind(Connection connection, Declaration.Child declared, Attachment stored) throws SQLException {
        if (!DeclarationChanges.isKindChange(declared.kind(), stored)) {
            return;
        }
        statements.run(connection, "topology/set-kind", declared.kind(), declared.name(), declared.kind());
        if (List.of(declared.kind(), stored.kind()).contains(Kind.TRANSACTIONAL.name())) {
            LOG.warn(
                    "child={} changes from {} to {} and continues at its cursor; if it now writes to another store,"
                            + " call rebuilds().start(\"{}\") after the rollout",
                    declared.name(),
                    stored.kind(),
                    declared.kind(),
                    declared.name());
        } else {
            LOG.info("child={} changes from {} to {}", declared.name(), stored.kind(), declared.kind());
        }
    }

    private boolean hasWork(Connection connection, String child) throws SQLException {
        return statements
                .first(connection, "topology/has-work", row -> row.getBoolean(1), child, child)
                .orElse(false);
    }

    private List<String> lockGenerations(Connection connection, String child) throws SQLException {
        return statements
                .prepare(connection, "topology/lock-generations")
                .add(child)
                .query(row -> row.getString(1));
    }
}
