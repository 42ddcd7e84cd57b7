// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static dev.fanout.spring.boot.internal.handlers.Applications.rebuild;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.TransactionalProjection;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

@FanoutTest
@Tag("long")
class ImplementedProjectionTest {

    private final TestDatabase database;

    ImplementedProjectionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    static class Batches implements Projection {
        final List<String> calls = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) {
            calls.add("single");
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> slab) {
            calls.add("batch");
            return slab.stream().map(event -> Outcome.applied()).toList();
        }

        @Override
        public void reset() {
            calls.add("reset");
        }
    }

    static class Beans {
        @Bean
        @FanoutProjection(name = "batches", stream = "orders")
        Projection batches() {
            return new Batches();
        }

        @Bean
        @FanoutProjection(name = "joined", stream = "orders", transactional = true)
        Batches joined() {
            return new Batches();
        }

        @Bean
        @FanoutProjection(name = "lambda", stream = "orders")
        TransactionalProjection<Connection> lambda() {
            return (event, tx) -> Outcome.applied();
        }

        @Bean
        @FanoutProjection(name = "totals", stream = "orders")
        Rollup totals() {
            return Rollup.named("totals", event -> Contribution.to("all", 5));
        }
    }

    @Test
    void batchAndResetMethodsOfABeanKeepWorking() {
        runner(database.pool(6), Beans.class).run(context -> {
            assertThat(deliver(context, "order.placed", 1).values()).hasSize(4).containsOnly(Applied.APPLIED);
            for (String child : List.of("batches", "joined", "totals")) {
                assertThat(rebuild(context, child).state()).isEqualTo(Rebuild.State.DONE);
            }
            assertThat(((Batches) context.getBean("batches")).calls).containsExactly("batch", "reset", "batch");
            assertThat(((Batches) context.getBean("joined")).calls).containsExactly("batch", "reset", "batch");
            try (Connection connection = database.connect()) {
                assertThat(context.getBean(Rollup.class)
                                .total(connection, "all")
                                .orElseThrow()
                                .count())
                        .isOne();
            }
            assertThatThrownBy(() -> rebuild(context, "lambda")).hasMessageContaining("is not rebuilt");
            assertThatThrownBy(() -> rebuild(context, "batches", Rebuilds.Option.BESIDE))
                    .hasMessageContaining("Generations");
        });
    }

    @FanoutProjection(name = "identified", stream = "orders")
    static class Identified extends Batches {
        volatile boolean asked;

        @Override
        public Optional<String> storeId() {
            asked = true;
            return Optional.of("first");
        }
    }

    @Test
    void theEngineAsksABeanForItsStoreIdBeforeItDelivers() {
        runner(database.pool(6), Identified.class).run(context -> {
            assertThat(deliver(context, "order.placed", 1).values()).containsOnly(Applied.APPLIED);
            assertThat(context.getBean(Identified.class).asked).isTrue();
        });
    }

    static class Index {
        final Map<EntityRef, Long> versions = new ConcurrentHashMap<>();

        @OnEvent("order.*")
        void index(Event event) {
            versions.put(event.entity(), event.version());
        }
    }

    @FanoutProjection(name = "index", stream = "orders", transactional = true)
    static class Indexes extends Index implements Inspectable<Index> {
        final Map<Integer, Index> generations = new ConcurrentHashMap<>();
        final List<Integer> inspected = new CopyOnWriteArrayList<>();
        volatile int active;

        @Override
        public Index open(int generation) {
            return generation == 0 ? this : generations.computeIfAbsent(generation, _ -> new Index());
        }

        @Override
        public void activate(int generation) {
            active = generation;
        }

        @Override
        public Optional<?> read(int generation, EntityRef entity) {
            inspected.add(generation);
            return Optional.ofNullable(open(generation).versions.get(entity));
        }
    }

    @Test
    void generationsOfAnAnnotatedBeanAreComparedAndActivated() {
        runner(database.pool(6), Indexes.class).run(context -> {
            Indexes indexes = context.getBean(Indexes.class);
            deliver(context, "order.placed", 1);

            assertThat(rebuild(context, "index", Rebuilds.Option.DRILL).state()).isEqualTo(Rebuild.State.DONE);
            assertThat(indexes.inspected).contains(0, 1);

            engine(context).rebuilds().start("index", Rebuilds.Option.BESIDE);
            await().atMost(Applications.TIMEOUT).until(() -> indexes.active == 2);
            deliver(context, "order.changed", 2);
            assertThat(indexes.open(2).versions.values()).containsExactly(2L);
        });
    }
}
