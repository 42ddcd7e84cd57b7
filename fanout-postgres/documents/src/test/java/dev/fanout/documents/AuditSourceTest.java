// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads documents as an audit's expected values, without an engine. */
@FanoutTest
@Tag("long")
class AuditSourceTest {

    private final TestDatabase database;

    AuditSourceTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTable() {
        database.execute("drop table if exists line; create table line (a int, b text, tenant text, n int);"
                + " insert into line select i / 2, 'x:' || i % 2, 't' || i % 3, i from generate_series(0, 19) i");
    }

    @Test
    void lists_composite_ids_and_gives_no_value_for_a_failing_document() throws Exception {
        database.execute("insert into line values (5, 'x:0', 't1', 1), (50, 'x:0', null, 1)");
        AuditSource source = Documents.of("line")
                .query("select a, b, tenant, to_jsonb(nullif(100 / n, 100)) as document from line")
                .idColumns("a", "b")
                .auditSource(database.dataSource());

        List<AuditSource.Row> rows = all(source);

        assertThat(rows).hasSize(20).doesNotHaveDuplicates();
        assertThat(rows.stream()
                        .filter(row -> row.value() == null)
                        .map(row -> row.entity().id()))
                .containsExactlyInAnyOrder("0:x%3A0", "5:x%3A0", "50:x%3A0");
        EntityRef failing = new EntityRef("t0", "line", "0:x%3A0");
        EntityRef good = new EntityRef("t2", "line", "1:x%3A0");
        assertThat(source.read(List.of(
                        failing,
                        good,
                        new EntityRef("t1", "line", "1:x%3A0"),
                        new EntityRef("t2", "other", "1:x%3A0"),
                        new EntityRef("t2", "line", "01:x%3A0"),
                        new EntityRef("t2", "line", "no number:x"),
                        new EntityRef("t2", "line", "1"))))
                .containsExactlyInAnyOrder(new AuditSource.Row(failing, null), new AuditSource.Row(good, "50"));
    }

    @Test
    void encodes_the_objects_of_a_loader() throws Exception {
        AuditSource source = Documents.of("line")
                .loader(
                        "select n as id from line",
                        (ids, tx) -> ids.stream()
                                .filter(id -> !id.equals("3"))
                                .collect(Collectors.toMap(id -> id, id -> Map.of("n", id))))
                .auditSource(database.dataSource());

        assertThat(all(source)).hasSize(19).contains(new AuditSource.Row(EntityRef.of("line", "4"), "{\"n\":\"4\"}"));
    }

    private static List<AuditSource.Row> all(AuditSource source) throws Exception {
        List<AuditSource.Row> rows = new ArrayList<>();
        String position = null;
        do {
            Audit.Page<AuditSource.Row> page = source.rows(position, 3);
            rows.addAll(page.items());
            position = page.next();
        } while (position != null);
        return rows;
    }
}
