// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.Entity;
import dev.fanout.Fanout;
import dev.fanout.Progress;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tables that were full before there was a history. */
@Timeout(120)
class BaselineImportTest extends ShelfScene {

    @Test
    void a_table_from_before_is_imported_once_however_often_it_is_begun() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        List<Progress> seen = new ArrayList<>();
        Baseline<MemoryTransaction> rows = rows(1_200);
        Baseline<MemoryTransaction> broken = (tx, after, limit) -> {
            if ("0999".equals(after)) {
                throw new IllegalStateException("killed");
            }
            return rows.next(tx, after, limit);
        };
        assertThatThrownBy(() -> fanout.rebuilds().importBaseline("assets", broken, seen::add))
                .hasMessage("killed");
        assertThat(seen).last().satisfies(last -> assertThat(last.done()).isEqualTo(1_000));
        assertThat(fanout.rebuilds().importBaseline("assets", rows, seen::add).done())
                .isEqualTo(1_200);
        assertThat(fanout.rebuilds().importBaseline("assets", rows, seen::add).over())
                .isTrue();
        await().atMost(LONG).until(() -> shelf.contents().size() == 1_200);
        assertThat(shelf.contents().values()).allMatch(List.of(1L)::equals);
    }

    @Test
    void a_table_that_is_read_from_its_beginning_each_time_is_not_imported_for_ever() {
        Fanout<MemoryTransaction> fanout = withShelf();
        Baseline<MemoryTransaction> forgetful = (tx, after, limit) ->
                List.of(new Baseline.Row("7", Append.to("asset", "7").event("asset.imported", 1)));
        assertThatThrownBy(() -> fanout.rebuilds().importBaseline("assets", forgetful, progress -> {}))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("assets", "'7'");
        await().atMost(LONG).until(() -> shelf.contents().equals(Map.of("7", List.of(1L))));
    }

    @Test
    void a_null_among_the_rows_is_named_by_the_row_before_it_and_nothing_of_them_is_imported() throws Exception {
        Fanout<MemoryTransaction> fanout = withShelf();
        Baseline<MemoryTransaction> gaps = (tx, after, limit) -> {
            List<Baseline.Row> rows = new ArrayList<>(rows(7).next(tx, after, limit));
            rows.add(null);
            return rows;
        };
        assertThatThrownBy(() -> fanout.rebuilds().importBaseline("assets", gaps, progress -> {}))
                .isInstanceOf(NullPointerException.class)
                .hasMessageContainingAll("baseline assets", "null", "'0006'");
        Optional<Entity> first = fanout.inTransaction(tx -> fanout.find(tx, "asset", "0000"));
        assertThat(first).isEmpty();
    }

    private static Baseline<MemoryTransaction> rows(int count) {
        return (tx, after, limit) -> IntStream.range(after == null ? 0 : Integer.parseInt(after) + 1, count)
                .limit(limit)
                .mapToObj(i -> String.format(Locale.ROOT, "%04d", i))
                .map(id -> new Baseline.Row(id, Append.to("asset", id).event("asset.imported", Map.of())))
                .toList();
    }
}
