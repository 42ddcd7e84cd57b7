// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Progress;
import dev.fanout.ValueSearch;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the pages and the secrecy of {@link Fanout#findEntities}. The store contract tests what matches. */
@FanoutTest
@Tag("long")
class FindEntitiesTest extends ErasureFixture {

    private static final String ADA = "ada@example.com";
    private static final List<ValueSearch> SCOPES =
            List.of(ValueSearch.of(ADA), ValueSearch.of(ADA).tenant(EntityRef.DEFAULT_TENANT));

    FindEntitiesTest(TestDatabase database) {
        super(database);
    }

    @Test
    void the_entities_that_name_an_erased_person_are_listed_until_they_are_erased() throws Exception {
        Fanout<Connection> fanout = open(shop());
        create(fanout, customer("ada"), ADA);
        create(fanout, order("2"), ADA);
        create(fanout, order("1"), ADA);
        create(fanout, order("3"), "bob@example.com");
        fanout.erase(customer("ada"));

        List<EntityRef> hits = fanout.findEntities(ValueSearch.of(ADA));

        assertThat(hits).containsExactly(order("1"), order("2"));
        hits.forEach(fanout::erase);
        assertThat(fanout.findEntities(ValueSearch.of(ADA))).isEmpty();
    }

    @Test
    void an_entity_on_several_pages_is_listed_once_and_each_page_reports_progress() throws Exception {
        Fanout<Connection> fanout = open(shop());
        create(fanout, order("1"), ADA);
        insertEvents(12_000, "jsonb_build_array(case when i % 4000 = 0 then '" + ADA + "' end)");
        create(fanout, order("2"), ADA);

        for (ValueSearch search : SCOPES) {
            List<Progress> reports = new ArrayList<>();
            assertThat(fanout.findEntities(search, reports::add)).containsExactly(order("1"), order("2"));
            long units = search.tenant().isPresent() ? 2 : 12_004;
            assertThat(reports).hasSizeGreaterThan(3).allMatch(report -> report.total() == units);
            assertThat(reports).map(Progress::done).isSorted().endsWith(units);
            assertThat(reports).filteredOn(Progress::over).containsExactly(reports.getLast());
        }
    }

    @Test
    void large_payloads_end_a_page_early_although_nothing_matches() throws Exception {
        Fanout<Connection> fanout = open(shop());
        create(fanout, order("1"), "north");
        insertEvents(40, "jsonb_build_array(repeat('x', 500000))");
        create(fanout, order("2"), ADA);

        for (ValueSearch search : SCOPES) {
            List<Progress> reports = new ArrayList<>();
            assertThat(fanout.findEntities(search, reports::add)).containsExactly(order("2"));
            assertThat(reports).hasSizeBetween(9, 12);
        }
    }

    @Test
    void the_value_is_in_no_statement_or_parameter() throws Exception {
        create(open(shop()), order("1"), ADA);
        List<String> sent = new CopyOnWriteArrayList<>();
        Fanout<Connection> fanout = open(Fanout.builder(PostgresStore.of(recording(DataSource.class, pool, sent))));

        assertThat(fanout.findEntities(ValueSearch.of(ADA))).containsExactly(order("1"));

        assertThat(String.join("\n", sent))
                .contains("search-page", "EVENTS")
                .doesNotContain(ADA, HexFormat.of().formatHex(ADA.getBytes(UTF_8)));
    }

    @Test
    void an_unusable_value_is_refused_without_being_quoted() {
        for (String value : List.of("", " ", ADA + "\0", ADA + "\uD800", ADA.repeat(1_000))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> ValueSearch.of(value))
                    .withMessageContaining("the value to find")
                    .withMessageNotContaining(ADA);
        }
        assertThat(ValueSearch.of(ADA).tenant("acme").toString())
                .contains("acme")
                .doesNotContain(ADA);
    }

    /** Adds events to the only entity, which is at version 1. */
    private void insertEvents(int count, String payload) {
        database.execute("insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)"
                + " select no, i + 1, gen_random_uuid(), length(p::text), false, 'order.changed', '{}', p"
                + " from fanout.entity, generate_series(1, " + count + ") i, lateral (select " + payload + ") x (p)");
    }

    /** Records the arguments of all calls on a data source, its connections and their statements. */
    private static <T> T recording(Class<T> type, Object target, List<String> sent) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    sent.add(Arrays.deepToString(arguments));
                    try {
                        Object result = method.invoke(target, arguments);
                        Class<?> returned = method.getReturnType();
                        return returned == Connection.class || returned == PreparedStatement.class
                                ? recording(returned, result, sent)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
