// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Platform;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.jdbc.StoreContext.Call;
import dev.fanout.postgres.internal.jdbc.TransactionKeepAlive;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads summaries and findings through the public views, so the reader role can call those methods. */
public record PostgresAuditRecords(StoreContext storeContext, Platform platform) implements AuditRecords {

    private static final String READING = "reading the data of an audit";

    @Override
    public List<EntityState> entities(Scope scope, long after, int limit) {
        return states(
                "audit/page-entities",
                to -> bind(to, scope, true).set("after_entity", after).set("limit", limit));
    }

    @Override
    public List<EntityState> entities(Scope scope, List<EntityRef> entities, boolean withEvents) {
        return states("audit/read-entities", to -> bind(bind(to, scope, withEvents), entities));
    }

    private static Parameters bind(Parameters to, Scope scope, boolean withEvents) throws SQLException {
        int[] path = Stream.concat(scope.upstream().stream(), Stream.of(scope.attachment()))
                .mapToInt(no -> no)
                .toArray();
        return to.set("root_stream", scope.stream())
                .set("attachment", scope.attachment())
                .set("path", path)
                .set("with_events", withEvents);
    }

    private static Parameters bind(Parameters to, List<EntityRef> entities) throws SQLException {
        return to.setTexts("tenants", entities, EntityRef::tenant)
                .setTexts("types", entities, EntityRef::type)
                .setTexts("ids", entities, EntityRef::id);
    }

    private static <E> String[] texts(Collection<E> items, Function<E, @Nullable String> text) {
        return items.stream().map(text).toArray(String[]::new);
    }

    private List<EntityState> states(String name, Call<?> arguments) {
        return storeContext.callByIndex(READING, List.of("audit/plan-without-cache", name), call -> {
            arguments.on(call);
            return states(call.results().skip(1).rows());
        });
    }

    private List<EntityState> states(ResultSet rows) throws SQLException {
        EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
        List<EntityState> states = new ArrayList<>();
        while (rows.next()) {
            Event newest = events.recordIfComplete().map(LogRecord::event).orElse(null);
            states.add(new EntityState(
                    rows.getLong("no"),
                    newest != null ? newest.entity() : Objects.requireNonNull(AuditRows.entity(rows)),
                    rows.getLong("newest_version"),
                    rows.getBoolean("entity_deleted"),
                    rows.getLong("gate"),
                    rows.getBoolean("parked"),
                    rows.getBoolean("routed"),
                    rows.getBoolean("pruned"),
                    rows.getBoolean("expired"),
                    newest));
        }
        return states;
    }

    @Override
    public List<Event> events(Map<EntityRef, Long> versions) {
        List<EntityRef> entities = List.copyOf(versions.keySet());
        long[] wanted = entities.stream()
                .mapToLong(entity -> versions.getOrDefault(entity, 0L))
                .toArray();
        return storeContext.callByIndex(READING, "audit/read-applied-events", call -> {
            ResultSet rows =
                    bind(call, entities).set("versions", wanted).results().rows();
            EventRowMapper mapper = new EventRowMapper(rows, storeContext.codec());
            List<Event> events = new ArrayList<>();
            while (rows.next()) {
                events.add(mapper.record().event());
            }
            return events;
        });
    }

    @Override
    public boolean whileUnchanged(EntityState entity, Duration timeout, Callable<Boolean> work) throws Exception {
        return storeContext.connectionRunner().applicationTransaction("locking an entity for a repair", tx -> {
            try (NamedStatement statement = storeContext.prepare(tx, "audit/lock-entity")) {
                statement
                        .add(Math.min(
                                timeout.toMillis(), storeContext.idleLimit().toMillis()))
                        .add(entity.no())
                        .add(entity.version());
                TransactionKeepAlive keepAlive = TransactionKeepAlive.start(storeContext, platform, tx, timeout);
                try (keepAlive;
                        ResultSet locked = statement.executeQuery()) {
                    return locked.next() && work.call();
                }
            }
        });
    }

    @Override
    public boolean isWrittenByDelivery(int attachment, EntityState entity, String revision) {
        return revision.matches("\\d+")
                && storeContext.callByIndex(READING, "audit/find-delivery-write", call -> {
                    call.add(attachment).add(entity.no()).add(entity.gate()).add(revision);
                    return call.queryAny();
                });
    }

    @Override
    public void extendDelivery(int attachment, EntityState entity) {
        storeContext.callByIndex(READING, "audit/renew-gate", call -> {
            call.add(attachment).add(entity.no()).add(entity.gate());
            return call.queryAny();
        });
    }

    @Override
    public Optional<Control> control(String audit) {
        // An idle audit polls this. It needs no planner settings, because the number of stored findings is capped.
        return storeContext.call(READING, "audit/read-audit", call -> {
            call.add(audit);
            return call.queryFirst(AuditRows::control);
        });
    }

    @Override
    public void create(String audit, boolean shadow, Duration maxAge) {
        storeContext.engineTransaction("storing an audit", "audit/create-audit", call -> {
            call.add(audit).add(shadow).add(maxAge.toMillis());
            return call.execute();
        });
    }

    @Override
    public void save(
            Lease lease, String audit, Checkpoint checkpoint, Collection<Confirmed> found, Collection<String> cleared) {
        storeContext.connectionRunner().transaction("storing the progress of an audit", connection -> {
            try (NamedStatement call = storeContext.prepare(
                    connection,
                    "jdbc/begin-engine",
                    "audit/save-audit",
                    "audit/clear-findings",
                    "audit/store-findings",
                    "log/assert-lease")) {
                AuditRows.bind(call.add(storeContext.idleTimeout()), checkpoint)
                        .set("audit", audit)
                        .add(audit)
                        .add(texts(cleared, AuditRows::encode))
                        .setTexts(
                                "exact_keys",
                                found,
                                one -> AuditRows.encode(one.key().id()))
                        .setCauses(
                                "keys", found, one -> Causes.storable(one.key().id()))
                        .setTexts("kinds", found, one -> one.kind().name().toLowerCase(Locale.ROOT))
                        .setTexts("tenants", found, one -> part(one, EntityRef::tenant))
                        .setTexts("types", found, one -> part(one, EntityRef::type))
                        .setTexts("ids", found, one -> part(one, EntityRef::id))
                        .setCauses("fields", found, PostgresAuditRecords::fields)
                        .setLongs("versions", found, Confirmed::version)
                        .set("audit", audit)
                        .addLease(lease);
                return call.execute();
            } catch (SQLException e) {
                SqlFailures.throwIfFenced(e, lease);
                throw e;
            }
        });
    }

    private static @Nullable String part(Confirmed finding, Function<EntityRef, String> part) {
        EntityRef entity = finding.key().entity();
        return entity == null ? null : part.apply(entity);
    }

    private static String fields(Confirmed finding) {
        return finding.fields().stream().map(path -> path.replace('\n', ' ')).collect(Collectors.joining("\n"));
    }

    @Override
    public Set<String> storedAmong(String audit, List<String> keys) {
        return Set.copyOf(list(
                "audit/find-findings",
                to -> to.add(audit).add(texts(keys, AuditRows::encode)),
                row -> AuditRows.decode(row.getString("exact_key"))));
    }

    @Override
    public List<AuditedStore.Key> findingKeys(String audit, @Nullable String after, int limit) {
        return list(
                "audit/page-findings",
                to -> to.add(audit)
                        .add(after == null ? null : AuditRows.encode(after))
                        .add(limit),
                row -> new AuditedStore.Key(AuditRows.decode(row.getString("exact_key")), AuditRows.entity(row)));
    }

    @Override
    public List<Summary> summaries() {
        return list("audit/read-audit-status", to -> to, AuditRows::summary);
    }

    @Override
    public List<Finding> findings(String audit, int limit) {
        return list("audit/read-findings", to -> to.add(audit).add(limit), AuditRows::finding);
    }

    @Override
    public long request(String audit, int cap) {
        return storeContext.durableTransaction("requesting a pass of an audit", "audit/request-pass", call -> {
            call.add(cap).add(audit);
            return call.queryFirst(row -> row.getLong(1)).orElse(0L);
        });
    }

    @Override
    public boolean remove(String audit) {
        return storeContext.durableTransaction(
                "removing an audit",
                "audit/remove-audit",
                call -> call.add(audit).queryAny());
    }

    private <R> List<R> list(String name, Call<?> arguments, MultiResults.Reader<R> reader) {
        return storeContext.callByIndex(READING, name, call -> {
            arguments.on(call);
            return call.query(reader);
        });
    }
}
