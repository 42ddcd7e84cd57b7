// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.Replicas.eventually;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.transaction.annotation.Transactional;

/** Two transactional handlers call one bean with Spring's concurrency limit, and update one row in it. */
@FanoutTest
@Tag("long")
class ConcurrencyLimitTest {

    private final TestDatabase database;
    private final Replicas replicas;

    ConcurrencyLimitTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id) {}

    @EnableResilientMethods(proxyTargetClass = true)
    static class Counter {
        @Autowired
        JdbcTemplate jdbc;

        @ConcurrencyLimit(1)
        public void add() {
            jdbc.update("update counter set n = n + 1");
        }
    }

    static class Handlers {
        @Autowired
        Counter counter;

        @Transactional
        @FanoutHandler("first")
        public void first(Placed event) {
            counter.add();
        }

        @Transactional
        @FanoutHandler("second")
        public void second(Placed event) {
            counter.add();
        }
    }

    @Test
    void a_deadlock_through_the_limit_is_resolved_as_one_through_a_monitor() {
        database.execute("create table counter as select 0 as n");
        // Without the fix, each deadlock would last for half of this time.
        Replica shop = replicas.start(Counter.class, Handlers.class, "fanout.lease-length=5m");

        shop.publish(IntStream.range(0, 300).mapToObj(Placed::new).toArray());

        eventually().until(() -> database.number("select n from counter") == 600);
    }
}
