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
import dev.fanout.postgres.internal.jdbc.PooledConnectionRunner;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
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
public final class PostgresParked implements Parked {

    private final StoreContext storeContext;
    private final PooledConnectionRunner connectionRunner;
    private final Statements statements;

    public PostgresParked(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.connectionRunner = storeContext.connectionRunner();
        this.statements = storeContext.statements();
    }

    @Override
    public List<Request> requests(Attachment attachment, int partition, int limit) {
        return connectionRunner.autocommit("reading requests for parked events", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/read-requests")) {
                call.add(attachment.no()).add(partition).add(limit);
                try (ResultSet rows = call.results().skip(1).rows()) {
                    List<Request> requests = new ArrayList<>();
                    while (rows.next()) {
                        requests.add(request(rows));
                    }
                    return requests;
                }
            }
        });
    }

    private static Request request(ResultSet row) throws SQLException {
        EntityRef entity = new EntityRef(row.getString(2), row.getString(3), row.getString(4));
        return new Request(row.getLong(1), entity, Action.valueOf(row.getString(5)), row.getLong(6), row.getInt(7));
    }

    @Override
    public List<LogRecord> events(Attachment attachment, long entityNo, int limit, long bytes) {
        return connectionRunner.autocommit("reading parked events", connection -> {
            try (NamedStatement call =
                    statements.prepare(connection, "jdbc/plan-by-index", "cursor/read-parked-events")) {
                call.add(attachment.no()).add(entityNo).add(limit).add(bytes);
                return readEvents(call.results());
            }
        });
    }

    @Override
    public List<LogRecord> firstEvents(Attachment attachment, List<Long> entities, int limit, long bytes) {
        return connectionRunner.autocommit("reading parked events", connection -> {
            try (NamedStatement call =
                    statements.prepare(connection, "jdbc/plan-by-index", "cursor/read-first-parked-events")) {
                call.setLongs("entities", entities, Long::longValue)
                        .set("attachment", attachment.no())
                        .set("limit", limit)
                        .set("byte_limit", bytes);
                return readEvents(call.results());
            }
        });
    }

    @Override
    public List<Long> withoutEvents(Attachment attachment, List<Long> entities) {
        return connectionRunner.autocommit("finding entities without parked events", connection -> {
            try (NamedStatement call =
                    statements.prepare(connection, "jdbc/plan-by-index", "cursor/find-without-parked-events")) {
                call.setLongs("entities", entities, Long::longValue).set("attachment", attachment.no());
                return call.results().skip(1).all(row -> row.getLong(1));
            }
        });
    }

    @Override
    public List<LogRecord> eventsBefore(Attachment attachment, long entityNo, long version, int limit, long bytes) {
        return connectionRunner.autocommit("reading parked events", connection -> {
            try (NamedStatement call =
                    statements.prepare(connection, "jdbc/plan-by-index", "cursor/read-parked-events-before")) {
                call.set("attachment", attachment.no())
                        .set("entity", entityNo)
                        .set("before_version", version)
                        .set("limit", limit)
                        .set("byte_limit", bytes);
                return readEvents(call.results());
            }
        });
    }

    private List<LogRecord> readEvents(MultiResults results) throws SQLException {
        try (ResultSet rows = results.skip(1).rows()) {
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
        return connectionRunner.autocommit("counting parked events", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/count-parked")) {
                call.add(attachment.no()).add(partition).add(from).add(to);
                return call.results().number();
            }
        });
    }

    @Override
    public long request(Attachment attachment, Selection selection, Action action) {
        return submit(connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/request-parked-action")) {
                bind(call, attachment, selection).set("action", action.name());
                return call.results().number();
            }
        });
    }

    @FunctionalInterface
    private interface RequestWriter {
        long write(Connection connection) throws SQLException;
    }

    private long submit(RequestWriter writer) {
        return connectionRunner.<Long, RuntimeException>transaction("requesting a requeue or discard", connection -> {
            try (PreparedStatement begin = connection.prepareStatement(statements.get("jdbc/begin-open"))) {
                begin.execute();
            }
            long requested = writer.write(connection);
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
        return submit(connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/request-selected")) {
                call.setLongs("entities", selected, Selected::entityNo)
                        .set(
                                "parked_at_micros",
                                selected.stream()
                                        .mapToLong(one -> EventRowMapper.micros(one.parkedAt()))
                                        .toArray())
                        .setLongs("versions", selected, Selected::upTo)
                        .set("attachment", attachment.no())
                        .set("action", action.name());
                return call.results().number();
            }
        });
    }

    @Override
    public List<Selected> select(
            Attachment attachment,
            @Nullable String causeKey,
            @Nullable EntityRef entity,
            Instant parkedUntil,
            Instant publishedUntil) {
        return connectionRunner.autocommit("selecting parked entities", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/select-parked")) {
                call.set("tenant", entity == null ? null : entity.tenant())
                        .set("type", entity == null ? null : entity.type())
                        .set("id", entity == null ? null : entity.id())
                        .set("attachment", attachment.no())
                        .set("all_entities", entity == null)
                        .set("cause_key", causeKey)
                        .set("parked_until", timestamp(parkedUntil))
                        .set("published_until", timestamp(publishedUntil));
                return call.results()
                        .skip(1)
                        .all(row -> new Selected(
                                row.getLong(1),
                                EventRowMapper.instant(row.getLong(2)),
                                row.getLong(3),
                                row.getLong(4),
                                EventRowMapper.instant(row.getLong(5)),
                                row.getString(6)));
            }
        });
    }

    /** Formats an upper bound, within the years that PostgreSQL parses in ISO format. */
    public static String timestamp(Instant bound) {
        return (bound.isAfter(UNBOUNDED) ? UNBOUNDED : bound.isBefore(Instant.EPOCH) ? Instant.EPOCH : bound)
                .toString();
    }

    @Override
    public Instant now() {
        return connectionRunner.autocommit("reading the clock", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("cursor/read-clock"))) {
                return EventRowMapper.instant(MultiResults.of(statement).number());
            }
        });
    }

    @Override
    public List<Map.Entry<Position, ParkedEntity>> search(
            Attachment attachment, Selection selection, Position after, int limit, boolean counted) {
        boolean byText = !(selection.tenant() + selection.idPart() + selection.causePart()).isEmpty();
        return connectionRunner.autocommit((byText ? "searching" : "listing") + " parked entities", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/search-parked")) {
                bind(call, attachment, selection)
                        .set("after_parked_at", after.parkedAt().toString())
                        .set("after_entity", after.entityNo())
                        .set("limit", limit)
                        .set("counted", counted);
                return call.results().skip(1).all(PostgresParked::positioned);
            }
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
        return connectionRunner.autocommit("counting entities that wait for a retry", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/count-waiting")) {
                call.set("retries", retries).set("stale_micros", EventRowMapper.micros(staleAfter));
                return call.results()
                        .all(row -> new Waiting(row.getInt(1), row.getLong(2), row.getLong(3), row.getString(4)));
            }
        });
    }

    @Override
    public List<Integer> waitingAttachments(int retries, Duration staleAfter) {
        return connectionRunner.autocommit("finding entities that wait for a retry", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/find-waiting-attachments")) {
                call.set("retries", retries).set("stale_micros", EventRowMapper.micros(staleAfter));
                return call.results().all(row -> row.getInt(1));
            }
        });
    }

    @Override
    public boolean isWaiting(Attachment attachment, long entityNo, int retries) {
        return connectionRunner.autocommit("reading a parked entity's retries", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/is-waiting")) {
                call.set("attachment", attachment.no()).set("entity", entityNo).set("retries", retries);
                return call.results().skip(1).number() > 0;
            }
        });
    }

    @Override
    public int retryNow(Attachment attachment, int partition, boolean declared, int retries, Duration staleAfter) {
        return connectionRunner.autocommit("retrying parked entities", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/retry-now")) {
                call.set("attachment", attachment.no())
                        .set("partition", partition)
                        .set("declared", declared)
                        .set("retries", retries)
                        .set("stale_micros", EventRowMapper.micros(staleAfter));
                long requested = call.results().skip(1).number();
                if (requested > 0) {
                    notifyOwners(connection);
                }
                return (int) requested;
            }
        });
    }

    private int retry(Attachment attachment, List<Duration> schedule, @Nullable Duration staleAfter, int limit) {
        return connectionRunner.autocommit("retrying parked entities", connection -> {
            long requested;
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/retry-parked")) {
                call.set("micros", micros(schedule))
                        .set(
                                "stale_micros",
                                staleAfter == null ? null : Long.toString(EventRowMapper.micros(staleAfter)))
                        .set("attachment", attachment.no())
                        .set("limit", limit);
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
        return connectionRunner.autocommit("retrying dead items", connection -> {
            try (PreparedStatement statement = prepareRetry(connection, "cursor/retry-dead")) {
                Parameters.of(statement).add(micros(schedule)).add(queue).add(limit);
                return (int) MultiResults.of(statement).skip(1).number();
            }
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
        return connectionRunner.autocommit("retrying entities that are parked for instances", connection -> {
            try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "cursor/take-due-blocks")) {
                call.set("micros", micros(schedule))
                        .set("stale_micros", staleMicros)
                        .set("queue", queue)
                        .set("limit", limit)
                        .set("step", counts ? 1 : 0);
                return call.results()
                        .skip(1)
                        .all(row -> new InstanceEntity(
                                row.getString(1), new EntityRef(row.getString(2), row.getString(3), row.getString(4))));
            }
        });
    }

    @Override
    public Map<EntityRef, RetryState> retryStates(
            Attachment attachment, @Nullable String instance, List<EntityRef> entities) {
        return connectionRunner.autocommit("reading the retries of parked entities", connection -> {
            try (NamedStatement call =
                    statements.prepare(connection, "jdbc/plan-by-index", "cursor/read-retry-states")) {
                call.setTexts("tenants", entities, EntityRef::tenant)
                        .setTexts("types", entities, EntityRef::type)
                        .setTexts("ids", entities, EntityRef::id)
                        .set("instance", instance)
                        .set("attachment", attachment.no())
                        .set("queue", attachment.child());
                return call.results().skip(1).all(PostgresParked::retryState).stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, same) -> first));
            }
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

    private PreparedStatement prepareRetry(Connection connection, String name) throws SQLException {
        return connection.prepareStatement(statements.chain("jdbc/plan-by-index", name));
    }

    private static long[] micros(List<Duration> schedule) {
        return schedule.stream().mapToLong(EventRowMapper::micros).toArray();
    }

    private void notifyOwners(Connection connection) throws SQLException {
        try (NamedStatement call = statements.prepare(connection, "cursor/notify-parked-request")) {
            call.add(storeContext.channelNames(connection).requests());
            call.execute();
        }
    }

    @Override
    public Optional<ParkedEntity> find(Attachment attachment, EntityRef entity) {
        return connectionRunner.autocommit("reading a parked entity", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/find-parked")) {
                call.add(attachment.no())
                        .add(entity.tenant())
                        .add(entity.type())
                        .add(entity.id());
                return call.results().all(PostgresParked::entity).stream().findFirst();
            }
        });
    }

    @Override
    public List<ParkedCause> causes(Attachment attachment, int limit) {
        return connectionRunner.autocommit("grouping parked entities", connection -> {
            try (NamedStatement call = statements.prepare(connection, "cursor/group-parked")) {
                call.add(attachment.no()).add(limit).add(attachment.no());
                return call.results()
                        .all(row -> new ParkedCause(
                                row.getString(1),
                                row.getString(2),
                                row.getLong(3),
                                EventRowMapper.instant(row.getLong(4))));
            }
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
