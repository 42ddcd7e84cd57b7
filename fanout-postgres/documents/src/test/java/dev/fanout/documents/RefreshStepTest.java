// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How many pages a step of a refresh commits together. Pages have two documents here. */
@FanoutTest
@Tag("long")
class RefreshStepTest {

    private static final Duration UNLIMITED = Duration.ofHours(1);

    private static final Documents ITEMS = Documents.of("item")
            .query("select id, jsonb_build_object('text', text, 'tx', step(id)) as document from item")
            .table("item", "id")
            .sweepBudget(0)
            .installTriggers();

    /** Each document names the transaction that loaded it. */
    @BeforeEach
    void createItems(TestDatabase database) {
        Node.reset(database);
        database.execute("""
                create table item (id int primary key, text text);
                insert into item select n, '' from generate_series(1, 40) n;
                create function step(id int) returns text language plpgsql stable as $$
                begin
                    return txid_current();
                end $$""");
    }

    @Test
    void small_pages_commit_together_and_large_ones_alone(TestDatabase database) throws Exception {
        database.execute("update item set text = repeat('x', 40000) where id between 21 and 24");
        database.execute("update item set text = repeat('x', 70000) where id between 25 and 28");
        database.execute("cluster item using item_pkey");
        Settings settings = Settings.defaults().slabBytes(65_536);
        try (Node node = new Node(database.pool(6), withStepTime(ITEMS, UNLIMITED), b -> b.settings(settings))) {
            node.settled();
            // A periodic check that waits for the lock may end a step early, so the other sizes are not exact.
            assertThat(steps(database).stream()
                            .mapToInt(Integer::parseInt)
                            .max()
                            .orElseThrow())
                    .isBetween(4, 16);
            assertThat(transactions(database, "22, 24, 26, 28, 30")).isEqualTo(5);
        }
    }

    @Test
    void a_step_ends_when_its_time_is_used(TestDatabase database) throws Exception {
        assertSinglePages(database, withStepTime(ITEMS, Duration.ofNanos(1)));
    }

    @Test
    void a_declared_page_size_commits_each_page(TestDatabase database) throws Exception {
        assertSinglePages(database, withStepTime(ITEMS, UNLIMITED).pageSize(2));
    }

    @Test
    void a_loader_gets_one_page_per_call_and_transaction(TestDatabase database) throws Exception {
        Documents loaded = Documents.of("item")
                .table("item", "id")
                .installTriggers()
                .loader("select id from item", (ids, tx) -> {
                    try (var statement = tx.createStatement();
                            var row = statement.executeQuery("select jsonb_build_object('tx', step(0))")) {
                        row.next();
                        String document = row.getString(1);
                        return ids.stream().collect(Collectors.toMap(id -> id, id -> document));
                    }
                });
        assertSinglePages(database, withStepTime(loaded, UNLIMITED));
    }

    @Test
    void the_pages_before_a_failing_one_commit(TestDatabase database) throws Exception {
        database.execute("""
                create or replace function step(id int) returns text language plpgsql stable as $$
                begin
                    if id = 7 and current_query() like '%document_publish%' then
                        raise lock_not_available;
                    end if;
                    return txid_current();
                end $$""");
        try (Node node = new Node(database.pool(6), withStepTime(ITEMS, UNLIMITED))) {
            Node.eventually(() -> assertThat(Node.stored(database)).hasSize(6));
            assertThat(node.documents.state().backfilled()).isFalse();
        }
    }

    @Test
    void a_waiting_change_ends_the_step(TestDatabase database) throws Exception {
        try (Node node = new Node(database.pool(6), withStepTime(ITEMS, UNLIMITED))) {
            node.settled();
            database.execute("""
                    create function await_waiter() returns trigger language plpgsql as $$
                    begin
                        while not exists (select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))) loop
                            perform pg_sleep(0.02);
                        end loop;
                        return new;
                    end $$;
                    create trigger await_waiter before update on fanout.document_job
                       for each row when (old.done = 0 and new.done > 0) execute function await_waiter()""");
            node.documents.refresh();
            Node.eventually(() -> {
                database.execute("update item set text = text || 'x' where id = 40");
                assertThat(database.number("select count(*) from fanout.document_job where done = 0"))
                        .isZero();
            });
            node.settled();
            assertThat(transactions(database, "2, 3")).isEqualTo(2);
        }
    }

    private static long transactions(TestDatabase database, String ids) {
        return database.number("select count(distinct document ->> 'tx') from store where id::int in (" + ids + ")");
    }

    private static void assertSinglePages(TestDatabase database, Documents documents) {
        try (Node node = new Node(database.pool(6), documents)) {
            node.settled();
            assertThat(steps(database)).hasSize(20).containsOnly("2");
        }
    }

    private static List<String> steps(TestDatabase database) {
        return database.column("select count(*)::text from store group by document ->> 'tx' order by min(id::int)");
    }

    /** The step's time has no public setting, and the default would make the result depend on the machine's load. */
    private static Documents withStepTime(Documents documents, Duration time) throws ReflectiveOperationException {
        Documents paged = documents.pageSize(2);
        Field field = Documents.class.getDeclaredField("definition");
        field.setAccessible(true);
        ((Definition) field.get(paged)).stepTime = time;
        return paged;
    }
}
