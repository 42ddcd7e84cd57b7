// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.Status;
import dev.fanout.internal.problem.TimerProblems;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Timers;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.ProblemParameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link Timers} on the table {@code timer}. */
public final class PostgresTimers implements Timers<Connection> {

    /** The results of begin-engine.sql, commit-durably.sql and the statement that sets the lock timeout. */
    private static final int OPENING_RESULTS = 4;

    private static final String LOCK_NOT_AVAILABLE = "55P03";
    private static final String DEADLOCK = "40P01";
    private static final String QUERY_CANCELED = "57014";

    private final StoreContext storeContext;
    private final PostgresAppends appends;

    /** The attachments whose record as a caller has committed. Their further calls need no statement for it. */
    private final Set<Attachment> callers = ConcurrentHashMap.newKeySet();

    public PostgresTimers(StoreContext storeContext, PostgresAppends appends) {
        this.storeContext = storeContext;
        this.appends = appends;
    }

    @Override
    public Duration schedule(Connection tx, Timer timer, long seenVersion) {
        List<NewEvent> events = timer.append().events();
        return inApplication(tx, "scheduling a timer for " + timer.entity(), "append/schedule-timer", call -> {
            call.set("due_at", timer.dueAt().toString())
                    .set("tenant", timer.key().tenant())
                    .set("key", timer.key().name())
                    .set("entity_type", timer.entity().type())
                    .set("entity_id", timer.entity().id())
                    .set("idempotency_key", timer.append().key().orElse(null))
                    .set("bytes", events.stream().mapToLong(NewEvent::size).sum())
                    .set("deletes", timer.deletes())
                    .set("history_only", timer.historyOnly())
                    .set("streams", timer.streams().toArray(String[]::new))
                    .setTexts("event_ids", events, event -> event.id().toString())
                    .setTexts("event_types", events, NewEvent::type)
                    .setTexts("payloads", events, NewEvent::payload)
                    .setTexts("headers", events, event -> HeaderJson.encode(event.headers()))
                    .set("seen_version", seenVersion);
            return micros(call.results().number());
        });
    }

    @Override
    public boolean cancel(Connection tx, Key key) {
        return inApplication(tx, "cancelling a timer", "append/cancel-timer", call -> {
            call.add(key.tenant()).add(key.name());
            return call.results().isTrue();
        });
    }

    @Override
    public boolean exists(Connection tx, String name, boolean inDefaultTenant) {
        return inApplication(tx, "looking for a timer", "append/has-timer", call -> {
            call.add(name).add(inDefaultTenant);
            return call.results().isTrue();
        });
    }

    @Override
    public void recordCaller(Connection tx, Attachment attachment) {
        if (callers.contains(attachment)) {
            return;
        }
        String what = "recording that " + attachment.declared() + " uses timers";
        inApplication(tx, what, "append/record-timer-caller", call -> {
            call.set("child", attachment.declared());
            return call.results().isTrue() && callers.add(attachment);
        });
    }

    @Override
    public void reportSkipped(Connection tx, String child) {
        inApplication(tx, "reporting the skipped timers of " + child, "append/report-skipped-timer", call -> {
            ProblemParameters.bind(call, TimerProblems.skipped(child));
            return call.execute();
        });
    }

    private <R> R inApplication(Connection tx, String what, String name, StoreContext.Call<R> work) {
        try {
            appends.requireWritable(tx);
            try (NamedStatement call = storeContext.prepare(tx, name)) {
                return work.on(call);
            }
        } catch (SQLException e) {
            throw appends.failure(tx, what, e);
        }
    }

    @Override
    public List<Waiting> list(Selection selection, int limit) {
        return storeContext.callByIndex("listing timers", "append/list-timers", call -> {
            call.set("scope", selection.scope().name())
                    .set("tenant", selection.tenant())
                    .set("entity_type", selection.entityType())
                    .setTexts("names", selection.names(), name -> name)
                    .set("rows", limit);
            return call.query(row -> new Waiting(
                    row.getString("key"),
                    TimerClaim.entity(row),
                    EventRowMapper.instant(row.getLong("due_micros")),
                    EventRowMapper.instant(row.getLong("next_attempt_micros")),
                    row.getInt("attempts"),
                    row.getString("cause")));
        });
    }

    @Override
    public Poll poll() {
        return storeContext.call(
                "looking for due timers",
                "append/poll-timers",
                call -> call.query(row -> new Poll(
                                row.getBoolean(1),
                                Optional.ofNullable(row.getObject(2, Long.class))
                                        .map(PostgresTimers::micros)))
                        .getFirst());
    }

    @Override
    public void fire(List<Key> only, int limit, long bytes, Firing<Connection> firing) {
        // The connection is not wrapped for planner settings: begin-engine.sql sets them for the whole transaction.
        storeContext.connectionRunner().sharedTransaction("firing timers", (tx, timeout) -> {
            timeout.useForEngine();
            // The commit is durable, because a crash must not undo an event that a child has received.
            storeContext.beginDurably(tx, "append/limit-timer-lock-wait", NamedStatement::execute);
            TimerClaim claim = new TimerClaim(storeContext, tx, limit, bytes);
            return fireClaimed(tx, only.isEmpty() ? claim.oldest() : claim.listed(only), firing);
        });
    }

    @Override
    public List<Blocked> blocked() {
        return storeContext.callByIndex(
                "looking for locked timers",
                "append/read-blocked-timers",
                call -> call.query(row -> new Blocked(
                        new Key(row.getString("tenant"), row.getString("key")),
                        TimerClaim.entity(row),
                        row.getString("holder"))));
    }

    @Override
    public void awaitAndFire(
            Blocked timer, Lock lock, Duration timeout, int limit, long bytes, Firing<Connection> firing) {
        storeContext.connectionRunner().sharedTransaction("firing timers", (tx, networkTimeout) -> {
            networkTimeout.useForEngine();
            return await(tx, timer, lock, timeout)
                    && fireClaimed(tx, new TimerClaim(storeContext, tx, limit, bytes).of(timer.entity()), firing);
        });
    }

    private boolean await(Connection tx, Blocked timer, Lock lock, Duration timeout) throws SQLException {
        try (NamedStatement call = storeContext.prepare(
                tx,
                "jdbc/begin-engine",
                "jdbc/commit-durably",
                "append/await-timer-lock",
                "append/limit-timer-lock-wait")) {
            call.add(storeContext.idleTimeout())
                    .set("timeout", (timeout.toMillis() + 1) + "ms")
                    .set("locks_entity", lock == Lock.ENTITY)
                    .set("tenant", timer.entity().tenant())
                    .set("type", timer.entity().type())
                    .set("id", timer.entity().id())
                    .set("key_tenant", timer.key().tenant())
                    .set("key", timer.key().name());
            call.execute();
            return true;
        } catch (SQLException e) {
            if (!QUERY_CANCELED.equals(e.getSQLState())) {
                throw e;
            }
            tx.rollback();
            return false;
        }
    }

    private boolean fireClaimed(Connection tx, List<Due> due, Firing<Connection> firing) throws SQLException {
        if (due.isEmpty()) {
            return false;
        }
        List<Key> finished = firing.fire(tx, appends, due);
        storeContext.run(tx, "append/delete-fired-timers", texts(finished, Key::tenant), texts(finished, Key::name));
        for (Status.Problem dropped : TimerProblems.dropped(due, finished)) {
            try (NamedStatement call = storeContext.prepare(tx, "cluster/report-problem")) {
                ProblemParameters.bind(call, dropped).set("valid_millis", TimerProblems.DROPPED_FOR.toMillis());
                call.execute();
            }
        }
        return true;
    }

    @Override
    public boolean isLockConflict(RuntimeException failure) {
        return failure.getCause() instanceof SQLException cause
                && (LOCK_NOT_AVAILABLE.equals(cause.getSQLState()) || DEADLOCK.equals(cause.getSQLState()));
    }

    @Override
    public boolean hasParkedCalls(String child) {
        return storeContext.call("reading the parked events of " + child, "rebuild/has-parked-timer-calls", call -> {
            call.add(child);
            return call.queryAny();
        });
    }

    @Override
    public void postpone(List<Retry> retries) {
        storeContext.engineTransaction("postponing timers", "append/postpone-timers", call -> {
            call.setTexts("tenants", retries, retry -> retry.timer().key().tenant())
                    .setTexts("keys", retries, retry -> retry.timer().key().name())
                    .setTexts(
                            "first_event_ids",
                            retries,
                            retry -> retry.timer()
                                    .append()
                                    .events()
                                    .getFirst()
                                    .id()
                                    .toString())
                    .setLongs("delays_millis", retries, retry -> retry.delay().toMillis())
                    .setCauses(
                            "causes", retries, retry -> retry.cause() == null ? null : Causes.storable(retry.cause()));
            return call.execute();
        });
    }

    @Override
    public long erase(String tenant, @Nullable EntityRef entity) {
        if (entity != null) {
            // The erasure of the entity follows. If that is refused, the timers must remain.
            storeContext.selfDeadlockGuard().check(null, List.of(entity));
        }
        long total = 0;
        for (long deleted = eraseSome(tenant, entity); deleted > 0; deleted = eraseSome(tenant, entity)) {
            total += deleted;
        }
        return total;
    }

    private long eraseSome(String tenant, @Nullable EntityRef entity) {
        String what = "erasing the timers of " + (entity == null ? "tenant " + tenant : entity);
        String erase = entity == null ? "append/erase-tenant-timers" : "append/erase-entity-timers";
        return storeContext.connectionRunner().longTransaction(what, connection -> {
            String sql = storeContext.statements().chain("jdbc/begin-engine", "jdbc/commit-durably", erase);
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters parameters = Parameters.of(statement).add(storeContext.idleTimeout());
                if (entity != null) {
                    parameters.add(entity.id()).add(entity.type());
                }
                parameters.add(tenant);
                return MultiResults.of(statement).skip(OPENING_RESULTS).number();
            } catch (SQLException e) {
                if (LOCK_NOT_AVAILABLE.equals(e.getSQLState())) {
                    throw new FanoutException(
                            what + ": an open transaction has held a timer's lock for 30 s; end it and call again."
                                    + " Do not erase inside a transaction that has scheduled or cancelled the timer",
                            e);
                }
                throw e;
            }
        });
    }

    private static Duration micros(long micros) {
        return Duration.of(micros, ChronoUnit.MICROS);
    }

    private static String[] texts(List<Key> keys, Function<Key, String> text) {
        return keys.stream().map(text).toArray(String[]::new);
    }
}
