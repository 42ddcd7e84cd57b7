// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

@FanoutTest
@Tag("long")
class AuditQueryTest {

    private final TestDatabase database;

    AuditQueryTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.execute("drop table if exists item");
    }

    @Test
    void a_query_may_have_a_byte_order_mark_and_final_comments() throws Exception {
        for (String end : List.of("", "; -- it's;", ";\r\n/* a; /* b */ c */\r\n", " -- a\r; ; -- b", "/* ; */;--")) {
            String sql = "\uFEFF-- first;\r\nselect '; --' as id, $$;'$$ as a$b$, name'\\' as c$b$" + end;
            assertThat(all(query(sql).columns("id").source()))
                    .extracting(AuditSource.Row::entity)
                    .containsExactly(item("; --"));
        }
        assertThatThrownBy(() -> all(query("select 1 as id, '1' as document; select 2; -- two")
                        .source()))
                .hasStackTraceContaining("syntax error");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            bigint       | i - 5
            uuid         | md5(i::text)::uuid
            text         | 'a:%3A"\\,{' ## i
            char(8)      | 'c' ## i
            date         | date '2020-01-01' + i
            numeric      | i / 4.0
            """)
    void pages_and_reads_by_any_key(String type, String value) throws Exception {
        database.execute("create table item (id " + type + " primary key, n int); insert into item select "
                + value.replace("##", "||") + ", i from generate_series(1, 25) i");
        AuditSource source = query("select id, jsonb_build_object('n', n) as document from item -- all")
                .source();

        List<AuditSource.Row> rows = all(source);
        assertThat(rows).hasSize(25).doesNotHaveDuplicates();
        List<EntityRef> entities =
                new ArrayList<>(rows.stream().map(AuditSource.Row::entity).toList());
        String first = entities.get(0).id();
        entities.addAll(List.of(
                item("no such id"),
                item("007"),
                item("99999999999999999999"),
                EntityRef.of("other", first),
                new EntityRef("other", "item", first)));
        assertThat(source.read(entities)).containsExactlyInAnyOrderElementsOf(rows);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"tenant, a, b | key", "a, b, tenant | id"})
    void pages_tenants_and_composite_keys_in_the_order_of_their_index(String index, String order) throws Exception {
        database.execute("create table item (tenant text, a int, b text, document jsonb, primary key (" + index + "));"
                + " insert into item select 't' || i % 2, i / 4, 'x:' || i / 2 % 2, '{}' from generate_series(0, 1999) i;"
                + " analyze item");
        AuditQuery query = table().idColumns("a", "b");

        assertThat(query.source().rows(null, 10).next()).startsWith(order + ":");
        assertThat(all(query.source(), 333)).hasSize(2000).doesNotHaveDuplicates();
        EntityRef entity = new EntityRef("t1", "item", "7:x%3A1");
        assertThat(query.source().read(List.of(entity, new EntityRef("t1", "item", "7"))))
                .containsExactly(new AuditSource.Row(entity, "{}"));
        AuditedStore store = query.store();
        AuditedStore.Key key = new AuditedStore.Key(store.key(entity), entity);
        assertThat(store.keys(null, 5000).items()).hasSize(2000).contains(key);
        assertThat(store.read(List.of(key))).extracting(Entry::key).containsExactly(key.id());
    }

    @Test
    void lists_recent_changes_and_accepts_question_marks() throws Exception {
        database.execute("""
                create table item (id int, data jsonb, at timestamptz);
                insert into item values (1, '{"a": 1}', now()), (2, '{"a": 1}', now() - interval '1 day'), (3, '{}', now())""");
        AuditSource source = query("select id, at, case when id < 9 then data end as document from item"
                        + " /* /* a */ it's */ where data ? 'a';")
                .changedAtColumn("at")
                .source();

        assertThat(all(source)).hasSize(2);
        assertThat(source.recent(Duration.ofHours(1), 10)).containsExactly(item("1"));
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void reads_through_a_sole_connection_between_its_transactions(boolean autoCommit) throws Exception {
        database.execute("create table item (id int primary key, document jsonb); insert into item values (1, '{}')");
        try (Connection connection = database.dataSource().getConnection()) {
            connection.setAutoCommit(autoCommit);
            AuditSource source = AuditQuery.table(new SingleConnectionDataSource(connection, true), "item", "item")
                    .source();

            assertThat(all(source)).hasSize(1);
            assertThat(all(source)).hasSize(1);
            assertThat(connection.getAutoCommit()).isEqualTo(autoCommit);
        }
    }

    @Test
    void explains_a_wrong_query() {
        database.execute(
                "create table item (id int, name text); insert into item select i, 'secret' from generate_series(1, 9) i");

        assertFails(query("select name from item"), "has no column id, only name", "idColumns");
        assertFails(query("select id, name from item"), "has no column document", "columns(..)");
        assertFails(query("select id, id as document from item"), "of type integer");
        assertFails(query("select id, id, name as document from item"), "several columns named id");
        assertFails(
                query("select id, name as document from nothing"), "\"nothing\" does not exist", "correct the query");
        assertFails(query("select id, null as tenant, name as document from item"), "tenant is null");
        assertFails(query("select '' as id, name as document from item where id = 1"), "no entity");
        assertFails(AuditQuery.table(database.dataSource(), "item", "nothing"), "table nothing does not exist");
        for (int id = 6; id <= 7; id++) {
            assertFails(
                    query("select id, name as document from item union all select " + id + ", ''"),
                    "several rows with the key " + id);
        }
        assertThatThrownBy(() -> all(query("select id, name::int::text as document from item")
                        .source()))
                .hasMessageContaining("22P02")
                .hasMessageNotContaining("secret")
                .hasNoCause();
        assertThatThrownBy(() -> table().columns("name").store().key(new EntityRef("acme", "item", "1")))
                .hasMessageContaining("has no column tenant");
    }

    @Test
    void repairs_only_what_is_still_as_found() throws Exception {
        database.execute("""
                create table item (id int primary key, "Name" varchar(9), tags text[], version bigint not null, note text);
                insert into item values (1, 'wrong', null, 99, 'kept'), (3, 'excess', null, 1, null)""");
        AuditedStore store =
                table().columns("Name", "tags").versionColumn("version").store();
        String content = "{\"Name\": \"right\", \"tags\": [\"a\"]}";

        Repair outdated = repair(store, "1", content);
        database.execute("update item set note = note where id = 1");
        assertThat(store.repair(outdated)).isFalse();
        Repair missing = repair(store, "2", content);
        assertThat(store.repair(missing)).isTrue();
        assertThat(store.repair(missing)).isFalse();
        assertThat(store.repair(repair(store, "1", content))).isTrue();
        assertThat(store.repair(repair(store, "3", null))).isTrue();

        assertThat(database.text("select string_agg(item::text, ' ' order by id) from item"))
                .isEqualTo("(1,right,{a},7,kept) (2,right,{a},7,)");
        assertThat(repair(store, "1", null).found().content()).isEqualTo(content);
        assertThat(query("select * from item").store().canRepair()).isFalse();
    }

    @Test
    void finds_and_repairs_second_copies_and_rows_of_no_entity() throws Exception {
        database.execute(
                "create table item (id text, document json); insert into item values ('a', '1'), ('a', '1'), ('', '2'), ('gone', null)");
        AuditedStore store = table().store();
        AuditedStore.Key foreign = new AuditedStore.Key("", null);

        assertThat(store.keys(null, 10).items()).containsOnly(foreign, new AuditedStore.Key("a", item("a")));
        assertThat(repair(store, "a", "1").found().content()).isNotEqualTo("1");
        assertThat(store.repair(repair(store, "a", "1"))).isTrue();
        assertThat(store.repair(repair(store, "gone", "3"))).isTrue();
        assertThat(store.repair(new Repair(foreign, store.read(List.of(foreign)).get(0), null, null, 0)))
                .isTrue();

        assertThat(database.text("select string_agg(item::text, ' ' order by id) from item"))
                .isEqualTo("(a,1) (gone,3)");
    }

    private static Repair repair(AuditedStore store, String id, String content) throws Exception {
        AuditedStore.Key key = new AuditedStore.Key(store.key(item(id)), item(id));
        Entry found = store.read(List.of(key)).stream().findFirst().orElse(new Entry(key.id(), null));
        return new Repair(key, found, content, null, 7);
    }

    private static void assertFails(AuditQuery query, String... parts) {
        assertThatThrownBy(() -> all(query.source())).hasMessageContainingAll(parts);
    }

    private static List<AuditSource.Row> all(AuditSource source) throws Exception {
        return all(source, 7);
    }

    private static List<AuditSource.Row> all(AuditSource source, int limit) throws Exception {
        List<AuditSource.Row> rows = new ArrayList<>();
        String position = null;
        do {
            Audit.Page<AuditSource.Row> page = source.rows(position, limit);
            rows.addAll(page.items());
            position = page.next();
        } while (position != null);
        return rows;
    }

    private static EntityRef item(String id) {
        return EntityRef.of("item", id);
    }

    private AuditQuery query(String sql) {
        return AuditQuery.of(database.dataSource(), "item", sql);
    }

    private AuditQuery table() {
        return AuditQuery.table(database.dataSource(), "item", "item");
    }
}
