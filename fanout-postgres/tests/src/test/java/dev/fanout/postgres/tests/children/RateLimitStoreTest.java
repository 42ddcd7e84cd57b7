// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.Status;
import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.ratelimit.TokenBucket;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The rates are so low that a test never waits for a permit. */
@FanoutTest
@Tag("long")
class RateLimitStoreTest {

    private static final Rate HOURLY = Rate.perHour(1);
    private static final Target CHILD = Target.ofChild("partner");

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final AtomicInteger calls = new AtomicInteger();

    RateLimitStoreTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void a_throttled_child_shows_in_the_views_and_follows_an_override() {
        Fanout<Connection> node =
                start(child -> child.projection(event -> count()).rate(HOURLY));
        List.of("a", "b", "c").forEach(id -> Engines.append(node, id));
        Fanout<Connection> operator = operator();

        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(operator.inspect().problems(operator.status()))
                    .extracting(Status.Problem::kind)
                    .containsExactly("throttled");
            assertThat(database.column("select rate_limit || ' ' || behind from fanout.lag where throttled"))
                    .containsExactly("1/h 2");
        });
        assertThat(operator.inspect().observeStatus().allChildren())
                .allMatch(child -> child.lag().state() == Status.State.BURST);
        assertThat(calls).hasValue(1);

        operator.rateLimits().set(CHILD, Rate.parse("9000/15min"));
        await().atMost(PATIENCE).until(() -> calls.get() == 3);
        assertThat(database.text(
                        "select concat_ws(' ', rate, per_second, declared, overridden) from fanout.rate_limits"))
                .isEqualTo("9000/15min 10 1/h t");
        assertThat(operator.rateLimits().reset(CHILD)).isTrue();
        assertThat(operator.rateLimits().list()).extracting(Limit::rate).containsExactly(HOURLY);
    }

    @Test
    @Tag("sample")
    void a_throttled_instance_holds_no_claim_and_loses_its_override_when_it_is_removed() {
        Fanout<Connection> node = start(ChildSpec::queue);
        String id = "it's \"quoted\"";
        node.queue("partner").register(InstanceSpec.of(id).inFlight(10));
        Target instance = Target.ofInstance("partner", "default", id);
        node.rateLimits().set(instance, HOURLY);
        node.rateLimits().set(Target.ofEachInstance("partner"), Rate.perSecond(5));
        operator().queue("partner").consume(ConsumerSpec.of(item -> count()).concurrency(4));
        List.of("a", "b", "c").forEach(entity -> Engines.append(node, entity));

        await().atMost(PATIENCE).untilAsserted(() -> {
            assertThat(node.rateLimits().list()).extracting(Limit::throttled).containsExactly(false, true);
            assertThat(node.inspect().queues().get(0).items()).isEqualTo(2);
        });
        assertThat(calls).hasValue(1);
        assertThat(node.inspect().queues().get(0).unclaimed()).isZero();
        assertThat(database.number("select count(*) from fanout.queue_held")).isZero();

        assertThat(node.queue("partner").remove(id)).isTrue();
        assertThat(node.rateLimits().list())
                .extracting(Limit::target)
                .containsExactly(Target.ofEachInstance("partner"));
    }

    @Test
    void an_override_survives_a_detach_and_a_rename_but_not_the_deletion_of_the_stream() {
        Fanout<Connection> node = start(child -> child.projection(event -> count()));
        node.rateLimits().set(CHILD, HOURLY);

        node.children().detach("partner");
        assertThat(node.rateLimits().list()).isEmpty();
        node.children().attach("partner");
        node.children().rename("partner", "supplier");
        assertThat(node.rateLimits().list())
                .containsExactly(new Limit(Target.ofChild("supplier"), HOURLY, Optional.empty(), true, false));

        node.close();
        operator().deleteStream(STREAM);
        assertThat(database.number("select count(*) from fanout.rate_limit")).isZero();
    }

    @Test
    void reservations_follow_each_other_whatever_the_clock_and_the_earlier_rate() {
        PostgresStore store = PostgresStore.of(pool);
        engines.add(Fanout.builder(store).build());
        RateLimitRecords records = Storage.of(store).rateLimits();

        assertThat(records.reserve(CHILD, HOURLY, 1)).isZero();
        assertThat(records.reserve(CHILD, HOURLY, 1)).isBetween(Duration.ofMinutes(55), Duration.ofHours(1));
        database.execute("update fanout.rate_schedule set reserved_at = reserved_at + interval '1 day'");
        assertThat(records.reserve(CHILD, HOURLY, 1)).isBetween(Duration.ofMinutes(115), Duration.ofHours(2));
        assertThat(records.reserve(CHILD, Rate.perMinute(1), 1)).isEqualTo(RateLimitRecords.CATCH_UP);

        records.sweep();
        assertThat(database.execute("update fanout.rate_schedule set reserved_at = reserved_at - interval '1 day'"))
                .isOne();
        assertThat(records.reserve(CHILD, Rate.perMinute(1), 1)).isZero();
        database.execute("update fanout.rate_schedule set reserved_at = reserved_at - interval '1 day'");
        records.sweep();
        assertThat(database.number("select count(*) from fanout.rate_schedule")).isZero();
    }

    @Test
    void an_override_that_is_set_and_reset_between_two_surveys_ends() {
        PostgresStore store = PostgresStore.of(pool);
        Fanout<Connection> fanout = Engines.on(Storage.of(store), 1)
                .child("partner", child -> child.of(STREAM).projection(event -> count()))
                .build();
        engines.add(fanout);
        RateLimiter limiter = new RateLimiter(Storage.of(store), new ChildRegistry<>(List.of()), Engines.BRISK);
        fanout.rateLimits().set(Target.ofRebuild("partner"), HOURLY);
        Layout layout = Storage.of(store).leases().survey().layout();

        fanout.rateLimits().set(CHILD, HOURLY);
        limiter.onSurvey(layout, List.of(), false);
        TokenBucket bucket = Objects.requireNonNull(limiter.childBucket("partner", false));
        bucket.settle(100, 0);
        assertThat(bucket.take(100)).as("returned permits build no burst").isOne();
        fanout.rateLimits().reset(CHILD);
        limiter.onSurvey(Storage.of(store).leases().survey().layout(), List.of(), false);

        assertThat(limiter.childBucket("partner", false)).isNull();
    }

    private Outcome count() {
        calls.incrementAndGet();
        return Outcome.applied();
    }

    private Fanout<Connection> operator() {
        Fanout<Connection> fanout = Fanout.builder(
                        PostgresStore.builder(pool).administrative().build())
                .settings(Engines.BRISK)
                .lagLimits(LagLimits.defaults().late(Duration.ofMillis(200)).stuck(Duration.ofMillis(400)))
                .build();
        engines.add(fanout);
        return fanout;
    }

    private Fanout<Connection> start(UnaryOperator<ChildSpec<Connection>> child) {
        Fanout<Connection> fanout = Engines.on(pool)
                .child("partner", spec -> child.apply(spec.of(STREAM)))
                .build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }
}
