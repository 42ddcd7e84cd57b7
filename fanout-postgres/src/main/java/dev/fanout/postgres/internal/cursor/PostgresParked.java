// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads parked events, and records requeue and discard requests. The partition's owner executes them ({@link
 * FullCheckpointCall}).
 */
public record PostgresParked(StoreContext storeContext) implements Parked {

    @Override
    public List<Request> requests(Attachment attachment, int partition, int limit) {
        return storeContext.callByIndex("reading requests for parked events", "cursor/read-requests", call -> {
            call.add(attachment.no()).add(partition).add(limit);
            return call.query(PostgresParked::request);
        });
    }

    private static Request request(ResultSet row) throws SQLException {
        EntityRef entity = new EntityRef(row.getString(2), row.getString(3), row.getString(4));
        return new Request(row.getLong(1), entity, Action.valueOf(row.getString(5)), row.getLong(6), row.getInt(7));
    }

    @Override
    public List<LogRecord> events(Attachment attachment, long entityNo, int limit, long bytes) {
        return storeContext.callByIndex("reading parked events", "cursor/read-parked-events", call -> {
            call.add(attachment.no()).add(entityNo).add(limit).add(bytes);
            return readEvents(call.results());
        });
    }

    @Override
    public List<LogRecord> firstEvents(Attachment attachment, List<Long> entities, int limit, long bytes) {
        return storeContext.callByIndex("reading parked events", "cursor/read-first-parked-events", call -> {
            call.setLongs("entities", entities, Long::longValue)
                    .set("attachment", attachment.no())
                    .set("limit", limit)
                    .set("byte_limit", bytes);
            return readEvents(call.results());
        });
    }

    @Override
    public List<Long> withoutEvents(Attachment attachment, List<Long> entities) {
        return storeContext.callByIndex(
                "finding entities without parked events", "cursor/find-without-parked-events", call -> {
                    call.setLongs("entities", entities, Long::longValue).set("attachment", attachment.no());
                    return call.query(row -> row.getLong(1));
                });
    }

    @Override
    public List<LogRecord> eventsBefore(Attachment attachment, long entityNo, long version, int limit, long bytes) {
        return storeContext.callByIndex("reading parked events", "cursor/read-parked-events-before", call -> {
            call.set("attachment", attachment.no())
                    .set("entity", entityNo)
                    .set("before_version", version)
                    .set("limit", limit)
                    .set("byte_limit", bytes);
            return readEvents(call.results());
        });
    }

    private List<LogRecord> readEvents(MultiResults results) throws SQLException {
        try (ResultSet rows = results.rows()) {
            EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
            int replayed = rows.findColumn("replayed");
            List<LogRecord> records = new ArrayList<>();
            while (rows.next()) {
                LogRecord record = events.record();
                records.add(rows.getBoolean(replayed) ? record.asReplayed() : record);
            }
            return records;
        }
    }

    @Override
    public long count(Attachment attachment, int partition, long from, long to) {
        return storeContext.call("counting parked events", "cursor/count-parked", call -> {
            call.add(attachment.no()).add(partition).add(from).add(to);
            return call.results().number();
        });
    }

    @Override
    public long request(Attachment attachment, Selection selection, Action action) {
        return submit(
                "cursor/request-parked-action",
                call -> bind(call, attachment, selection).set("action", action.name()));
    }

    private long submit(String name, StoreContext.Call<?> arguments) {
        return storeContext.openTransaction("requesting a requeue or discard", connection -> {
            long requested;
            try (NamedStatement call = storeContext.prepare(connection, name)) {
                arguments.on(call);
                requested = call.results().number();
            }
            if (requested > 0) {
                notifyOwners(connection);
            }
            return requested;
        });
    }

    /** Sets the parameters of parked-selection.sql. */
    private static Parameters bind(NamedStatement call, Attachment attachment, Selection selection)
            throws SQLException {
        EntityRef entity = selection.entity();
        return call.set("attachment", attachment.no())
                .set("all_entities", entity == null)
                .set("tenant", entity == null ? null : entity.tenant())
                .set("type", entity == null ? null : entity.type())
                .set("id", entity == null ? null : entity.id())
                .set("cause_key", selection.causeKey())
                .set("only_tenant", selection.tenant())
                .set("id_part", selection.idPart())
                .setCause("cause_part", selection.causePart());
    }

    @Override
    public long requestSelected(Attachment attachment, List<Selected> selected, Action action) {
        return submit(
                "cursor/request-selected",
                call -> call.setLongs("entities", selected, Selected::entityNo)
                        .setLongs("parked_at_micros", selected, one -> EventRowMapper.micros(one.parkedAt()))
                        .setLongs("versions", selected, Selected::upTo)
                        .set("attachment", attachment.no())
                        .set("action", action.name()));
    }

    @Override
    public List<Selected> select(
            Attachment attachment,
            @Nullable String causeKey,
            @Nullable EntityRef entity,
            Instant parkedUntil,
            Instant publishedUntil) {
        return storeContext.callByIndex("selecting parked entities", "cursor/select-parked", call -> {
            call.set("tenant", entity == null ? null : entity.tenant())
                    .set("type", entity == null ? null : entity.type())
                    .set("id", entity == null ? null : entity.id())
                    .set("attachment", attachment.no())
                    .set("all_entities", entity == null)
                    .set("cause_key", causeKey)
                    .set("parked_until", timestamp(parkedUntil))
                    .set("published_until", timestamp(publishedUntil));
            return call.query(row -> new Selected(
                    row.getLong(1),
                    EventRowMapper.instant(row.getLong(2)),
                    row.getLong(3),
                    row.getLong(4),
                    EventRowMapper.instant(row.getLong(5)),
                    row.getString(6)));
        });
    }

    /** Formats an upper bound, within the years that PostgreSQL parses in ISO format. */
    public static String timestamp(Instant bound) {
        return (bound.isAfter(UNBOUNDED) ? UNBOUNDED : bound.isBefore(Instant.EPOCH) ? Instant.EPOCH : bound)
                .toString();
    }

    @Override
    public Instant now() {
        return storeContext.call(
                "reading the clock",
                "cursor/read-clock",
                call -> EventRowMapper.instant(call.results().number()));
    }

    @Override
    public List<Map.Entry<Position, ParkedEntity>> search(
            Attachment attachment, Selection selection, Position after, int limit, boolean counted) {
        boolean byText = !(selection.tenant() + selection.idPart() + selection.causePart()).isEmpty();
        return storeContext.callByIndex(
                (byText ? "searching" : "listing") + " parked entities", "cursor/search-parked", call -> {
                    bind(call, attachment, selection)
                            .set("after_parked_at", after.parkedAt().toString())
                            .set("after_entity", after.entityNo())
                            .set("limit", limit)
                            .set("counted", counted);
                    return call.query(PostgresParked::positioned);
                });
    }

    private static Map.Entry<Position, ParkedEntity> positioned(ResultSet row) throws SQLException {
        ParkedEntity entity = entity(row);
        return Map.entry(new Position(entity.parkedAt(), row.getLong(11)), entity);
    }

    @Override
    public int retryParked(Attachment attachment, List<Duration> schedule, int limit) {
        return retry(attachment, schedule, null, limit);
    }

    @Override
    public int retryTransient(Attachment attachment, List<Duration> schedule, Duration staleAfter, int limit) {
        return retry(attachment, schedule, staleAfter, limit);
    }

    @Override
    public List<Waiting> waiting(int retries, Duration staleAfter) {
        return storeContext.callByIndex("counting entities that wait for a retry", "cursor/count-waiting", call -> {
            call.set("limit", MAX_COUNTED)
                    .set("retries", retries)
                    .set("stale_micros", EventRowMapper.micros(staleAfter));
            return call.query(row -> new Waiting(row.getInt(1), row.getLong(2), row.getLong(3), row.getString(4)));
        });
    }

    @Override
    public List<Integer> waitingAttachments(int retries, Duration staleAfter) {
        return storeContext.call("finding entities that wait for a retry", "cursor/find-waiting-attachments", call -> {
            call.set("retries", retries).set("stale_micros", EventRowMapper.micros(staleAfter));
            return call.query(row -> row.getInt(1));
        });
    }

    @Override
    public boolean isWaiting(Attachment attachment, long entityNo, int retries) {
        return storeContext.callByIndex("reading a parked entity's retries", "cursor/is-waiting", call -> {
            call.set("attachment", attachment.no()).set("entity", entityNo).set("retries", retries);
            return call.results().number() > 0;
        });
    }

    @Override
    public int retryNow(Attachment attachment, int partition, boolean declared, int retries, Duration staleAfter) {
        return requestRetries(
                "cursor/retry-now",
                call -> call.set("attachment", attachment.no())
                        .set("partition", partition)
                        .set("declared", declared)
                        .set("retries", retries)
                        .set("stale_micros", EventRowMapper.micros(staleAfter)));
    }

    private int retry(Attachment attachment, List<Duration> schedule, @Nullable Duration staleAfter, int limit) {
        String staleMicros = staleAfter == null ? null : Long.toString(EventRowMapper.micros(staleAfter));
        return requestRetries(
                "cursor/retry-parked",
                call -> call.set("micros", micros(schedule))
                        .set("stale_micros", staleMicros)
                        .set("attachment", attachment.no())
                        .set("limit", limit));
    }

    private int requestRetries(String name, StoreContext.Call<?> arguments) {
        return storeContext.connectionRunner().autocommit("retrying parked entities", connection -> {
            long requested;
            try (NamedStatement call = storeContext.prepare(connection, "jdbc/plan-by-index", name)) {
                arguments.on(call);
                requested = call.results().skip(1).number();
            }
            if (requested > 0) {
                notifyOwners(connection);
            }
            return (int) requested;
        });
    }

    @Override
    public int retryDead(String queue, List<Duration> schedule, int limit) {
        return storeContext.callByIndex("retrying dead items", "cursor/retry-dead", call -> {
            call.add(micros(schedule)).add(queue).add(limit);
            return (int) call.results().number();
        });
    }

    @Override
    public List<InstanceEntity> takeDueInstanceEntities(String queue, List<Duration> schedule, int limit) {
        return takeInstanceEntities(queue, schedule, null, true, limit);
    }

    @Override
    public List<InstanceEntity> takeWaitingInstanceEntities(
            String queue, List<Duration> schedule, Duration staleAfter, boolean counts, int limit) {
        return takeInstanceEntities(queue, schedule, EventRowMapper.micros(staleAfter), counts, limit);
    }

    private List<InstanceEntity> takeInstanceEntities(
            String queue, List<Duration> schedule, @Nullable Long staleMicros, boolean counts, int limit) {
        return storeContext.callByIndex(
                "retrying entities that are parked for instances", "cursor/take-due-blocks", call -> {
                    call.set("micros", micros(schedule))
                            .set("stale_micros", staleMicros)
                            .set("queue", queue)
                            .set("limit", limit)
                            .set("step", counts ? 1 : 0);
                    return call.query(row -> new InstanceEntity(
                            row.getString(1), new EntityRef(row.getString(2), row.getString(3), row.getString(4))));
                });
    }

    @Override
    public Map<EntityRef, RetryState> retryStates(
            Attachment attachment, @Nullable String instance, List<EntityRef> entities) {
        return storeContext.callByIndex("reading the retries of parked entities", "cursor/read-retry-states", call -> {
            call.setTexts("tenants", entities, EntityRef::tenant)
                    .setTexts("types", entities, EntityRef::type)
                    .setTexts("ids", entities, EntityRef::id)
                    .set("instance", instance)
                    .set("attachment", attachment.no())
                    .set("queue", attachment.child());
            return call.query(PostgresParked::retryState).stream()
                    .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, same) -> first));
        });
    }

    private static Map.Entry<EntityRef, RetryState> retryState(ResultSet row) throws SQLException {
        String request = row.getString(11);
        return Map.entry(
                new EntityRef(row.getString(1), row.getString(2), row.getString(3)),
                new RetryState(
                        row.getInt(4),
                        row.getBoolean(5),
                        row.getBoolean(6),
                        row.getBoolean(7),
                        row.getBoolean(8),
                        row.getInt(9),
                        EventRowMapper.instant(row.getLong(10)),
                        request == null ? null : Action.valueOf(request)));
    }

    private static long[] micros(List<Duration> schedule) {
        return schedule.stream().mapToLong(EventRowMapper::micros).toArray();
    }

    private void notifyOwners(Connection connection) throws SQLException {
        storeContext.run(
                connection,
                "cursor/notify-parked-request",
                storeContext.channelNames(connection).requests());
    }

    @Override
    public Optional<ParkedEntity> find(Attachment attachment, EntityRef entity) {
        return storeContext.call("reading a parked entity", "cursor/find-parked", call -> {
            call.add(attachment.no()).add(entity.tenant()).add(entity.type()).add(entity.id());
            return call.queryFirst(PostgresParked::entity);
        });
    }

    @Override
    public List<ParkedCause> causes(Attachment attachment, int limit) {
        return storeContext.call("grouping parked entities", "cursor/group-parked", call -> {
            call.add(attachment.no()).add(limit).add(attachment.no());
            return call.query(row -> new ParkedCause(
                    row.getString(1), row.getString(2), row.getLong(3), EventRowMapper.instant(row.getLong(4))));
        });
    }

    public static ParkedEntity entity(ResultSet row) throws SQLException {
        return new ParkedEntity(
                new EntityRef(row.getString(1), row.getString(2), row.getString(3)),
                row.getLong(4),
                Objects.requireNonNullElse(row.getObject(5, UUID.class), new UUID(0, 0)),
                row.getString(6),
                row.getInt(7),
                EventRowMapper.instant(row.getLong(8)),
                EventRowMapper.instant(row.getLong(9)),
                row.getLong(10));
    }
}
