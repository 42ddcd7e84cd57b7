// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Rebuild;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Combines documents with the engine's other operations. */
@FanoutTest
@Tag("long")
class LifecycleTest {

    private final TestDatabase database;

    LifecycleTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 200);
    }

    @Test
    void documents_survive_erasure_repartitioning_a_rebuild_and_a_rolling_deploy() {
        String oldQuery = "select id, document from product_search";
        String newQuery = "select s.id, s.document || jsonb_build_object('views', p.views) as document"
                + " from product_search s join product p using (id)";
        try (Node old = new Node(database.pool(6), query(oldQuery)).settled()) {
            database.execute("delete from product where id = 1");
            old.applied();
            old.fanout.erase(EntityRef.of("product", "1"));
            old.fanout.erase(EntityRef.of("product", "2"));
            old.applied();
            assertThat(Node.stored(database)).doesNotContainKeys("1", "2");
            old.documents.refresh();
            old.settled();
            assertThat(Node.stored(database)).containsKey("2").isEqualTo(Shop.expected(database));

            database.execute("update brand set name = 'before'");
            old.fanout.repartition("product", 3);
            old.fanout.repartition("product.changes", 2);
            database.execute("update tag set name = 'after'");
            old.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));

            try (Node next = new Node(database.pool(6), query(newQuery))) {
                database.execute("update product set views = id, name = 'during the deploy' where id % 2 = 0");
                Node.eventually(() -> assertThat(Node.stored(database).get("4")).contains("during the deploy"));
                old.fanout.close();
                database.execute("update product set views = 7 where id = 3");
                Map<String, String> expected = Node.rows(database, newQuery);
                Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(expected));
                next.settled();

                database.execute("update store set document = '0'");
                next.fanout.rebuilds().start("store");
                assertThat(next.fanout
                                .rebuilds()
                                .await("store", Node.PATIENCE, progress -> {})
                                .map(Rebuild::state))
                        .contains(Rebuild.State.DONE);
                assertThat(next.fanout.rebuilds().latest("store").flatMap(Rebuild::cause))
                        .isEmpty();
                next.applied();
                assertThat(Node.stored(database)).isEqualTo(expected);
                assertThat(database.number("select count(*) from fanout.event where payload ->> 'name' = 'product 1'"))
                        .isZero();
                Node.eventually(() -> assertThat(next.problemKinds()).isEmpty());
            }
        }
    }

    @Test
    void changes_that_retention_removed_are_repaired_by_a_refresh() {
        try (Node node = new Node(database.pool(6), Shop.documents()).settled()) {
            node.pause(database, "product.resolver");
            database.execute("update product set name = 'lost' where id = 1");
            database.execute("update product set name = 'kept' where id = 2");
            database.execute(ChangeTableTest.MOVE_TO_STREAM);
            Node.eventually(() -> assertThat(node.documents.state().changes()).isEqualTo(2));
            assertThat(node.documents.state().late()).isPositive();
            Node.eventually(() -> assertThat(node.fanout.status().lanes())
                    .allMatch(lane -> lane.lag().events() == 0));
            // Does what retention does after a day: it keeps only the last record.
            database.execute(
                    "delete from fanout.log l using fanout.stream s where s.no = l.stream and s.name = 'product.changes'"
                            + " and l.position < (select max(position) from fanout.log where stream = s.no)");
        }
        try (Node node = new Node(database.pool(6), Shop.documents())) {
            node.fanout.children().resume("product.resolver");
            Node.eventually(() -> assertThat(Node.stored(database)).isEqualTo(Shop.expected(database)));
            assertThat(database.number("select sum(lost) from fanout.lag")).isEqualTo(1);
            assertThat(node.fanout.rebuilds().historyPolicy("product").map(Object::toString))
                    .contains("latest");
            assertThat(node.fanout.rebuilds().historyPolicy("product.changes").map(Object::toString))
                    .contains("1d");
        }
    }

    @Test
    void a_large_change_also_uses_the_derived_lookup_beside_a_wrong_one() {
        Documents documents = Documents.of("product")
                .view("product_search")
                .table("maker", "id", "select id from product where brand_id = any(?)")
                .installTriggers()
                .sweepBudget(0)
                .pageSize(10);
        try (Node node = new Node(database.pool(6), documents).settled()) {
            database.execute("update maker set name = 'large'");
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
        }
    }

    @Test
    void an_ordinary_change_overtakes_a_large_one() {
        try (Node node = new Node(database.pool(6), Shop.documents()).settled()) {
            assertThat(Node.stored(database)).hasSize(200);
            node.fanout.close();
        }
        try (Node node =
                new Node(database.pool(6), Shop.documents().pageSize(10).refreshRate(1))) {
            database.execute("update maker set name = 'large'");
            database.execute("update product set name = 'ordinary' where id = 99");
            Node.eventually(() -> assertThat(Node.stored(database).get("99")).contains("ordinary"));
            Node.eventually(
                    () -> assertThat(node.documents.state().refreshTotal()).isEqualTo(200));
            assertThat(node.documents.state().refreshDone()).isLessThan(200);

            for (int i = 0; i < 5; i++) {
                database.execute("update maker set name = 'again " + i + "'");
                database.execute("update product set name = 'round " + i + "' where id = 99");
                String name = "round " + i;
                Node.eventually(
                        () -> assertThat(Node.stored(database).get("99")).contains(name));
            }
            assertThat(node.documents.state().refreshTotal()).isLessThanOrEqualTo(400);
        }
        try (Node node = new Node(database.pool(6), Shop.documents())) {
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
        }
    }

    private static Documents query(String query) {
        return Shop.tables(Documents.of("product").query(query));
    }
}
