// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.SearchPage;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.text.JsonText;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests {@link Erasures#search}. Each search runs with several page sizes. */
abstract class SearchContract<T> extends StoreFixture<T> {

    private static final String ADA = "ada@example.com";
    private static final String NAMES_ADA = "{\"mail\": \"ada@example.com\"}";

    @Test
    void a_whole_string_or_key_matches_at_any_depth() throws Exception {
        append("root", "'ada@example.com'");
        append("deep", "{'a': [1, null, {'b': [['ada@example.com']]}]}");
        append("key", "{'a': [{'ada@example.com': null}]}");
        append("longer", "{'a': 'to ada@example.com', 'ada@example.com.au': ['\\'ada@example.com\\'']}");
        append("upper", "{'a': 'Ada@example.com'}");
        append("empty", "[{}, [], '', true]");

        assertThat(ids(ADA)).containsExactly("deep", "key", "root");
        assertThat(ids("example")).isEmpty();
        assertThat(ids("true")).isEmpty();
        assertThat(ids("null")).isEmpty();
    }

    @Test
    void a_number_matches_as_a_number_a_string_and_a_key() throws Exception {
        append("number", "{'user': 42}");
        append("decimal", "[42.0]");
        append("string", "{'user': '42'}");
        append("key", "{'42': 1}");
        append("other", "[420, -42, 4.2, '042', '42.0', 9007199254740993]");

        assertThat(ids("42")).containsExactly("decimal", "key", "number", "string");
        for (String value : List.of("042", "-42", "4.2", "9007199254740993")) {
            assertThat(ids(value)).as(value).containsExactly("other");
        }
        assertThat(ids("9007199254740992")).isEmpty();
        assertThat(ids("42\n")).isEmpty();
        assertThat(ids("0")).isEmpty();
    }

    @Test
    void special_characters_match_only_themselves() throws Exception {
        List<String> values = List.of(
                "O'Hara",
                "\"a\"",
                "a",
                "a\\b",
                "a\\",
                "%",
                "a_",
                "Zoë 李 😀",
                "a\n\t\1b",
                "$x",
                "*",
                "\") || (1 == 1",
                "\\u0061",
                "x".repeat(10_000));
        for (int i = 0; i < values.size(); i++) {
            String quoted = JsonText.quoted(values.get(i));
            appended(
                    AppendBuilder.to("key" + i).event("{" + quoted + ": 1}"),
                    AppendBuilder.to("string" + i).event("[" + quoted + "]"));
        }

        for (int i = 0; i < values.size(); i++) {
            assertThat(hits(ValueSearch.of(values.get(i)), 100))
                    .extracting(EntityRef::id)
                    .containsExactly("key" + i, "string" + i);
        }
    }

    @Test
    void states_headers_timers_and_deleted_entities_are_searched_until_they_are_erased() throws Exception {
        appended(
                AppendBuilder.to("state").state(NAMES_ADA).event(),
                AppendBuilder.to("header").event(withHeader("user", ADA)),
                AppendBuilder.to("deleted").event().event().event(NAMES_ADA).tombstone(),
                AppendBuilder.to("revised").event(withHeader(Event.REVISION_HEADER, "2")));
        schedule(AppendBuilder.to("timer").event().event(NAMES_ADA));
        schedule(AppendBuilder.to("timer-header").event(withHeader("user", ADA)));
        schedule(AppendBuilder.to("timer-revised").event(withHeader(Event.REVISION_HEADER, "2")));

        assertThat(ids(ADA)).containsExactly("deleted", "header", "state", "timer", "timer-header");
        assertThat(ids("2")).isEmpty();

        for (String id : List.of("deleted", "header", "state")) {
            store.erasures().erase(List.of(AppendBuilder.asset(id)));
        }
        assertThat(ids(ADA)).containsExactly("timer", "timer-header");
        assertThat(ids("true")).isEmpty();
    }

    @Test
    void a_search_is_limited_to_its_tenant_and_type() throws Exception {
        for (String tenant : List.of("a", "b", "c")) {
            for (String type : List.of("x", "y", "z")) {
                appended(AppendBuilder.to(new EntityRef(tenant, type, "event")).event(NAMES_ADA));
                schedule(AppendBuilder.to(new EntityRef(tenant, type, "timer")).event(NAMES_ADA));
            }
        }
        ValueSearch all = ValueSearch.of(ADA);

        assertThat(hits(all)).hasSize(18);
        assertThat(hits(all.tenant("b")))
                .hasSize(6)
                .allMatch(hit -> hit.tenant().equals("b"));
        assertThat(hits(all.entityType("y")))
                .hasSize(6)
                .allMatch(hit -> hit.type().equals("y"));
        assertThat(hits(all.tenant("b").entityType("y")))
                .containsExactly(new EntityRef("b", "y", "event"), new EntityRef("b", "y", "timer"));
        assertThat(hits(all.tenant("bb"))).isEmpty();
    }

    private static NewEvent withHeader(String name, String value) {
        return new NewEvent(UUID.randomUUID(), "asset.changed", "{}", Map.of(name, value), false, List.of());
    }

    private void append(String id, String json) throws Exception {
        appended(AppendBuilder.to(id).event(json.replace('\'', '"')));
    }

    private void schedule(AppendBuilder append) throws Exception {
        EntityRef entity = append.build().entity();
        Timers.Key key = new Timers.Key(entity.tenant(), entity.toString());
        T tx = harness.begin();
        store.timers()
                .schedule(
                        tx,
                        new Timers.Timer(key, Instant.EPOCH, append.build(), Set.of(), true),
                        Timers.CURRENT_VERSION);
        harness.commit(tx);
    }

    /** Also checks that a search of the only tenant agrees. */
    private List<String> ids(String value) {
        Set<EntityRef> hits = hits(ValueSearch.of(value));
        assertThat(hits(ValueSearch.of(value).tenant(EntityRef.DEFAULT_TENANT))).isEqualTo(hits);
        return hits.stream().map(EntityRef::id).toList();
    }

    private Set<EntityRef> hits(ValueSearch search) {
        Set<EntityRef> hits = hits(search, 100);
        assertThat(hits(search, 1)).isEqualTo(hits);
        assertThat(hits(search, 3)).isEqualTo(hits);
        return hits;
    }

    private Set<EntityRef> hits(ValueSearch search, int limit) {
        SearchPage page = store.erasures().search(search, null, limit);
        Set<EntityRef> hits = new TreeSet<>(page.hits());
        while (page.next() != null) {
            page = store.erasures().search(search, page.next(), limit);
            assertThat(page.done()).isLessThanOrEqualTo(limit);
            hits.addAll(page.hits());
        }
        return hits;
    }
}
