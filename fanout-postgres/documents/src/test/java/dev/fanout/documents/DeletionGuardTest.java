// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Only a confirmation releases held deletions. */
@FanoutTest
@Tag("long")
class DeletionGuardTest {

    private final TestDatabase database;
    private Node node;

    DeletionGuardTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void start() {
        Node.reset(database);
        Shop.create(database, 60);
        node = new Node(database.pool(6), Shop.documents().pageSize(30)).settled();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void changes_repairs_and_cancelling_keep_held_documents() {
        executeUnseen("update product set listed = id <= 20");
        node.documents.refresh();
        assertHeld(40, 60);

        database.execute("truncate product_tag; update brand set name = 'new'; delete from product where id = 1");
        node.documents.republish(List.of(59, 60));
        assertHeld(40, 59);

        database.text("select fanout.cancel_document_refresh(refresh) from fanout.document_refreshes");
        node.applied();
        database.execute("update review set stars = 9");
        assertHeld(40, 59);

        database.execute("insert into product (id) select generate_series(100, 499)");
        node.documents.refresh();
        assertHeld(40, 459);

        assertThat(node.documents.confirmDeletions()).isEqualTo(40);
        node.applied();
        assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
    }

    @Test
    void only_deleted_rows_lose_their_documents_before_a_wrong_query_is_counted() {
        database.execute(
                Shop.VIEW
                        + " and p.id < 0; update review set stars = 9; truncate product_tag; delete from product where id > 45");
        assertHeld(45, 45);

        database.execute(Shop.VIEW);
        node.applied();
        assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
    }

    @Test
    void a_truncate_needs_no_confirmation_if_a_refresh_sees_it_first() {
        database.execute("truncate product cascade; do $$ begin perform fanout.refresh_documents('product'); end $$");
        node.applied();
        assertThat(Node.stored(database)).isEmpty();
    }

    private void executeUnseen(String sql) {
        database.execute("set session_replication_role = replica; " + sql + "; reset session_replication_role");
    }

    private void assertHeld(int held, int stored) {
        assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
        assertThat(node.documents.state().heldDeletions()).isEqualTo(held);
        assertThat(Node.stored(database)).hasSize(stored);
    }
}
