// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Appended;
import dev.fanout.Entity;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code Appends.append} with idempotency keys. */
abstract class KeyContract<T> extends StoreFixture<T> {

    @Test
    void a_repeat_returns_the_events_of_the_first_and_writes_nothing() throws Exception {
        AppendBuilder first =
                AppendBuilder.to("a").key("cmd-1").event(route(assets(0))).event(route(assets(0)));
        appended(AppendBuilder.to("a").event());
        assertThat(appended(first)).containsExactly(written(3));
        assertThat(appended(repeat())).containsExactly(repeated(first, 2));
        assertThat(waiting()).isEqualTo(2);
        assertThat(version()).isEqualTo(3);
    }

    @Test
    void a_repeat_returns_the_streams_of_the_first_append() throws Exception {
        AppendBuilder first = AppendBuilder.to("a").key("cmd-1").event(route(assets(0)), route(audit()));
        AppendBuilder other = AppendBuilder.to("b").key("cmd-1").event(route(audit()));
        appended(first, other);
        assertThat(appended(repeat())).containsExactly(repeated(first, 1));
        assertThat(appended(repeat(), AppendBuilder.to("b").key("cmd-1").event(route(assets(1)))))
                .containsExactly(repeated(first, 1), repeated(other, 1));
    }

    @Test
    void a_repeat_in_the_same_transaction_is_detected() throws Exception {
        AppendBuilder first = AppendBuilder.to("a").key("cmd-1").event();
        T tx = harness.begin();
        append(tx, first);
        assertThat(append(tx, repeat())).containsExactly(repeated(first, 1));
        harness.commit(tx);
        assertThat(version()).isEqualTo(1);
    }

    @Test
    void a_repeat_in_the_same_batch_is_detected() throws Exception {
        AppendBuilder first = AppendBuilder.to("a").key("cmd-1").event();
        assertThat(appended(first, repeat(), AppendBuilder.to("a").key("cmd-2").event()))
                .containsExactly(written(1), repeated(first, 1), written(2));
    }

    @Test
    void a_repeat_ignores_its_expected_version() throws Exception {
        AppendBuilder first =
                AppendBuilder.to("a").key("cmd-1").expecting(0).sourceVersion(1).event();
        appended(first);
        appended(AppendBuilder.to("a").event());
        assertThat(appended(repeat().expecting(0).sourceVersion(1))).containsExactly(repeated(first, 1));
    }

    @Test
    void a_key_belongs_to_one_entity() throws Exception {
        appended(AppendBuilder.to("a").key("cmd-1").event());
        assertThat(appended(AppendBuilder.to("b").key("cmd-1").event())).containsExactly(written(1));
    }

    @Test
    void another_key_is_another_append() throws Exception {
        appended(AppendBuilder.to("a").key("cmd-1").event());
        assertThat(appended(AppendBuilder.to("a").key("cmd-2").event())).containsExactly(written(2));
    }

    @Test
    void a_key_is_deleted_with_its_events() throws Exception {
        appended(AppendBuilder.to("a").key("cmd-1").event().event());
        Instant later = store.retention().now().plus(Duration.ofHours(1));
        assertThat(store.pruning().prune(later, 0, 10).events()).isEqualTo(1);
        assertThat(appended(repeat())).containsExactly(written(3));
    }

    @Test
    void a_key_that_was_rolled_back_was_not_used() throws Exception {
        T tx = harness.begin();
        append(tx, AppendBuilder.to("a").key("cmd-1").event());
        harness.rollback(tx);
        assertThat(appended(repeat())).containsExactly(written(1));
    }

    @Test
    void of_eight_concurrent_appends_one_writes_and_the_others_are_repeats() throws Exception {
        List<Future<List<Result>>> racing = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            racing.add(inBackground(() -> appended(repeat())));
        }
        List<Result> results = new ArrayList<>();
        for (Future<List<Result>> one : racing) {
            results.addAll(await(one));
        }
        assertThat(results).filteredOn(Result.Written.class::isInstance).containsExactly(written(1));
        assertThat(results).filteredOn(Result.Repeated.class::isInstance).hasSize(7);
        assertThat(results.stream().distinct()).hasSize(2);
        assertThat(version()).isEqualTo(1);
    }

    /**
     * Builds a retry of the same command. It has new event ids, because the caller is unaware of the first attempt.
     */
    private static AppendBuilder repeat() {
        return AppendBuilder.to("a").key("cmd-1").event();
    }

    private static Result repeated(AppendBuilder first, long firstVersion) {
        EntityAppend append = first.build();
        List<Appended.Id> ids = new ArrayList<>();
        append.events().forEach(event -> ids.add(new Appended.Id(event.id(), firstVersion + ids.size())));
        Set<Integer> streams =
                append.events().get(0).routes().stream().map(Route::stream).collect(Collectors.toSet());
        return new Result.Repeated(ids, streams);
    }

    private long version() throws Exception {
        return find("a").map(Entity::version).orElse(0L);
    }
}
