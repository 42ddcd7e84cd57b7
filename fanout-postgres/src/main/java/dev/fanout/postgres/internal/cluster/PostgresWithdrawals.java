// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Withdrawals;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.jdbc.StoreContext.Call;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Stores withdrawals, and caches which entity types are documents. */
final class PostgresWithdrawals implements Withdrawals {

    /** A definition is stored before its first document, so an answer changes only if documents replace ordinary events. */
    private static final long CACHE_NANOS = Duration.ofSeconds(10).toNanos();

    private record CachedStream(OptionalInt no, long readAt) {}

    private record Holder(long entityNo, long instance, long version) {}

    private final StoreContext storeContext;
    private final Map<String, CachedStream> streams = new ConcurrentHashMap<>();

    PostgresWithdrawals(StoreContext storeContext) {
        this.storeContext = storeContext;
    }

    /** Only the two stored types of a document's events cause a query. An event that an upcaster has renamed finds that answer. */
    @Override
    public OptionalInt documentStream(Event event) {
        String name = event.entity().type();
        String suffix = event.deleted() ? ".deleted" : ".saved";
        CachedStream known = streams.get(name);
        if (event.type().endsWith(suffix)
                && (known == null || System.nanoTime() - known.readAt() > CACHE_NANOS)
                && event.type().equals(name + suffix)) {
            List<Integer> found =
                    read("cluster/find-document-stream", to -> to.set("name", name), row -> row.getInt(1));
            known = new CachedStream(found.stream().mapToInt(Integer::intValue).findFirst(), System.nanoTime());
            streams.put(name, known);
        }
        return known == null ? OptionalInt.empty() : known.no();
    }

    @Override
    public Event deletion(Event event) {
        return new Event(
                event.id(),
                event.entity(),
                event.version(),
                event.entity().type() + ".deleted",
                Payload.of("null", storeContext.codec()),
                Map.of(),
                event.occurredAt(),
                true,
                event.incarnation(),
                event.tenantSequence(),
                event.replayed());
    }

    @Override
    public Map<Long, Long> held(Attachment child, Collection<Long> entities) {
        return storeContext.callByIndex("reading the withdrawals of documents", "cluster/read-held-documents", call -> {
            documents(child, entities).on(call);
            return call.results().toMap(row -> row.getLong(1), row -> row.getLong(2));
        });
    }

    @Override
    public Map<Long, Map<Long, Long>> holders(Attachment queue, Collection<Long> entities) {
        Map<Long, Map<Long, Long>> holders = new HashMap<>();
        for (Holder holder : read(
                "cluster/read-document-holders",
                documents(queue, entities),
                row -> new Holder(row.getLong(1), row.getLong(2), row.getLong(3)))) {
            Map<Long, Long> versions = holders.computeIfAbsent(holder.entityNo(), any -> new HashMap<>());
            if (holder.instance() != 0) {
                versions.put(holder.instance(), holder.version());
            }
        }
        return holders;
    }

    private static Call<?> documents(Attachment child, Collection<Long> entities) {
        return to -> to.set("attachment", child.no()).setLongs("entities", entities, Long::longValue);
    }

    @Override
    public void add(Collection<Withdrawal> withdrawals) {
        storeContext.engineTransaction("withdrawing documents", "cluster/add-withdrawals", statement -> {
            bind(statement, withdrawals);
            return statement.execute();
        });
    }

    @Override
    public Set<Withdrawal> find(Collection<Withdrawal> candidates) {
        List<Withdrawal> all = List.copyOf(candidates);
        return Set.copyOf(read("cluster/find-withdrawals", to -> bind(to, all), row -> all.get(row.getInt(1) - 1)));
    }

    private static Parameters bind(Parameters to, Collection<Withdrawal> all) throws SQLException {
        return to.setTexts("kinds", all, one -> one.reader().kind())
                .setLongs("readers", all, one -> one.reader().no())
                .setTexts("tenants", all, one -> one.entity().tenant())
                .setTexts("types", all, one -> one.entity().type())
                .setTexts("ids", all, one -> one.entity().id())
                .setLongs("versions", all, Withdrawal::version);
    }

    private <R> List<R> read(String name, Call<?> binder, MultiResults.Reader<R> reader) {
        return storeContext.callByIndex("reading the withdrawals of documents", name, statement -> {
            binder.on(statement);
            return statement.query(reader);
        });
    }
}
