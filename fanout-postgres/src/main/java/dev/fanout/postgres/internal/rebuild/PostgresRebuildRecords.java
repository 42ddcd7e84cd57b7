// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Rebuild.State;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Stores the state and the progress of rebuilds. */
public final class PostgresRebuildRecords implements RebuildRecords {

    private final StoreContext storeContext;
    private final PipelinedTransactions transactions;
    private final RebuildTransitions transitions;

    public PostgresRebuildRecords(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext);
        this.transitions = new RebuildTransitions(storeContext);
    }

    @Override
    public boolean begin(Order order) {
        return transitions.begin(order);
    }

    @Override
    public boolean cancel(String child) {
        return transitions.cancel(child);
    }

    @Override
    public boolean forceSwitch(String child) {
        return storeContext.transaction("forcing the switch of " + child, "rebuild/force-switch", call -> {
            call.add(child);
            return call.queryAny();
        });
    }

    @Override
    public boolean checkStoreId(Attachment attachment, String storeId) {
        return storeContext.transaction("checking a derived store's id", "rebuild/check-store-id", call -> {
            call.addCause(storeId).add(attachment.no());
            return call.results().isTrue();
        });
    }

    @Override
    public Optional<Rebuild> latest(String child) {
        return report(child, 0);
    }

    @Override
    public Optional<Rebuild> rebuild(Rebuilding rebuild) {
        return report(rebuild.child(), rebuild.no());
    }

    private Optional<Rebuild> report(String child, int no) {
        return storeContext.call("reading a rebuild", "rebuild/read-rebuild", call -> {
            call.add(child).add(no);
            return call.queryFirst(row -> report(child, row));
        });
    }

    private static Rebuild report(String child, ResultSet row) throws SQLException {
        return new Rebuild(
                child,
                Form.valueOf(row.getString(1)),
                State.valueOf(row.getString(2)),
                row.getLong(3),
                row.getLong(4),
                row.getLong(5),
                row.getLong(6),
                OrderedHistory.cause(Optional.ofNullable(row.getString(7)), row.getBoolean(10)),
                Duration.of(row.getLong(8), ChronoUnit.MICROS),
                Optional.ofNullable(row.getObject(9, Long.class)).map(EventRowMapper::instant),
                row.getLong(11),
                PostgresTableCopies.counts(row));
    }

    @Override
    public Optional<Beginning> beginning(String child) {
        return storeContext.call("reading a child's beginning", "rebuild/read-beginning", call -> {
            call.add(child);
            return call.queryFirst(row -> new Beginning(EventRowMapper.instant(row.getLong(1)), row.getLong(2)));
        });
    }

    @Override
    public boolean isOwned(String child) {
        return storeContext.call("checking for partition owners", "rebuild/is-owned", call -> {
            call.add(child);
            return call.results().isTrue();
        });
    }

    @Override
    public boolean emptied(Lease lease, Rebuilding rebuild) {
        return transitions.emptied(lease, rebuild);
    }

    @Override
    public boolean proceed(Lease lease, Rebuilding rebuild, State from) {
        return switch (from) {
            case EMPTYING -> transition(lease, rebuild, from, State.FILLING);
            case FILLING ->
                switch (rebuild.form()) {
                    case IN_PLACE -> transition(lease, rebuild, from, State.DONE);
                    case BESIDE -> transitions.switchGeneration(lease, rebuild);
                    case DRILL -> transition(lease, rebuild, from, State.COMPARING);
                };
            case COMPARING -> transitions.endDrill(lease, rebuild);
            default -> transition(lease, rebuild, from, State.DONE);
        };
    }

    private boolean transition(Lease lease, Rebuilding rebuild, State from, State to) {
        String channel = storeContext.channelNames().released();
        List<String> names = List.of("rebuild/transition-rebuild", "log/assert-lease");
        return transactions.call("rebuilding " + rebuild.child(), lease, names, call -> {
            call.add(to.name()).add(rebuild.no()).add(from.name()).add(channel).addLease(lease);
            return call.results().any();
        });
    }

    @Override
    public void blame(Lease lease, Rebuilding rebuild, String cause) {
        List<String> names = List.of("rebuild/store-rebuild-failure", "log/assert-lease");
        transactions.call("rebuilding " + rebuild.child(), lease, names, call -> {
            call.addCause(Causes.storable(cause)).add(rebuild.no()).addLease(lease);
            return call.execute();
        });
    }

    @Override
    public Map<Long, Versions> parkedBefore(Rebuilding rebuild, int partition) {
        return storeContext.callByIndex(
                "reading the events that were parked before a rebuild", "rebuild/read-parked-before", call -> {
                    call.set("attachment", rebuild.attachment()).set("partition", partition);
                    return call.results()
                            .toMap(row -> row.getLong(1), row -> new Versions(row.getLong(2), row.getLong(3)));
                });
    }

    @Override
    public Place place(Rebuilding rebuild, int partition) {
        return storeContext.call("reading a rebuild's progress", "rebuild/read-backfill-checkpoint", call -> {
            call.add(rebuild.no()).add(partition);
            return call.queryFirst(row -> new Place(
                            row.getLong(1),
                            row.getLong(2),
                            row.getLong(3),
                            row.getLong(4),
                            row.getLong(5),
                            row.getBoolean(6)))
                    .orElse(Place.START);
        });
    }

    @Override
    public void move(Lease lease, Rebuilding rebuild, int partition, Cursor behind, Place to) {
        List<String> names = new ArrayList<>(to.through() ? List.of("jdbc/commit-durably") : List.of());
        names.addAll(List.of("rebuild/assert-cursor", "rebuild/store-backfill-checkpoint", "log/assert-lease"));
        transactions.call("rebuilding " + rebuild.child(), lease, names, call -> {
            call.add(rebuild.attachment())
                    .add(partition)
                    .add(behind.step())
                    .add(behind.position())
                    .set("partition", partition)
                    .set("step", to.step())
                    .set("entity", to.entity())
                    .set("version", to.version())
                    .set("examined", to.examined())
                    .set("applied", to.applied())
                    .set("finished", to.through())
                    .set("rebuild", rebuild.no())
                    .addLease(lease);
            return call.execute();
        });
    }
}
