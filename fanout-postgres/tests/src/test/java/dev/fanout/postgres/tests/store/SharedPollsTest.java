// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the polls that the survey makes. The engine is not started, so no other thread surveys. */
@FanoutTest
@Tag("long")
class SharedPollsTest {

    private final TestDatabase database;
    private final PostgresStore store;
    private final Fanout<Connection> fanout;
    private final Leases polls;

    SharedPollsTest(TestDatabase database) {
        this.database = database;
        this.store = PostgresStore.of(database.dataSource());
        this.fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .settings(Settings.defaults().pollInterval(Duration.ofHours(1)))
                .build();
        this.polls = Storage.of(store).leases();
    }

    @AfterEach
    void close() {
        fanout.close();
    }

    @ParameterizedTest(name = "due in {0} min")
    @CsvSource({"-1, false", "30, false", "90, true"})
    void the_timer_poll_is_postponed_only_if_no_timer_is_due_within_a_poll_interval(int minutes, boolean postponed)
            throws SQLException {
        schedule(Duration.ofMinutes(minutes));
        polls.share(Leases.TIMERS);

        Storage.of(store).leases().survey();

        assertThat(polls.share(Leases.TIMERS).compareTo(Duration.ZERO) > 0).isEqualTo(postponed);
    }

    @Test
    void a_locked_timer_table_does_not_block_the_survey() throws SQLException {
        schedule(Duration.ofDays(1));
        try (Connection tx = database.connect();
                Statement statement = tx.createStatement()) {
            tx.setAutoCommit(false);
            statement.execute("lock table fanout.timer");
            polls.share(Leases.TIMERS);

            assertThat(Storage.of(store).leases().survey().layout().streams()).hasSize(1);
            assertThat(polls.share(Leases.TIMERS)).isZero();
        }
    }

    private void schedule(Duration dueIn) throws SQLException {
        try (Connection tx = database.connect()) {
            tx.setAutoCommit(false);
            fanout.schedule(
                    tx,
                    "key",
                    Instant.now().plus(dueIn),
                    Append.to("asset", "1").event("expired", null));
            tx.commit();
        }
    }
}
