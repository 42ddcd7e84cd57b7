// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Repairs a search table whose projection computes columns that the audit does not compare. */
@FanoutTest
@Tag("long")
class ProjectionRepairTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration REMEDY_LIMIT = Duration.ofSeconds(30);
    private static final String EVENT = "with e (id, p, v) as (values (?::int, ?::jsonb, ?::bigint)) ";
    private static final String UPSERT =
            "insert into search as s select id, p ->> 'name', to_tsvector('simple', p ->> 'name'), v from e"
                    + " on conflict (id) do update set name = excluded.name, words = excluded.words, applied = excluded.applied";
    private static final String GUARD = " where s.applied < excluded.applied";

    private final TestDatabase database;
    private DataSource pool;
    private Fanout<Connection> fanout;
    private volatile Runnable beforeReplay = () -> {};

    ProjectionRepairTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        database.reset();
        database.execute(
                "create table search (id int primary key, name text, words tsvector, applied bigint, note text)");
        pool = database.pool(8);
    }

    @AfterEach
    void stop() {
        fanout.close();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, true"})
    void restores_computed_columns(boolean transactional, boolean guarded) throws Exception {
        database.execute("alter table search add attributes jsonb default '{}'");
        start(transactional, UPSERT + (guarded ? GUARD : ""), table("name").store());
        saveTwice(4);
        fanout.erase(EntityRef.of("item", "4"));
        awaitDelivery();
        database.execute("update search set note = 'kept' where id = 2");
        List<String> right = rows();
        database.execute("""
                delete from search where id = 1;
                update search set name = 'edited', words = 'edited' where id = 2;
                update search set name = 'old', words = 'old', applied = applied - 1 where id = 3;
                insert into search values (4, 'erased'), (5, 'foreign')""");

        Audits.Summary result = repair();

        assertThat(rows()).as("%s", result).isEqualTo(right);
        assertThat(result.repaired()).isEqualTo(5);
        assertThat(result.findings()).isZero();
        assertThat(fanout.status().problems()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void does_not_call_the_projection_if_the_content_supplies_every_column(boolean transactional) throws Exception {
        database.execute("alter table search drop words, add created_at timestamptz default now()");
        start(
                transactional,
                "insert into search as s (id, name, note, applied) select id, p ->> 'name', p ->> 'note', v from e"
                        + " on conflict (id) do update set name = excluded.name, applied = excluded.applied" + GUARD,
                table("name", "note").versionColumn("applied").store());
        saveTwice(3);
        AtomicInteger notifications = new AtomicInteger();
        beforeReplay = notifications::incrementAndGet;
        String rows =
                "select (id, name, note, applied, case when id > 1 then created_at end)::text from search order by id";
        List<String> right = database.column(rows);
        database.execute("""
                delete from search where id = 1;
                update search set name = 'edited' where id = 2;
                update search set name = 'old', applied = applied - 1 where id = 3""");

        Audits.Summary result = repair();

        assertThat(notifications).hasValue(0);
        assertThat(database.column(rows)).as("%s", result).isEqualTo(right);
        assertThat(result.repaired()).isEqualTo(3);
    }

    @ParameterizedTest
    @CsvSource({"false, update set name = excluded.name", "true, update set name = excluded.name", "false, nothing"})
    void keeps_a_value_that_the_projection_transforms(boolean transactional, String onConflict) throws Exception {
        database.execute("alter table search drop words, drop applied, drop note");
        start(
                transactional,
                "insert into search select id, upper(p ->> 'name') from e on conflict (id) do " + onConflict,
                table("name").store());
        save(1, "{\"name\": \"lamp\"}");
        awaitDelivery();

        for (int pass = 0; pass < 2; pass++) {
            Audits.Summary result = repair();

            assertThat(rows()).containsExactly("(1,LAMP)");
            assertThat(result.repairRefusal().orElseThrow()).contains("name", "store(event -> ..)");
        }
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void repairs_a_value_that_a_projection_wrote_before_it_was_corrected(boolean transactional) throws Exception {
        database.execute("alter table search drop words, drop applied, drop note");
        database.execute("create table bug as select 'wrong' as name");
        start(
                transactional,
                "insert into search select id, coalesce((table bug), p ->> 'name') from e"
                        + " on conflict (id) do update set name = excluded.name",
                table("name").store());
        saveTwice(1);
        database.execute("delete from bug");

        assertThat(repair().findings()).isZero();
        assertThat(rows()).containsExactly("(1,new)");
    }

    @Test
    void a_column_with_a_default_is_restored_by_the_projection_if_the_event_has_its_value() throws Exception {
        database.execute(
                "alter table search drop words, drop applied, drop note, add created_at timestamptz default now()");
        start(
                false,
                "insert into search select id, p ->> 'name', (p ->> 'createdAt')::timestamptz from e on conflict do nothing",
                table("name").store());
        save(1, "{\"name\": \"lamp\", \"createdAt\": \"2020-01-01T00:00:00Z\"}");
        awaitDelivery();
        List<String> right = rows();
        database.execute("delete from search");

        assertThat(repair().findings()).isZero();
        assertThat(rows()).isEqualTo(right);
    }

    @Test
    void the_projection_restores_a_row_that_cannot_be_written_directly() throws Exception {
        database.execute("create table names (name text primary key)");
        database.execute(
                "alter table search drop words, drop applied, drop note, add foreign key (name) references names");
        start(
                false,
                ", n as (insert into names select p ->> 'name' from e on conflict do nothing)"
                        + " insert into search select id, p ->> 'name' from e on conflict do nothing",
                table("name").store());
        save(1, "{\"name\": \"lamp\"}");
        awaitDelivery();
        database.execute("truncate search, names");

        assertThat(repair().findings()).isZero();
        assertThat(rows()).containsExactly("(1,lamp)");
    }

    @Test
    void keeps_a_value_that_the_projection_computes_and_the_content_lacks() throws Exception {
        database.execute("alter table search drop words, drop applied");
        start(
                false,
                "insert into search select id, p ->> 'name', 'computed' from e on conflict (id) do update set name = excluded.name",
                table("name", "note").store());
        saveTwice(1);

        assertThat(repair().repairRefusal().orElseThrow()).contains("note");
        assertThat(rows()).containsExactly("(1,new,computed)");
    }

    @Test
    void repeats_no_effect_of_a_transactional_projection() throws Exception {
        database.execute("alter table search add hits int default 1; create table total as select 0 as n");
        start(
                true,
                ", t as (update total set n = n + 1) " + UPSERT + ", hits = s.hits + 1",
                table("name").store());
        saveTwice(2);
        List<String> right = rows();
        database.execute(
                "update search set name = 'edited', words = null where id = 1; delete from search where id = 2");

        Audits.Summary result = repair();

        assertThat(rows()).containsExactly(right.get(0));
        assertThat(database.number("select n from total")).isEqualTo(4);
        assertThat(result.missing()).isOne();
        assertThat(result.repairRefusal().orElseThrow()).contains("[hits]", "rebuild the child");
    }

    @Test
    void keeps_a_version_guard_that_may_protect_a_counter() throws Exception {
        database.execute("alter table search add hits int default 10");
        start(
                false,
                UPSERT + ", hits = s.hits + 10" + GUARD,
                table("name").versionColumn("applied").store());
        saveTwice(1);
        database.execute("update search set name = 'edited'");

        assertThat(repair().repairRefusal().orElseThrow()).contains("[hits]", "delete the row and repair again");
        assertThat(database.number("select hits from search")).isEqualTo(20);

        database.execute("delete from search");
        assertThat(repair().missing()).isOne();
        assertThat(rows()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            int default 1; s.total + 1; false
            text default 'a'; s.total || excluded.total; true
            """)
    void neither_repeats_nor_restarts_an_accumulating_column(String type, String next, boolean guarded)
            throws Exception {
        database.execute("alter table search add total " + type);
        start(
                false,
                UPSERT + ", total = " + next + (guarded ? GUARD : ""),
                table("name").store());
        save(4, "{\"name\": \"only\"}");
        saveTwice(3);
        database.execute("""
                delete from search where id = 2;
                update search set name = 'old', applied = applied - 1, total = default where id = 3""");
        List<String> expected = rows();
        database.execute(
                "update search set name = 'edited', words = null where id = 1; delete from search where id = 4");

        Audits.Summary result = repair();

        assertThat(rows()).isEqualTo(expected);
        assertThat(result.findings()).isEqualTo(2);
        assertThat(result.repairRefusal().orElseThrow()).contains("[total]", "rebuild the child");
    }

    @ParameterizedTest
    @CsvSource({"false, [trail]", "true, second call"})
    void refuses_an_accumulating_column_without_a_version(boolean secondCallFails, String reason) throws Exception {
        database.execute("alter table search add trail text default 'a'");
        start(
                false,
                UPSERT.replace("v from e", "null from e") + ", trail = s.trail || 'a'",
                table("name").store());
        saveTwice(1);
        AtomicInteger calls = new AtomicInteger();
        beforeReplay = () -> {
            if (secondCallFails && calls.incrementAndGet() % 2 == 0) {
                throw new IllegalStateException("rejected");
            }
        };
        database.execute("update search set name = 'old', trail = 'a'");
        List<String> stale = rows();

        assertThat(repair().repairRefusal().orElseThrow()).contains(reason);
        assertThat(rows()).isEqualTo(stale);
    }

    @Test
    void restores_a_lost_row_with_a_number_that_does_not_accumulate() throws Exception {
        database.execute("alter table search add letters int default 3");
        start(
                false,
                UPSERT + ", letters = length(excluded.name)" + GUARD,
                table("name").store());
        saveTwice(1);
        List<String> right = rows();
        database.execute("delete from search");

        assertThat(repair().findings()).isZero();
        assertThat(rows()).isEqualTo(right);
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            text[] default array['a']; s.total || excluded.total
            jsonb default to_jsonb(array[1]); s.total || excluded.total
            bigint default 0; s.total + excluded.applied
            """)
    void keeps_a_version_guard_that_may_protect_a_list_or_a_sum_equal_to_the_version(String type, String next)
            throws Exception {
        database.execute("alter table search add total " + type);
        start(false, UPSERT + ", total = " + next + GUARD, table("name").store());
        saveTwice(1);
        List<String> right = database.column("select total::text from search");
        database.execute("update search set name = 'edited'");

        Audits.Summary result = repair();

        assertThat(database.column("select total::text from search")).isEqualTo(right);
        assertThat(result.repairRefusal().orElseThrow()).contains("total");
    }

    @Test
    void lowers_no_column_that_is_only_named_like_a_version() throws Exception {
        database.execute("alter table search add lock_version int default 70");
        database.execute("alter table search rename applied to version");
        start(
                true,
                (UPSERT + ", lock_version = s.lock_version + 1" + GUARD).replace("applied", "version"),
                table("name").store());
        saveTwice(2);
        List<String> right = rows();
        database.execute("update search set name = 'edited'; update search set version = version + 9 where id = 2");

        repair();

        assertThat(rows()).isEqualTo(right);
    }

    @Test
    void an_entity_gets_no_newer_event_while_its_last_one_is_repeated() throws Exception {
        start(false, UPSERT, table("name").store());
        saveTwice(2);
        CompletableFuture<List<String>> appendable = new CompletableFuture<>();
        beforeReplay = () ->
                appendable.complete(database.column("select id from fanout.entity for no key update skip locked"));
        database.execute("delete from search where id = 1");

        repair();

        assertThat(appendable).isCompletedWithValue(List.of("2"));
    }

    @Test
    void refuses_fields_that_do_not_fit_until_they_are_mapped() throws Exception {
        database.execute("alter table search add brand_name text");
        String insert =
                "insert into search (id, brand_name) select id, p ->> 'brandName' from e on conflict do nothing";
        start(false, insert, table("brand_name").store());
        save(1, "{\"brandName\": \"acme\"}");
        awaitDelivery();

        assertThat(repair().repaired()).isZero();
        assertThat(database.column("select brand_name from search")).containsExactly("acme");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(fanout.status().problems().toString())
                        .contains("[brandName]", "[brand_name]", "store(event -> ..)", "Correct the cause"));

        fanout.close();
        start(
                false,
                insert,
                table("brand_name").store(event -> event.payload().json().replace("brandName", "brand_name")));
        assertThat(repair().findings()).isZero();
        await().atMost(REMEDY_LIMIT).until(() -> summary().repairRefusal().isEmpty());
    }

    /** A trigger records every committed write that lowers a row's version or leaves it with wrong values. */
    @ParameterizedTest
    @CsvSource({"1, false", "2, true"})
    void no_repair_makes_a_right_row_wrong(long seed, boolean transactional) throws Exception {
        Random random = new Random(seed + Long.getLong("fanout.seed", 0));
        List<TypedValue> values = random.ints(8, 0, TypedValue.ALL.size())
                .mapToObj(TypedValue.ALL::get)
                .toList();
        database.execute(TypedValue.TYPES);
        List<String> columns = new ArrayList<>(List.of("name"));
        StringBuilder upsert = new StringBuilder(UPSERT + ", note = null");
        StringBuilder fields = new StringBuilder();
        StringBuilder isRight = new StringBuilder("new.words = to_tsvector('simple', new.name)");
        for (TypedValue value : values) {
            String column = "c" + columns.size();
            columns.add(column);
            database.execute("alter table search add %s %s default '%s'".formatted(column, value.type(), value.same()));
            upsert.append(", %s = default".formatted(column));
            fields.append(", \"%s\": %s".formatted(column, value.json()));
            isRight.append(" and new.%s::text = '%s'::%s::text".formatted(column, value.same(), value.type()));
        }
        database.execute("""
                create table harm (written text);
                create function watch() returns trigger language plpgsql as $$ begin
                  if new.applied < old.applied or (%s) is not true then insert into harm values (new::text); end if;
                  return null;
                end $$;
                create trigger watch after insert or update on search for each row when (new.note is null) execute function watch()""".formatted(isRight));
        start(
                transactional,
                upsert.toString(),
                table(columns.toArray(String[]::new)).store());
        String[] names = new String[30];
        Function<Integer, String> nextPayload = id -> {
            names[id] = "n" + random.nextInt(1_000_000);
            return "{\"name\": \"" + names[id] + "\"" + fields + "}";
        };
        for (int id = 0; id < names.length; id++) {
            save(id, nextPayload.apply(id));
        }
        awaitDelivery();
        // Rows below 5 stay right, and rows below 10 get no further event.
        String untouched = "select xmin::text from search where id < 5 order by id";
        List<String> revisions = database.column(untouched);
        for (int id = 5; id < names.length; id++) {
            int column = random.nextInt(values.size());
            String damage = switch (random.nextInt(3)) {
                case 0 -> "delete from search";
                case 1 -> "update search set note = 'damaged', words = null, c%d = null".formatted(column + 1);
                default ->
                    "update search set note = 'damaged', c%d = '%s'"
                            .formatted(column + 1, values.get(column).other());
            };
            database.execute(damage + " where id = " + id);
        }

        long pass = fanout.audits().repair("search", 100);
        await().atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .until(() -> {
                    int id = random.nextInt(10, names.length);
                    save(id, nextPayload.apply(id));
                    return isComplete(pass);
                });
        awaitDelivery();

        assertThat(repair().findings()).isZero();
        assertThat(database.column("table harm")).isEmpty();
        assertThat(database.column("select name from search where note is null order by id"))
                .containsExactly(names);
        assertThat(database.column(untouched)).isEqualTo(revisions);
    }

    private AuditQuery table(String... columns) {
        return AuditQuery.table(pool, "item", "search").columns(columns);
    }

    private void start(boolean transactional, String sql, AuditedStore store) {
        TransactionalProjection<Connection> write = (event, tx) -> {
            if (event.replayed()) {
                beforeReplay.run();
            }
            try (PreparedStatement statement = tx.prepareStatement(
                    EVENT + (event.deleted() ? "delete from search s using e where s.id = e.id" : sql))) {
                statement.setString(1, event.entity().id());
                statement.setString(2, event.payload().json());
                statement.setLong(3, event.gateVersion());
                statement.execute();
            }
            return Outcome.applied();
        };
        Projection external = event -> {
            try (Connection connection = pool.getConnection()) {
                return write.apply(event, connection);
            }
        };
        fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                        "items", s -> s.entities("item").partitions(1))
                .child(
                        "search",
                        c -> (transactional ? c.transactional(write) : c.projection(external))
                                .of("items")
                                .latestOnly()
                                .audit(Audit.defaults()
                                        .grace(Duration.ofMillis(20))
                                        .store(store)))
                .build();
        fanout.start();
        await().atMost(PATIENCE).until(() -> fanout.audits().find("search").isPresent());
    }

    private void saveTwice(int entities) throws Exception {
        for (String name : List.of("old", "new")) {
            for (int id = 1; id <= entities; id++) {
                save(id, "{\"name\": \"" + name + "\"}");
            }
            awaitDelivery();
        }
    }

    private void save(int id, String json) throws Exception {
        fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("item", Integer.toString(id)).eventJson("item.saved", json)));
    }

    private void awaitDelivery() {
        await().atMost(PATIENCE)
                .until(() -> database.number(
                                "select count(*) from fanout.entity e where not exists (select from fanout.gate g where g.entity_no = e.no and g.version = e.version)")
                        == 0);
    }

    private Audits.Summary repair() {
        long pass = fanout.audits().repair("search", 100);
        await().atMost(REMEDY_LIMIT).until(() -> isComplete(pass));
        return summary();
    }

    private boolean isComplete(long pass) {
        return summary().lastPass().filter(last -> last.number() >= pass).isPresent();
    }

    private Audits.Summary summary() {
        return fanout.audits().find("search").orElseThrow();
    }

    private List<String> rows() {
        return database.column("select search::text from search order by id");
    }
}
