// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RateLimitRecords.Source;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code RateLimitRecords}. The rates are so low that the duration of a test does not matter. */
abstract class RateLimitContract<T> extends StoreFixture<T> {
    private static final Target CHILD = Target.ofChild("search");
    private static final Rate HOURLY = Rate.perHour(1);

    private RateLimitRecords records;

    @BeforeEach
    void setUp() {
        records = store.rateLimits();
    }

    @Test
    void an_override_takes_precedence_and_each_change_moves_the_stamp() {
        assertThat(records.stamp()).isZero();
        records.put(CHILD, Source.DECLARED, HOURLY);
        long declared = records.stamp();
        records.put(CHILD, Source.OPERATOR, Rate.perSecond(5));
        store.leases().survey();

        assertThat(records.stamp()).isNotIn(0L, declared).isEqualTo(records.surveyedStamp());
        assertThat(records.list())
                .containsExactly(new Limit(CHILD, Rate.perSecond(5), Optional.of(HOURLY), true, false));
        assertThat(records.remove(CHILD, Source.OPERATOR)).isTrue();
        assertThat(records.remove(CHILD, Source.OPERATOR)).isFalse();
        assertThat(records.list()).extracting(Limit::rate).containsExactly(HOURLY);

        store.attachments().detach("search");
        assertThat(records.list()).isEmpty();
        assertThat(records.stamp()).isZero();
    }

    @Test
    void a_request_beyond_its_horizon_reserves_nothing_and_shows_as_throttled() {
        records.put(CHILD, Source.DECLARED, HOURLY);
        assertThat(records.reserve(CHILD, HOURLY, 1, Duration.ZERO)).isZero();
        assertThat(records.list()).noneMatch(Limit::throttled);

        assertMinutes(records.reserve(CHILD, HOURLY, 1, Duration.ofMinutes(30)), 60);
        assertThat(records.list()).singleElement().matches(Limit::throttled);
        records.sweep();
        assertMinutes(records.reserve(CHILD, HOURLY, 2, Duration.ofHours(1)), 60);
        assertMinutes(records.reserve(CHILD, HOURLY, 1), 180);
        assertThat(records.reserve(Target.ofRebuild("search"), HOURLY, 1)).isZero();
    }

    @Test
    void a_new_rate_counts_from_the_start_of_the_last_reservation() {
        records.reserve(CHILD, HOURLY, 1);

        assertMinutes(records.reserve(CHILD, Rate.perHour(2), 1, Duration.ZERO), 30);
        assertMinutes(records.reserve(CHILD, HOURLY, 1, Duration.ZERO), 60);
        assertThat(records.reserve(CHILD, Rate.perSecond(100), 1)).isLessThanOrEqualTo(RateLimitRecords.CATCH_UP);
    }

    @Test
    void only_a_reservation_of_the_given_age_is_cancelled() {
        records.reserve(CHILD, HOURLY, 1);

        records.cancel(CHILD, Duration.ofMinutes(30));
        assertMinutes(records.reserve(CHILD, HOURLY, 1, Duration.ZERO), 60);
        records.cancel(CHILD, Duration.ZERO);
        assertThat(records.reserve(CHILD, HOURLY, 1, Duration.ZERO)).isLessThanOrEqualTo(Duration.ZERO);
    }

    private static void assertMinutes(Duration wait, int minutes) {
        assertThat(wait).isBetween(Duration.ofMinutes(minutes - 2), Duration.ofMinutes(minutes));
    }
}
