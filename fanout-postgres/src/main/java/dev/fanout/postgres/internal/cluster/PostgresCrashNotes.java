// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.internal.store.CrashNotes;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Lease;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.util.List;

/** Stores {@link CrashNotes} in the lease's row, so that a takeover counts a death without a further write. */
public record PostgresCrashNotes(StoreContext context) implements CrashNotes {

    @Override
    public Crashes crashes(Lease lease) {
        return context.connectionRunner().autocommit("reading the crashes of " + lease.resource(), connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cluster/read-crashes")) {
                call.set("resource", lease.resource());
                ResultSet row = call.executeQuery();
                return row.next()
                        ? new Crashes(row.getInt(1), List.of((String[])
                                row.getArray(2).getArray()))
                        : Crashes.NONE;
            }
        });
    }

    @Override
    public void openNote(Lease lease, String event) {
        boolean owned = context.connectionRunner().autocommit("noting a call of " + lease.resource(), connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cluster/open-crash-note")) {
                call.set("resource", lease.resource())
                        .set("token", lease.token())
                        .set("event", event);
                return call.results().any();
            }
        });
        if (!owned) {
            throw new FencedException(lease);
        }
    }

    @Override
    public void closeNote(Lease lease, String event, int crashes) {
        context.connectionRunner().autocommit("closing a note of " + lease.resource(), connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cluster/close-crash-note")) {
                call.set("resource", lease.resource())
                        .set("token", lease.token())
                        .set("event", event)
                        .set("crashes", crashes);
                return call.results().any();
            }
        });
    }

    @Override
    public void resetDeaths(Lease lease) {
        context.connectionRunner().autocommit("resetting the deaths of " + lease.resource(), connection -> {
            try (NamedStatement call = context.statements().prepare(connection, "cluster/reset-deaths")) {
                call.set("resource", lease.resource()).set("token", lease.token());
                return call.results().any();
            }
        });
    }
}
