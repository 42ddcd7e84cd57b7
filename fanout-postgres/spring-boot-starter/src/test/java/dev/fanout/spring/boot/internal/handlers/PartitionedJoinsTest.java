// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.TIMEOUT;
import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.annotation.Transactional;

/** A handler that joins entity types needs one partition, or partitions by tenant. */
@FanoutTest
@Tag("long")
class PartitionedJoinsTest {

    private final TestDatabase database;
    private final Replicas replicas;

    PartitionedJoinsTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private static final String STREAM = "fanout.streams.shop.entities=customer,sale";
    private static final String FOUR = "fanout.streams.shop.partitions=4";

    @FanoutEvent(type = "customer.joined", entity = "customer", id = "id")
    record Joined(String id) {}

    @FanoutEvent(type = "sale.made", entity = "sale", id = "id")
    record Sold(String id) {}

    static class Join {
        @Transactional
        @FanoutHandler(value = "countries", joins = "${joins:}")
        public void on(Joined event) {}

        @Transactional
        @FanoutHandler("countries")
        public void on(Sold event) {}
    }

    static class Others {
        @Transactional
        @FanoutHandler("sales")
        public void on(Sold event) {}

        @Bean
        @FanoutProjection(name = "totals", stream = "shop")
        static Rollup totals() {
            return Rollup.named("totals", _ -> Contribution.nothing());
        }
    }

    @Test
    void another_process_cannot_repartition_the_stream_of_an_inferred_join() {
        Replica shop = replicas.start(Join.class, Others.class, STREAM);
        eventually()
                .until(() -> database.column("select child from fanout.attachment where keeps_order")
                        .equals(List.of("countries")));
        shop.close();
        Replica operator = replicas.start(STREAM, "fanout.append-only=true");

        assertThatThrownBy(() -> operator.fanout().repartition("shop", 4))
                .hasMessageContainingAll("'countries'", "joins = \"false\"");

        replicas.start(Join.class, Others.class, STREAM, "joins=false");
        eventually().until(() -> database.number("select count(*) from fanout.attachment where keeps_order") == 0);
        assertThat(operator.fanout().repartition("shop", 4).await(TIMEOUT, _ -> {}))
                .isTrue();
    }

    @Test
    void a_new_join_is_refused_on_a_stored_stream_with_several_partitions() {
        replicas.start(STREAM, FOUR).close();

        assertThat(replicas.refusal(Join.class, STREAM, FOUR))
                .contains("fanout repartition shop 1", "joins = \"false\"");
        replicas.start(Join.class, Others.class, STREAM, FOUR, "joins=false").close();
        replicas.start(Join.class, STREAM, FOUR); // a restart
    }

    @Test
    void partitions_by_tenant_keep_the_order() {
        String byTenant = "fanout.streams.shop.partitioner=tenant";
        replicas.start(STREAM, FOUR, byTenant).close();

        Replica shop = replicas.start(Join.class, STREAM, FOUR, byTenant);

        assertThat(shop.fanout().repartition("shop", 8).await(TIMEOUT, _ -> {})).isTrue();
    }
}
