// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.TIMEOUT;
import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Calls;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;

/** A deletion that is still waiting when its entity is erased. */
@FanoutTest
@Tag("long")
class ReplacedDeletionsTest {

    private final TestDatabase database;
    private final Replicas replicas;

    ReplacedDeletionsTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    private static final EntityRef ADA = EntityRef.of("customer", "ada");

    @FanoutEvent(type = "customer.joined", entity = "customer", id = "id")
    record Joined(String id) {}

    @FanoutEvent(type = "customer.deleted", entity = "customer", id = "id", deleted = true)
    record Deleted(String id, String at) {}

    @FanoutEvent(type = "customer.closed", entity = "customer", id = "id", deleted = true)
    record Closed(String id, String at) {}

    @FanoutEvent(type = "customer.deleted", entity = "customer", id = "id", deleted = true)
    record OnlyId(String id) {}

    @FanoutEvent(type = "customer.left", entity = "customer", id = "id", deleted = true)
    record Left(String id) {}

    abstract static class Recording {
        @Autowired
        Calls calls;
    }

    static class Joins extends Recording {
        @FanoutHandler("newsletter")
        void on(Joined event) {
            calls.add("joined");
        }

        @OnReset("newsletter")
        void reset() {}
    }

    static class Deletions extends Recording {
        @FanoutHandler("newsletter")
        void on(Deleted event) {
            calls.add("deleted");
        }
    }

    static class Closures extends Recording {
        @FanoutHandler("newsletter")
        void on(Closed event) {
            calls.add("closed");
        }
    }

    static class Tombstones extends Recording {
        @FanoutHandler("newsletter")
        void on(OnlyId event) {
            calls.add("removed");
        }
    }

    static class ClosureJobs extends Recording {
        @FanoutConsumer("newsletter")
        void on(Closed event) {
            calls.add("closed");
        }
    }

    static class TombstoneJobs extends Recording {
        @FanoutConsumer("newsletter")
        void on(OnlyId event) {
            calls.add("removed");
        }
    }

    private void eraseWhileLagging(Replica shop, Object deletion) {
        shop.fanout().children().pause("newsletter");
        shop.publish(deletion);
        shop.fanout().erase(ADA);
        shop.fanout().children().resume("newsletter");
    }

    private void awaitFailure(Replica shop) {
        eventually()
                .untilAsserted(() -> assertThat(shop.problems("erasure_unhandled"))
                        .anySatisfy(problem -> assertThat(problem.remedy()).endsWith("The deploy then delivers it")));
    }

    private void deployAndAwaitRemoval(Replica old, Object... beans) {
        old.close();
        Replica fixed = replicas.start(beans);
        eventually().untilAsserted(() -> assertThat(replicas.calls).contains("removed"));
        assertThat(fixed.problems("erasure_unhandled")).isEmpty();
    }

    @Test
    void a_method_that_needs_its_fields_fails_until_a_deploy_can_take_the_tombstone() {
        Replica shop = replicas.start(Joins.class, Deletions.class);
        shop.publish(new Joined("ada"));
        replicas.awaitCalls("joined");

        eraseWhileLagging(shop, new Deleted("ada", "noon"));

        awaitFailure(shop);
        deployAndAwaitRemoval(shop, Joins.class, Tombstones.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_deletion_of_another_type_fails_although_it_is_the_only_event_that_is_taken(boolean isJob) {
        Class<?> closures = isJob ? ClosureJobs.class : Closures.class;
        Replica shop = replicas.start(closures);

        eraseWhileLagging(shop, new Closed("ada", "noon"));

        awaitFailure(shop);
        deployAndAwaitRemoval(shop, closures, isJob ? TombstoneJobs.class : Tombstones.class);
    }

    @Test
    void an_applied_deletion_and_its_replay_fail_nothing() {
        Replica shop = replicas.start(Joins.class, Deletions.class);
        shop.publish(new Joined("ada"), new Deleted("ada", "noon"));
        Drained.await(shop.fanout(), TIMEOUT);

        shop.fanout().erase(ADA);
        Drained.await(shop.fanout(), TIMEOUT);

        assertThat(Applications.rebuild(shop.context(), "newsletter").parked()).isZero();
        assertThat(shop.problems("erasure_unhandled"))
                .noneMatch(problem -> problem.subject().endsWith(":failing"));
    }

    @Test
    void a_handler_without_a_method_for_deletions_passes_it() {
        Replica shop = replicas.start(Joins.class);
        shop.publish(new Joined("ada"));
        replicas.awaitCalls("joined");

        eraseWhileLagging(shop, new Closed("ada", "noon"));

        Drained.await(shop.fanout(), TIMEOUT);
        assertThat(shop.problems("erasure_unhandled"))
                .extracting(Problem::subject)
                .containsExactly("newsletter:customer.deleted");
    }

    @FanoutProjection(name = "newsletter", latestOnly = true, noRetryOn = IllegalStateException.class)
    static class Latest extends Recording {
        @OnEvent
        void on(Joined event) {
            calls.add("joined");
        }

        @OnEvent
        void on(Left event) {
            if (calls.remove("fail")) {
                throw new IllegalStateException("a planned failure");
            }
            calls.add("left");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_tombstone_does_not_supersede_a_kept_deletion(boolean isParked) {
        Replica shop = replicas.start(Latest.class);
        shop.publish(new Joined("ada"));
        Drained.await(shop.fanout(), TIMEOUT);

        if (isParked) {
            replicas.calls.add("fail");
            shop.publish(new Left("ada"));
            eventually().until(() -> database.number("select count(*) from fanout.parked_entity") == 1);
            shop.fanout().erase(ADA);
        } else {
            eraseWhileLagging(shop, new Left("ada"));
        }

        replicas.awaitCalls("joined", "left");
    }

    static class LaterClosures {
        @FanoutHandler(value = "later", fromBeginning = true)
        void on(Closed event) {}
    }

    @Test
    void a_handler_that_is_added_after_the_erasure_passes_it() {
        Replica shop = replicas.start(Joins.class);
        eraseWhileLagging(shop, new Closed("ada", "noon"));
        Drained.await(shop.fanout(), TIMEOUT);

        Replica later = replicas.start(Joins.class, LaterClosures.class);

        Drained.await(later.fanout(), TIMEOUT);
        assertThat(later.problems("erasure_unhandled"))
                .noneMatch(problem -> problem.subject().endsWith(":failing"));
    }
}
