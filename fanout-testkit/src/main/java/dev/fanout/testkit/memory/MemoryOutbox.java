// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Implements {@link Outbox} in memory. */
final class MemoryOutbox implements Outbox {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final StoreConfig storeConfig;
    private final MemoryNotifications self;

    /** As in PostgreSQL, a relay reads the inclusions once per lease. */
    private final Map<Integer, Map.Entry<Lease, Map<Integer, InclusionTable.Row>>> inclusionsByLane = new HashMap<>();

    MemoryOutbox(
            MemoryDatabase database, NodeConnection nodeConnection, StoreConfig storeConfig, MemoryNotifications self) {
        this.database = database;
        this.nodeConnection = nodeConnection;
        this.storeConfig = storeConfig;
        this.self = self;
    }

    @Override
    public Publication publish(Request request) {
        return nodeConnection.writeAsync(() -> {
            if (!request.expected() && rows(request).isEmpty()) {
                database.progress.polled(request.lane(), database.clock.instant());
                return publication(List.of());
            }
            checkTails(request.tails());
            requireOwned(request);
            database.progress.polled(request.lane(), database.clock.instant());
            List<Placed> placed = place(request);
            if (!placed.isEmpty()) {
                database.outbox.frontier(request.lane(), request.frontier());
                announce(request, placed);
            }
            return publication(placed);
        });
    }

    private void requireOwned(Request request) {
        database.leases.fence(request.lease());
        if (database.layout.isRestored()) {
            throw new FencedException(request.lease());
        }
    }

    private Publication publication(List<Placed> placed) {
        long running = database.transactions.running();
        // As in PostgreSQL, a publication uses an id. The relay counts commits by the ids between its publications.
        return new Publication(
                placed, running, placed.isEmpty() ? database.transactions.next() : database.transactions.nextId());
    }

    private void checkTails(Map<StreamPartition, Long> tails) {
        tails.forEach((partition, remembered) -> {
            long head = database.log.head(partition);
            if (head < remembered) {
                throw new StaleStateException("log of " + partition + " ends at " + head
                        + ", but it was published up to " + remembered + "; nothing was published");
            }
        });
    }

    private List<Placed> place(Request request) {
        List<OutboxTable.OutboxRow> rows = rows(request);
        List<Placed> placed = new ArrayList<>();
        long bytes = request.withEvents() ? request.bytes() : -1;
        for (OutboxTable.OutboxRow outboxRow : rows.subList(0, Math.min(request.limit(), rows.size()))) {
            database.outbox.remove(outboxRow);
            for (StreamPartition to : destinations(request, outboxRow)) {
                LogRecord record = publish(outboxRow, to);
                bytes = bytes < record.size() ? -1 : bytes - record.size();
                placed.add(new Placed(
                        outboxRow.id(), to, record.position(), bytes < 0 ? Optional.empty() : Optional.of(record)));
            }
        }
        return placed;
    }

    private List<OutboxTable.OutboxRow> rows(Request request) {
        return request.full()
                ? database.outbox.rows(request.lane())
                : database.outbox.rows(request.lane(), request.frontier());
    }

    private List<StreamPartition> destinations(Request request, OutboxTable.OutboxRow outboxRow) {
        List<StreamPartition> all = new ArrayList<>(List.of(destination(outboxRow)));
        inclusionsByLane
                .compute(
                        request.lane(),
                        (lane, known) -> known != null && known.getKey().equals(request.lease())
                                ? known
                                : Map.entry(request.lease(), database.inclusions.all()))
                .getValue()
                .forEach((no, inclusion) -> {
                    if (inclusion.copies(no, outboxRow) && database.inclusions.has(no, outboxRow.event())) {
                        Layout.Stream stream = database.layout.stream(no).orElseThrow();
                        all.add(new StreamPartition(
                                no, stream.partition(outboxRow.event().entity(), stream.currentSet())));
                    }
                });
        return all;
    }

    /** Routes again in a repartitioned stream, because the appender may have used an outdated layout. */
    private StreamPartition destination(OutboxTable.OutboxRow outboxRow) {
        return database.layout.stream(outboxRow.to().stream())
                .filter(Layout.Stream::isRepartitioned)
                .map(stream -> new StreamPartition(
                        stream.no(), stream.partition(outboxRow.event().entity(), stream.currentSet())))
                .orElse(outboxRow.to());
    }

    private LogRecord publish(OutboxTable.OutboxRow outboxRow, StreamPartition to) {
        boolean numbered = database.layout.isByTenant(to.stream());
        return database.log
                .add(to, outboxRow.event(), database.clock.instant(), numbered)
                .record(storeConfig.codec());
    }

    private void announce(Request request, List<Placed> placed) {
        if (request.announce()) {
            database.wakes.published(
                    self, placed.stream().map(row -> row.at().stream()).collect(Collectors.toUnmodifiableSet()));
        }
    }

    @Override
    public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
        nodeConnection.writeAsync(() -> {
            checkTails(tails);
            database.leases.fence(lease);
            database.outbox.frontier(lane, frontier);
            return true;
        });
    }

    @Override
    public Frontier frontier(int lane) {
        return nodeConnection.read(() -> database.outbox.frontier(lane));
    }

    @Override
    public long waiting(int lane) {
        return nodeConnection.read(() -> database.outbox.rows(lane).size());
    }
}
