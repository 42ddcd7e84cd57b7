// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.store.Timers.Selection.Scope;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests {@link Timers}. */
abstract class TimerContract<T> extends StoreFixture<T> {

    private static final Duration HOUR = Duration.ofHours(1);

    private final List<String> fired = new ArrayList<>();

    @Test
    void only_a_due_timer_fires_and_only_once() throws Exception {
        schedule("due", "a", 1);
        schedule("moved", "a", 2);
        schedule("moved", "a", Timers.LATEST.getEpochSecond());
        schedule("cancelled", "a", 3);
        schedule("erased", "b", 4);
        commit(tx -> assertThat(timers().cancel(tx, key("cancelled"))).isTrue());
        assertThat(timers().erase(EntityRef.DEFAULT_TENANT, AppendBuilder.asset("b")))
                .isOne();
        assertThat(timers().poll().due()).isTrue();

        assertThat(fire(10)).containsExactly("due ABSENT");

        assertThat(timers().poll().due()).isFalse();
        assertThat(timers().poll().next()).isPresent();
        assertThat(timers().hasParkedCalls("table")).isFalse();
        assertThat(timers().isLockConflict(new IllegalStateException())).isFalse();
    }

    @Test
    void a_key_is_found_in_the_default_tenant_or_in_the_others() throws Exception {
        schedule("expire", "a", 1);

        commit(tx -> {
            assertThat(timers().exists(tx, "expire", true)).isTrue();
            assertThat(timers().exists(tx, "expire", false)).isFalse();
            assertThat(timers().exists(tx, "other", true)).isFalse();
            timers().cancel(tx, key("expire"));
            assertThat(timers().exists(tx, "expire", true)).isFalse();
        });
    }

    @Test
    void an_entitys_timers_fire_in_due_order_across_batches() throws Exception {
        for (int second = 3; second > 0; second--) {
            schedule("t" + second, "a", second);
        }

        assertThat(fire(1, key("t3"))).isEmpty();
        assertThat(fire(1)).containsExactly("t1 ABSENT");
        assertThat(fire(2)).containsExactly("t2 ABSENT", "t3 ABSENT");
    }

    @Test
    void a_locked_or_postponed_timer_blocks_only_its_entity_and_a_refused_one_nothing() throws Exception {
        Timers.Timer first = schedule("first", "a", 1);
        schedule("second", "a", 2);
        schedule("other", "b", 3);
        T tx = harness.begin();
        timers().cancel(tx, first.key());
        assertThat(fire(1)).containsExactly("other ABSENT");
        harness.rollback(tx);

        timers().postpone(List.of(new Timers.Retry(first, HOUR, null)));
        assertThat(fire(1)).isEmpty();
        timers().postpone(List.of(new Timers.Retry(first, HOUR, Timers.LOCK_CONFLICT)));
        assertThat(fire(1)).isEmpty();
        timers().postpone(List.of(new Timers.Retry(first, HOUR, "no stream")));
        assertThat(fire(1)).containsExactly("second ABSENT");
        assertThat(problems()).containsExactly("timer_refused");
    }

    @Test
    void a_tombstone_drops_earlier_timers_even_after_it_was_pruned() throws Exception {
        appended(AppendBuilder.to("a").event());
        schedule("kept", "a", 1);
        schedule("pruned", "a", 2);
        appended(AppendBuilder.to("a").tombstone().event());
        schedule("new", "a", 3);
        assertThat(fire(1)).containsExactly("kept DELETED");

        assertThat(store.pruning()
                        .prune(store.retention().now().plus(HOUR), 0, 10)
                        .events())
                .isEqualTo(2);

        assertThat(fire(10)).containsExactly("pruned DELETED", "new LIVE");
        assertThat(problems()).containsExactly("timer_dropped");
    }

    @Test
    void a_waiter_times_out_or_fires_after_the_holder_and_holds_no_lock_meanwhile() throws Exception {
        appended(AppendBuilder.to("a").event());
        schedule("cancelled", "a", 1);
        schedule("kept", "a", 2);
        List<Timers.Blocked> unlocked = timers().blocked();
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").event());
        Timers.Blocked blocked = timers().blocked().get(0);
        timers().awaitAndFire(blocked, Timers.Lock.ENTITY, Duration.ofMillis(10), 10, 1_000, this::finish);
        assertThat(fired).isEmpty();
        assertThat(timers().blocked()).containsExactly(blocked).isNotEqualTo(unlocked);

        Future<List<String>> waiter = inBackground(() -> {
            timers().awaitAndFire(blocked, Timers.Lock.ENTITY, HOUR, 10, 1_000, this::finish);
            return fired;
        });
        assertThat(timers().cancel(tx, key("cancelled"))).isTrue();
        harness.commit(tx);

        assertThat(await(waiter)).containsExactly("kept LIVE");
    }

    @Test
    void skipped_timers_are_one_problem_per_child_until_it_is_resolved() throws Exception {
        commit(tx -> List.of("a", "a", "b").forEach(child -> timers().reportSkipped(tx, child)));
        assertThat(problems()).containsExactly("timer_skipped", "timer_skipped");

        store.lag().resolve("timer_skipped", "a");
        assertThat(problems()).hasSize(1);
    }

    @Test
    void timers_are_listed_by_scope() throws Exception {
        long later = Timers.LATEST.getEpochSecond();
        schedule("late", "a", later);
        schedule("soon", "a", later - 1);
        timers().postpone(List.of(new Timers.Retry(schedule("refused", "b", 1), HOUR, "no stream")));
        String tenant = EntityRef.DEFAULT_TENANT;

        assertThat(listed(Scope.ALL, "", "", 2)).containsExactly("refused", "soon");
        assertThat(listed(Scope.TENANT, tenant, "", 2)).containsExactly("late", "refused");
        assertThat(listed(Scope.ENTITY, tenant, "a", 1)).containsExactly("soon");
        assertThat(listed(Scope.KEY, tenant, "late", 9)).containsExactly("late");
        assertThat(listed(Scope.TENANT, "acme", "", 9)).isEmpty();
        assertThat(listed(Scope.ENTITY, "acme", "a", 9)).isEmpty();
        assertThat(listed(Scope.KEY, "acme", "late", 9)).isEmpty();
        assertThat(timers().list(new Timers.Selection(Scope.REFUSED, "", "", ""), 9))
                .singleElement()
                .satisfies(timer -> {
                    assertThat(timer.entity()).isEqualTo(AppendBuilder.asset("b"));
                    assertThat(timer.dueAt())
                            .isEqualTo(Instant.ofEpochSecond(1))
                            .isBefore(timer.nextAttemptAt());
                    assertThat(timer.attempts()).isOne();
                    assertThat(timer.cause()).isEqualTo("no stream");
                });
    }

    private List<String> listed(Scope scope, String tenant, String name, int limit) {
        return timers().list(new Timers.Selection(scope, tenant, "asset", name), limit).stream()
                .map(Timers.Waiting::key)
                .toList();
    }

    private Timers<T> timers() {
        return store.timers();
    }

    private static Timers.Key key(String name) {
        return new Timers.Key(EntityRef.DEFAULT_TENANT, name);
    }

    private Timers.Timer schedule(String name, String id, long second) throws Exception {
        Timers.Timer timer = new Timers.Timer(
                key(name),
                Instant.ofEpochSecond(second),
                AppendBuilder.to(id).event().build(),
                Set.of(),
                true);
        commit(tx -> timers().schedule(tx, timer, Timers.CURRENT_VERSION));
        return timer;
    }

    private void commit(Consumer<T> work) throws Exception {
        T tx = harness.begin();
        work.accept(tx);
        harness.commit(tx);
    }

    private List<String> fire(int limit, Timers.Key... only) {
        fired.clear();
        timers().fire(List.of(only), limit, 1_000, this::finish);
        return fired;
    }

    private List<Timers.Key> finish(T tx, Appends<T> appends, List<Timers.Due> due) {
        assertThat(appends.layout(tx)).isPresent();
        due.forEach(one -> fired.add(one.timer().key().name() + " " + one.target()));
        return due.stream().map(one -> one.timer().key()).toList();
    }

    private List<String> problems() {
        return store.lag().read().problems().stream().map(Status.Problem::kind).toList();
    }
}
