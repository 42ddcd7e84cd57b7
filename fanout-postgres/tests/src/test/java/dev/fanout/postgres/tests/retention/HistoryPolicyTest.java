// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests history policies on PostgreSQL. */
@FanoutTest
@Tag("long")
class HistoryPolicyTest extends HistoryPolicyScenarios<Connection> {

    private final TestDatabase database;
    private final HikariDataSource pool;

    HistoryPolicyTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    @Override
    void closeEngines() {
        super.closeEngines();
        pool.close();
    }

    @Override
    FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.of(pool));
    }

    @Override
    void expire(String stream) {
        expire(stream, Long.MAX_VALUE);
    }

    private void expire(String stream, long below) {
        database.execute("update fanout.log set committed_at = committed_at - interval '30 days' where position < "
                + below + " and stream = (select no from fanout.stream where name = '" + stream + "')");
    }

    @Override
    void awaitEvidenceRemoved() {
        eventually(() -> assertThat(database.number("select (select count(*) from fanout.queue_delivered)"
                        + " + (select count(*) from fanout.queue_receipt)"
                        + " + (select count(*) from fanout.gate g join fanout.entity e on e.no = g.entity_no"
                        + " where e.type = 'customer')"))
                .isZero());
    }

    @Test
    void the_summary_of_a_long_log_protects_its_events_and_no_others() throws Exception {
        Fanout<Connection> node = start(shop(WINDOW).stream("slow", s -> s.history(WINDOW)));
        List<Append> appends = IntStream.range(0, 3_200)
                .mapToObj(n -> saved(EntityRef.of("order", "n" + (10_000 + n))).publish("shop", "slow"))
                .toList();
        node.inTransaction(tx -> node.append(tx, appends));
        append(node, saved(A), saved(LAST));
        expire("shop");
        awaitVersions(node, A);
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(3_201);
        // A later pass removes the summaries of the expired log.
        eventually(() -> assertThat(database.number("select count(*) from fanout.log_chunk"))
                .isEqualTo(2));

        expire("slow", 1_100);
        eventually(() ->
                assertThat(database.number("select count(*) from fanout.event")).isEqualTo(3_201 - 1_100));

        expire("slow");
        eventually(() -> assertThat(database.number(
                        "select (select count(*) from fanout.event) + (select count(*) from fanout.log_chunk)"))
                .isEqualTo(2));
    }

    @Test
    void an_entity_with_a_generated_id_goes_with_its_queue_receipt_unless_it_has_a_tenant() throws Exception {
        EntityRef generated = EntityRef.of("order", "fanout-unordered-1");
        EntityRef ofTenant = new EntityRef("acme", "order", "fanout-unordered-2");
        Fanout<Connection> node =
                start(shop(HistoryPolicy.all()).child("jobs", c -> c.of("shop").queue()));
        node.queue("jobs").register(InstanceSpec.of(A.tenant(), "mail"));
        node.queue("jobs").consume(ConsumerSpec.of(item -> Outcome.applied()));
        append(node, saved(generated), saved(ofTenant), saved(LAST));
        expire("shop");
        eventually(() -> assertThat(database.column("select entity_no from fanout.queue_receipt"))
                .isNotEmpty());

        node.rebuilds().setHistoryPolicy("shop", WINDOW);

        awaitVersions(node, generated);
        awaitVersions(node, ofTenant);
        assertThat(database.column("select id from fanout.entity")).containsExactlyInAnyOrder(ofTenant.id(), LAST.id());
    }

    @Test
    void the_last_event_of_a_tenant_stays() throws Exception {
        EntityRef other = new EntityRef("acme", "order", "a");
        Fanout<Connection> node = start(shop(WINDOW).stream(
                "tenants", s -> s.partitioner(StreamSpec.Partitioner.TENANT).history(WINDOW)));
        for (EntityRef entity : List.of(other, other, A, LAST)) {
            append(node, saved(entity).publish("tenants"));
        }
        expire("tenants");

        awaitVersions(node, A);
        awaitVersions(node, other, 2L);
    }
}
