// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ValueSearch;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.SearchPage;
import dev.fanout.internal.store.Erasures.SearchPosition;
import dev.fanout.internal.text.JsonText;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonToken;

/** Reads a page of a search, by the rules of {@code search-page.sql}. A page consists of whole entities. */
record SearchPageReader(MemoryDatabase database, ValueSearch search) {

    private static final Set<String> OWN_HEADERS = Set.of(Event.REVISION_HEADER, "fanout-revision-of", Erasures.HEADER);

    SearchPage read(@Nullable SearchPosition after, int limit) {
        Map<EntityRef, List<TimerTable.TimerRow>> timers = database.timers
                .all()
                .collect(Collectors.groupingBy(row -> row.timer().entity()));
        List<EntityRef> remaining = Stream.concat(
                        timers.keySet().stream(),
                        database.entities.tenants().stream().flatMap(database.entities::ofTenant))
                .filter(entity -> search.tenant().map(entity.tenant()::equals).orElse(true))
                .filter(entity -> search.entityType().map(entity.type()::equals).orElse(true))
                .filter(entity -> after == null || key(entity).compareTo(after.major()) > 0)
                .distinct()
                .sorted()
                .toList();
        List<EntityRef> page = remaining.subList(0, Math.min(limit, remaining.size()));
        return new SearchPage(
                page.stream()
                        .filter(entity -> matches(entity, timers.getOrDefault(entity, List.of())))
                        .toList(),
                page.size(),
                after == null ? remaining.size() : 0,
                page.size() == remaining.size() ? null : new SearchPosition(0, 0, key(page.getLast()), ""));
    }

    /** Returns a text that sorts as the entity does. */
    private static String key(EntityRef entity) {
        return entity.tenant() + '\0' + entity.type() + '\0' + entity.id();
    }

    private boolean matches(EntityRef entity, List<TimerTable.TimerRow> timers) {
        Stream<NewEvent> events = Stream.concat(
                database.entities.history(entity).stream().map(EventRow::facts),
                timers.stream().flatMap(row -> row.timer().append().events().stream()));
        return database.entities.row(entity).flatMap(EntityTable.EntityRow::state).stream()
                        .anyMatch(this::contains)
                || events.anyMatch(event -> contains(event.payload()) || contains(event.headers()));
    }

    private boolean contains(Map<String, String> headers) {
        return headers.entrySet().stream()
                .filter(header -> !OWN_HEADERS.contains(header.getKey()))
                .flatMap(header -> Stream.of(header.getKey(), header.getValue()))
                .anyMatch(search.value()::equals);
    }

    private boolean contains(String json) {
        String value = search.value();
        BigDecimal number = value.matches("-?(0|[1-9][0-9]*)([.][0-9]+)?") ? new BigDecimal(value) : null;
        return JsonText.read(json, parser -> {
            for (JsonToken token = parser.currentToken(); token != null; token = parser.nextToken()) {
                boolean isText = token == JsonToken.VALUE_STRING || token == JsonToken.PROPERTY_NAME;
                if (isText
                        ? value.equals(parser.getString())
                        : number != null && token.isNumeric() && number.compareTo(parser.getDecimalValue()) == 0) {
                    return true;
                }
            }
            return false;
        });
    }
}
