// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tables;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Calls;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Rows that a switch would remove although no copy has fewer rows than its table for long. */
@FanoutTest
@Tag("long")
class TablesLostRowsTest {

    private final TestDatabase database;
    private final Replicas replicas;

    TablesLostRowsTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "sale.made", entity = "sale", id = "id", tenant = "shop")
    record Sold(String shop, String id) {}

    @FanoutEvent(type = "customer.joined", entity = "customer", id = "id", tenant = "shop")
    record Joined(String shop, String id) {}

    static class Sales {
        @Autowired
        JdbcTemplate jdbc;

        @Autowired
        Calls switches;

        @Transactional
        @FanoutHandler(value = "sales", tables = "sale")
        public void on(Sold sale) {
            if (switches.contains("fail " + sale.id())) {
                throw new IllegalStateException("a planned failure");
            }
            for (String suffix : switches.contains("corrected") ? List.of("", "-tax") : List.of("")) {
                jdbc.update(
                        "insert into sale (name) values (?)",
                        switches.contains("random") ? UUID.randomUUID().toString() : sale.id() + suffix);
            }
        }

        @Transactional
        @FanoutHandler("sales")
        public void on(Joined customer) {}
    }

    private Replica start(String columns) {
        database.execute("create table sale (" + columns + ")");
        Replica shop = replicas.start(Sales.class);
        eventually()
                .until(() -> shop.fanout()
                        .rebuilds()
                        .latest("sales")
                        .filter(last -> !last.state().isOver())
                        .isEmpty());
        return shop;
    }

    private void sell(Replica shop, String tenant, int from, int to) {
        long before = rows();
        shop.publish(IntStream.range(from, to)
                .mapToObj(id -> new Sold(tenant, "s" + id))
                .toArray());
        eventually().until(() -> rows() == before + to - from);
    }

    private long rows() {
        return database.number("select count(*) from sale");
    }

    private Replica rebuildCorrected(String columns) {
        Replica shop = start(columns);
        database.execute("insert into sale (name) select 'older-' || n from generate_series(1, 4) n");
        sell(shop, "default", 0, 5);
        replicas.calls.add("corrected");
        shop.fanout().rebuilds().start("sales");
        return shop;
    }

    private static Problem awaitBlocked(Replica shop) {
        return eventually()
                .until(() -> shop.problems("switch_blocked"), found -> !found.isEmpty())
                .getFirst();
    }

    private static void awaitSwitch(Replica shop) {
        eventually()
                .until(() ->
                        shop.fanout().rebuilds().latest("sales").orElseThrow().state() == Rebuild.State.DONE);
    }

    @Test
    void new_rows_do_not_make_up_for_keys_that_the_copy_lacks() {
        Replica shop = rebuildCorrected("name text primary key");

        Problem blocked = awaitBlocked(shop);
        assertThat(blocked.cause()).contains("sale has 4 live rows whose primary key its copy lacks");
        assertThat(blocked.remedy()).contains("--accept-fewer-rows");
        assertThat(rows()).isEqualTo(9);

        shop.fanout().rebuilds().acceptFewerRows("sales");
        awaitSwitch(shop);
        assertThat(rows()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "name text",
                "no serial primary key, name text",
                "no int generated always as identity primary key, name text",
                "name text primary key -- random\n"
            })
    void missing_or_generated_keys_are_not_compared(String columns) {
        if (columns.contains("random")) {
            replicas.calls.add("random");
        }

        awaitSwitch(rebuildCorrected(columns));

        assertThat(rows()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_held_event_holds_the_switch_only_while_other_tenants_are_ahead(boolean isAhead) {
        Replica shop = start("name text primary key");
        shop.publish(new Joined("acme", "ada"));
        sell(shop, "acme", 0, 2);
        replicas.calls.add("fail held");
        shop.publish(new Sold("acme", "held"));
        eventually().until(() -> database.number("select count(held_at) from fanout.failure") == 1);
        sell(shop, "bolt", 2, isAhead ? 12 : 2);

        shop.fanout().rebuilds().start("sales");

        if (isAhead) {
            Problem blocked = awaitBlocked(shop);
            assertThat(blocked.cause()).contains("held version 1 keeps failing");
            assertThat(blocked.remedy()).contains("--force-switch");
            assertThat(rows()).isEqualTo(12);
            replicas.calls.clear();
        }
        awaitSwitch(shop);
        assertThat(rows()).isEqualTo(isAhead ? 13 : 2);
    }
}
