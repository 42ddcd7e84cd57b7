// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.handler.SharedTransaction;
import dev.fanout.internal.store.Platform;
import dev.fanout.postgres.internal.cursor.PostgresCursors;
import dev.fanout.postgres.internal.platform.SystemPlatform;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests for how long a child's events share no transaction after a conflict, on a clock that only the test moves. */
@FanoutTest
@Tag("long")
class SharingPauseTest {

    private final AtomicLong now = new AtomicLong();

    @Test
    void each_conflict_pauses_only_its_child_and_for_five_seconds(TestDatabase database) throws Exception {
        SystemPlatform threads = SystemPlatform.create("pause");
        try (Parts parts = Parts.open(database.pool(2), database.dataSource())) {
            PostgresCursors cursors = new PostgresCursors(parts.storeContext, withManualClock(threads), 1, null);
            for (int round = 0; round < 3; round++) {
                runIntoConflict(cursors);

                now.addAndGet(Duration.ofMillis(4_999).toNanos());
                assertThat(shares(cursors, "mail")).isFalse();
                assertThat(shares(cursors, "totals")).isTrue();

                now.addAndGet(Duration.ofMillis(1).toNanos());
                assertThat(shares(cursors, "mail")).isTrue();
            }
        } finally {
            threads.shutdown(Duration.ofSeconds(5));
        }
    }

    private static void runIntoConflict(PostgresCursors cursors) throws Exception {
        cursors.advance("mail", tx -> {
            SharedTransaction shared = (SharedTransaction) tx;
            assertThat(shared.mayAddEvent()).isTrue();
            try (Statement statement = tx.createStatement()) {
                assertThatThrownBy(() -> statement.execute("do $$ begin raise deadlock_detected; end $$"))
                        .hasMessageContaining("deadlock");
            }
            assertThat(shared.hasConflict()).isTrue();
            return null;
        });
    }

    private static boolean shares(PostgresCursors cursors, String child) throws Exception {
        AtomicBoolean shares = new AtomicBoolean();
        cursors.advance(child, tx -> {
            shares.set(((SharedTransaction) tx).mayAddEvent());
            return null;
        });
        return shares.get();
    }

    private Platform withManualClock(Platform target) {
        return (Platform) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Platform.class},
                (proxy, method, arguments) ->
                        method.getName().equals("nanoTime") ? now.get() : method.invoke(target, arguments));
    }
}
